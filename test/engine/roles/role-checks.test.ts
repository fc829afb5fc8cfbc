import { release } from '../releases/release.ts'
import { expect, test, vi } from 'vitest'
import { PASSED, type ProbeResult } from '../../../src/core/health/check.ts'
import { parseCheck } from '../../../src/core/registry/checkers/check-json.ts'
import { parseClusterName } from '../../../src/core/registry/ids.ts'
import { DRAIN_KEY } from '../../../src/core/registry/instance.ts'
import { DEFAULT_SETTINGS, findService, type ServiceRef } from '../../../src/core/registry/state.ts'
import { instance, ref } from '../../core/registry/build.ts'
import { LOST } from '../../sim/prober.ts'
import { build, HEALTH, type EngineFixture } from '../build.ts'
import { toWrite } from '../grants.ts'

const DB = ref('db')
const OTHER = ref('other')
const PRIMARY: ProbeResult = { ...PASSED, role: 'primary' }
const REPLICA: ProbeResult = { ...PASSED, role: 'replica' }
const REFUSED: ProbeResult = { outcome: 'failed', error: 'refused' }
const UNTRIED: ProbeResult = { outcome: 'untried', error: 'unknown_name' }
const LOADING: ProbeResult = { outcome: 'failed', error: 'loading', role: 'primary' }

function address(n: number): string {
  const { ip, port } = instance(n)
  return `${ip}:${port}`
}

function range(from: number, count: number): readonly number[] {
  return Array.from({ length: count }, (_, i) => from + i)
}

async function setCheck({ member }: EngineFixture, of: ServiceRef, options = {}): Promise<void> {
  const input = parseCheck({ type: 'redis', ...options })
  await member.naming.services.setCheck(toWrite(of), { cluster: undefined, input, isDryRun: false })
}

async function addDatabase(
  built: EngineFixture,
  of: ServiceRef,
  hosts: readonly number[],
  options = {},
): Promise<void> {
  const { naming } = built.member
  await naming.services.createService(toWrite(of), {
    ...DEFAULT_SETTINGS,
    metadata: new Map([['dns.route', 'role=primary']]),
  })
  await setCheck(built, of, options)
  for (const n of hosts) await naming.register(toWrite(of), instance(n, { kind: 'persistent' }))
}

/** Sets the results of the instances 1, 2, … and returns the roles of `DB` after `ms`. */
async function rolesAfter(
  { clock, prober, member }: EngineFixture,
  ms: number,
  results: readonly ProbeResult[] = [],
): Promise<readonly unknown[]> {
  for (const [i, finding] of results.entries()) {
    prober.targets.set(address(i + 1), { afterMs: 1, finding })
  }
  for (let passed = 0; passed < ms; passed += 50) {
    clock.pass(50)
    await new Promise(setImmediate)
  }
  const service = findService(member.registry.snapshot, DB)
  return service?.instances.list.map(({ key }) => service.roles?.get(key)) ?? []
}

test('a primary that fails its check but reports its role is neither returned nor stored', async () => {
  const built = await build()
  await addDatabase(built, DB, [1, 2], { fall: 10 })
  expect(await rolesAfter(built, 1_100, [PRIMARY, REPLICA])).toEqual(['primary', 'replica'])
  expect(await rolesAfter(built, 1_100, [LOADING])).toEqual([undefined, 'replica'])
  expect(await rolesAfter(built, 2_100, [REFUSED, LOADING])).toEqual([undefined, undefined])
  expect(await rolesAfter(built, 1_100, [PRIMARY, REPLICA])).toEqual(['primary', 'replica'])
  expect(await rolesAfter(built, 2_100, [LOADING, PRIMARY])).toEqual(['contested', 'contested'])
})

test('a role expires by the current interval after the check was replaced', async () => {
  const built = await build()
  await addDatabase(built, DB, [1], { interval: '1h' })
  expect(await rolesAfter(built, 500, [PRIMARY])).toEqual(['primary'])
  await setCheck(built, DB)
  expect(await rolesAfter(built, 4_000, [UNTRIED])).toEqual([undefined])
})

