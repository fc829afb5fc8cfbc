import { describe, expect, test } from 'vitest'
import { millis } from '../../../src/kernel/brand.ts'
import { connectionId, parseClusterName, parseWeight } from '../../../src/core/registry/ids.ts'
import { DEFAULT_SETTINGS, findService } from '../../../src/core/registry/state.ts'
import { instance, ref } from '../../core/registry/build.ts'
import { times } from '../../core/health/build.ts'
import { build, find, DEFAULT_NAMING_LIMITS } from '../build.ts'
import { toWrite } from '../grants.ts'

const ORDERS = ref('orders')
const ONE = instance(1)
const DOWN = instance(1, { healthy: false })
const PERSISTENT = instance(1, { kind: 'persistent' })

describe('a registration', () => {
  test('is visible and published immediately', async () => {
    const { member, zones } = await build()
    void member.naming.register(toWrite(ORDERS), ONE)
    expect(find(member, ORDERS, ONE)).toMatchObject(ONE)
    expect(zones.published.get('public DEFAULT_GROUP@@orders')?.instances.size).toBe(1)
  })

  test('without changes only counts as a heartbeat', async () => {
    const { member, clock, zones } = await build()
    void member.naming.register(toWrite(ORDERS), ONE)
    for (let i = 0; i < 10; i++) {
      clock.pass(10_000)
      void member.naming.register(toWrite(ORDERS), { ...ONE, metadata: new Map(ONE.metadata) })
    }
    expect(find(member, ORDERS, ONE)?.healthy).toBe(true)
    expect(zones.publishCount).toBe(1)
  })

  test('of an existing instance replaces its fields', async () => {
    const { member } = await build()
    void member.naming.register(toWrite(ORDERS), ONE)
    const heavier = instance(1, { weight: parseWeight(5), metadata: new Map([['a', 'b']]) })
    void member.naming.register(toWrite(ORDERS), heavier)
    expect(find(member, ORDERS, ONE)).toMatchObject(heavier)
  })

  test('revives an instance after a heartbeat timeout', async () => {
    const { member, clock } = await build()
    void member.naming.register(toWrite(ORDERS), ONE)
    clock.pass(20_000)
    expect(find(member, ORDERS, ONE)?.healthy).toBe(false)
    void member.naming.register(toWrite(ORDERS), ONE)
    expect(find(member, ORDERS, ONE)?.healthy).toBe(true)
    clock.pass(15_000)
    expect(find(member, ORDERS, ONE)?.healthy).toBe(true)
  })

  test('as unhealthy also applies to an existing instance', async () => {
    const { member } = await build()
    void member.naming.register(toWrite(ORDERS), ONE)
    void member.naming.register(toWrite(ORDERS), DOWN)
    expect(find(member, ORDERS, ONE)?.healthy).toBe(false)
  })

  test('of an existing persistent instance keeps its health', async () => {
    const { member } = await build()
    await member.naming.register(toWrite(ORDERS), PERSISTENT)
    await member.naming.patch(toWrite(ORDERS), PERSISTENT.key, { healthy: false })
    await member.naming.register(toWrite(ORDERS), PERSISTENT)
    expect(find(member, ORDERS, PERSISTENT)?.healthy).toBe(false)
  })

  test('of the same address in two kinds is two instances', async () => {
    const { member } = await build()
    void member.naming.register(toWrite(ORDERS), ONE)
    void member.naming.register(toWrite(ORDERS), PERSISTENT)
    expect(findService(member.registry.snapshot, ORDERS)?.instances.size).toBe(2)
  })
})

describe('while the DNS table is full', () => {
  test('additions are rejected without side effects, and other operations work', async () => {
    const { member, zones } = await build()
    void member.naming.register(toWrite(ORDERS), ONE)
    void member.naming.register(toWrite(ORDERS), instance(2))
    zones.isFull = true
    const { revision } = member.registry.snapshot
    const full = expect.objectContaining({
      code: 'too_large',
      message: expect.stringContaining('dns.table_bytes'),
    })
    expect(() => member.naming.register(toWrite(ORDERS), instance(3))).toThrow(full)
    expect(() => member.naming.fullBeat(toWrite(ref('c')), ONE)).toThrow(full)
    expect(() => member.naming.services.createService(toWrite(ref('c')), DEFAULT_SETTINGS)).toThrow(
      full,
    )
    expect([member.registry.snapshot.revision, member.health.leaseCount]).toEqual([revision, 2])
    void member.naming.register(toWrite(ORDERS), ONE)
    void member.naming.patch(toWrite(ORDERS), ONE.key, { enabled: false })
    expect(find(member, ORDERS, ONE)?.enabled).toBe(false)
    expect(member.naming.deregister(toWrite(ORDERS), ONE.key)).toBe(true)
    zones.isFull = false
    void member.naming.register(toWrite(ORDERS), instance(3))
  })
})

