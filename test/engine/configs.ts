import { ConfigListeners } from '../../src/engine/config/listeners.ts'
import { Deliveries } from '../../src/engine/push-delivery.ts'
import type { EngineClock } from '../../src/engine/ports.ts'
import type { ConfigPublication } from '../../src/core/config/mutations.ts'
import { parseConfigGroup, parseDataId } from '../../src/core/config/ids.ts'
import { FORMAL, type ConfigRef, type ConfigReader } from '../../src/core/config/state.ts'
import { parseNamespaceId } from '../../src/core/registry/ids.ts'
import { internalGrant, type Grant } from '../../src/engine/auth/authorizer.ts'
import type { ListenConfigs, ReadConfig, WriteConfig } from '../../src/engine/auth/actions.ts'
import type { ConfigStore } from '../../src/engine/config/store.ts'
import { createEngine, type Engine, type EngineSettings } from '../../src/engine/engine.ts'
import type { DurableStore, Telemetry } from '../../src/engine/ports.ts'
import { SeededRng } from '../../src/kernel/rng.ts'
import { SimClock } from '../sim/clock.ts'
import { SimPasswords } from '../sim/passwords.ts'
import { SimProber } from '../sim/prober.ts'
import { Digest } from '../sim/digest.ts'
import { SimTelemetry, SimZones } from '../sim/ports.ts'
import { HEALTH, DEFAULT_NAMING_LIMITS } from './build.ts'
import { MemoryEphemeralStore } from './memory-ephemeral-store.ts'

export const AUTHOR = 'ann'
export const ANYONE: ConfigReader = { address: '10.0.0.9', tag: '', isTagRequired: false }

export function refOf(dataId: string): ConfigRef {
  const namespace = parseNamespaceId('')
  return { namespace, group: parseConfigGroup('G'), dataId: parseDataId(dataId) }
}

export const toRead = (config: ConfigRef): Grant<ReadConfig> =>
  internalGrant({ action: 'read_config', config })
export const toWrite = (config: ConfigRef): Grant<WriteConfig> =>
  internalGrant({ action: 'write_config', config })

export function publicationOf(
  content: string,
  more: Partial<ConfigPublication> = {},
): ConfigPublication {
  return {
    channel: FORMAL,
    addresses: [],
    content,
    type: 'text',
    encryptedDataKey: '',
    details: { description: '', use: '', effect: '', schema: '' },
    app: undefined,
    labels: undefined,
    expectedMd5: undefined,
    message: '',
    ...more,
  }
}

/** Starts a member on the store. Pass the previous member's `clock` to continue its time. */
export function startOn(
  store: DurableStore,
  configs: EngineSettings['configs'],
  clock: SimClock = new SimClock(),
  log?: Telemetry['event'],
): { readonly member: Engine; readonly clock: SimClock; readonly started: Promise<void> } {
  const trace = new Digest()
  const telemetry = new SimTelemetry(trace, clock)
  if (log !== undefined) telemetry.event = log
  const zones = new SimZones(trace, clock)
  const prober = new SimProber(clock)
  const member = createEngine(
    {
      clock,
      zones,
      telemetry,
      store,
      copy: new MemoryEphemeralStore(),
      rng: new SeededRng(1),
      prober,
      passwords: new SimPasswords(),
    },
    { limits: DEFAULT_NAMING_LIMITS, configs, health: HEALTH },
  )
  return { member, clock, started: member.start() }
}

export async function contentOf(
  configs: ConfigStore,
  ref: ConfigRef,
  reader: ConfigReader = ANYONE,
): Promise<unknown> {
  return (await configs.read(toRead(ref), reader))?.content
}

export const LISTENS: Grant<ListenConfigs> = internalGrant({
  action: 'listen_configs',
  configs: [],
})

/** Creates config listeners over an empty set of configs. */
export function listenersWith(
  bytesMax: number,
  clock: Pick<EngineClock, 'now' | 'wall' | 'after'> = new SimClock(),
): ConfigListeners {
  const deliveries = new Deliveries(clock, new SeededRng(1))
  return new ConfigListeners({ clock, deliveries, bytesMax, find: () => undefined })
}
