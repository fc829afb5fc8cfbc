import { expect, test } from 'vitest'
import type { Instance } from '../../../src/core/registry/instance.ts'
import {
  decideSplit,
  runningCanaryOf,
  type CanaryAction,
} from '../../../src/core/routing/canary.ts'

const settingsOf = (split: string) => ({ metadata: new Map([['dns.split', split]]) })

/** `versions` has one digit per instance. A `!` after it marks the instance as unhealthy. */
function decide(split: string, versions: string, command: string): string | undefined {
  const instances = versions.split(' ').map(([version, mark]) => {
    const metadata = new Map([['v', version]])
    const down = mark === '!' ? 'checks' : undefined
    return { metadata, enabled: true, weight: 1, healthy: !down, down } as unknown as Instance
  })
  const [action, selector = ''] = command.split(' ')
  return decideSplit(settingsOf(split), instances, { action: action as CanaryAction, selector })
}

test.each([
  ['v=2:5', '1 2', 'promote', 'v=2:100'],
  ['v=2:5', '1 2!', 'rollback', 'v=2:0'],
  ['v=2:100', '1 2', 'rollback', 'v=2:0'],
  ['v=2:5;*:95', '1 2', 'rollback', 'v=2:0;*:100'],
  ['v=1:94.9;v=2:5.1', '1 2', 'rollback v=2', 'v=1:100;v=2:0'],
  ['v=1:0;v=2:100', '1 2', 'rollback v=2', 'v=1:100;v=2:0'],
  ['v=2:5;v=3:10', '1 2 3', 'rollback v=2', 'v=2:0;v=3:10'],
  ['v=2:5;v=3:10', '1 2 3', 'promote v=2', 'v=2:100;v=3:0'],
  ['v=2:100;v=3:0', '1 2 3', 'rollback v=2', 'v=2:0;v=3:0'],
  ['v=2:100', '2 2', 'finish', undefined],
])('%s with the versions %s: %s gives %s', (split, versions, command, expected) => {
  expect(decide(split, versions, command)).toBe(expected)
})

test.each([
  ['v=2:5', '1 2!', 'promote', 'no healthy instance'],
  ['v=2:100', '2', 'rollback', 'no other instances'],
  ['v=2:5', '1 2', 'finish', 'get traffic: promote or roll back the canary, and then drain'],
  ['v=2:0', '1 2!', 'finish', 'get traffic: drain or remove the instances that have 0%'],
  ['v=2:100', '1 2', 'finish', 'get traffic: drain or remove the instances that have 0%'],
  ['v=1:95;v=2:5', '1 2', 'rollback', 'one of: v=1 v=2'],
  ['role=replica:20', '1', 'promote', 'no canary'],
])('%s with the versions %s: %s is refused', (split, versions, command, message) => {
  expect(() => decide(split, versions, command)).toThrow(message)
})

test('a canary runs only while it divides the traffic', () => {
  const splits = ['v=2:5;v=3:0', 'v=2:0', 'v=2:100', 'role=replica:20']
  expect(splits.map((split) => runningCanaryOf(settingsOf(split)))).toEqual([
    [{ selector: 'v=2', percent: 5 }],
    undefined,
    undefined,
    undefined,
  ])
})