test('a database that is registered twice is no primary once a check finds a replica', async () => {
  const built = await build()
  const { naming } = built.member
  await addDatabase(built, DB, [1], { interval: '1m' })
  expect(await rolesAfter(built, 500, [PRIMARY])).toEqual(['primary'])
  await naming.register(
    toWrite(DB),
    instance(1, { kind: 'persistent', cluster: parseClusterName('east') }),
  )
  expect(await rolesAfter(built, 500, [REPLICA])).not.toContain('primary')
})

test('an instance that cannot be checked does not delay a promotion', async () => {
  const built = await build()
  await addDatabase(built, DB, [1, 2, 3], { interval: '10s' })
  await rolesAfter(built, 500, [PRIMARY, REPLICA, UNTRIED])
  const roles = await rolesAfter(built, 10_000, [REFUSED, PRIMARY])
  expect(roles).toEqual([undefined, 'primary', undefined])
})

test('a promotion that waits for an instance does not check it in a loop', async () => {
  const built = await build()
  await addDatabase(built, DB, [1, 2], { interval: '10s' })
  await rolesAfter(built, 500, [PRIMARY, REPLICA])
  expect(await rolesAfter(built, 15_000, [UNTRIED, PRIMARY])).toEqual([undefined, undefined])
  expect(built.prober.checked.length).toBeLessThan(10)
})

test('the results of a large service are decided in batches', async () => {
  const built = await build()
  const hosts = range(1, 200)
  await addDatabase(built, DB, hosts)
  const lookups = vi.spyOn(built.member.probes, 'find')
  const results = hosts.map((n) => (n === 1 ? PRIMARY : REPLICA))
  expect(await rolesAfter(built, 1_000, results)).toContain('primary')
  expect(lookups.mock.calls.length).toBeLessThan(20 * hosts.length)
})

test('hung checks with a long timeout leave slots for other services', async () => {
  const built = await build({ checks: { ...HEALTH.checks, concurrentMax: 8 } })
  await addDatabase(built, DB, [1])
  expect(await rolesAfter(built, 500, [PRIMARY])).toEqual(['primary'])
  const hung = range(10, 20)
  for (const n of hung) built.prober.targets.set(address(n), LOST)
  await addDatabase(built, OTHER, hung, { timeout: '30s' })
  expect(await rolesAfter(built, 10_000)).toEqual(['primary'])
  // Every instance of the slow service still gets its turn.
  built.clock.pass(330_000)
  expect(new Set(built.prober.checked.map(({ what }) => what)).size).toBe(21)
})

function at(result: ProbeResult, log: number, isConnected?: boolean): ProbeResult {
  return { ...result, replication: { position: { log }, isConnected } }
}

/** Returns the cause of each unhealthy instance of `DB`, and `ok` for each healthy one. */
function healthOf({ member }: EngineFixture): readonly unknown[] {
  const instances = findService(member.registry.snapshot, DB)?.instances.list ?? []
  return instances.map(({ healthy, failure }) => (healthy ? 'ok' : failure))
}

