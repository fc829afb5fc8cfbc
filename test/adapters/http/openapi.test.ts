import { expect, test } from 'vitest'
import { EXAMPLES } from './readme-examples.ts'
import { HttpFixture } from './fixture.ts'
import { checkAgainstSchema } from '../../support/api-schemas.ts'

interface Parameter {
  readonly name: string
  readonly in: string
  readonly required?: boolean
  readonly schema: object
}

interface Operation {
  readonly operationId: string
  readonly description?: string
  readonly parameters: readonly Parameter[]
  readonly requestBody?: {
    readonly content: Readonly<
      Record<string, { readonly schema: { readonly properties?: object } }>
    >
  }
  readonly responses: Readonly<
    Record<string, { readonly content: Readonly<Record<string, object>> }>
  >
}

type Paths = Readonly<Record<string, Readonly<Record<string, Operation>>>>

async function describedBy(fixture: HttpFixture): Promise<Paths> {
  return (await fixture.json('GET /openapi.json'))['paths'] as Paths
}

/** Credential parameters, which any request may carry. */
const CREDENTIAL_PARAMS = new Set(['username', 'password', 'accessToken'])

function namesOf({ parameters, requestBody }: Operation): ReadonlySet<string> {
  const bodies = Object.values(requestBody?.content ?? {})
  const fields = bodies.flatMap(({ schema }) => Object.keys(schema.properties ?? {}))
  return new Set([...parameters.map(({ name }) => name), ...fields])
}

test('every route is described, except for the console pages', async () => {
  await using fixture = new HttpFixture()
  const paths = await describedBy(fixture)
  const all = Object.entries(paths).flatMap(([path, methods]) => {
    return Object.keys(methods).map((method) => `${method.toUpperCase()} ${path}`)
  })
  const described = new Set(all)
  const missing = fixture.endpoints
    .map((item) => item.replaceAll(/([^/]+)\/:name/g, '$1/{$1}'))
    .filter((item) => !described.has(item))
  expect(missing).toEqual([
    'GET /',
    'GET /assets/{assets}',
    'GET /nacos',
    'GET /nacos/index.html',
    'GET /nacos/next',
  ])
  const ids = Object.values(paths).flatMap((methods) => Object.values(methods))
  expect(new Set(ids.map(({ operationId }) => operationId)).size).toBe(ids.length)
})

