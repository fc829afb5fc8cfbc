import { expect, test, vi } from 'vitest'
import { FORWARDS_WORSE_MS } from '../../../src/core/problems/floating-address.ts'
import type { MemberName } from '../../../src/core/cluster/ids.ts'
import { serverFault } from '../../../src/core/problems/server-faults.ts'
import { CairnError } from '../../../src/kernel/errors.ts'
import { asMember, StatusFixture, withStore, type Facts } from './fixture.ts'

const DEAD_ROUTE = {
  suffix: '.',
  servers: ['ns'],
  down: [{ server: 'ns', failure: 'silent' }],
} as const
const NO_UPSTREAM: Facts = { dns: { readForwarding: async () => ({ routes: [DEAD_ROUTE] }) } }
const NO_DNS: Facts = { dns: { querySelf: async () => ({ failure: 'timeout' }) } }

function hang(): Promise<never> {
  return Promise.withResolvers<never>().promise
}

function withSilentPeer(silentMs: number): Facts {
  return asMember({
    membership: {
      members: [{ name: 'b' as MemberName, state: 'alive', silentMs }],
      unfit: [],
      majoritySilentMs: 0,
      splitOff: [],
    },
  })
}

test.each<[readonly string[], Facts]>([
  [[], withSilentPeer(0)],
  [['peer_lost b'], withSilentPeer(60_000)],
  [['member_cannot_write'], withStore({ canWrite: false })],
  [['data_lost'], withStore({ isDataLost: true })],
  [['compaction_refused'], withStore({ isCompactionRefused: true })],
  [
    ['certificate_expired http.tls_cert'],
    { listeners: { certificates: () => ({ 'http.tls_cert': { endsAt: 0 } }) } },
  ],
  [
    ['keepalived_down ::1'],
    {
      cluster: { floatingAddress: () => ({ address: '::1', isHeld: true, hasKeepalived: false }) },
    },
  ],
  [
    ['zone_differs lan'],
    { cluster: { digests: () => ({ settings: {}, zones: { lan: '1' }, mayDiffer: [] }) } },
  ],
  [['backup_overdue'], asMember({}, { faults: [serverFault('backup_overdue')] })],
])('the reports of the members show %j', async (problems, facts) => {
  expect(await new StatusFixture(asMember(), facts).problems()).toEqual(problems)
})

test.each<[string, Facts, Facts]>([
  [
    'ca_key_missing',
    { cluster: { readCaState: () => 'missing_key' } },
    { cluster: { readCaState: () => undefined } },
  ],
  [
    'forwarding_down ns no response',
    NO_UPSTREAM,
    { dns: { readForwarding: () => Promise.reject(new CairnError('timeout', 'late')) } },
  ],
  ['dns_failing timeout', NO_DNS, { dns: { querySelf: hang } }],
])('%s stays while its fact cannot be read', async (problem, broken, unknown) => {
  const server = new StatusFixture(broken)
  await server.problems()
  server.set(unknown)
  const problems = server.problems()
  server.clock.pass(250)
  expect(await problems).toEqual([problem])
})

test('a reader gets the previous result while etcd is silent', async () => {
  const server = new StatusFixture()
  const previous = await server.status.health.read()
  expect(previous).toMatchObject({ self: 'a', isStandalone: true })
  server.set({ cluster: { readRaft: hang } })
  const recent = server.status.health.readRecent()
  server.clock.pass(250)
  expect(await recent).toBe(previous)
})

test('a starting server does not query its own DNS', async () => {
  const server = new StatusFixture(NO_DNS)
  server.status.condition.phase = 'starting'
  expect(await server.problems()).toEqual([])
})

test.each<[boolean, Facts]>([
  [true, {}],
  [false, NO_DNS],
])('the listeners are tested every 10 s, including DNS: %s', async (includesDns, facts) => {
  const findUnreachable = vi.fn(async () => 'closed')
  const server = new StatusFixture(facts, { listeners: { findUnreachable } })
  using _refresh = server.status.health.start()
  await server.status.health.readRecent()
  server.clock.pass(10_000)
  expect(await server.problems()).toContain('requests_failing closed')
  expect(findUnreachable).toHaveBeenCalledExactlyOnceWith({ includesDns })
})

test.each([
  ['alone, briefly', 240, FORWARDS_WORSE_MS - 1, []],
  ['alone, lastingly', 230, FORWARDS_WORSE_MS, []],
  ['like its peers', 240, FORWARDS_WORSE_MS, [serverFault('forwarding_down', 'ns')]],
])('a member that fails to forward %s has priority %i', async (_, priority, ms, faults) => {
  const server = new StatusFixture(asMember({}, { faults }), NO_UPSTREAM)
  const { health, condition } = server.status
  await health.read()
  server.clock.pass(ms)
  await health.read()
  expect(condition.read().floatingPriority).toBe(priority)
  server.set({ dns: { readForwarding: async () => ({ routes: [] }) } })
  await health.read()
  expect(condition.read().floatingPriority).toBe(240)
})

test.each([
  [false, 0],
  [true, 1],
])("if a peer's writes are stalled (%s), a member makes %d probes", async (isStalled, count) => {
  const fixture = new StatusFixture(asMember({}, { areWritesStalled: isStalled }))
  let probes = 0
  fixture.set({ cluster: { probeWrites: () => void probes++ } })
  await fixture.problems()
  expect(probes).toBe(count)
})