test('a replica that lags keeps its role, and its verdict while there is no primary', async () => {
  const built = await build()
  await addDatabase(built, DB, [1, 2, 3], { type: 'postgres', max_lag: '5s' })
  await rolesAfter(built, 9_000, [at(PRIMARY, 1), at(REPLICA, 1), at(REPLICA, 1)])
  await rolesAfter(built, 5_000, [at(PRIMARY, 2), at(REPLICA, 2)])
  expect(healthOf(built)).toEqual(['ok', 'ok', 'ok'])
  expect(await rolesAfter(built, 5_000)).toEqual(['primary', 'replica', 'replica'])
  expect(healthOf(built)).toEqual(['ok', 'ok', 'replica_lagging'])
  await rolesAfter(built, 9_000, [REFUSED, at(REPLICA, 2, false), at(REPLICA, 2, false)])
  expect(healthOf(built)).toEqual(['refused', 'ok', 'replica_lagging'])
  // A new check starts without any state, as after a restart or on another member.
  await setCheck(built, DB, { type: 'postgres', max_lag: '6s' })
  await rolesAfter(built, 9_000)
  expect(healthOf(built)).toEqual(['refused', 'ok', 'replica_lagging'])
  await rolesAfter(built, 9_000, [at(PRIMARY, 2), at(REPLICA, 2, false), at(REPLICA, 2, true)])
  expect(healthOf(built)).toEqual(['ok', 'replica_disconnected', 'ok'])
  await setCheck(built, DB, { type: 'postgres' })
  await rolesAfter(built, 9_000, [at(PRIMARY, 3)])
  expect(healthOf(built)).toEqual(['ok', 'ok', 'ok'])
})

test('a broken replica keeps its role, and is reported until it follows again', async () => {
  const built = await build()
  const broken = async () => (await built.member.serviceFacts.read()).brokenReplicas
  await addDatabase(built, DB, [1, 2])
  const roles = await rolesAfter(built, 35_000, [PRIMARY, { ...REPLICA, isReplicating: false }])
  expect(roles).toEqual(['primary', 'replica'])
  expect(await broken()).toMatchObject([{ address: address(2), obstacle: 'detached' }])
  await rolesAfter(built, 2_000, [PRIMARY, { ...REPLICA, isReplicating: true }])
  expect(await broken()).toEqual([])
})

test('a Redis replica that restarts without a primary stays out until it connects', async () => {
  const built = await build()
  await addDatabase(built, DB, [1], { max_lag: '5s' })
  await rolesAfter(built, 2_000, [at(REPLICA, 1, true)])
  await rolesAfter(built, 1_100, [REFUSED])
  await rolesAfter(built, 4_000, [at(REPLICA, 0, false)])
  expect(healthOf(built)).toEqual(['replica_disconnected'])
})

test('the leaders of two Patroni clusters are rivals until one follows the other', async () => {
  const built = await build()
  const leader: ProbeResult = { ...PRIMARY, isManaged: true }
  const standby: ProbeResult = { ...REPLICA, isManaged: true }
  const name = async (n: number, isForced = false): Promise<unknown> =>
    built.member.roles.records.name(toWrite(DB), instance(n), isForced)
  const after = (...results: readonly ProbeResult[]): Promise<readonly unknown[]> =>
    rolesAfter(built, 2_100, results)
  await addDatabase(built, DB, [1, 2], { type: 'patroni', port: instance(1).port })
  expect(await after(leader, standby)).toEqual(['primary', 'replica'])
  expect(await after(leader, leader)).toEqual(['contested', 'contested'])
  expect(await after(REFUSED, leader)).toEqual(['contested', 'contested'])
  expect(await name(1)).toBe('named')
  expect(await after(leader, leader)).toEqual(['primary', 'superseded'])
  expect(await after(REFUSED, leader)).toEqual([undefined, 'superseded'])
  expect(await name(2, true)).toBe('named')
  expect(await after(standby, leader)).toEqual(['replica', 'primary'])

  // With one lock, Patroni decides again, even for a superseded leader.
  await expect(name(1)).rejects.toThrow('Patroni decides')
  expect(await after(leader, REFUSED)).toEqual(['primary', undefined])
  expect(await after(REFUSED, leader)).toEqual([undefined, 'primary'])
})

test('a MySQL rival that is read-only because it restarted stays in the contest', async () => {
  const built = await build()
  const restarted: ProbeResult = { ...REPLICA, detachedUptimeMs: 1_000 }
  const demoted: ProbeResult = { ...REPLICA, detachedUptimeMs: 60_000 }
  await addDatabase(built, DB, [1, 2, 3])
  for (const ending of [REPLICA, demoted]) {
    await rolesAfter(built, 3_100, [PRIMARY, PRIMARY, REPLICA])
    const roles = await rolesAfter(built, 2_100, [restarted, PRIMARY, restarted])
    expect(roles).toEqual(['contested', 'contested', 'replica'])
    expect(await rolesAfter(built, 2_100, [ending])).toEqual(['replica', 'primary', 'replica'])
  }
})

