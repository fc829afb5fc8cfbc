import { millis } from '../../src/kernel/brand.ts'
import type { Instance } from '../../src/core/registry/instance.ts'
import { findService, type ServiceRef } from '../../src/core/registry/state.ts'
import type { EnginePorts, ExpiryClock, PeerFeatures } from '../../src/engine/ports.ts'
import { createEngine, type Engine, type EngineSettings } from '../../src/engine/engine.ts'
import type { HealthOptions } from '../../src/engine/health/lease-expiry.ts'
import type { NamingLimits } from '../../src/engine/naming/quota.ts'
import { SeededRng } from '../../src/kernel/rng.ts'
import { MemoryEphemeralStore } from './memory-ephemeral-store.ts'
import { MemoryStore } from './memory-store.ts'
import { SimClock } from '../sim/clock.ts'
import { Digest } from '../sim/digest.ts'
import { SimPasswords } from '../sim/passwords.ts'
import { SimProber } from '../sim/prober.ts'
import { SimTelemetry, SimZones } from '../sim/ports.ts'

/** Naming limits equal to the default settings. */
export const DEFAULT_NAMING_LIMITS: NamingLimits = {
  namespacesMax: 1_000,
  servicesPerNamespaceMax: 50_000,
  instancesPerServiceMax: 10_000,
  clustersPerServiceMax: 100,
  metadataPerServiceMax: 1 << 24,
  metadataTotalMax: 1 << 28,
  memoryMax: 2 ** 29,
}

export const DEFAULT_CONFIG_LIMITS: EngineSettings['configs'] = {
  configsMax: 200_000,
  configsPerNamespaceMax: 100_000,
  contentBytesMax: 1 << 20,
  contentsBytesMax: 2 ** 32,
  detailsBytesMax: 1 << 28,
  cacheBytes: 1 << 26,
  watchedBytes: 1 << 28,
  historyMs: millis(30 * 86_400_000),
  versionsMax: 200,
  historyBytes: 1 << 30,
  searchedBytes: 1 << 20,
}

export const HEALTH: HealthOptions = {
  expireInstances: true,
  emptyServiceMs: millis(60_000),
  checks: { isEnabled: true, concurrentMax: 2_000, perSecondMax: 4_000, heldMax: 2_000 },
  keepWhenIsolated: true,
}

export interface EngineFixture {
  readonly clock: SimClock
  readonly store: MemoryStore
  readonly zones: SimZones
  readonly telemetry: SimTelemetry
  readonly trace: Digest
  readonly prober: SimProber
  readonly passwords: SimPasswords
  readonly member: Engine
}

/** Builds and starts one member on the simulator's ports, without the simulator's model. */
export async function build(...args: Parameters<typeof buildUnstarted>): Promise<EngineFixture> {
  const fixture = buildUnstarted(...args)
  await fixture.member.start()
  return fixture
}

/** For tests of the start itself. */
export function buildUnstarted(
  {
    clock = new SimClock(),
    expiryClock = { now: () => clock.wall() },
    features,
    ports,
    ...settings
  }: Partial<EngineSettings & EngineSettings['health']> & {
    readonly clock?: SimClock
    readonly expiryClock?: ExpiryClock
    readonly features?: PeerFeatures
    readonly ports?: Partial<EnginePorts>
  } = {},
  copy: MemoryEphemeralStore = new MemoryEphemeralStore(),
  store: MemoryStore = new MemoryStore(),
): EngineFixture {
  const trace = new Digest()
  const zones = new SimZones(trace, clock)
  const telemetry = new SimTelemetry(trace, clock)
  const prober = new SimProber(clock)
  const passwords = new SimPasswords()
  const limits = DEFAULT_NAMING_LIMITS
  const health = {
    expireInstances: settings.expireInstances ?? true,
    emptyServiceMs: settings.emptyServiceMs ?? HEALTH.emptyServiceMs,
    keepWhenIsolated: settings.keepWhenIsolated ?? HEALTH.keepWhenIsolated,
    checks: settings.checks ?? HEALTH.checks,
  }
  const member = createEngine(
    {
      clock,
      expiryClock,
      zones,
      telemetry,
      store,
      copy,
      rng: new SeededRng(1),
      prober,
      passwords,
      ...(features && { features }),
      ...ports,
    },
    { limits, configs: DEFAULT_CONFIG_LIMITS, health, ...settings },
  )
  return { prober, passwords, store, clock, zones, telemetry, trace, member }
}

export function find(member: Engine, ref: ServiceRef, instance: Instance): Instance | undefined {
  return findService(member.registry.snapshot, ref)?.instances.get(instance.key)
}
