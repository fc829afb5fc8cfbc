import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Ajv } from 'ajv'
import * as fc from 'fast-check'
import { stringify } from 'smol-toml'
import { afterAll, expect, test } from 'vitest'
import { FILE_KEYS, readServiceFiles } from '../../../../src/app/cli/apply/read-files.ts'
import { parseToml } from '../../../../src/app/settings/toml.ts'
import { INSTANCE_KEYS, SERVICE_KEYS } from '../../../../src/core/releases/parse-definition.ts'
import { FILE_OPTIONS } from '../../../../src/app/cli/services/check-spec.ts'
import { CHECK_OPTIONS } from '../../../../src/core/registry/checkers/check-options.ts'
import { TYPES_BY_NAME } from '../../../../src/core/registry/checkers/check-types.ts'
import { POLICY_KEYS } from '../../../../src/core/registry/policy-keys.ts'
import { asObject, type JsonObject } from '../../../../src/kernel/json.ts'
import { readDocumentation } from '../../../../src/packaging/documentation.ts'

// The parser is the oracle. Every place of a service file gets every kind of value, so a new row
// of a table is tested without a change to this file.

const ROOT = join(import.meta.dirname, '../../../..')
const SCHEMA_PATH = 'docs/reference/service-file.schema.json'
const SCHEMA = asObject(JSON.parse(readFileSync(join(ROOT, SCHEMA_PATH), 'utf8')))
const MANUAL = readFileSync(join(ROOT, 'docs/reference/service-files.md'), 'utf8')
const METADATA_PAGE = readFileSync(join(ROOT, 'docs/reference/metadata.md'), 'utf8')
const isValid = new Ajv({ strictTypes: false }).compile(SCHEMA)

/** The shortest text that passes as a certificate. */
const PEM = '-----BEGIN CERTIFICATE-----\nMAA=\n-----END CERTIFICATE-----\n'
const DIRECTORY = mkdtempSync(join(tmpdir(), 'cairn-schema-'))
writeFileSync(join(DIRECTORY, 'secret'), PEM)
writeFileSync(join(DIRECTORY, 'word'), 'word')
afterAll(() => rmSync(DIRECTORY, { recursive: true }))

async function isParsed(file: JsonObject): Promise<boolean> {
  const path = join(DIRECTORY, 'a.toml')
  writeFileSync(path, stringify(file))
  return (await readServiceFiles([path], async () => '10.0.0.1')).errors.length === 0
}

/** Returns a file that has the value at one place. */
type Place = (value: unknown) => JsonObject

const inService = (table: JsonObject): JsonObject => ({ service: { a: table } })
const inCheck = (check: JsonObject): JsonObject => inService({ check })

function placesOf(prefix: string, keys: readonly string[], wrap: typeof inService) {
  return keys.map((key): [string, Place] => [prefix + key, (value) => wrap({ [key]: value })])
}

const OPTION_KEYS = [...Object.keys(CHECK_OPTIONS), ...FILE_OPTIONS.keys()]
const PLACES = new Map<string, Place>([
  ...placesOf('file.', FILE_KEYS, (table) => table),
  ...placesOf('', SERVICE_KEYS, inService),
  ...placesOf('instance.', INSTANCE_KEYS, (table) => {
    return inService({ instances: [{ address: 'a:1', ...table }] })
  }),
  ...OPTION_KEYS.flatMap((key) => {
    const name = FILE_OPTIONS.get(key)?.option ?? key
    const [type = 'tcp'] =
      [...TYPES_BY_NAME].find(([, { options }]) => options.some((one) => one === name)) ?? []
    return placesOf('check.', [key], (table) => inCheck({ type, ...table }))
  }),
  ['check.type', (type) => inCheck({ type })],
  ['instances[]', (item) => inService({ instances: [item] })],
  ['check.status[]', (item) => inCheck({ type: 'http', status: [item] })],
  ['check.headers.*', (a) => inCheck({ type: 'http', headers: { a } })],
  ['names.*', (a2) => inService({ names: { a2 } })],
  ['split.*', (percent) => inService({ split: { 'a=b': percent } })],
  ['metadata.*', (a) => inService({ metadata: { a } })],
  ['clusters.*', (east) => inService({ clusters: { east } })],
])