/** Applies a service file that lists the given instances, and returns the notes. */
async function apply(
  { member }: EngineFixture,
  of: ServiceRef,
  hosts: readonly number[],
  isPrune = true,
): Promise<readonly string[]> {
  const file = { instances: hosts.map(address), check: { type: 'redis' }, route: 'role=primary' }
  return (await release(member, of, file, { isPrune, acceptsAll: true }))?.notes ?? []
}

test('the name follows an address that a service file replaces, and follows back', async () => {
  const built = await build()
  const results = [
    { ...PRIMARY, lineage: '1' },
    { ...PRIMARY, lineage: '2' },
  ]
  const sizes = new Set<unknown>()
  const { registry } = built.member
  registry.onCommit(() => sizes.add(findService(registry.snapshot, DB)?.instances.size))
  for (const host of [1, 2, 1]) {
    expect(await apply(built, DB, [host])).toEqual([])
    expect(await rolesAfter(built, 1_100, results)).toEqual(['primary'])
  }
  expect(sizes).not.toContain(2)
  expect((await apply(built, DB, [2], false)).join()).toContain('avoid a contest')
})

test('a renamed service keeps its marks', async () => {
  const built = await build()
  await apply(built, OTHER, [1, 2])
  await rolesAfter(built, 1_100, [PRIMARY, REPLICA])
  await rolesAfter(built, 2_100, [REFUSED, PRIMARY])
  await apply(built, DB, [1, 2])
  expect(await rolesAfter(built, 2_100, [PRIMARY, REFUSED])).toEqual(['superseded', undefined])
})

test('a drained primary that Sentinel has left writable hands over the name by stopping', async () => {
  const built = await build()
  await addDatabase(built, DB, [1, 2])
  await rolesAfter(built, 1_100, [PRIMARY, REPLICA])
  const drained = instance(1, { kind: 'persistent', metadata: new Map([[DRAIN_KEY, 'true']]) })
  await built.member.naming.register(toWrite(DB), drained)
  await rolesAfter(built, 5_000)
  expect(await rolesAfter(built, 2_100, [PRIMARY, PRIMARY])).toEqual(['contested', 'contested'])
  expect(await rolesAfter(built, 2_100, [REFUSED, PRIMARY])).toEqual([undefined, 'primary'])
})

test('a server that has blocked the host is reported as that, and not as rejecting', async () => {
  const built = await build()
  const blocked: ProbeResult = { outcome: 'failed', error: 'mysql_1129', denial: 'login' }
  await addDatabase(built, DB, [1, 2, 3])
  await rolesAfter(built, 1_100, [PRIMARY, REPLICA, REPLICA])
  await rolesAfter(built, 2_100, [blocked, blocked, { ...blocked, error: 'mysql_1045' }])
  expect(await built.member.serviceFacts.read()).toMatchObject({
    blockedMonitors: [{ addresses: [address(1), address(2)] }],
    rejectedMonitors: [{ addresses: [address(3)] }],
  })
})

test('a pending replica with an unknown lag stays out until it has caught up', async () => {
  const built = await build()
  await addDatabase(built, DB, [1], { type: 'postgres', max_lag: '30s' })
  await rolesAfter(built, 2_100, [at(PRIMARY, 5), at(REPLICA, 1)])
  const added = instance(2, { kind: 'persistent', pending: true })
  await built.member.naming.register(toWrite(DB), added)
  await rolesAfter(built, 5_000)
  expect(healthOf(built)).toEqual(['ok', 'replica_lagging'])
  await rolesAfter(built, 2_100, [at(PRIMARY, 6), at(REPLICA, 5)])
  expect(healthOf(built)).toEqual(['ok', 'ok'])
})
