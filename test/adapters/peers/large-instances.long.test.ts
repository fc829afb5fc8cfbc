import { describe, expect, test } from 'vitest'
import { SystemClock } from '../../../src/adapters/clock/system-clock.ts'
import { recordIdOf } from '../../../src/core/distro/ids.ts'
import { BUCKETS } from '../../../src/core/distro/replicas.ts'
import { parseMetadata } from '../../../src/core/nacos/parse-metadata.ts'
import { METADATA_BYTES_MAX, METADATA_KEYS_MAX } from '../../../src/core/registry/storage-format.ts'
import type { Instance } from '../../../src/core/registry/instance.ts'
import { findService } from '../../../src/core/registry/state.ts'
import { createEngine, type Engine } from '../../../src/engine/engine.ts'
import type { Peers } from '../../../src/engine/ports.ts'
import { SeededRng } from '../../../src/kernel/rng.ts'
import { instance, ref } from '../../core/registry/build.ts'
import { hasOpenssl } from '../../support/certificate.ts'
import { HEALTH, DEFAULT_NAMING_LIMITS, DEFAULT_CONFIG_LIMITS } from '../../engine/build.ts'
import { toWrite } from '../../engine/grants.ts'
import { MemoryEphemeralStore } from '../../engine/memory-ephemeral-store.ts'
import { MemoryStore } from '../../engine/memory-store.ts'
import { SimClock } from '../../sim/clock.ts'
import { SimPasswords } from '../../sim/passwords.ts'
import { SimProber } from '../../sim/prober.ts'
import { RealPeers, until } from './real-peers.ts'

const ORDERS = ref('orders')

describe.skipIf(!hasOpenssl)('the largest instances that settings allow', () => {
  test('are replicated to running members and to a member that starts later', async () => {
    // Building these stalls the process, which would make running members load their data again.
    const instances = [...largest(), instance(1)]
    await using all = await RealPeers.start(['a', 'b', 'c'])
    const members = all.members.map((peers) => memberOf(peers))
    await Promise.all(members.map((member) => member.start()))
    const [a, b, c] = members
    for (const entry of instances) void a?.naming.register(toWrite(ORDERS), entry)
    for (const member of [b, c]) await until(() => hasInstances(member, instances))
    c?.[Symbol.dispose]()
    const [, , peers] = all.members
    const again = peers && memberOf(peers)
    await again?.start()
    expect(hasInstances(again, instances)).toBe(true)
    for (const member of [a, b, again]) member?.[Symbol.dispose]()
  }, 120_000)
})

function hasInstances(member: Engine | undefined, expected: readonly Instance[]): boolean {
  return expected.every(({ key, metadata }) => {
    const { instances } = (member && findService(member.registry.snapshot, ORDERS)) ?? {}
    return instances?.get(key)?.metadata.size === metadata.size
  })
}

/** Returns three instances in the same sync bucket, with metadata of the maximum JSON size. */
function largest(): readonly Instance[] {
  const keys = Array.from({ length: METADATA_KEYS_MAX }, (_, i) => String(i).padStart(5, '0'))
  const perValue = Math.floor(METADATA_BYTES_MAX / METADATA_KEYS_MAX) - 5
  const limits = { keysMax: METADATA_KEYS_MAX, bytesMax: METADATA_BYTES_MAX }
  const fields = Object.fromEntries(keys.map((key) => [key, '"'.repeat(perValue)]))
  const metadata = parseMetadata(JSON.stringify(fields), limits)
  const inOneBucket = Array.from({ length: 10_000 }, (_, i) => i + 2).filter(
    (n) => recordIdOf(ORDERS, instance(n).key) % BUCKETS === 7,
  )
  return inOneBucket.slice(0, 3).map((n) => instance(n, { metadata }))
}

/** Creates an engine without DNS or disk storage. */
function memberOf(peers: Peers): Engine {
  const ports = {
    clock: new SystemClock(),
    peers,
    zones: { isFull: false, publish: () => {}, hasNames: () => true },
    telemetry: { event: () => {}, count: () => {} },
    store: new MemoryStore(),
    copy: new MemoryEphemeralStore(),
    rng: new SeededRng(1),
    prober: new SimProber(new SimClock()),
    passwords: new SimPasswords(),
  }
  return createEngine(ports, {
    limits: DEFAULT_NAMING_LIMITS,
    configs: DEFAULT_CONFIG_LIMITS,
    health: HEALTH,
  })
}
