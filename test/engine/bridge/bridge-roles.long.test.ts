import { expect, test } from 'vitest'
import { exportableInstances, selectExports } from '../../../src/core/bridge/exported-instances.ts'
import { computeTrafficShares } from '../../../src/core/dns/compile/traffic-shares.ts'
import { PASSED, type ProbeResult } from '../../../src/core/health/check.ts'
import { parseCheck } from '../../../src/core/registry/checkers/check-json.ts'
import type { Instance } from '../../../src/core/registry/instance.ts'
import { DEFAULT_SETTINGS, findService } from '../../../src/core/registry/state.ts'
import { serviceRoutingOf } from '../../../src/core/routing/imported-routes.ts'
import { listedInstances } from '../../../src/core/routing/listed-instances.ts'
import { lacksRoles } from '../../../src/core/routing/route-plan.ts'
import { readVerdict } from '../../../src/core/routing/source-verdict.ts'
import { SeededRng } from '../../../src/kernel/rng.ts'
import { bridge } from '../../core/bridge/build.ts'
import { instance, ref } from '../../core/registry/build.ts'
import { SimClock } from '../../sim/clock.ts'
import { bridgeStats, OPTIONS, pass, SECOND } from '../bridged.ts'
import { build, type EngineFixture } from '../build.ts'
import { toWrite } from '../grants.ts'
import { MemoryEphemeralStore } from '../memory-ephemeral-store.ts'
import { MemberRegistry } from './member-registry.ts'
import { drain, undrain } from '../rules/operator.ts'

const DB = ref('db')
const PRIMARY: ProbeResult = { ...PASSED, role: 'primary' }
const REPLICA: ProbeResult = { ...PASSED, role: 'replica' }
const DEAD: ProbeResult = { outcome: 'failed', error: 'refused' }
const BY_ROLE = { 'dns.route': 'role=primary', 'dns.name.db-read': 'role=replica' }

type Pairs = Readonly<Record<string, string>>

async function setMetadata({ member }: EngineFixture, pairs: Pairs): Promise<void> {
  const metadata = new Map(Object.entries(pairs))
  await member.naming.services.createService(toWrite(DB), DEFAULT_SETTINGS)
  await member.naming.services.updateService(toWrite(DB), { metadata })
}

function setResults({ prober }: EngineFixture, results: Record<number, ProbeResult>): void {
  for (const [n, finding] of Object.entries(results)) {
    prober.targets.set(`10.0.0.${n}:8080`, { afterMs: 1, finding })
  }
}

function persistent(n: number, fields: Partial<Instance> = {}): Instance {
  return instance(n, { kind: 'persistent', ...fields })
}

async function addDatabase(
  site: EngineFixture,
  results: Record<number, ProbeResult>,
  pairs: Pairs = BY_ROLE,
): Promise<void> {
  const { naming } = site.member
  await setMetadata(site, pairs)
  const input = parseCheck({ type: 'redis', interval: '1s' })
  await naming.services.setCheck(toWrite(DB), { cluster: undefined, input, isDryRun: false })
  setResults(site, results)
  for (const n of Object.keys(results)) await naming.register(toWrite(DB), persistent(Number(n)))
}

function link(importer: EngineFixture, source: EngineFixture, name = 'east'): MemberRegistry {
  const remote = new MemberRegistry(source.member)
  importer.member.bridges.open(() => remote, { ...OPTIONS, name: bridge(name), place: 'far' })
  return remote
}

/** Returns the last bytes of the addresses that a name returns, or its error code. */
function answer({ member }: EngineFixture, label?: string): string {
  const service = findService(member.registry.snapshot, DB)
  if (service === undefined) return 'NXDOMAIN'
  if (label !== undefined && !serviceRoutingOf(service).names.has(label)) return 'NXDOMAIN'
  const shares = computeTrafficShares(service, true, label)
  if (lacksRoles(service, shares.plan.route)) return 'SERVFAIL'
  const returned = service.instances.list.filter((item) => shares.shareOf(item) > 0)
  return returned.map(({ ip }) => ip.split('.')[3]).join(' ')
}

function answers(site: EngineFixture): readonly string[] {
  return [answer(site), answer(site, 'db-read')]
}

async function bridgedDatabase() {
  const clock = new SimClock()
  const copy = new MemoryEphemeralStore()
  const east = await build({ clock })
  const west = await build({ clock }, copy)
  await addDatabase(east, { 1: PRIMARY, 2: REPLICA })
  const remote = link(west, east)
  await pass(east, 5 * SECOND)
  return { clock, copy, east, west, remote }
}

