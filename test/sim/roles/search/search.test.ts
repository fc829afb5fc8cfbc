import { expect, test } from 'vitest'
import type { PrimaryRecord } from '../../../../src/core/roles/primary-record.ts'
import { IS_LONG, runCount, seedCount } from '../../../support/long.ts'
import type { Product, Site } from './databases.ts'
import { PLAIN_SITES, search, step, WIDE_SITES, type Finding } from './search.ts'
import { checkResultOf, createWorld, RULES, type Rules } from './world.ts'

/** Each limit with a harmful sequence, and a harmless one that checks cannot tell from it. */
const LIMITS: readonly (readonly [Finding, Product, harmful: string, harmless: string])[] = [
  ['replaced data', 'postgres', 'A empties', 'A upgrades'],
  ['replaced data', 'mysql', 'A stops, B empties', 'A stops, B copies A'],
  ['replaced data', 'redis', 'A stops, B empties', 'A stops, B copies A'],
  [
    'missed writes',
    'postgres',
    'A stops, B promotes, B stops, C promotes',
    'A stops, B promotes, B stops, C copies B',
  ],
  ['hidden demotion', 'postgres', 'A rejects, A demotes', 'A rejects, A copies B'],
  [
    'restored backup',
    'postgres',
    'C stops, A stops, B promotes, B stops, A starts, Cairn is restored from the start',
    'C stops, A stops, B promotes, B stops, A copies B, Cairn is restored from the start',
  ],
]
const EXPECTED: ReadonlySet<Finding> = new Set([...LIMITS.map(([kind]) => kind), 'absent primary'])
const SIZES = [
  { servers: 2, events: runCount(seedCount(6, 5), 3) },
  { servers: 3, events: runCount(seedCount(5, 4), 2) },
]
const WIDE_SIZES = IS_LONG
  ? [
      { servers: 2, events: 5 },
      { servers: 3, events: 3 },
    ]
  : [{ servers: 2, events: 3 }]

function play(site: Site, sequence: string, rules: Rules = RULES, servers = 3) {
  let world = createWorld(site, servers, rules)
  const steps = sequence.split(', ').map((event) => {
    const next = step(world, event, rules)
    world = next.world
    return next
  })
  return {
    roles: world.roles,
    findings: steps.flatMap(({ finding }) => finding ?? []),
    // Positions do not decide who is the primary, because any failover may lose writes.
    results: steps.map((each) =>
      Array.from(world.servers, (_server, i) => ({
        ...checkResultOf(each.world, i),
        replication: undefined,
        lastWrites: undefined,
      })),
    ),
  }
}

test.each([
  ...PLAIN_SITES.flatMap((site) => SIZES.map((size) => [site, size] as const)),
  ...WIDE_SITES.flatMap((site) => WIDE_SIZES.map((size) => [site, size] as const)),
])('the names of %j are right after every sequence of %j, apart from the limits', (site, size) => {
  expect([...search(site, size).findings].filter(([kind]) => !EXPECTED.has(kind))).toEqual([])
})

test.each(LIMITS)('the limit "%s" of %s has a harmless twin', (kind, product, one, other) => {
  const harmful = play({ product }, one)
  const harmless = play({ product }, other)
  expect(harmful.findings.at(-1)).toBe(kind)
  expect(harmless.findings).not.toContain(kind)
  expect(harmless.results).toEqual(harmful.results)
})

test('a forgotten replica does not bring back a superseded server while the primary restarts', () => {
  const { roles, findings } = play(
    { product: 'redis' },
    'A stops, B promotes, B stops, A starts, B starts',
  )
  expect(findings).toEqual(['absent primary'])
  expect(roles).toEqual(['superseded', 'primary', undefined])
})

test.each([
  ['A drains, B promotes, A stops', [undefined, 'primary']],
  ['A drains, B promotes, A stops, A starts', ['superseded', 'primary']],
  ['B promotes, A drains, A stops', ['contested', 'contested']],
])('a switchover with Sentinel, "%s", leaves the roles %j', (sequence, roles) => {
  const site = { product: 'redis', hasDrains: true } as const
  expect(play(site, sequence, RULES, 2)).toMatchObject({ roles, findings: [] })
})

function without(field: string): Rules {
  return {
    ...RULES,
    updateCheckedRole: (...args) => ({ ...RULES.updateCheckedRole(...args), [field]: undefined }),
    decideRoles: (input) => RULES.decideRoles({ ...input, [field]: undefined }),
  }
}

test.each<[string, Finding, Product, string]>([
  ['lineage', 'stranger', 'postgres', 'A stops, B empties'],

  ['source', 'needless wait', 'redis', 'A stops, B promotes, A starts, B follows A'],
  [
    'knownContest',
    'forgotten claim',
    'redis',
    'Cairn loses its quorum, A stops, B promotes, B stops, A starts',
  ],
])('rules that ignore %s cause the finding "%s"', (field, kind, product, sequence) => {
  expect(play({ product }, sequence, without(field), 2).findings).toEqual([kind])
  expect(play({ product }, sequence, RULES, 2).findings).toEqual([])
})

test.each<[Product, string]>([
  ['postgres', 'A stops, B promotes, A attaches B'],
  ['mysql', 'A stops, B promotes, A starts'],
])('without grants, only positions keep a stale %s out after "%s"', (product, sequence) => {
  const site = { product, lacksGrants: true }
  expect(play(site, sequence, without('position'), 2).findings).toEqual(['stale reads'])
  expect(play(site, sequence, RULES, 2).findings).toEqual([])
})

/** The rules as they would be if following replaced a MySQL server's data. */
const WITHOUT_MERGING: Rules = {
  ...RULES,
  decideRoles: (input) => {
    const candidates = input.candidates.map((each) => ({ ...each, mergesData: false }))
    return RULES.decideRoles({ ...input, candidates })
  },
}

test('a MySQL primary that resumes its old replication does not hand back the name', () => {
  const sequence = 'A stops, B unlocks, A starts, A promotes, B stops, B starts'
  expect(play({ product: 'mysql' }, sequence, WITHOUT_MERGING, 2).findings).toEqual(['deposed'])
  expect(play({ product: 'mysql' }, sequence, RULES, 2)).toMatchObject({
    findings: [],
    roles: ['superseded', 'replica'],
  })
})

test('the search finds rules that take no account of merging', () => {
  const { findings } = search({ product: 'mysql' }, { servers: 2, events: 4 }, WITHOUT_MERGING)
  expect(findings.has('deposed')).toBe(true)
})

test.runIf(IS_LONG)(
  "the search finds rules that leave a superseded server's replicas unmarked",
  () => {
    const rules: Rules = {
      ...RULES,
      decideRoles: (input) => {
        const decision = RULES.decideRoles(input)
        const { record } = input
        if (decision.write?.term !== record.term) return decision
        // Within a term, only such replicas get a mark.
        const superseded = decision.write.superseded.filter((each) =>
          record.superseded.includes(each),
        )
        const write: PrimaryRecord = { ...decision.write, superseded }
        const isSame = JSON.stringify(write) === JSON.stringify(record)
        return { ...decision, write: isSame ? undefined : write }
      },
    }
    const { findings } = search({ product: 'redis' }, { servers: 3, events: 5 }, rules)
    expect(findings.get('misled')).toMatch(/C promotes/)
  },
)
