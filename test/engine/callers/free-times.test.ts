import { expect, test } from 'vitest'
import { serviceNameId } from '../../../src/core/dns/table/name-id.ts'
import { removal } from '../../../src/core/registry/changes.ts'
import { serviceId } from '../../../src/core/registry/state.ts'
import { serviceRecordKey } from '../../../src/core/registry/storage-format.ts'
import { internalGrant } from '../../../src/engine/auth/authorizer.ts'
import { clockDriver } from '../../contracts/clock-driver.ts'
import { instance, ref } from '../../core/registry/build.ts'
import { pass } from '../bridged.ts'
import { startClustered } from '../clustered.ts'

const WEB = ref('web')
const [OLD, NEW] = [instance(1), instance(2)]
const ADDRESS = { ip: OLD.ip, port: OLD.port }
/** The time on the peer's monotonic clock, which has nothing to do with this member's. */
const PEER_NOW = 5_000_000

/**
 * Removes an instance that nobody has asked this member for, and returns the wait. `reply` gives
 * the fields of the peer's reply, from the Unix time in seconds. Without it, the peer is silent.
 */
async function waitWith(reply?: (now: number) => object, upMs = 0): Promise<string> {
  const fixture = await startClustered()
  const { clock, answer } = fixture
  using member = fixture.member
  await pass(fixture, upMs)
  member.registry.commit(
    [OLD, NEW].map((after) => ({ kind: 'instance_put', ref: WEB, after, reason: 'registered' })),
  )
  member.registry.commit([removal(WEB, OLD.key)])
  const fields = reply?.(Math.floor(clock.wall() / 1_000))
  if (fields) answer('name-usage', JSON.stringify({ member: 'b', since: 0, ...fields }))
  const query = {
    subjects: [{ ref: WEB, address: ADDRESS }],
    owner: undefined,
    isForAnyCause: false,
  }
  const grant = internalGrant({ action: 'list_namespaces' })
  const { addresses, silentMembers } = await clockDriver(clock)(member.freeTimes.list(grant, query))
  return [addresses[0]?.waitsFor, ...silentMembers].join(' without ')
}

test("a lookup that another member has answered counts, whatever that member's clock", async () => {
  const times = { leftAt: PEER_NOW, clearAt: PEER_NOW + 1_000, handedOutAt: PEER_NOW - 9_000 }
  const services = [{ key: serviceRecordKey(WEB), departures: [{ ...ADDRESS, ...times }] }]
  const report = { now: PEER_NOW, startedAt: 0, services }
  expect(await waitWith(() => ({ report }))).toBe('callers')
  expect(await waitWith(() => ({ report: { ...report, now: PEER_NOW + 36_000 } }))).toBe('caches')
})

test('a member that was down at the change may have answered a lookup before', async () => {
  const report = { now: PEER_NOW, startedAt: PEER_NOW + 500 }
  expect(await waitWith(() => ({ report }))).toBe('callers')
})

test('a silent member causes the grace, unless it has been gone for longer', async () => {
  expect(await waitWith()).toBe('callers without b')
  expect(await waitWith(undefined, 70_000)).toBe('caches without b')
})

test.each([
  [
    'a recent lookup',
    (now: number) => ({ rows: [[serviceNameId(WEB), now - 9, 0, []]] }),
    'callers',
  ],
  ['an old lookup', (now: number) => ({ rows: [[serviceNameId(WEB), now - 99, 0, []]] }), 'caches'],
  ['a subscriber', () => ({ subscribed: [serviceId(WEB)] }), 'callers'],
  ['nothing', () => ({}), 'caches'],
])('a member of 0.12.0 that reports %s', async (_, reply, waitsFor) => {
  expect(await waitWith(reply)).toBe(waitsFor)
})
