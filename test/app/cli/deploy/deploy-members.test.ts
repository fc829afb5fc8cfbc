import { expect, test } from 'vitest'
import { awaitPeers, type DeployJob } from '../../../../src/app/cli/deploy/rollout.ts'
import {
  leaderLast,
  downPeers,
  parseMembers,
  upgradeObstacle,
} from '../../../../src/app/cli/deploy/members.ts'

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

test('a member is restarted only when the others have settled', async () => {
  const replies = [false, true]
  const row = { name: 'a', address: '10.0.0.1', server: 'UP' }
  const next = job('10.0.0.2', () => JSON.stringify([{ ...row, isSettled: replies.shift() }]))
  const lines: string[] = []
  expect(await awaitPeers(next, (line) => void lines.push(line))).toBeUndefined()
  expect(replies).toEqual([])
  expect(lines).toEqual(['10.0.0.2: waiting until the cluster has settled\n'])
})

test.each([
  ['0.11.0', 'UP', true],
  ['0.11.0', 'DOWN', false],
  ['0.12.0', 'UP', false],
  ['0.13.0', 'UP', false],
  ['1.0.0', 'UP', false],
  ['', '', false],
])(
  'another member of version "%s" that is "%s" blocks an upgrade: %s',
  (version, server, blocks) => {
    const members = parseMembers(
      JSON.stringify([{ name: 'b', address: '10.0.0.2', server, version }]),
    )
    const obstacle = expect.stringMatching(/^member b runs 0.11.0.* to 0.12.0 first/)
    expect(upgradeObstacle(members, ['10.0.0.1'])).toEqual(blocks ? obstacle : undefined)
    expect(upgradeObstacle(members, ['10.0.0.2'])).toBeUndefined()
  },
)

test('the leader comes last', () => {
  const a = { addresses: ['10.0.0.1'] }
  const b = { addresses: ['10.0.0.2'] }
  expect(leaderLast(parseMembers(STATUS), [a, b])).toEqual([b, a])
  expect(leaderLast([], [a, b])).toEqual([a, b])
})

test('a standalone or unresponsive server has no members', () => {
  for (const text of ['', 'cairn: cannot connect', '{}']) expect(parseMembers(text)).toEqual([])
})