test('the importer follows a failover, and never returns a replica or superseded primary', async () => {
  const { east, west } = await bridgedDatabase()
  expect(answers(west)).toEqual(['1', '2'])
  for (const [results, expected] of [
    [{ 1: DEAD }, ['', '2']],
    [{ 2: PRIMARY }, ['2', '']],
    [{ 1: PRIMARY }, ['2', '']],
    [{ 2: DEAD }, ['', '']],
  ] as const) {
    setResults(east, results)
    await pass(east, 5 * SECOND)
    expect([answers(east), answers(west)]).toEqual([expected, expected])
  }
  const service = findService(west.member.registry.snapshot, DB)
  expect(service && listedInstances(service)[0]).toMatchObject({
    healthy: false,
    metadata: new Map([
      ['cairn.origin', 'east'],
      ['cairn.role', 'superseded'],
    ]),
  })
})

test('both sides give the same answers for random routes, roles, drains and health', async () => {
  const { east, west } = await bridgedDatabase()
  const rng = new SeededRng(7)
  const pick = <Item>(...items: readonly [Item, ...Item[]]): Item =>
    items[Math.floor(rng.f64() * items.length)] ?? items[0]
  const { naming } = east.member
  const route = (): string => pick('*', 'role=primary', 'role=replica;role=primary', 'v=1;v=2')
  const seen = new Set<string>()
  for (let round = 0; round < 120; round++) {
    const split = pick<Pairs>({}, {}, { 'dns.split': 'v=1:0' })
    const failOpen = pick('true', 'false')
    const routes = { 'dns.route': route(), 'dns.name.db-read': route() }
    await setMetadata(east, { ...routes, ...split, 'dns.fail_open': failOpen })
    const n = pick(1, 2, 3, 4)
    const { key } = persistent(n)
    const metadata = new Map([
      ['v', pick('1', '2')],
      ['dns.standby', pick('false', 'false', 'true')],
    ])
    if (n > 1 && pick(true, false)) await naming.deregister(toWrite(DB), key)
    setResults(east, { [n]: pick(PRIMARY, REPLICA, REPLICA, DEAD) })
    await naming.register(toWrite(DB), persistent(n, { metadata, pending: true }))
    if (pick(true, false, false, false)) await drain(east.member, DB, key)
    else await undrain(east.member, DB, key)
    await pass(east, 6 * SECOND)
    expect([round, ...answers(west)]).toEqual([round, ...answers(east)])
    seen.add(answers(east).join())
  }
  expect(seen.size).toBeGreaterThan(15)
})

test('roles end with the link, and a failover in the meantime is followed', async () => {
  const { east, west, remote } = await bridgedDatabase()
  remote.cut()
  await pass(east, SECOND)
  expect(answers(west)).toEqual(['SERVFAIL', 'SERVFAIL'])
  setResults(east, { 2: PRIMARY })
  await east.member.naming.deregister(toWrite(DB), persistent(1).key)
  await pass(east, 40 * SECOND)
  expect(answers(west)).toEqual(['SERVFAIL', 'SERVFAIL'])
  remote.mend()
  await pass(east, 2 * SECOND)
  // The old primary is kept for a while, as any instance that is missing after a reconnection.
  expect(findService(west.member.registry.snapshot, DB)?.instances.size).toBe(2)
  expect(answers(west)).toEqual(['2', ''])
})

test('roles expire if lists stop arriving on an open connection', async () => {
  const { east, west, remote } = await bridgedDatabase()
  await pass(east, 60 * SECOND)
  expect(answers(west)).toEqual(['1', '2'])
  remote.isSilent = true
  await pass(east, 6 * SECOND)
  expect(answers(west)).toEqual(['SERVFAIL', 'SERVFAIL'])
  expect([...(bridgeStats(west)?.serviceErrors() ?? [])]).toMatchObject([
    { reason: 'the remote registry has not confirmed the roles in time' },
  ])
  remote.isSilent = false
  await pass(east, 3 * SECOND)
  expect(answers(west)).toEqual(['1', '2'])
})

test('a restarted importer returns no primary before its source has confirmed one', async () => {
  const { clock, copy, east, west } = await bridgedDatabase()
  west.member[Symbol.dispose]()
  const restarted = await build({ clock }, new MemoryEphemeralStore(copy.entries))
  const remote = link(restarted, east)
  remote.isSilent = true
  await new Promise(setImmediate)
  expect(answers(restarted)).toEqual(['SERVFAIL', 'SERVFAIL'])
  remote.mend()
  await pass(east, 2 * SECOND)
  expect(answers(restarted)).toEqual(['1', '2'])
})

