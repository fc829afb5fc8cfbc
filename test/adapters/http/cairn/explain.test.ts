import { expect, test } from 'vitest'
import { HttpFixture } from '../fixture.ts'

const EXPLAIN = '/cairn/v1/dns/explain'

async function withOrders(): Promise<HttpFixture> {
  const fixture = new HttpFixture()
  const register = async (more: string): Promise<void> => {
    const where = 'POST /nacos/v1/ns/instance?serviceName=orders&port=8080&ephemeral=false'
    await fixture.text(`${where}&${more}`)
  }
  await register('ip=10.0.0.1')
  fixture.clock.pass(1_000)
  await register('ip=10.0.0.2&healthy=false')
  await register('ip=10.0.0.3&enabled=false')
  await register('ip=2001:db8::1&cluster=bj')
  return fixture
}

test('an explanation has the answer, the decision and a reason for every instance', async () => {
  await using fixture = await withOrders()
  const explained = await fixture.json(`GET ${EXPLAIN}?name=orders.nacos&client=10.9.9.9`)
  expect(explained).toMatchObject({
    name: 'orders.nacos.',
    type: 'A',
    client: '10.9.9.9',
    rcode: 'NOERROR',
    truncated: false,
    answer: [{ type: 'A', ttl: 1, data: '10.0.0.1' }],
    service: { name: 'DEFAULT_GROUP@@orders', namespace: 'public' },
    decided: {
      ttl: 1,
      candidates: 1,
      because: 'only_one',
      area: 'any',
      healthy: 2,
      total: 3,
      isProtected: false,
      answered: 1,
    },
    in: 1,
    out: 3,
  })
  const rows = (explained['instances'] as readonly Record<string, unknown>[]).map(
    (row) => `${String(row['host'])} ${String(row['in'])} ${String(row['reason'])}`,
  )
  expect(rows).toEqual([
    '10.0.0.1 true healthy',
    '10.0.0.2 false unhealthy',
    '10.0.0.3 false disabled',
    '2001:db8:0:0:0:0:0:1 false wrong_family',
  ])
  expect(explained['instances']).toMatchObject([
    { since: '2026-11-20T00:00:00.000Z', text: 'healthy', port: 8080, weight: 1 },
    { since: '2026-11-20T00:00:01.000Z', cluster: 'default' },
    {},
    { cluster: 'bj' },
  ])
})

test('the client defaults to the caller; an unknown name has no instances', async () => {
  await using fixture = await withOrders()
  expect(await fixture.json(`GET ${EXPLAIN}?name=nobody.nacos`)).toMatchObject({
    client: '127.0.0.1',
    rcode: 'NXDOMAIN',
    answer: [],
    in: 0,
    out: 0,
    instances: [],
  })
  expect(await fixture.json(`GET ${EXPLAIN}?name=elsewhere.test`)).toMatchObject({
    rcode: 'REFUSED',
  })
})

test('the limit truncates the instance list but not the counts', async () => {
  await using fixture = await withOrders()
  const explained = await fixture.json(`GET ${EXPLAIN}?name=_all.orders.nacos&type=srv&limit=1`)
  expect(explained).toMatchObject({ type: 'SRV', in: 2, out: 2 })
  expect(explained['instances']).toHaveLength(1)
})

test.each([
  ['', "Param 'name' is required."],
  ['name=a..b', 'name "a..b" has an empty label'],
  ['name=a.nacos&type=AXFR', 'type must be a DNS record type such as A or TXT, got AXFR'],
  ['name=a.nacos&client=nobody', 'client must be an IP address, got nobody'],
  ['name=a.nacos&limit=99999', 'limit must be between 0 and 1000, got 99999'],
])('%s: %s', async (query, message) => {
  await using fixture = await withOrders()
  const { status, text } = await fixture.request(`GET ${EXPLAIN}?${query}`)
  expect([status, JSON.parse(text)]).toEqual([400, { code: 'invalid_argument', message }])
})

test('an unknown path under /cairn/v1 is 404', async () => {
  await using fixture = new HttpFixture()
  expect((await fixture.request('GET /cairn/v1/nothing')).status).toBe(404)
})

test('explanations of unknown names are limited to ten a second per client', async () => {
  const nothing = { isTruncated: false, serial: 1, answers: [], service: undefined, instances: [] }
  const place = { kind: 'none', zone: 'nacos.', types: [] } as const
  const known = { ...nothing, name: 'payy.nacos.', type: 1, location: place }
  const unknown = { ...known, rcode: 'NXDOMAIN', selection: undefined }
  await using fixture = new HttpFixture({
    explain: () => ({ ...unknown, hint: 'no service payy' }),
  })
  const statusFor = async (remoteAddress: string): Promise<number> => {
    const url = `${EXPLAIN}?name=payy.nacos`
    return (await fixture.server.inject({ url, remoteAddress })).statusCode
  }
  for (let i = 0; i < 10; i++) expect(await statusFor('10.0.0.1')).toBe(200)
  expect(await statusFor('10.0.0.1')).toBe(503)
  for (let i = 0; i < 10; i++) expect(await statusFor('10.0.0.2')).toBe(200)
  expect(await statusFor('10.0.0.3')).toBe(503)
  fixture.clock.pass(1_000)
  expect(await statusFor('10.0.0.1')).toBe(200)
})

test('slow upstream lookups do not use up the limit for good', async () => {
  const nothing = { isTruncated: false, serial: 1, answers: [], service: undefined, instances: [] }
  const location = { kind: 'elsewhere', zone: undefined, types: [] } as const
  const outside = { ...nothing, name: 'www.example.com.', type: 1, selection: undefined }
  await using fixture: HttpFixture = new HttpFixture({
    explain: async () => {
      await Promise.resolve()
      fixture.clock.pass(2_000)
      return { ...outside, location, rcode: 'SERVFAIL', hint: undefined }
    },
  })
  const url = '/cairn/v1/dns/explain?name=www.example.com'
  for (let i = 0; i < 30; i++) expect((await fixture.server.inject({ url })).statusCode).toBe(200)
})
