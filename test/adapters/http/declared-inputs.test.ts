import { expect, test } from 'vitest'
import description from '../../../src/adapters/http/api-description.json' with { type: 'json' }
import type { HttpRoute } from '../../../src/adapters/http/routes.ts'
import { HttpFixture } from './fixture.ts'
import { BODIES, discoverInputs, run } from './recording-request.ts'

interface Declared {
  readonly description: string
  readonly params?: Readonly<Record<string, { type?: string; enum?: readonly string[] }>>
  readonly required?: readonly string[]
  readonly headers?: readonly string[]
  readonly parts?: readonly string[]
  readonly body?: object
}

const DECLARED: Readonly<Record<string, Declared>> = description.operations
/** A parser reads `step` only to refuse it, and an override ignores `healthy`. */
const REFUSED = new Set(['step', 'healthy'])
/** These follow Nacos, for which every other word means false. */
const LENIENT_FLAGS = new Set(['ephemeral', 'enabled', 'enable', 'healthy', 'beta', 'export'])

/** Matches the refusal of a value that is no flag, no number or none of some words. */
const OTHER_TYPE =
  /must be (?:true or false|between|a number|an integer|"\w+" or|r, w or)|For input string/

const isOwn = ({ path }: HttpRoute): boolean => path.startsWith('/cairn/v1/')

/** Returns a sentence for each difference between a route's declaration and its parser. */
function compare({ method, path, endpoint }: HttpRoute): readonly string[] {
  const {
    params = {},
    required = [],
    headers = [],
    parts = [],
    body,
  } = DECLARED[`${method} ${path}`] ?? {}
  const found = discoverInputs(endpoint)
  const [read = () => undefined] = endpoint.readers
  // A gray release is named by `tag` or by `beta`.
  const needed = [...required, ...('beta' in params ? ['beta'] : [])]
  const base = Object.fromEntries(needed.map((name) => [name, undefined]))
  const text = BODIES.find((one) => run(read, base, one).error === '')
  if (text === undefined)
    return [`fails with its required parameters: ${run(read, base, '').error}`]
  const errorWith = (values: object): string => run(read, { ...base, ...values }, text).error

  // Some parameters are read only beside another one, and some are valid only there.
  const names = Object.keys(params)
  const contexts = [{}, ...names.map((name) => ({ [name]: undefined }))]
  const reads = contexts.map((values) => run(read, { ...base, ...values }, text).inputs.params)
  const readNames = new Set<string>([...found.params, ...reads.flatMap((one) => [...one])])
  const accepts = (name: string, value: string): boolean =>
    contexts.some(
      (context, i) =>
        reads[i]?.has(name as never) && errorWith({ ...context, [name]: value }) === '',
    )

  const faults = [
    ...[...readNames.difference(new Set(names)).difference(REFUSED)].map(
      (name) => `reads ${name}, which is not declared`,
    ),
    ...names.filter((name) => !readNames.has(name)).map((name) => `never reads ${name}`),
    ...required
      .filter((name) => errorWith({ [name]: '' }) === '')
      .map((name) => `does not require ${name}`),
  ]
  for (const [name, { type, enum: words }] of Object.entries(params)) {
    const valid = words ?? { boolean: ['true'], integer: ['1'], number: ['0.5'] }[type ?? '']
    // The parser's refusal of a strange value says what it expects.
    const refusal = errorWith({ [name]: '?' })
    const listed = /one of ([\w, ]+)/.exec(refusal)?.[1]?.split(', ')
    if (
      listed !== undefined &&
      listed.join() !== listed.filter((word) => words?.includes(word)).join()
    )
      faults.push(`also accepts other values of ${name}: ${refusal}`)
    if (type === 'integer' && accepts(name, '0.5')) faults.push(`accepts ${name}=0.5`)
    if (valid === undefined) {
      if (LENIENT_FLAGS.has(name) || OTHER_TYPE.test(refusal))
        faults.push(`does not read ${name} as text: ${refusal}`)
      continue
    }
    faults.push(
      ...valid.filter((value) => !accepts(name, value)).map((value) => `refuses ${name}=${value}`),
    )
    const invalid = type === 'integer' ? '1.5' : '?'
    if (!LENIENT_FLAGS.has(name) && accepts(name, invalid))
      faults.push(`accepts ${name}=${invalid}`)
  }
  const others = [[...found.headers], [...found.parts], found.isJson]
  if (JSON.stringify(others) !== JSON.stringify([headers, parts, body !== undefined]))
    faults.push(`has other headers, parts or a body: ${JSON.stringify(others)}`)
  return faults
}

test("the parsers of Cairn's own API read what src/api/routes.ts declares", async () => {
  await using fixture = new HttpFixture()
  const routes = fixture.apiRoutes.filter(isOwn)
  const faults = routes.flatMap((route) =>
    compare(route).map((fault) => `${route.method} ${route.path} ${fault}`),
  )
  expect(routes.length).toBeGreaterThan(100)
  expect(faults, 'correct the declaration, then run `npm run generate`').toEqual([])
})

test('the parsers of the other routes read what listed-inputs.json lists', async () => {
  await using fixture = new HttpFixture()
  const rows = fixture.apiRoutes
    .filter((route) => !isOwn(route))
    .flatMap(({ method, path, endpoint }) => {
      const { isJson, ...sets } = discoverInputs(endpoint)
      const lists = Object.entries(sets).flatMap(([key, set]) =>
        set.size === 0 ? [] : [[key, [...set]]],
      )
      const row = JSON.stringify({ ...Object.fromEntries(lists), ...(isJson && { body: {} }) })
      return row === '{}' ? [] : `  "${method} ${path}": ${row}`
    })
  await expect(`{\n${rows.toSorted().join(',\n')}\n}\n`).toMatchFileSnapshot(
    '../../../src/adapters/http/listed-inputs.json',
    'to rewrite the list, run `npm test -- declared-inputs -u`',
  )
})

test.each(['services?limit', 'services?skip', 'series?minutes'])(
  '%s=x names the parameter',
  async (query) => {
    await using fixture = new HttpFixture()
    const { status, text } = await fixture.request(`GET /cairn/v1/${query}=x`)
    expect(status).toBe(400)
    expect(text).toContain(`${query.split('?')[1]} must be an integer, got x`)
  },
)
