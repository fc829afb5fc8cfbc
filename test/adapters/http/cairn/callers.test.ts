import { expect, test, vi } from 'vitest'
import type { CallersResponse } from '../../../../src/api/callers.ts'
import type { RiskReport } from '../../../../src/api/risks.ts'
import { OPERATOR_ACCOUNT } from '../../../../src/core/auth/ids.ts'
import { internalGrant } from '../../../../src/engine/auth/authorizer.ts'
import { ref } from '../../../core/registry/build.ts'
import { HttpFixture } from '../fixture.ts'
import { as, securedFixture } from '../secured-fixture.ts'

const API = '/cairn/v1'
const CLIENT = '10.0.0.41'
const ORDERS = `GET ${API}/service/callers?serviceName=orders`
const ADMIN_ONLY = [`GET ${API}/host/lookups?ip=${CLIENT}`, `DELETE ${API}/callers?`]
const OPERATOR = internalGrant({ action: 'admin' }, '', OPERATOR_ACCOUNT)

async function populate(http: HttpFixture, login = ''): Promise<void> {
  for (const request of [
    'POST /nacos/v1/ns/instance?serviceName=orders&ip=10.0.0.7&port=80',
    `POST /nacos/v1/ns/instance?serviceName=billing&ip=${CLIENT}&port=80`,
    `POST ${API}/record?name=app.lan&values=${CLIENT}&reverse=true`,
    `POST ${API}/record?name=nas.lan&values=10.0.0.5`,
  ])
    expect((await http.request(`${request}&${login}`)).status).toBe(200)
  http.callerSource.ask({ ref: ref('orders') }, CLIENT)
  http.callerSource.ask('nas.lan.', CLIENT)
}

test('the preview of a deletion names the calling services only to an administrator', async () => {
  await using http = await securedFixture({ ann: 'public:*:naming/orders' })
  await populate(http, as('ops'))
  http.clock.pass(1_000)
  http.callerSource.ask({ ref: ref('orders') }, '10.0.0.42')
  const preview = `POST ${API}/service/impact?serviceName=orders&remove=true`
  expect(await http.json(`${preview}&${as('ops')}`)).toMatchObject({
    risks: [{ kind: 'name_in_use', lastClient: '10.0.0.42', callingServices: ['billing'] }],
  })
  const forReader = await http.text(`${preview}&${as('ann')}`)
  expect(forReader).toContain('name_in_use')
  expect(forReader).not.toContain('billing')
})

test('the preview of a deletion says which services it leaves out, and since when it counts', async () => {
  await using http = await securedFixture({})
  await populate(http, as('ops'))
  for (let i = 0; i < 12; i++)
    await http.request(
      `POST /nacos/v1/ns/instance?serviceName=s${i}&ip=${CLIENT}&port=80&${as('ops')}`,
    )
  const preview = `POST ${API}/service/impact?serviceName=orders&remove=true&${as('ops')}`
  const { risks }: RiskReport = JSON.parse(await http.text(preview))
  const { clients }: CallersResponse = JSON.parse(await http.text(`${ORDERS}&${as('ops')}`))
  expect(risks).toMatchObject([
    {
      callingServices: { length: 10 },
      unlistedServices: 3,
      lastClient: expect.stringMatching(/, \.\.\.\)$/),
      clientsSince: new Date(http.clock.wall() - 86_400_000).toISOString(),
    },
  ])
  expect(clients).toMatchObject([{ services: { length: 5 }, hasMoreServices: true }])
})

