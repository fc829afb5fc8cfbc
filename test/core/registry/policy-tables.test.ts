import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { healthCheckOf } from '../../../src/core/health/check.ts'
import { parseCheck } from '../../../src/core/registry/checkers/check-json.ts'
import { CHECK_OPTIONS } from '../../../src/core/registry/checkers/check-options.ts'
import { TYPES_BY_NAME } from '../../../src/core/registry/checkers/check-types.ts'
import { loadChecker, storedChecker } from '../../../src/core/registry/checkers/stored-checker.ts'
import { FEATURE_LEVEL, PREVIOUS_LEVEL, type Gated } from '../../../src/core/registry/features.ts'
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

function isGated({ since }: Gated): boolean {
  return since === FEATURE_LEVEL && since > PREVIOUS_LEVEL
}

// When a version is released, add its rows here, and remove their `since`.
test.each<[string, readonly (readonly [string, Gated])[], string]>([
  ['check types', TYPES, 'none tcp http https grpc mysql postgres redis patroni'],
  [
    'check options',
    Object.entries(CHECK_OPTIONS),
    'interval timeout rise fall port all_instances path headers status service authority tls ' +
      'server_name ca verify user password database query max_lag',
  ],
  ['policy keys', POLICY, 'ttl answers locality fail_open cname ipv6 route split nacos_routing'],
])('the %s that the previous release lacks need a new level', (_, rows, released) => {
  const ungated = rows.filter(([, row]) => !isGated(row))
  expect(ungated.map(([name]) => name).join(' ')).toBe(released)
})

test.each(POLICY)('the policy key %s is stored, validated and gated by its row', (name, row) => {
  expect(row.key).toBe(`dns.${name}`)
  const metadata = new Map([[row.key, row.example]])
  expect(findMetadataErrors(metadata, 'service')).toEqual([])
  expect(findMetadataErrors(new Map([[row.key, '=']]), 'service')).toHaveLength(1)
  expect(levelOf({ metadata })).toBe(row.since ?? 0)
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
  expect(levelOf({ check: checker })).toBe(row.since ?? 0)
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