describe('while memory is full', () => {
  test('growth is rejected, other operations work, and removals free capacity', async () => {
    const { member, telemetry } = await build({
      limits: { ...DEFAULT_NAMING_LIMITS, memoryMax: 20_000 },
    })
    const { naming, registry } = member
    let n = 0
    const add = (): void => void naming.register(toWrite(ref(`s${n % 3}`)), instance(n++))
    const full = expect.objectContaining({
      code: 'too_large',
      message: expect.stringContaining('naming.memory_max'),
    })
    expect(() => {
      for (;;) add()
    }).toThrow(full)
    const { revision, memory } = registry.snapshot
    expect(memory).toBeGreaterThanOrEqual(20_000)
    expect(telemetry.counters.get('registry_refusals limit')).toBe(1)
    const existing = instance(0)
    const longer = { ...existing, metadata: new Map([['a', 'b']]) }
    expect(() => naming.register(toWrite(ref('s0')), longer)).toThrow(full)
    expect(() => naming.services.createService(toWrite(ref('c')), DEFAULT_SETTINGS)).toThrow(full)
    expect(() => {
      void member.connections.register(toWrite(ref('s1')), connectionId('1'), [
        instance(90),
        instance(91),
      ])
    }).toThrow(full)
    expect(registry.snapshot.revision).toBe(revision)

    expect(naming.lightBeat(toWrite(ref('s0')), existing.key).kind).toBe('known')
    void naming.patch(toWrite(ref('s0')), existing.key, { enabled: false })
    void naming.deregister(toWrite(ref('s0')), existing.key)
    add()
    for (let i = 0; i < n; i++) void naming.deregister(toWrite(ref(`s${i % 3}`)), instance(i).key)
    registry.commit([0, 1, 2].map((i) => ({ kind: 'service_removed', ref: ref(`s${i}`) })))
    expect(registry.snapshot.memory).toBe(0)
  })
})

