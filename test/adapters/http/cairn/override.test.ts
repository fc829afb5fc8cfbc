import { expect, test } from 'vitest'
import { HttpFixture } from '../fixture.ts'

const WHO = 'serviceName=orders&ip=10.0.0.7&port=8080'
const INSTANCE = '/nacos/v1/ns/instance'
const OVERRIDE = '/cairn/v1/instance/override'

async function withInstance(): Promise<HttpFixture> {
  const fixture = new HttpFixture()
  await fixture.text(`POST ${INSTANCE}?${WHO}&metadata=zone=a`)
  return fixture
}

async function shownIn(fixture: HttpFixture, path: string): Promise<unknown> {
  const { instances } = await fixture.json(`GET /cairn/v1/${path}`)
  return (instances as readonly { override?: unknown }[])[0]?.override
}

test("an override is shown next to the client's values in every view", async () => {
  await using fixture = await withInstance()
  const words = `weight=0.5&metadata=${encodeURIComponent('{"zone":"b"}')}&for=8h`
  const shown = {
    scope: 'instance',
    by: '127.0.0.1',
    at: '2026-11-20T00:00:00.000Z',
    ends: {
      weight: '2026-11-20T08:00:00.000Z',
      'metadata.zone': '2026-11-20T08:00:00.000Z',
    },
    set: { weight: 0.5, metadata: { zone: 'b' } },
    client: { weight: 1, metadata: { zone: 'a' } },
  }
  expect(await fixture.json(`POST ${OVERRIDE}?${WHO}&${words}`)).toEqual({
    changed: true,
    namespace: 'public',
    service: 'DEFAULT_GROUP@@orders',
    ip: '10.0.0.7',
    port: 8080,
    cluster: 'DEFAULT',
    override: shown,
  })
  await fixture.text(`POST ${INSTANCE}?${WHO}&metadata=zone=a`)
  expect(await shownIn(fixture, 'service?serviceName=orders')).toEqual(shown)
  expect(await shownIn(fixture, 'dns/explain?name=orders.nacos')).toEqual(shown)
  const { services } = await fixture.json('GET /cairn/v1/services')
  expect(services).toMatchObject([{ name: 'orders', overridden: 1 }])
  expect(await fixture.json(`DELETE ${OVERRIDE}?${WHO}`)).toMatchObject({ override: 'ended' })
  expect(await shownIn(fixture, 'service?serviceName=orders')).toBeNull()
  expect(await fixture.json(`DELETE ${OVERRIDE}?${WHO}`)).toMatchObject({ override: 'nothing_set' })
})

test('a change through the Nacos console API is also an override', async () => {
  await using fixture = await withInstance()
  await fixture.text(`PUT ${INSTANCE}?${WHO}&enabled=false`)
  await fixture.text(`POST ${INSTANCE}?${WHO}&metadata=zone=a`)
  expect(await shownIn(fixture, 'service?serviceName=orders')).toMatchObject({
    ends: {},
    set: { enabled: false },
    client: { enabled: true },
  })
})

test('an address override is shown even without an instance', async () => {
  await using fixture = await withInstance()
  await fixture.json(`POST ${OVERRIDE}?${WHO}&enabled=false&scope=address`)
  await fixture.text(`DELETE ${INSTANCE}?${WHO}`)
  const { overrides } = await fixture.json('GET /cairn/v1/service?serviceName=orders')
  const place = { ip: '10.0.0.7', port: 8080, cluster: 'DEFAULT' }
  const ends = { enabled: '2026-11-27T00:00:00.000Z' }
  expect(overrides).toMatchObject([{ ...place, ends, set: { enabled: false } }])
  expect(await fixture.json(`DELETE ${OVERRIDE}?${WHO}`)).toMatchObject({ override: 'ended' })
})

test('an expired address override is not shown', async () => {
  await using fixture = await withInstance()
  await fixture.json(`POST ${OVERRIDE}?${WHO}&enabled=false&scope=address&for=1h`)
  fixture.clock.pass(3_600_000)
  expect(await fixture.json('GET /cairn/v1/service?serviceName=orders')).toMatchObject({
    overrides: [],
  })
})

test.each([
  ['POST', `serviceName=orders&ip=10.0.0.9&port=8080&weight=2`, 404],
  ['DELETE', `serviceName=orders&ip=10.0.0.9&port=8080`, 404],
  ['POST', `${WHO}&weight=2&scope=all`, 400],
  ['POST', `${WHO}&weight=2&for=soon`, 400],
  ['POST', `${WHO}&weight=2&for=400d`, 400],
  ['POST', `${WHO}&weight=x`, 400],
])('%s with %s is refused', async (method, words, status) => {
  await using fixture = await withInstance()
  expect((await fixture.request(`${method} ${OVERRIDE}?${words}`)).status).toBe(status)
})

test('a persistent instance cannot have an override', async () => {
  await using fixture = new HttpFixture()
  await fixture.text(`POST ${INSTANCE}?${WHO}&ephemeral=false`)
  expect((await fixture.request(`POST ${OVERRIDE}?${WHO}&weight=2`)).status).toBe(400)
})
