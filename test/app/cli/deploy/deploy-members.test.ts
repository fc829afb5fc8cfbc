import { expect, test } from 'vitest'
import { awaitPeers, type DeployJob } from '../../../../src/app/cli/deploy/rollout.ts'
import { leaderLast, downPeers, parseMembers } from '../../../../src/app/cli/deploy/members.ts'

const STATUS = JSON.stringify([
  { name: 'a', address: '10.0.0.1', server: 'UP', role: 'leader' },
  { name: 'b', address: '10.0.0.2', server: 'DOWN', role: 'follower' },
  { name: 'c', address: '10.0.0.3', server: '', role: 'follower' },
])

function job(host: string, status: () => string): DeployJob {
  const machine = { members: async () => parseMembers(status()) }
  return { host, machine, facts: { addresses: [host] } } as unknown as DeployJob
}

test('a member waits for the others, and a witness has no server', () => {
  const members = parseMembers(STATUS)
  expect(downPeers(members, ['10.0.0.1'])).toEqual(['b'])
  expect(downPeers(members, ['127.0.0.1', '10.0.0.2'])).toEqual([])
})

test('an older member is restarted only when the upgraded one says that all have settled', async () => {
  const row = { name: 'a', address: '10.0.0.1', server: 'UP' }
  const replies = ['false', 'true']
  const upgraded = job('10.0.0.1', () => JSON.stringify([{ ...row, isSettled: replies.shift() }]))
  const older = job('10.0.0.2', () => JSON.stringify([row]))
  const lines: string[] = []
  expect(await awaitPeers(older, upgraded, (line) => void lines.push(line))).toBeUndefined()
  expect(replies).toEqual([])
  expect(lines).toEqual(['10.0.0.2: waiting until the cluster has settled\n'])
})

test('the leader comes last', () => {
  const [a, b] = [{ addresses: ['10.0.0.1'] }, { addresses: ['10.0.0.2'] }]
  expect(leaderLast(parseMembers(STATUS), [a, b])).toEqual([b, a])
  expect(leaderLast([], [a, b])).toEqual([a, b])
})

test('a standalone or unresponsive server has no members', () => {
  for (const text of ['', 'cairn: cannot connect', '{}']) expect(parseMembers(text)).toEqual([])
})
