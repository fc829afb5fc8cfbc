import { describe, expect, test } from 'vitest'
import { parseDefinition } from '../../../src/core/releases/parse-definition.ts'
import { setPolicy } from '../../../src/core/releases/policy.ts'
import {
  judgeRollout,
  needsTrial,
  planRollout,
  type RolloutCandidate,
} from '../../../src/core/releases/rollout.ts'
import type { TrialOutcome } from '../../../src/core/releases/trial.ts'
import { PENDING_HEALTH } from '../../../src/core/health/health-precedence.ts'
import { parseClusterName, parseWeight } from '../../../src/core/registry/ids.ts'
import { type Instance, STANDBY_KEY } from '../../../src/core/registry/instance.ts'
import { Instances } from '../../../src/core/registry/instances.ts'
import { STAGED_KEY } from '../../../src/core/registry/owners.ts'
import {
  DEFAULT_SETTINGS,
  type RegistryService,
  type ServiceSettings,
} from '../../../src/core/registry/state.ts'
import { millis } from '../../../src/kernel/brand.ts'
import { instance, ref } from '../registry/build.ts'

/**
 * Instances are separated by commas. Each is a letter, followed by labels such as `v=2` and by the
 * words of `STATES`. An instance has the same health after the change as before it.
 */
type Version = string | readonly [instances: string, policy: object]

interface Row {
  readonly before: Version
  readonly after: Version
  /** The letters of the instances whose trial fails. The others pass. */
  readonly failing?: string
  /** The state when the command began, if it has changed since. */
  readonly atStart?: Version
  readonly accepts?: string
  readonly takes?: string
  readonly isStrict?: true
  readonly expected: string
}

const DRAIN = { by: 'operator', phase: 'leaving', outAt: millis(0), clearAt: millis(0) } as const
const STATES: Readonly<Record<string, Partial<Instance>>> = {
  down: { healthy: false, down: 'checks' },
  marked: { healthy: false, down: 'operator' },
  pending: PENDING_HEALTH,
  staged: { weight: parseWeight(0) },
  weightless: { weight: parseWeight(0) },
  heavy: { weight: parseWeight(10) },
  disabled: { enabled: false },
  drained: { drain: DRAIN },
  ephemeral: { kind: 'ephemeral' },
  east: { cluster: parseClusterName('east') },
}
const MARKS: Readonly<Record<string, string>> = { staged: STAGED_KEY, standby: STANDBY_KEY }

const V1 = { route: 'v=1' }
const V2 = { route: 'v=2' }
const OTHER_CHECK = { check: { type: 'http' } }
const NO_CHECK = { check: { type: 'none' } }
const canary = (percent: number): object => ({ split: { 'v=2': percent } })

function settingsOf(policy: object): ServiceSettings {
  const { definition, errors } = parseDefinition(policy, { keysMax: 64, bytesMax: 4_096 })
  expect(errors).toEqual([])
  return definition.policy.reduce(setPolicy, DEFAULT_SETTINGS)
}

function build(version: Version, before?: RegistryService): RegistryService {
  const [list, policy] = typeof version === 'string' ? [version, {}] : version
  const instances = Array.from(list.split(', '), (text): Instance => {
    const [letter = '', ...words] = text.split(' ')
    const pairs = words.flatMap((word): [string, string][] => {
      const [key = '', value] = word.split('=')
      if (value !== undefined) return [[key, value]]
      return MARKS[word] === undefined ? [] : [[MARKS[word], 'true']]
    })
    const fields: Partial<Instance> = Object.assign({}, ...words.map((word) => STATES[word]))
    const metadata = new Map(pairs)
    const built = instance(letter.charCodeAt(0), { kind: 'persistent', metadata, ...fields })
    if (before === undefined) return built
    const stored = before.instances.get(built.key)
    if (stored === undefined) return { ...built, ...PENDING_HEALTH }
    return { ...built, healthy: stored.healthy, down: stored.down, pending: stored.pending }
  })
  const settings = settingsOf(policy)
  return { ref: ref('shop'), settings, declared: true, instances: Instances.of(instances) }
}