const BOUNDS = [0, 1, 10, 30, 60, 64, 100, 599, 1_000, 3_600, 10_000, 30_000, 65_535, 3_600_000]
const NEAR_BOUNDS = [...new Set(BOUNDS.flatMap((bound) => [bound - 1, bound, bound + 1]))]
const KEYWORDS =
  'auto all ALL off prefer near true No ON y maybe 2xx 6xx 07 soon tcp TCP Redis smtp'
const TEXTS = ['', '*', 'a=b', 'a=b;c=d', '/up', 'secret', 'word', 'a.b', ':80', '[::1]:80', PEM]
const WORDS = [...KEYWORDS.split(' '), ...TEXTS, '2XX', '5%', 'PostgreSQL', '300', '301']
const UNITS = ['ms', 's', ' sec', 'S', 'm', ' Minutes', 'h', 'd', 'w']

const integer = fc.oneof(fc.constantFrom(...NEAR_BOUNDS), fc.integer({ min: -5, max: 70_000 }))
const fraction = fc.constantFrom('', '', '.0', '.001', '.1', '.5', '.099', '.999')
const term = fc
  .tuple(
    fc.constantFrom('', '', '0'),
    fc.oneof(fc.nat(61), integer),
    fraction,
    fc.constantFrom(...UNITS),
  )
  .map((parts) => parts.join(''))
const scalar = fc.oneof(
  integer,
  integer.map(String),
  integer.map((n) => n / 100),
  integer.map((port) => `db.test:${port}`),
  fc.boolean(),
  fc.constantFrom(...WORDS),
  fc.string({ maxLength: 6 }),
  term,
  fc.tuple(term, fc.constantFrom('', ' '), term).map((parts) => parts.join('')),
)
const key = fc.constantFrom('a', 'a=b', 'a_b', 'Web-2', 'check', 'type', 'address', 'ttl')
const { value } = fc.letrec((tie) => ({
  value: fc.oneof(
    { maxDepth: 2 },
    { arbitrary: scalar, weight: 6 },
    fc.array(tie('value'), { maxLength: 5 }),
    fc.dictionary(key, tie('value'), { maxKeys: 2, noNullPrototype: true }),
  ),
}))

test('the schema is shipped, accepts the example of the manual, and the manual has all keys', () => {
  expect(Array.from(readDocumentation(ROOT), ([path]) => path)).toContain(SCHEMA_PATH)
  const example = parseToml('a.toml', /```toml\n([^]*?)```/.exec(MANUAL)?.[1] ?? '', 'data')
  expect('tables' in example && isValid(example.tables)).toBe(true)
  const undocumented = [...SERVICE_KEYS, ...INSTANCE_KEYS].filter(
    (name) => !MANUAL.includes(`| \`${name}\` |`) && !METADATA_PAGE.includes(`| \`dns.${name}\` |`),
  )
  expect(undocumented).toEqual([])
})

const NESTED = [[], ['a=b'], [200], {}, { a: 'b' }, { 'a=b': 5 }, { type: 'tcp' }]
const SAMPLES: readonly unknown[] = [...WORDS, ...NEAR_BOUNDS, true, 0.5, '5s', 'a:1', ...NESTED]

function kindOf(sample: unknown): string {
  return Array.isArray(sample) ? 'array' : typeof sample
}

test.each([...PLACES])('%s: the schema accepts what the parser accepts', async (_, place) => {
  const property = fc.property(value, async (one) => {
    // Only a file that the schema rejects can be a counterexample.
    if (!isValid(place(one))) expect(await isParsed(place(one))).toBe(false)
  })
  const examples = SAMPLES.map((sample): [unknown] => [sample])
  await fc.assert(property, { examples, numRuns: examples.length + 50 })
})