test('two-way bridges find the primary of the other site, and a chain passes nothing on', async () => {
  const { clock, east, west } = await bridgedDatabase()
  const third = await build({ clock })
  await addDatabase(west, { 3: REPLICA })
  link(east, west, 'west')
  link(third, west, 'west')
  await pass(east, 10 * SECOND)
  expect([east, west, third].map(answers)).toEqual([
    ['1', '2'],
    ['1', '3'],
    ['', '3'],
  ])
  setResults(east, { 1: REPLICA })
  setResults(west, { 3: PRIMARY })
  await pass(east, 5 * SECOND)
  expect([east, west, third].map((site) => answer(site))).toEqual(['3', '3', '3'])
})

test('the primary of another site does not stand in for a local primary that fails', async () => {
  const { east, west } = await bridgedDatabase()
  await addDatabase(west, { 3: PRIMARY, 4: REPLICA })
  await pass(east, 5 * SECOND)
  expect(answer(west)).toBe('3')
  setResults(west, { 3: DEAD })
  await pass(east, 5 * SECOND)
  expect(answer(west)).toBe('')
})

test('two sources that each have a primary are a contest', async () => {
  const { clock, east, west } = await bridgedDatabase()
  const north = await build({ clock })
  await addDatabase(north, { 5: PRIMARY })
  link(west, north, 'north')
  await pass(east, 5 * SECOND)
  expect(answer(west)).toBe('')
})

test('a remote route never takes a local instance out of DNS', async () => {
  const { east, west, remote } = await bridgedDatabase()
  await west.member.naming.register(toWrite(DB), persistent(9))
  await pass(east, SECOND)
  expect(answers(west)).toEqual(['9', '2'])
  remote.cut()
  await pass(east, SECOND)
  expect(answers(west)).toEqual(['9', 'SERVFAIL'])
})

test('exported instances carry their role, and only the primary is left undrained', async () => {
  const { east } = await bridgedDatabase()
  const service = findService(east.member.registry.snapshot, DB)
  const exported = service === undefined ? [] : exportableInstances(service, true)
  expect(exported.map(({ metadata }) => Object.fromEntries(metadata))).toEqual([
    { 'cairn.role': 'primary' },
    { 'cairn.role': 'replica', 'dns.drain': 'true' },
  ])
})

test('a primary that also registers itself is exported once, and undrained', async () => {
  const { east } = await bridgedDatabase()
  await east.member.naming.register(toWrite(DB), instance(1))
  await pass(east, 3 * SECOND)
  const service = findService(east.member.registry.snapshot, DB)
  expect(service?.instances.size).toBe(3)
  const local = service === undefined ? [] : exportableInstances(service, true)
  const exports = selectExports({ local, remote: [], exported: new Set() })
  expect(exports.map(({ ip, metadata }) => [ip, metadata.has('dns.drain')])).toEqual([
    ['10.0.0.1', false],
    ['10.0.0.2', true],
  ])
})

test('a verdict with invalid names or an unknown status returns nothing for them', () => {
  const names = { '': 99, ns1: 0, 'A B': 0, ok: 0 }
  const text = JSON.stringify({ names, byRole: ['ns1', 'ok'], role: 'king' })
  expect(readVerdict(text)).toEqual({ names: { '': 16, ok: 0 }, byRole: ['ok'] })
  expect(readVerdict('not JSON')).toEqual({})
})

test('imports survive a restart in which the bridge is opened late', async () => {
  const { clock, copy, west } = await bridgedDatabase()
  west.member[Symbol.dispose]()
  const restarted = await build({ clock }, new MemoryEphemeralStore(copy.entries))
  await pass(restarted, 5 * SECOND)
  expect(findService(restarted.member.registry.snapshot, DB)?.instances.size).toBe(2)
})

test('an imported service yields to a local extra name', async () => {
  const clock = new SimClock()
  const east = await build({ clock })
  const west = await build({ clock })
  await setMetadata(west, { 'dns.name.reports': '*' })
  await east.member.naming.register(toWrite(ref('Reports')), persistent(1))
  link(west, east)
  await pass(east, 5 * SECOND)
  expect(findService(west.member.registry.snapshot, ref('Reports'))?.yields).toBe(true)
})
