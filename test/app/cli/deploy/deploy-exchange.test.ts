import { expect, test } from 'vitest'
import { rollOut, type DeployJob } from '../../../../src/app/cli/deploy/rollout.ts'
import type { RemoteHostInfo } from '../../../../src/app/cli/deploy/host-facts.ts'
import type { MemberSummary } from '../../../../src/app/cli/deploy/members.ts'

const MEMBERS: readonly MemberSummary[] = ['a', 'b', 'c'].map((name, at) => {
  return {
    name,
    address: `10.0.0.${at + 1}`,
    server: 'UP',
    isLeader: name === 'a',
    isLearner: false,
    isUnsettled: false,
    version: '',
  }
})

/** Returns an update job whose version swap ends with the result `end`. */
function member({ name, address }: MemberSummary, end: string): DeployJob {
  const facts = { installed: 'old', isMember: true, isActive: true, addresses: [address] }
  const machine = { members: async () => MEMBERS, activate: async () => end }
  return {
    host: name,
    action: 'update',
    version: 'new',
    facts: facts as Partial<RemoteHostInfo> as RemoteHostInfo,
    machine: machine as Partial<DeployJob['machine']> as DeployJob['machine'],
  }
}

async function resultsOf(ends: readonly string[]): Promise<readonly string[]> {
  const jobs = MEMBERS.map((entry, at) => member(entry, ends[at] ?? ''))
  const outcomes = await rollOut(jobs, () => undefined)
  return outcomes.map(({ host, now, result }) => `${host} ${now} ${result}`)
}

test('results are reported for each member in command-line order', async () => {
  expect(await resultsOf(['done', 'done', 'done'])).toEqual([
    'a new done',
    'b new done',
    'c new done',
  ])
  // The leader would have been updated last.
  expect(await resultsOf(['done', 'back', 'done'])).toEqual([
    'a old left',
    'b old back',
    'c old left',
  ])
})
