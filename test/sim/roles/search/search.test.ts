import { expect, test } from 'vitest'
import { IS_LONG } from '../../../support/long.ts'
import { PRODUCTS, type Product } from './databases.ts'
import { search, step, type Finding } from './search.ts'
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
  { servers: 2, events: IS_LONG ? 6 : 3 },
  { servers: 3, events: IS_LONG ? 4 : 2 },
]

function play(product: Product, sequence: string, rules: Rules = RULES, servers = 3) {
  let world = createWorld(product, servers, rules)
  const steps = sequence.split(', ').map((event) => {
    const next = step(world, event, rules)
    world = next.world
    return next
  })
  return {
    roles: world.roles,
    findings: steps.flatMap(({ finding }) => finding ?? []),
    results: steps.map((each) => world.servers.map((_server, i) => checkResultOf(each.world, i))),
  }
}

test.each(PRODUCTS.flatMap((product) => SIZES.map((size) => [product, size] as const)))(
  'the name of %s is right after every sequence of %j, apart from the limits',
  (product, size) => {
    expect([...search(product, size).findings].filter(([kind]) => !EXPECTED.has(kind))).toEqual([])
  },
)

test.each(LIMITS)('the limit "%s" of %s has a harmless twin', (kind, product, one, other) => {
  const [harmful, harmless] = [play(product, one), play(product, other)]
  expect(harmful.findings.at(-1)).toBe(kind)
  expect(harmless.findings).not.toContain(kind)
  expect(harmless.results).toEqual(harmful.results)
})

test('a forgotten replica does not bring back a superseded server while the primary restarts', () => {
  const { roles, findings } = play('redis', 'A stops, B promotes, B stops, A starts, B starts')
  expect(findings).toEqual(['absent primary'])
  expect(roles).toEqual(['superseded', 'primary', undefined])
})

function without(field: string): Rules {
  return {
    ...RULES,
    observe: (...args) => ({ ...RULES.observe(...args), [field]: undefined }),
    decideRoles: (input) => RULES.decideRoles({ ...input, [field]: undefined }),
  }
}

test.each<[string, Finding, Product, string]>([
  ['lineage', 'stranger', 'postgres', 'A stops, B empties'],
  ['isReplicating', 'deposed', 'mysql', 'A stops, B promotes, A starts, B stops, A promotes'],
  ['source', 'needless wait', 'redis', 'A stops, B promotes, A starts, B follows A'],
  [
    'knownContest',
    'forgotten claim',
    'redis',
    'Cairn loses its quorum, A stops, B promotes, B stops, A starts',
  ],
])('rules that ignore %s cause the finding "%s"', (field, kind, product, sequence) => {
  expect(play(product, sequence, without(field), 2).findings).toEqual([kind])
  expect(play(product, sequence, RULES, 2).findings).toEqual([])
})
