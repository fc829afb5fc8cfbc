import { expect, test } from 'vitest'
import { parseRoleName } from '../../../../src/core/auth/ids.ts'
import { parseRight } from '../../../../src/core/auth/permissions.ts'
import { PASSED } from '../../../../src/core/health/check.ts'
import { CHECK_KEY } from '../../../../src/core/registry/clusters.ts'
import { internalGrant } from '../../../../src/engine/auth/authorizer.ts'
import { ref } from '../../../core/registry/build.ts'
import { REFUSED } from '../../../sim/prober.ts'
import { HttpFixture } from '../fixture.ts'
import { as, securedFixture } from '../secured-fixture.ts'

const DEFINITION = JSON.stringify({ instances: ['10.0.0.2:80'] })

test('a request lists each service once', async () => {
  await using http = new HttpFixture()
  const list = JSON.stringify([{ serviceName: 'web' }, { serviceName: 'DEFAULT_GROUP@@web' }])
  const reply = await http.text('POST /cairn/v1/definitions/impact', `definitions=${list}&owner=a`)
  expect(reply).toContain('listed twice')
})

test.each(['prepare', 'check', 'switch'])('the step %s of 0.11.0 changes nothing', async (step) => {
  await using http = new HttpFixture()
  const form = `serviceName=web&definition=${DEFINITION}&step=${step}`
  expect(await http.text('PUT /cairn/v1/service/definition', form)).toContain('upgrade the cairn')
  expect(await http.text('GET /cairn/v1/service?serviceName=web')).toContain('not_found')
})

test.each([
  ['a dry run', 'dryRun=true', 200],
  ['a refusal', 'safe=true', 409],
])('%s does not list the instances to a caller who may only write', async (_, params, status) => {
  await using http = await securedFixture({ blind: 'other:*:*' })
  await http.member.accountAdmin.addPermission(
    internalGrant({ action: 'admin' }),
    parseRoleName('role-of-blind'),
    parseRight('public:*:naming/*', 'w'),
  )
  const put = (query: string, definition: object) =>
    http.request(
      `PUT /cairn/v1/definitions?owner=a&${query}`,
      JSON.stringify({ services: [{ serviceName: 'web', definition }] }),
      { 'content-type': 'application/json' },
    )
  const check = { type: 'none' }
  await put(as('ops'), { instances: ['10.0.0.2:80'], check })
  const empty = { instances: [], check }
  expect((await put(`${as('ops')}&${params}&timeout=0`, empty)).text).toContain('10.0.0.2')
  const reply = await put(`${as('blind')}&${params}&timeout=0`, empty)
  expect(reply.status).toBe(status)
  expect(reply.text).not.toContain('10.0.0.2')
  expect(reply.text).toContain('requires read permission')
})

test('an instance that has failed only the saved check may pass at the very end', async () => {
  await using http = new HttpFixture()
  const apply = (definition: object, timeout: number) =>
    http.text(
      `PUT /cairn/v1/service/definition?serviceName=web&timeout=${timeout}`,
      `definition=${encodeURIComponent(JSON.stringify(definition))}`,
    )
  const instances = [{ address: '10.0.0.1:80', metadata: { v: '1' } }]
  http.prober.targets.set('10.0.0.1:81', { afterMs: 1, finding: PASSED })
  http.prober.targets.set('10.0.0.2:81', REFUSED)
  http.prober.targets.set('10.0.0.2:80', { afterMs: 200, finding: PASSED })
  http.prober.targets.set('10.0.0.1:80', { afterMs: 1, finding: PASSED })
  await apply({ instances, route: 'v=1', check: { type: 'tcp', port: 81, fall: 1 } }, 0)
  const metadata = JSON.stringify({ v: '2', [CHECK_KEY]: 'true' })
  await http.text(
    'POST /nacos/v1/ns/instance',
    `serviceName=web&ip=10.0.0.2&port=80&metadata=${metadata}`,
  )
  for (let i = 0; i < 80; i++) {
    http.clock.pass(100)
    await new Promise(setImmediate)
  }
  expect(await http.text('GET /cairn/v1/service/checks?serviceName=web')).toMatch(
    /"10.0.0.2"[^}]*"downBy":"checks"/,
  )
  const reply = await apply({ instances, route: 'v=2', check: { type: 'tcp', rise: 1 } }, 0)
  expect(reply).toMatch(/^{"changed":true/)
})

test('a registration that is rejected does not leave its check behind', async () => {
  await using http = new HttpFixture()
  const instances = Array.from({ length: 100 }, (_, i) => `10.0.1.${i + 1}:80`)
  const definition = JSON.stringify({ instances })
  await http.text('PUT /cairn/v1/service/definition', `serviceName=web&definition=${definition}`)
  const form = 'serviceName=web&ip=10.0.0.1&port=80&check={"type":"http"}'
  expect(await http.text('PUT /cairn/v1/instance', form)).toContain('instances_per_service_max')
  expect(await http.json('GET /cairn/v1/service/checks?serviceName=web')).toHaveProperty(
    'check',
    null,
  )
})

/** Returns a server whose service `web` has a healthy instance of each version, and a policy. */
async function startWith(policy: object): Promise<HttpFixture> {
  const http = new HttpFixture()
  const instances = [1, 2].map((v) => ({ address: `10.0.0.${v}:80`, metadata: { v: String(v) } }))
  expect(await define(http, { instances, ...policy })).toBe(200)
  for (let second = 0; second < 10; second++) {
    http.clock.pass(1_000)
    await new Promise(setImmediate)
  }
  return http
}

async function define(http: HttpFixture, definition: object): Promise<number> {
  const form = `serviceName=web&timeout=5&definition=${JSON.stringify(definition)}`
  return (await http.request('PUT /cairn/v1/service/definition', form)).status
}

test.each([
  [{ split: { 'v=2': 0 } }, 'next', 200],
  [{ split: { 'v=2': 5 } }, 'next', 409],
  [{ split: { 'v=2': 5 } }, 'web', 200],
  [{ route: 'v=1' }, 'next', 409],
  [{ route: 'v=1' }, 'web', 200],
])(
  'under %j and lookups of %s, a drain that empties next gets %i',
  async (policy, name, status) => {
    await using http = await startWith({ names: { next: 'v=2' }, ...policy })
    http.callerSource.ask({ ref: ref('web'), label: name === 'web' ? undefined : name }, '10.0.9.9')
    const drain = 'POST /cairn/v1/instance/drain?serviceName=web&ip=10.0.0.2&port=80'
    expect(await http.request(drain)).toMatchObject({ status })
  },
)

test.each([
  ['redis', 200],
  ['tcp', 409],
])('a first role route with a %s check gets status %i', async (type, status) => {
  await using http = await startWith({})
  const metadata = JSON.stringify({ 'dns.route': 'role=primary' })
  const form = `serviceName=web&metadata=${metadata}&check=${JSON.stringify({ type })}`
  expect(await http.request('PUT /cairn/v1/service/policy', form)).toMatchObject({ status })
  await using other = await startWith({})
  expect(await define(other, { route: 'role=primary', check: { type } })).toBe(status)
})