function letterOf({ ip }: Instance): string {
  return String.fromCharCode(Number(ip.split('.').at(-1)))
}

/** Returns `no trial`, `ready`, or the instances and selectors that are awaited. */
function judge(row: Row): string {
  const { before, after, failing = '', atStart = before, accepts, takes, isStrict = false } = row
  const plan = (
    version: Version,
    startingKeys?: ReturnType<typeof planRollout>['startingKeys'],
  ) => {
    const stored = build(version)
    const changed = build(after, stored)
    return planRollout({
      before: stored,
      after: changed,
      triesGainers: true,
      isStrict,
      listedKeys: new Set(changed.instances.list.map(({ key }) => key)),
      takenNames: takes === undefined ? [] : [takes],
      isAccepted: (label) => (label ?? 'shop') === accepts,
      startingKeys,
    })
  }
  const rollout = plan(before, plan(atStart).startingKeys)
  if (!needsTrial(rollout)) return 'no trial'
  const outcomeOf = (candidate: RolloutCandidate): TrialOutcome => {
    if (candidate.check === undefined) return 'unchecked'
    return failing.includes(letterOf(candidate.instance)) ? 'failed' : 'passed'
  }
  const { isReady, awaitedKeys, emptyGroups } = judgeRollout(rollout, outcomeOf)
  if (isReady) return 'ready'
  const letters = rollout.candidates
    .filter((candidate) => awaitedKeys.has(candidate.instance.key))
    .map((candidate) => letterOf(candidate.instance))
  const selectors = emptyGroups.filter(({ gainers }) => gainers.length === 0)
  return `awaits ${[...letters.toSorted(), ...selectors.map(({ selector }) => selector)].join(' ')}`
}

