import {
  decodeClusterQuery,
  encodeClusterQuery,
  isClusterQuery,
} from '../../src/core/distro/cluster-query.ts'
import {
  decodeDistroMessage,
  encodeDistroMessage,
  type DistroMessage,
} from '../../src/core/distro/messages.ts'
import { parseMemberName, type MemberName } from '../../src/core/cluster/ids.ts'
import { createEngine, type Engine } from '../../src/engine/engine.ts'
import type { EphemeralStore, PeerFeatures, Peers } from '../../src/engine/ports.ts'
import type { NamingLimits } from '../../src/engine/naming/quota.ts'
import { SeededRng } from '../../src/kernel/rng.ts'
import { clockDriver } from '../contracts/clock-driver.ts'
import { SimClock } from '../sim/clock.ts'
import { Digest } from '../sim/digest.ts'
import { SimTelemetry, SimZones } from '../sim/ports.ts'
import { SimPasswords } from '../sim/passwords.ts'
import { SimProber } from '../sim/prober.ts'
import { HEALTH, DEFAULT_NAMING_LIMITS, DEFAULT_CONFIG_LIMITS } from './build.ts'
import { MemoryEphemeralStore } from './memory-ephemeral-store.ts'
import { MemoryStore } from './memory-store.ts'

export const OTHER: MemberName = parseMemberName('b')

export interface ClusteredFixture {
  readonly member: Engine
  readonly clock: SimClock
  readonly prober: SimProber
  /** Messages that the member has sent to its peer. */
  readonly sent: Uint8Array[]
  /** Delivers a message from the peer to the member. */
  readonly deliver: (message: DistroMessage) => void
  /** Sets the peer's reply to future cluster queries on a topic. */
  readonly answer: (topic: string, reply: string) => void
}

interface Options {
  readonly name?: string
  readonly sendMs?: number
  readonly limits?: NamingLimits
  readonly copy?: EphemeralStore
  readonly features?: PeerFeatures
}

/** Starts a cluster member whose peer `b` is simulated by the test. Each send takes `sendMs`. */
export async function startClustered({
  name = 'a',
  sendMs = 0,
  limits = DEFAULT_NAMING_LIMITS,
  copy,
  features,
}: Options = {}): Promise<ClusteredFixture> {
  const clock = new SimClock()
  const sent: Uint8Array[] = []
  const answers = new Map<string, string>()
  let listener: Parameters<Peers['listen']>[0] | undefined
  const peers: Peers = {
    self: parseMemberName(name),
    others: [OTHER],
    members: [{ name: OTHER, host: '10.0.9.2', port: 7848 }],
    send: (_to, message) => {
      clock.stall(sendMs)
      const query = isClusterQuery(message) ? decodeClusterQuery(message) : undefined
      const text = query?.kind === 'ask' ? answers.get(query.text.split(' ')[0] ?? '') : undefined
      if (query !== undefined && text !== undefined) {
        queueMicrotask(() =>
          listener?.(OTHER, encodeClusterQuery({ kind: 'answer', id: query.id, text })),
        )
      }
      return sent.push(message) > 0
    },
    listen: (take) => {
      listener = take
      return { [Symbol.dispose]: () => undefined }
    },
  }
  const { member, prober } = memberAmong(peers, clock, limits, copy, features)
  await clockDriver(clock)(member.start())
  return {
    member,
    clock,
    prober,
    sent,
    deliver: (message) => listener?.(OTHER, encodeDistroMessage(message)),
    answer: (topic, reply) => void answers.set(topic, reply),
  }
}

/** Creates a member with the given peers, without starting it. */
export function memberAmong(
  peers: Peers,
  clock: SimClock,
  limits: NamingLimits = DEFAULT_NAMING_LIMITS,
  copy: EphemeralStore = new MemoryEphemeralStore(),
  features?: PeerFeatures,
): Pick<ClusteredFixture, 'member' | 'prober'> {
  const trace = new Digest()
  const prober = new SimProber(clock)
  const ports = {
    clock,
    peers,
    zones: new SimZones(trace, clock),
    telemetry: new SimTelemetry(trace, clock),
    store: new MemoryStore(),
    copy,
    ...(features && { features }),
    rng: new SeededRng(1),
    prober,
    passwords: new SimPasswords(),
  }
  const member = createEngine(ports, { limits, configs: DEFAULT_CONFIG_LIMITS, health: HEALTH })
  return { member, prober }
}

/** Decodes the sent messages and returns those of one kind. */
export function ofKind<Kind extends DistroMessage['kind']>(
  sent: readonly Uint8Array[],
  kind: Kind,
): readonly Extract<DistroMessage, { readonly kind: Kind }>[] {
  const isMeant = (
    message: DistroMessage | undefined,
  ): message is Extract<DistroMessage, { readonly kind: Kind }> => message?.kind === kind
  return sent.map((bytes) => decodeDistroMessage(bytes)).filter(isMeant)
}
