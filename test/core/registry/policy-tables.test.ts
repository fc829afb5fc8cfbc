import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { healthCheckOf } from '../../../src/core/health/check.ts'
import { parseCheck } from '../../../src/core/registry/checkers/check-json.ts'
import { CHECK_OPTIONS } from '../../../src/core/registry/checkers/check-options.ts'
import { TYPES_BY_NAME } from '../../../src/core/registry/checkers/check-types.ts'
import { loadChecker, storedChecker } from '../../../src/core/registry/checkers/stored-checker.ts'
import { LEVELS, type Release } from '../../../src/core/registry/features.ts'
import { parseBridgeName } from '../../../src/core/registry/ids.ts'
import { newFeaturesOf } from '../../../src/core/registry/new-features.ts'
import { POLICY_KEYS } from '../../../src/core/registry/policy-keys.ts'
import { isRoutingKey } from '../../../src/core/registry/routing.ts'
import { DEFAULT_SETTINGS, type ServiceSettings } from '../../../src/core/registry/state.ts'
import { findMetadataErrors } from '../../../src/core/routing/metadata-errors.ts'
import { asObject } from '../../../src/kernel/json.ts'
import { instance, ref } from './build.ts'

const POLICY = Object.entries(POLICY_KEYS)
const TYPES = [...TYPES_BY_NAME]

function levelOf(settings: Partial<ServiceSettings>): number {
  const after = { ...DEFAULT_SETTINGS, ...settings }
  const change = {
    kind: 'service_put',
    ref: ref('a'),
    before: undefined,
    settings: after,
    declared: true,
  } as const
  return Math.max(0, ...newFeaturesOf(change).map(({ level }) => level))
}

// When a version is released, add its rows here. A new row must not claim a released level.
test.each<[Release, string, string, string]>([
  ['V0_2', 'none tcp http mysql', 'path headers user password query', 'ttl answers locality'],
  [
    'V0_3',
    'https grpc postgres redis',
    'interval timeout rise fall port status service tls server_name ca verify database',
    'fail_open cname ipv6 route split',
  ],
])('the rows of %s are those that it released', (release, ...expected) => {
  const namesOf = (rows: readonly (readonly [string, { readonly since: Release }])[]): string =>
    rows.flatMap(([name, { since }]) => (since === release ? [name] : [])).join(' ')
  expect([TYPES, Object.entries(CHECK_OPTIONS), POLICY].map(namesOf)).toEqual(expected)
})

test.each(POLICY)('the policy key %s is stored, validated and gated by its row', (name, row) => {
  expect(row.key).toBe(`dns.${name}`)
  const metadata = new Map([[row.key, row.example]])
  expect(findMetadataErrors(metadata, 'service')).toEqual([])
  expect(findMetadataErrors(new Map([[row.key, '=']]), 'service')).toHaveLength(1)
  expect(levelOf({ metadata })).toBe(LEVELS[row.since])
})

test('every policy key takes effect somewhere', () => {
  const root = join(import.meta.dirname, '../../../src')
  const sources = ['core', 'engine'].flatMap((layer) =>
    readdirSync(join(root, layer), { recursive: true, encoding: 'utf8' })
      .filter((path) => path.endsWith('.ts'))
      .map((path) => readFileSync(join(root, layer, path), 'utf8')),
  )
  const unread = POLICY.filter(([name, { key }]) => {
    return !isRoutingKey(key) && !sources.some((text) => text.includes(`POLICY_KEYS.${name})`))
  })
  expect(unread.map(([name]) => name)).toEqual([])
})

test.each(TYPES)('a %s check is stored readably for every release, and gated', (type, row) => {
  const { checker } = parseCheck({ type })
  const stored = asObject(JSON.parse(JSON.stringify(storedChecker(checker))))
  expect(['NONE', 'TCP', 'HTTP', 'MYSQL']).toContain(stored['type'])
  expect(loadChecker(stored)).toEqual(checker)
  expect(levelOf({ check: checker })).toBe(LEVELS[row.since])
})

test.each(TYPES.filter(([type, { options }]) => type !== 'mysql' && options.includes('password')))(
  'the password of a %s check is not sent to an imported instance',
  (type) => {
    const { checker: check } = parseCheck({ type, password: 'secret', rise: 2 })
    const imported = instance(1, { copiedFrom: parseBridgeName('far') })
    const { checker } = healthCheckOf(imported, { ...DEFAULT_SETTINGS, check }, true) ?? {}
    expect(checker).toEqual({ type: 'TCP', rise: 2 })
  },
)
