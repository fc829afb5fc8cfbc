import { expect, test } from 'vitest'
import { ANONYMOUS, parseAccountName, parseRoleName } from '../../../../src/core/auth/ids.ts'
import { parseRight } from '../../../../src/core/auth/permissions.ts'
import { internalGrant } from '../../../../src/engine/auth/authorizer.ts'
import { HttpFixture } from '../fixture.ts'

const ADMIN = internalGrant({ action: 'admin' })
const INSTANCE = '/nacos/v1/ns/instance'

interface Row {
  readonly name: string
  readonly dns: string
}

async function register(fixture: HttpFixture, query: string): Promise<void> {
  expect(await fixture.text(`POST ${INSTANCE}?${query}`)).toBe('ok')
}

async function namesOf(fixture: HttpFixture, query = ''): Promise<readonly string[]> {
  const { services } = await fixture.json(`GET /cairn/v1/services?${query}`)
  return (services as readonly Row[]).map(({ name }) => name)
}

/** One service of each kind. */
async function withAll(): Promise<HttpFixture> {
  const fixture = new HttpFixture()
  const all = [
    'serviceName=a-fine&ip=10.0.0.1&port=80',
    'serviceName=b-drained&ip=10.0.0.2&port=80&metadata=dns.drain=true',
    'serviceName=c-half&ip=10.0.0.3&port=80&metadata=zone=east',
    'serviceName=c-half&ip=10.0.0.4&port=81',
    'serviceName=d-dead&ip=10.0.0.5&port=80',
    'serviceName=e-off&ip=10.0.0.6&port=80&enabled=false',
    'serviceName=e-off&ip=10.0.0.7&port=80',
  ]
  for (const query of all) await register(fixture, `${query}&ephemeral=false`)
  for (const query of [
    'serviceName=c-half&ip=10.0.0.4&port=81',
    'serviceName=d-dead&ip=10.0.0.5&port=80',
  ])
    await fixture.text(`PATCH ${INSTANCE}?${query}&ephemeral=false&healthy=false`)
  await fixture.text('POST /nacos/v1/ns/service?serviceName=f-empty&groupName=pay')
  return fixture
}

test('degraded services come first, each with its instance counts by state', async () => {
  await using fixture = await withAll()
  const { count, services } = await fixture.json('GET /cairn/v1/services')
  expect(count).toBe(6)
  const none = { well: 0, unhealthy: 0, draining: 0, off: 0 }
  expect(services).toMatchObject([
    { ...none, name: 'd-dead', unhealthy: 1, dns: 'd-dead.nacos', group: 'DEFAULT_GROUP' },
    { ...none, name: 'b-drained', draining: 1 },
    { ...none, name: 'c-half', well: 1, unhealthy: 1, changedAt: '2026-11-20T00:00:00.000Z' },
    { ...none, name: 'a-fine', well: 1, clients: 0 },
    { ...none, name: 'e-off', well: 1, off: 1 },
    { ...none, name: 'f-empty', group: 'pay', dns: 'f-empty.pay.nacos', changedAt: null },
  ])
  expect(await fixture.json('GET /cairn/v1/services?limit=2')).toMatchObject({
    count: 6,
    services: [{ name: 'd-dead' }, { name: 'b-drained' }],
  })
})

test.each([
  ['state=trouble', ['d-dead', 'b-drained', 'c-half']],
  ['state=unhealthy', ['d-dead', 'c-half']],
  ['state=draining', ['b-drained']],
  ['state=off', ['e-off']],
  ['state=empty', ['f-empty']],
  ['groupName=pay', ['f-empty']],
  ['search=HALF', ['c-half']],
  ['search=a-fine.nac', []],
  ['search=f-empty.pay', ['f-empty']],
  ['search=10.0.0.3', ['c-half']],
  ['search=10.0.0.4:81', ['c-half']],
  ['search=10.0.0.4:80', []],
  ['search=zone%3Dea', ['c-half']],
  ['search=zone%3Dwest', []],
  ['search=10.0.0&state=off', ['e-off']],
  ['namespaceId=other', []],
])('%s finds %j', async (query, names) => {
  await using fixture = await withAll()
  expect(await namesOf(fixture, query)).toEqual(names)
})

test('of two services with colliding DNS names, one gets a hash name', async () => {
  await using fixture = new HttpFixture()
  await register(fixture, 'serviceName=Orders&ip=10.0.0.1&port=80')
  await register(fixture, 'serviceName=orders&ip=10.0.0.2&port=80')
  const { services } = await fixture.json('GET /cairn/v1/services')
  const [upper, lower] = services as readonly Row[]
  expect(lower?.dns).toBe('orders.nacos')
  expect(upper?.dns).toMatch(/^h--[0-9a-v]{26}\.nacos$/)
  const explained = await fixture.json(`GET /cairn/v1/dns/explain?name=${upper?.dns}`)
  expect(explained).toMatchObject({ service: { name: 'DEFAULT_GROUP@@Orders' } })
})

test('a client sees only the services that it may read', async () => {
  await using fixture = await withAll()
  const { accountAdmin } = fixture.member
  const role = parseRoleName('some')
  await accountAdmin.addPermission(ADMIN, role, parseRight('public:pay:*', 'r'))
  await accountAdmin.addPermission(ADMIN, role, parseRight('public:*:naming/c-*', 'r'))
  const ann = { name: parseAccountName('ann'), password: 'walnut34', isAdmin: false }
  await accountAdmin.create(ADMIN, { ...ann, roles: [role] })
  const ops = { name: parseAccountName('ops'), password: 'walnut12', isAdmin: true }
  await accountAdmin.create(ADMIN, { ...ops, roles: [] })
  await accountAdmin.setAdmin(ADMIN, ANONYMOUS, false)
  const login = 'username=ann&password=walnut34'
  expect(await namesOf(fixture, login)).toEqual(['c-half', 'f-empty'])
  expect((await fixture.request(`GET /cairn/v1/services?namespaceId=b&${login}`)).status).toBe(403)
  expect((await fixture.request(`GET /cairn/v1/service?serviceName=c-half&${login}`)).status).toBe(
    200,
  )
  expect((await fixture.request(`GET /cairn/v1/service?serviceName=a-fine&${login}`)).status).toBe(
    403,
  )
  const grouped = ['c-half', 'a-fine', 'c-absent'].map((name) => `DEFAULT_GROUP@@${name}`)
  const names = `services=${JSON.stringify(grouped)}`
  expect(await fixture.json(`POST /cairn/v1/definitions/export?${login}`, names)).toMatchObject({
    definitions: [{ omitted: [] }, null, null],
  })
})

test.each(['state=ill', 'limit=10001', 'limit=-1', 'limit=x', 'namespaceId=%20/'])(
  '%s is refused',
  async (query) => {
    await using fixture = new HttpFixture()
    const { status, text } = await fixture.request(`GET /cairn/v1/services?${query}`)
    expect(status).toBe(400)
    expect(JSON.parse(text)).toMatchObject({ code: 'invalid_argument' })
  },
)
