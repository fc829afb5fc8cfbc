import type { Instance } from '../../../src/core/registry/instance.ts'
import { withoutOverride } from '../../../src/core/registry/override.ts'
import type { ClusterClient } from './client.ts'
import type { SimHost } from './host.ts'
import { describe, instanceAt, seconds } from './view.ts'
import type { ClusterSimulation } from './simulation.ts'

/** Seconds for members to converge after the last fault. */
const AGREE = 10
/** Seconds for which members may differ while a change propagates. */
const DIFFER = 8
/** Seconds for a member that suspected isolation to expire dead clients again. */
const ANEW = 70
/** Seconds until the last values have reached all members. */
const SETTLED = 60

type Mismatch = readonly [kind: string, what: string]

export interface AgreementContext {
  readonly now: number
  /** When a member last considered itself isolated, in seconds. */
  readonly doubtedAt: number
  /** Whether gRPC clients are still registering again, which each member times by itself. */
  readonly hasWave: boolean
  /** Returns whether a write acknowledged at that time may have been lost in a full outage. */
  readonly isLost: (at: number) => boolean
}

/** Checks that after all faults the members converge on the last acknowledged values. */
export class ConvergenceChecker {
  readonly #sim: ClusterSimulation
  readonly #quietAt: number
  readonly #isWallRight: boolean
  readonly #differing = new Map<ClusterClient, number>()
  #calmSince: number | undefined

  constructor(sim: ClusterSimulation, quietAt: number, isWallRight: boolean) {
    this.#sim = sim
    this.#quietAt = quietAt
    this.#isWallRight = isWallRight
  }

  /** Returns the violations, or undefined if it is too early to check. */
  check(ready: readonly SimHost[], known: AgreementContext): readonly Mismatch[] | undefined {
    const { now } = known
    const { hosts, clients } = this.#sim
    const isCalm = now > this.#quietAt / 1_000 && ready.length === hosts.size
    if (isCalm && ready.every(({ isFull }) => isFull)) this.#calmSince ??= now
    const since = this.#calmSince
    if (since === undefined || now - since <= AGREE) return undefined
    return clients.flatMap((client) => {
      const seen = ready.map((host) => instanceAt(host, client.ref, client.key))
      const lastWord = now - since > SETTLED ? this.#checkLastWrite(client, seen[0], known) : []
      return this.#compare(client, seen, known).concat(lastWord)
    })
  }

  #compare(
    client: ClusterClient,
    seen: readonly (Instance | undefined)[],
    { now, doubtedAt, hasWave }: AgreementContext,
  ): readonly Mismatch[] {
    const isInWave = client.isGrpc && hasWave && seen.includes(undefined)
    const mayStay = client.diedAt !== undefined && (now - doubtedAt < ANEW || isInWave)
    const said = new Set(seen.map((one) => (one ? `${one.healthy} ${one.weight}` : 'absent')))
    const differing = said.size > 1 && !mayStay ? (this.#differing.get(client) ?? 0) + 1 : 0
    this.#differing.set(client, differing)
    if (differing <= DIFFER) return []
    return [['disagree', `${describe(client)}: ${[...said].join(', ')}`]]
  }

  #checkLastWrite(
    client: ClusterClient,
    seen: Instance | undefined,
    { isLost }: AgreementContext,
  ): readonly Mismatch[] {
    const ackedAt = seconds(client.ackedAt)
    if (!this.#isWallRight || !client.wants || ackedAt === undefined || isLost(ackedAt)) return []
    const weight = seen && withoutOverride(seen).weight
    if (weight === client.ackedWeight) return []
    const text = `${describe(client)} has set weight ${client.ackedWeight}`
    return [['lost change', `${text}, but the listed weight is ${weight}`]]
  }
}