describe('the limits', () => {
  const limits = {
    ...DEFAULT_NAMING_LIMITS,
    namespacesMax: 2,
    servicesPerNamespaceMax: 2,
    instancesPerServiceMax: 2,
    clustersPerServiceMax: 1,
  }

  test('reject one instance too many and name the setting to change', async () => {
    const { member } = await build({ limits })
    void member.naming.register(toWrite(ORDERS), instance(1))
    void member.naming.register(toWrite(ORDERS), instance(2))
    expect(() => member.naming.register(toWrite(ORDERS), instance(3))).toThrow(
      expect.objectContaining({
        code: 'too_large',
        message: expect.stringContaining('naming.instances_per_service_max'),
      }),
    )
    expect(member.health.leaseCount).toBe(2)
  })

  test('let a known instance register again in a full service', async () => {
    const { member } = await build({ limits })
    for (const n of [1, 2, 1, 2]) void member.naming.register(toWrite(ORDERS), instance(n))
    expect(member.counts.instanceCount).toBe(2)
  })

  test('reject one service too many, by registration, heartbeat or declaration', async () => {
    const { member } = await build({ limits })
    void member.naming.register(toWrite(ref('a')), ONE)
    void member.naming.services.createService(toWrite(ref('b')), DEFAULT_SETTINGS)
    const tooMany = expect.objectContaining({
      code: 'too_large',
      message: expect.stringContaining('naming.services_per_namespace_max'),
    })
    expect(() => member.naming.register(toWrite(ref('c')), ONE)).toThrow(tooMany)
    expect(() => member.naming.fullBeat(toWrite(ref('c')), ONE)).toThrow(tooMany)
    expect(() => member.naming.services.createService(toWrite(ref('c')), DEFAULT_SETTINGS)).toThrow(
      tooMany,
    )
    expect(member.registry.snapshot.revision).toBe(2)
  })

  test('refuse one namespace too many, until another one is gone', async () => {
    const { member } = await build({ limits })
    void member.naming.register(toWrite(ref('a', '', 'one')), ONE)
    await member.naming.services.createService(toWrite(ref('a', '', 'two')), DEFAULT_SETTINGS)
    const tooMany = expect.objectContaining({
      code: 'too_large',
      message: expect.stringContaining('naming.namespaces_max'),
    })
    expect(() => member.naming.register(toWrite(ref('a', '', 'three')), ONE)).toThrow(tooMany)
    expect(() => member.naming.services.createService(toWrite(ref('a')), DEFAULT_SETTINGS)).toThrow(
      tooMany,
    )
    void member.naming.register(toWrite(ref('b', '', 'two')), ONE)
    await member.naming.services.deleteService(toWrite(ref('a', '', 'two')))
    expect(() => member.naming.register(toWrite(ref('a')), ONE)).toThrow(tooMany)
    void member.naming.deregister(toWrite(ref('b', '', 'two')), ONE.key)
    await member.naming.services.deleteService(toWrite(ref('b', '', 'two')))
    void member.naming.register(toWrite(ref('a')), ONE)
  })

  test('refuse one cluster too many, not one more instance of a known cluster', async () => {
    const { member } = await build({ limits: { ...limits, instancesPerServiceMax: 9 } })
    const other = instance(3, { cluster: parseClusterName('other') })
    void member.naming.register(toWrite(ORDERS), instance(1))
    void member.naming.register(toWrite(ORDERS), instance(2))
    expect(() => member.naming.register(toWrite(ORDERS), other)).toThrow(
      expect.objectContaining({
        code: 'too_large',
        message: expect.stringContaining('naming.clusters_per_service_max'),
      }),
    )
    expect(member.health.leaseCount).toBe(2)
  })

  test.each([
    ['metadataPerServiceMax', 'naming.metadata_per_service_max'],
    ['metadataTotalMax', 'naming.metadata_total_max'],
  ])('refuse metadata that would be too much together: %s', async (name, setting) => {
    const { member } = await build({ limits: { ...DEFAULT_NAMING_LIMITS, [name]: 20 } })
    const { naming } = member
    const put = (n: number, length: number): void => {
      const metadata = new Map([['k', 'x'.repeat(length - 1)]])
      void naming.register(toWrite(ORDERS), instance(n, { metadata }))
    }
    const refusal = expect.objectContaining({
      code: 'too_large',
      message: expect.stringContaining(setting),
    })
    put(1, 10)
    put(2, 10)
    expect(() => put(3, 1)).toThrow(refusal)
    expect(() => put(2, 11)).toThrow(refusal)
    // Metadata that does not grow is never rejected, and shrinking frees quota.
    put(2, 4)
    put(3, 6)
    void naming.deregister(toWrite(ORDERS), instance(1).key)
    put(4, 10)
    expect(member.registry.snapshot.metadataLength).toBe(20)
  })

  test('are counted per namespace', async () => {
    const { member } = await build({ limits })
    for (const name of ['a', 'b']) void member.naming.register(toWrite(ref(name)), ONE)
    expect(() => member.naming.register(toWrite(ref('a', '', 'staging')), ONE)).not.toThrow()
  })

  test('free a slot when a service is deleted', async () => {
    const { member } = await build({ limits })
    for (const name of ['a', 'b'])
      await member.naming.services.createService(toWrite(ref(name)), DEFAULT_SETTINGS)
    await member.naming.services.deleteService(toWrite(ref('a')))
    expect(await member.naming.services.createService(toWrite(ref('c')), DEFAULT_SETTINGS)).toBe(
      'created',
    )
  })
})

describe('a deregistration', () => {
  test('removes an existing instance and its lease', async () => {
    const { member } = await build()
    void member.naming.register(toWrite(ORDERS), ONE)
    expect(member.naming.deregister(toWrite(ORDERS), ONE.key)).toBe(true)
    expect(find(member, ORDERS, ONE)).toBeUndefined()
    expect(member.health.leaseCount).toBe(0)
  })

  test('of an unknown one is no error and no commit', async () => {
    const { member } = await build()
    expect(member.naming.deregister(toWrite(ORDERS), ONE.key)).toBe(false)
    expect(member.registry.snapshot.revision).toBe(0)
  })
})

describe('a patch', () => {
  test('changes only the given fields', async () => {
    const { member } = await build()
    void member.naming.register(toWrite(ORDERS), ONE)
    expect(member.naming.patch(toWrite(ORDERS), ONE.key, { enabled: false })).toBe('patched')
    expect(find(member, ORDERS, ONE)).toMatchObject({ ...ONE, enabled: false })
  })

  test('of an unknown instance changes nothing', async () => {
    const { member } = await build()
    expect(member.naming.patch(toWrite(ORDERS), ONE.key, { enabled: false })).toBe('no_instance')
    expect(findService(member.registry.snapshot, ORDERS)).toBeUndefined()
  })

  test('counts as a heartbeat', async () => {
    const { member, clock } = await build()
    void member.naming.register(toWrite(ORDERS), ONE)
    clock.pass(10_000)
    void member.naming.patch(toWrite(ORDERS), ONE.key, { weight: parseWeight(2) })
    clock.pass(10_000)
    expect(find(member, ORDERS, ONE)?.healthy).toBe(true)
  })

  test('of the lease times moves the deadlines', async () => {
    const { member, clock } = await build()
    void member.naming.register(toWrite(ORDERS), ONE)
    void member.naming.patch(toWrite(ORDERS), ONE.key, { times: times(100, 1_000, 2_000) })
    clock.pass(1_300)
    expect(find(member, ORDERS, ONE)?.healthy).toBe(false)
    clock.pass(1_000)
    expect(find(member, ORDERS, ONE)).toBeUndefined()
  })
})