test('an administrator sees labelled addresses, and a reader only the time and count', async () => {
  await using http = await securedFixture({ ann: 'public:*:naming/orders' })
  await populate(http, as('ops'))
  const { accessToken } = await http.json('POST /nacos/v1/auth/login', as('ops'))
  await http.text(
    `POST ${API}/roles/rights?role=role-of-ann&resource=record/nas.lan&action=r&accessToken=${String(accessToken)}`,
  )
  expect(await http.json(`${ORDERS}&${as('ops')}`)).toMatchObject({
    clients: [{ ip: CLIENT, hostName: 'app.lan', services: [{ name: 'billing' }] }],
  })
  for (const request of [ORDERS, `GET ${API}/record/callers?name=nas.lan`]) {
    const text = await http.text(`${request}&${as('ann')}`)
    expect(text).toMatch(/^\{"lastAskedAt":"\d.*"clientCount":1/)
    expect(text).not.toMatch(/10\.0\.0\.41|billing|app\.lan/)
  }
  for (const request of [...ADMIN_ONLY, ORDERS.replace('orders', 'billing')])
    expect((await http.request(`${request}&${as('ann')}`)).status).toBe(403)
  expect((await http.request(`GET ${API}/record/callers?name=app.lan&${as('ann')}`)).status).toBe(
    404,
  )
  for (const list of ['services', 'records'])
    expect(await http.json(`GET ${API}/${list}?notAskedFor=1h&${as('ann')}`)).toMatchObject({
      count: 0,
    })
})

test('only the operator key sees addresses on a server that is or was open to the network', async () => {
  await using http = new HttpFixture()
  await populate(http)
  for (const isExposed of [true, false]) {
    await http.member.records.lock.observe(isExposed)
    expect(await http.json(ORDERS)).toMatchObject({ clientCount: 1, clients: null })
    for (const request of ADMIN_ONLY) expect((await http.request(request)).status).toBe(403)
  }
  const { uses } = await http.member.nameUses.read(OPERATOR, ['nas.lan.', 'app.lan.'])
  expect(uses).toMatchObject([
    { isAsked: true, latestClient: { address: CLIENT } },
    { isAsked: false },
  ])
})

test('a name that was read before the saved lookups were loaded is unknown', async () => {
  await using http = new HttpFixture()
  const starting = { since: http.clock.wall(), gaps: [], clientsSince: undefined }
  vi.spyOn(http.callerSource, 'observe').mockReturnValueOnce(starting)
  const names = Array.from({ length: 2_001 }, (_, i) => `host${i}.lan.`)
  const { unknownReason } = await http.member.nameUses.read(OPERATOR, names)
  expect(unknownReason).toBe('lookups have not been observed for long enough')
})

test('the lists select the names without a recent lookup, beyond the first page of the table', async () => {
  await using http = new HttpFixture()
  for (let i = 0; i < 10_000; i++) http.callerSource.ask(`gone${i}.lan.`, '')
  await populate(http)
  const list = (what: string): Promise<unknown> => http.json(`GET ${API}/${what}?notAskedFor=1h`)
  expect(await list('services')).toMatchObject({ services: [{ name: 'billing' }] })
  expect(await list('records')).toMatchObject({ records: [{ name: 'app.lan.' }] })
  expect(await http.json(`GET ${API}/host/lookups?ip=::ffff:${CLIENT}`)).toMatchObject({
    names: [{ name: 'orders.nacos' }, { name: 'nas.lan', service: null }],
  })
  http.clock.stepWall(7_200_000)
  expect(await list('services')).toMatchObject({ count: 2 })
  expect((await http.request(`GET ${API}/services?notAskedFor=30`)).status).toBe(400)
})

test('pages without a count list the same unused records', async () => {
  await using http = new HttpFixture()
  for (const label of ['d', 'b', 'e', 'a', 'c'])
    await http.text(`POST ${API}/record?name=${label}.lan&values=10.0.0.5`)
  for (const label of ['a', 'b', 'd']) http.callerSource.ask(`${label}.lan.`, CLIENT)
  const page = (after: string): Promise<unknown> =>
    http.json(`GET ${API}/records?notAskedFor=1h&count=false&limit=2&after=${after}`)
  expect(await page('')).toMatchObject({ count: 0, records: [], next: 'b.lan.' })
  expect(await page('b.lan.')).toMatchObject({ records: [{ name: 'c.lan.' }], next: 'd.lan.' })
  expect(await page('d.lan.')).toMatchObject({ records: [{ name: 'e.lan.' }], next: null })
})

test('a name that is younger than the period says when it was added', async () => {
  await using http = new HttpFixture()
  await populate(http)
  http.clock.stepWall(7_200_000)
  await http.text(`POST ${API}/record?name=new.lan&values=10.0.0.6`)
  await http.text('POST /nacos/v1/ns/instance?serviceName=fresh&ip=10.0.0.8&port=80')
  // Neither a further record nor a further instance makes a name new.
  await http.text(`POST ${API}/record?name=nas.lan&type=TXT&values=x`)
  await http.text('POST /nacos/v1/ns/instance?serviceName=billing&ip=10.0.0.9&port=80')
  for (const [list, query, young] of [
    ['records', '', 'new.lan.'],
    ['records', '&count=false', 'new.lan.'],
    ['services', '', 'fresh'],
  ] as const) {
    const page = await http.json(`GET ${API}/${list}?notAskedFor=1h${query}`)
    const rows = page[list] as { name: string; addedAt?: string }[]
    expect(rows.length).toBeGreaterThan(2)
    expect(rows.filter(({ addedAt }) => addedAt).map(({ name }) => name)).toEqual([young])
  }
  expect(await http.json(`GET ${API}/record/callers?name=new.lan`)).toMatchObject({
    lastAskedAt: null,
    addedAt: expect.any(String),
  })
})

test("a request to Prometheus' discovery is a use only of a service that it names", async () => {
  await using http = new HttpFixture()
  for (const name of ['ours', 'theirs', 'idle'])
    await http.text(`POST /nacos/v1/ns/instance?serviceName=${name}&ip=10.0.0.7&port=80`)
  await http.text(`GET ${API}/targets`)
  await http.text(`GET ${API}/targets?serviceName=ours`)
  await http.text('GET /nacos/prometheus/namespaceId/public/service/theirs')
  expect(await http.json(`GET ${API}/services?notAskedFor=1h`)).toMatchObject({
    services: [{ name: 'idle' }],
  })
  expect(await http.json(`GET ${API}/service/callers?serviceName=ours`)).toMatchObject({
    clients: [{ ip: '127.0.0.1' }],
  })
})
