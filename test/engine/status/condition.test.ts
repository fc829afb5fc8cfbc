import { expect, test } from 'vitest'
import { asMember, StatusFixture, withStore, type Facts } from './fixture.ts'

test.each<[string, number, boolean, Facts]>([
  ['is healthy', 240, true, {}],
  ['awaits its clients', 240, false, asMember({ distro: { isReady: true, isSettled: false } })],
  ['cannot reach etcd', 220, true, withStore({ isReachable: false })],
  ['has no majority', 200, true, asMember({ state: { may: () => false } })],
  ['catches up', 160, false, asMember({ distro: { isReady: false, isSettled: false } })],
  ['is outdated', 160, false, { cluster: { isReplicaBlocked: () => true } }],
])('a member that %s has priority %i, and is settled: %s', (_, priority, isSettled, facts) => {
  const { condition } = new StatusFixture(asMember(), facts).status
  expect(condition.read().floatingPriority).toBe(priority)
  expect(condition.isSettled).toBe(isSettled)
})

test('a stopping member sends no clients to an outdated peer', () => {
  const peers = ['b', 'c'].map((name) => ({ name, isOutdated: name === 'b' }))
  const { condition } = new StatusFixture(asMember(), { cluster: { peers: () => peers } }).status
  condition.phase = 'stopping'
  expect(condition.read().clientTargets).toEqual(['c:8848'])
})

test('a server that is open to the network needs attention, and stays ready', () => {
  const { condition } = new StatusFixture({ listeners: { isOpenToNetwork: () => true } }).status
  expect(condition.read()).toMatchObject({ needs: [{ code: 'open' }], reasons: [] })
})