describe('a light beat', () => {
  test('of an unknown instance returns unknown and creates nothing', async () => {
    const { member } = await build()
    expect(member.naming.lightBeat(toWrite(ORDERS), ONE.key)).toEqual({ kind: 'unknown' })
    expect(member.registry.snapshot.revision).toBe(0)
  })

  test('renews the lease without a commit and returns the heartbeat interval', async () => {
    const { member, clock } = await build()
    void member.naming.register(
      toWrite(ORDERS),
      instance(1, { times: times(3_000, 15_000, 30_000) }),
    )
    for (let i = 0; i < 10; i++) {
      clock.pass(10_000)
      const outcome = member.naming.lightBeat(toWrite(ORDERS), ONE.key)
      expect(outcome).toEqual({ kind: 'known', intervalMs: millis(3_000) })
    }
    expect(member.registry.snapshot.revision).toBe(1)
  })

  test('makes a timed-out instance healthy again', async () => {
    const { member, clock, telemetry } = await build()
    void member.naming.register(toWrite(ORDERS), ONE)
    clock.pass(20_000)
    member.naming.lightBeat(toWrite(ORDERS), ONE.key)
    expect(find(member, ORDERS, ONE)?.healthy).toBe(true)
    expect(telemetry.counters.get('registry_changes instance_recovered')).toBe(1)
  })

  test('does not touch the health of a persistent instance', async () => {
    const { member } = await build()
    void member.naming.register(
      toWrite(ORDERS),
      instance(1, { kind: 'persistent', healthy: false }),
    )
    expect(member.naming.lightBeat(toWrite(ORDERS), PERSISTENT.key).kind).toBe('known')
    expect(find(member, ORDERS, PERSISTENT)?.healthy).toBe(false)
    expect(member.health.leaseCount).toBe(0)
  })
})

describe('a full beat', () => {
  test('registers an unknown instance', async () => {
    const { member, telemetry } = await build()
    expect(member.naming.fullBeat(toWrite(ORDERS), ONE)).toMatchObject({ kind: 'known' })
    expect(find(member, ORDERS, ONE)).toMatchObject(ONE)
    expect(telemetry.counters.get('registry_changes instance_beat')).toBe(1)
  })

  test('of an existing instance keeps its registered fields', async () => {
    const { member } = await build()
    void member.naming.register(toWrite(ORDERS), ONE)
    void member.naming.fullBeat(toWrite(ORDERS), instance(1, { weight: parseWeight(9) }))
    expect(find(member, ORDERS, ONE)).toMatchObject(ONE)
  })

  test('revives an existing instance that was marked unhealthy', async () => {
    const { member } = await build()
    void member.naming.register(toWrite(ORDERS), ONE)
    void member.naming.patch(toWrite(ORDERS), ONE.key, { healthy: false })
    void member.naming.fullBeat(toWrite(ORDERS), DOWN)
    expect(find(member, ORDERS, ONE)?.healthy).toBe(true)
  })
})

describe('a service', () => {
  const settings = { ...DEFAULT_SETTINGS, protectThreshold: 0.5 }

  test('is created once', async () => {
    const { member } = await build()
    expect(await member.naming.services.createService(toWrite(ORDERS), settings)).toBe('created')
    expect(await member.naming.services.createService(toWrite(ORDERS), DEFAULT_SETTINGS)).toBe(
      'exists',
    )
    expect(findService(member.registry.snapshot, ORDERS)?.settings).toEqual(settings)
  })

  test('created by a registration can be updated, which makes it declared', async () => {
    const { member } = await build()
    expect(await member.naming.services.updateService(toWrite(ORDERS), settings)).toBe('not_found')
    void member.naming.register(toWrite(ORDERS), ONE)
    expect(await member.naming.services.updateService(toWrite(ORDERS), settings)).toBe('updated')
    expect(findService(member.registry.snapshot, ORDERS)).toMatchObject({
      declared: true,
      settings,
    })
  })

  test('is deleted only when it is empty', async () => {
    const { member, zones } = await build()
    expect(await member.naming.services.deleteService(toWrite(ORDERS))).toBe('not_found')
    void member.naming.register(toWrite(ORDERS), ONE)
    expect(await member.naming.services.deleteService(toWrite(ORDERS))).toBe('not_empty')
    void member.naming.deregister(toWrite(ORDERS), ONE.key)
    expect(await member.naming.services.deleteService(toWrite(ORDERS))).toBe('deleted')
    expect(zones.published.size).toBe(0)
  })
})