test.each([...PLACES])('%s: the schema rejects wrong types and numbers', async (_, place) => {
  const allowed = SAMPLES.filter((sample) => isValid(place(sample)))
  const parsed: unknown[] = []
  for (const sample of allowed) if (await isParsed(place(sample))) parsed.push(sample)
  expect(parsed).not.toEqual([])
  expect(new Set(allowed.map(kindOf))).toEqual(new Set(parsed.map(kindOf)))
  expect(allowed.filter((sample) => typeof sample === 'number')).toEqual(
    parsed.filter((sample) => typeof sample === 'number'),
  )
})

/** The places whose strings hold a number or a keyword. */
const BOUNDED = [
  ...Object.entries(POLICY_KEYS).flatMap(([name, { parse }]) => (parse ? [name] : [])),
  ...Object.entries(CHECK_OPTIONS).flatMap(([name, { schema }]) => {
    return 'durationMs' in schema ? [`check.${name}`] : []
  }),
  'check.status',
  'check.type',
]

test.each(BOUNDED)('%s: the schema rejects strings that are out of range', async (name) => {
  const place = PLACES.get(name) ?? expect.unreachable()
  // Whole seconds, because the schema does not limit the precision.
  const whole = fc.tuple(integer, fc.constantFrom('', '000ms', ...UNITS.slice(1)))
  const halves = fc.tuple(fc.nat(61), fc.constantFrom('.5m', '.5h'))
  const text = fc.oneof(whole, halves).map((parts) => parts.join(''))
  const property = fc.property(fc.oneof(text, fc.constantFrom(...WORDS)), async (one) => {
    expect(isValid(place(one))).toBe(await isParsed(place(one)))
  })
  await fc.assert(property, { numRuns: 150 })
})

test.each([
  ['99ms', false],
  ['100ms', true],
  ['0.099s', false],
  ['0.1 s', true],
  ['30.001s', false],
  ['0.5m', true],
  ['0.51m', false],
])('the bounds of a duration are exact: timeout %s', (timeout, expected) => {
  expect(isValid(inCheck({ type: 'tcp', timeout }))).toBe(expected)
})

test.each([
  ['db:0', false],
  ['db:65535', true],
  ['db:65536', false],
  ['db', false],
])('the port of an address has bounds: %s', (address, expected) => {
  expect(isValid(inService({ instances: [address] }))).toBe(expected)
})

test.each<JsonObject>([
  { route: [] },
  { route: ['a=1', 'a=2', 'a=3', 'a=4', 'a=5'] },
  { names: { a_b: 'a=b' } },
  { check: { rise: 2 } },
  { clusters: { 'a.b': { check: { type: 'tcp' } } } },
  { instances: [{ weight: 1 }] },
])('the schema and the parser reject %j', async (table) => {
  const file = inService(table)
  expect([isValid(file), await isParsed(file)]).toEqual([false, false])
})

test('the schema and the parser agree on the keys of every table and of every type', async () => {
  const tables: readonly (typeof inService)[] = [
    (table) => table,
    inService,
    (table) => inService({ instances: [{ address: 'a:1', ...table }] }),
    (table) => inService({ clusters: { east: table } }),
    ...TYPES_BY_NAME.keys().map((type) => (table: JsonObject) => inCheck({ type, ...table })),
  ]
  const entries: JsonObject[] = [{ unknown: 'a' }, { TTL: '5s' }, { type: 'tcp', _: 1 }]
  for (const name of OPTION_KEYS) {
    const place = PLACES.get(`check.${name}`) ?? expect.unreachable()
    for (const sample of SAMPLES) {
      if (!isValid(place(sample)) || !(await isParsed(place(sample)))) continue
      entries.push({ [name]: sample })
      break
    }
  }
  for (const file of tables.flatMap((wrap) => entries.map(wrap))) {
    expect([file, isValid(file)]).toEqual([file, await isParsed(file)])
  }
})