test('each documented example matches the described parameters and response', async () => {
  await using fixture = new HttpFixture()
  const paths = await describedBy(fixture)
  const ignored: string[] = []
  for (const { method, path, form } of EXAMPLES) {
    const [place = '', query = ''] = path.split('?')
    const operation = paths[place]?.[method.toLowerCase()]
    const { headers, text } = await fixture.request(`${method} ${path}`, form)
    // Skip the console and paths with parameters.
    if (operation === undefined) continue
    const isJson = form !== undefined && /^[[{]/.test(form)
    if (isJson) checkAgainstSchema(`${method} ${path}`, 'body', form)
    const inForm = new URLSearchParams(isJson ? '' : form)
    const sent = [...new URLSearchParams(query).keys(), ...inForm.keys()]
    const known = namesOf(operation)
    ignored.push(...sent.filter((name) => !known.has(name) && !CREDENTIAL_PARAMS.has(name)))
    const required = operation.parameters.filter((item) => item.required === true)
    expect(sent).toEqual(expect.arrayContaining(required.map(({ name }) => name)))
    const type = String(headers['content-type']).split(';')[0] ?? ''
    const described = operation.responses['200']?.content[type]
    expect(described, path).toBeDefined()
    if (JSON.stringify(described).includes('Result')) expect(text).toMatch(/^\{"code":/)
  }
  // Nacos accepts these parameters on these routes, but they have no effect.
  expect(ignored).toEqual(['ip', 'port', 'ip', 'port', 'search'])
})

test('text and JSON responses are described with their content types', async () => {
  await using fixture = new HttpFixture()
  const paths = await describedBy(fixture)
  const typesOf = (path: string, method: string): readonly string[] =>
    Object.keys(paths[path]?.[method]?.responses['200']?.content ?? {})
  expect(typesOf('/nacos/v1/ns/instance', 'post')).toEqual(['text/plain'])
  expect(typesOf('/nacos/v1/ns/instance', 'get')).toEqual(['application/json'])
  expect(typesOf('/nacos/v1/cs/configs', 'get')[0]).toBe('text/plain')
  expect(typesOf('/cairn/v1/service', 'get')).toEqual(['application/json'])
})

test('mandatory instance and config parameters are marked as required', async () => {
  await using fixture = new HttpFixture()
  const paths = await describedBy(fixture)
  const formOf = (path: string): unknown =>
    paths[path]?.['post']?.requestBody?.content['application/x-www-form-urlencoded']?.schema
  expect(formOf('/nacos/v1/ns/instance')).toMatchObject({
    required: ['serviceName', 'ip', 'port'],
    properties: { port: { type: 'integer' }, weight: { type: 'number' }, ip: { maxLength: 128 } },
  })
  expect(formOf('/nacos/v3/admin/cs/config')).toMatchObject({
    required: expect.arrayContaining(['dataId', 'groupName', 'content']) as unknown,
  })
})

test("every operation of Cairn's own API has a description and schemas", async () => {
  await using fixture = new HttpFixture()
  const own = Object.entries(await describedBy(fixture)).filter(([path]) =>
    path.includes('/cairn/'),
  )
  const faults = own.flatMap(([path, methods]) =>
    Object.entries(methods).flatMap(([method, { description, requestBody, responses }]) => {
      const route = `${method.toUpperCase()} ${path}`
      if (!description) return [`${route} has no section in docs/reference/cairn-api.md`]
      const content = responses['200']?.content ?? {}
      const isUntyped = JSON.stringify([content, requestBody]).includes('"schema":{}')
      return isUntyped || Object.keys(content).length === 0
        ? [`${route} is not in src/api/routes.ts`]
        : []
    }),
  )
  expect(own.length).toBeGreaterThan(50)
  expect(faults, 'add what is missing, then run `npm run generate`').toEqual([])
})

test('a parameter is a boolean on exactly the routes that parse it as one', async () => {
  await using fixture = new HttpFixture()
  const paths = await describedBy(fixture)
  const fieldsOf = (path: string): unknown =>
    paths[path]?.['put']?.requestBody?.content['application/x-www-form-urlencoded']?.schema
      .properties
  const flag = { type: 'boolean' }
  const text = { type: 'string' }
  expect(fieldsOf('/cairn/v1/service/definition')).toMatchObject({
    dryRun: flag,
    prune: flag,
    force: flag,
    owner: text,
  })
  expect(fieldsOf('/cairn/v1/namespace/strict')).toMatchObject({ value: flag })
  expect(fieldsOf('/nacos/v1/ns/operator/switches')).toMatchObject({ value: text })
  const query = paths['/cairn/v1/dns/explain']?.['get']?.parameters ?? []
  expect(Object.fromEntries(query.map(({ name, schema }) => [name, schema]))).toMatchObject({
    tcp: flag,
    typed: flag,
    forward: flag,
    name: text,
  })
})

test.each([
  ['a missing field', '{"key":"k"}'],
  ['a wrong type', '{"key":"k","ends":1}'],
  ['an undeclared field', '{"key":"k","ends":null,"id":"i"}'],
])('the schema check rejects a response with %s', (_, json) => {
  const route = 'POST /cairn/v1/users/keys'
  expect(() => checkAgainstSchema(route, 'response', '{"key":"k","ends":null}')).not.toThrow()
  expect(() => checkAgainstSchema(route, 'response', json)).toThrow('is not as described')
})

test('the routes without a documented example respond as described', async () => {
  await using fixture = new HttpFixture()
  const call = async (method: string, path: string): Promise<Record<string, unknown>> => {
    const { status, text } = await fixture.request(`${method} /cairn/v1/${path}`)
    expect(status, `${method} ${path}: ${text}`).toBe(200)
    return JSON.parse(text) as Record<string, unknown>
  }
  const user = 'username=ann'
  const right = 'role=ops&resource=dev:*:*&action=r'
  await call('POST', `users?${user}`)
  await call('POST', `users/keys?${user}&days=1`)
  await call('POST', `roles/rights?${right}`)
  await call('POST', `roles/users?${user}&role=ops`)
  await call('GET', 'roles')
  const [ann] = Object.values(await call('GET', `users?${user}`)) as { keys: { id: string }[] }[]
  await call('DELETE', `users/keys?${user}&id=${ann?.keys[0]?.id}`)
  await call('DELETE', `roles/users?${user}&role=ops`)
  await call('DELETE', `roles/rights?${right}`)
  await call('DELETE', `users?${user}`)
  await call('GET', 'access/changes')

  await fixture.request('POST /nacos/v1/cs/configs', 'group=G&dataId=a&content=1')
  await fixture.request('POST /nacos/v1/cs/configs', 'group=G&dataId=gray&content=1&tag=blue')
  await call('GET', 'configs')
  const zip = await fixture.server.inject({ method: 'POST', url: '/cairn/v1/configs/export' })
  const form = new FormData()
  form.set('file', new Blob([new Uint8Array(zip.rawPayload)]), 'configs.zip')
  const url = '/cairn/v1/configs/unpack'
  const { payload } = await fixture.server.inject({ method: 'POST', url, payload: form })
  expect(JSON.parse(payload)).toMatchObject({ configs: [{ name: 'a' }] })
  checkAgainstSchema(`POST ${url}`, 'response', payload)
  const checkUrl = '/cairn/v1/import/check'
  form.set('file', new Blob([JSON.stringify([{ kind: 'services', form: {} }])]))
  const checked = await fixture.server.inject({ method: 'POST', url: checkUrl, payload: form })
  expect(JSON.parse(checked.payload)).toMatchObject({ invalid: [{ index: 0 }] })
  checkAgainstSchema(`POST ${checkUrl}`, 'response', checked.payload)
})

test('every number in a schema has a format with double precision', async () => {
  await using fixture = new HttpFixture()
  const { components } = await fixture.json('GET /openapi.json')
  const numbers = JSON.stringify(components).match(/"type":"number"(?:,"format":"\w+")?/g)
  expect(new Set(numbers)).toEqual(new Set(['"type":"number","format":"double"']))
})