const TABLES: Readonly<Record<string, Readonly<Record<string, Row>>>> = {
  'the second of two commits': {
    'waits for an instance that has never passed': {
      before: 'a, n, m pending',
      after: 'n, m',
      failing: 'm',
      expected: 'awaits m',
    },
    'does not wait for a neighbour that has died': {
      before: 'a, b, d down, n pending',
      after: 'd, n',
      failing: 'd',
      expected: 'ready',
    },
  },
  'a change that moves no traffic': {
    'adds an instance': { before: 'a', after: 'a, b', expected: 'no trial' },
    'adds an instance while a standby serves': {
      before: 'a down, s standby',
      after: 'a, s standby, b',
      expected: 'no trial',
    },
    'prunes a dead instance': { before: 'a, b down', after: 'a', expected: 'no trial' },
    'prunes a dead instance while a standby serves': {
      before: 'a down, b down, s standby',
      after: 'a, s standby',
      expected: 'no trial',
    },
    'prunes a drained instance': { before: 'a, b drained', after: 'a', expected: 'no trial' },
    'replaces the idle colour': {
      before: ['a v=1, b v=2', V1],
      after: ['a v=1, c v=2', V1],
      expected: 'no trial',
    },
    'raises the weight of an instance that has just died': {
      before: 'a, b',
      after: 'a, b heavy',
      failing: 'b',
      expected: 'awaits b',
    },
    'gives weight to a staged instance that has just died': {
      before: 'a, b staged',
      after: 'a, b',
      failing: 'b',
      expected: 'awaits b',
    },
  },
  'a name that fails open': {
    'gets a dead replacement': {
      before: 'a down',
      after: 'b',
      failing: 'ab',
      expected: 'no trial',
    },
    'gets a dead replacement in the strict mode': {
      before: 'a down',
      after: 'b',
      failing: 'ab',
      isStrict: true,
      expected: 'awaits b',
    },
    'gets a working replacement in the strict mode': {
      before: 'a down',
      after: 'b',
      isStrict: true,
      expected: 'ready',
    },
    'gets another instance': { before: 'a down', after: 'a, b', expected: 'no trial' },
    'loses one of its dead instances': {
      before: 'a down, b down',
      after: 'a',
      expected: 'no trial',
    },
    'gets a mistyped selector in the strict mode': {
      isStrict: true,
      before: ['a v=1 down', V1],
      after: ['a v=1', V2],
      expected: 'awaits v=2',
    },
    'is not one whose policy forbids that': {
      isStrict: true,
      before: ['a down', { fail_open: false }],
      after: ['b', { fail_open: false }],
      expected: 'no trial',
    },
  },
  'rule 1, new instances': {
    'have passed': { before: 'a', after: 'b, c', expected: 'ready' },
    'were left staged by 0.11.0, and pass': {
      before: 'a, b staged, c staged pending',
      after: 'b, c',
      expected: 'ready',
    },
    'include a dead one': {
      before: 'a',
      after: 'b, c',
      failing: 'c',
      expected: 'awaits c',
    },
    'include one that has died since an earlier run': {
      before: 'a, b staged, c staged down',
      after: 'b, c',
      failing: 'c',
      expected: 'awaits c',
    },
    'replace one of two': {
      before: 'a, b',
      after: 'a, c',
      failing: 'c',
      expected: 'awaits c',
    },
    'come with a stopped standby, a disabled instance and an idle colour': {
      before: [
        'a v=1, b v=1 staged, s v=1 standby staged pending, d v=1 disabled staged pending, i v=2 staged pending',
        V1,
      ],
      after: ['b v=1, s v=1 standby, d v=1 disabled, i v=2', V1],
      failing: 'sdi',
      expected: 'ready',
    },
    'replace the fallback while the first selector is down': {
      before: ['a v=1 down, b v=2, c v=2 staged', { route: ['v=1', 'v=2'] }],
      after: ['a v=1, c v=2', { route: ['v=1', 'v=2'] }],
      failing: 'a',
      expected: 'ready',
    },
    'are a canary with its share': {
      before: 'a',
      after: ['a, b v=2', canary(5)],
      failing: 'b',
      expected: 'awaits b',
    },
  },
  'rule 2, existing instances': {
    pass: { before: ['a v=1, b v=2', V1], after: ['a v=1, b v=2', V2], expected: 'ready' },
    'include one that has just died': {
      before: ['a v=1, b v=2, c v=2', V1],
      after: ['a v=1, b v=2, c v=2', V2],
      failing: 'c',
      expected: 'awaits c',
    },
    'include one that is known to be dead': {
      before: ['a v=1, b v=2, c v=2 down', V1],
      after: ['a v=1, b v=2, c v=2', V2],
      failing: 'c',
      expected: 'ready',
    },
    'include a dead one that the protect threshold returns': {
      before: ['a v=1, b v=2, c v=2 down', V1],
      after: ['a v=1, b v=2, c v=2', { ...V2, protect_threshold: 0.6 }],
      failing: 'c',
      expected: 'awaits c',
    },
    'include a dead one, and get their traffic by weights': {
      before: 'a, b weightless, c weightless down',
      after: 'a weightless, b, c',
      failing: 'c',
      expected: 'ready',
    },
    'are starting, and one is not up yet': {
      atStart: ['a v=1, b v=2 down, c v=2 down', V1],
      before: ['a v=1, b v=2, c v=2 down', V1],
      after: ['a v=1, b v=2, c v=2', V2],
      failing: 'c',
      expected: 'awaits c',
    },
    'are starting, beside one that is marked unhealthy and one that is drained': {
      atStart: ['a v=1, b v=2 down, c v=2 marked, d v=2 down drained', V1],
      before: ['a v=1, b v=2, c v=2 marked, d v=2 down drained', V1],
      after: ['a v=1, b v=2, c v=2, d v=2 drained', V2],
      failing: 'cd',
      expected: 'ready',
    },
    'remain after scaling in': {
      before: 'a, b, c',
      after: 'a, b',
      failing: 'b',
      expected: 'awaits b',
    },
    'gain only because their new neighbour is dead': {
      before: ['a v=1, b v=1, c v=2 down', V1],
      after: ['b v=1, c v=1', V1],
      failing: 'bc',
      expected: 'awaits b c',
    },
    'gain only within their site': {
      before: 'a east, b east, c, d staged',
      after: 'a east, c, d',
      failing: 'ac',
      expected: 'awaits a',
    },
    'are a canary whose share grows': {
      before: ['a, b v=2', canary(5)],
      after: ['a, b v=2', canary(20)],
      failing: 'ab',
      expected: 'awaits b',
    },
    'take over from a dead canary': {
      before: ['a, b v=2 down', canary(5)],
      after: ['a, b v=2', canary(0)],
      failing: 'b',
      expected: 'no trial',
    },
    'have no check': {
      before: ['a v=1, b v=2 ephemeral', V1],
      after: ['a v=1, b v=2 ephemeral', V2],
      failing: 'b',
      expected: 'ready',
    },
    'get an extra name from another service': {
      before: 'a down',
      after: ['a', { names: { live: '*' } }],
      takes: 'live',
      failing: 'a',
      expected: 'awaits a',
    },
  },
  'rule 3, a selector': {
    'has lost its last instance during the wait, and a standby works': {
      atStart: 'a, b, s standby',
      before: 'a, b down, s standby',
      after: 'b, s standby',
      failing: 'b',
      expected: 'awaits b',
    },
    'is dead, and a later one works': {
      before: ['a v=1, b v=2 down', V1],
      after: ['a v=1, b v=2', { route: ['v=2', '*'] }],
      failing: 'b',
      expected: 'awaits b',
    },
    'is mistyped, and a later one works': {
      before: ['a v=1, b v=2, c v=3', V1],
      after: ['a v=1, b v=2, c v=3', { route: ['v=22', 'v=3'] }],
      expected: 'awaits v=22',
    },
    'is left to its standby on purpose': {
      before: 'a, s standby',
      after: 's standby',
      expected: 'ready',
    },
    'of an extra name is dead': {
      before: ['a v=1, b v=2 down', { names: { live: 'v=1' } }],
      after: ['a v=1, b v=2', { names: { live: 'v=2' } }],
      accepts: 'shop',
      failing: 'b',
      expected: 'awaits b',
    },
    'is dead, and its name is accepted': {
      before: ['a v=1, b v=2 down', V1],
      after: ['a v=1, b v=2', V2],
      accepts: 'shop',
      failing: 'b',
      expected: 'no trial',
    },
  },
  'a changed check': {
    passes: { before: 'a, b down', after: ['a, b', OTHER_CHECK], failing: 'b', expected: 'ready' },
    'fails on a healthy instance': {
      before: 'a, b',
      after: ['a, b', OTHER_CHECK],
      failing: 'b',
      expected: 'awaits b',
    },
    'fails only on an instance that is pruned': {
      before: 'a, b, c staged',
      after: ['a, c', OTHER_CHECK],
      failing: 'b',
      expected: 'ready',
    },
    'is the only one that the new instances pass': {
      before: 'a',
      after: ['b', OTHER_CHECK],
      expected: 'ready',
    },
    'is not saved while one new instance fails it': {
      before: 'a',
      after: ['b, c', OTHER_CHECK],
      failing: 'c',
      expected: 'awaits c',
    },
    'is none, which ends the pending state': {
      before: 'a',
      after: ['b', NO_CHECK],
      expected: 'ready',
    },
    'is none, which revives no failed instance': {
      before: ['a v=1, b v=2 down', V1],
      after: ['a v=1, b v=2', { ...V2, ...NO_CHECK }],
      expected: 'awaits b',
    },
  },
}

describe.each(Object.entries(TABLES))('%s', (_, rows) => {
  test.each(Object.entries(rows))('%s', (_name, row) => {
    expect(judge(row)).toBe(row.expected)
  })
})
