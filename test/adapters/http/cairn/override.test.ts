import { describe, expect, test } from 'vitest'
import { MemoryStore } from '../../../engine/memory-store.ts'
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
  expect(await fixture.json(`POST ${OVERRIDE}?${WHO}&${words}`)).toMatchObject({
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
  fixture.clock.stepWall(3_600_000)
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

describe('the override of a persistent instance', () => {
  const PERSISTENT = `${WHO}&ephemeral=false`
  const LIBRARY = { 'user-agent': 'Nacos-Go-Client:v1.1.6' }

  /** Registers an instance, which an operator then disables and gives the weight 5. */
  async function overridden(store = new MemoryStore()): Promise<HttpFixture> {
    const fixture = new HttpFixture({}, store)
    await fixture.request(`POST ${INSTANCE}?${PERSISTENT}&metadata=v=1`, undefined, LIBRARY)
    await fixture.text(`PUT ${INSTANCE}?${PERSISTENT}&enabled=false`)
    await fixture.text(`POST ${OVERRIDE}?${WHO}&weight=5`)
    return fixture
  }

  async function valuesOf(fixture: HttpFixture): Promise<string> {
    const { data } = await fixture.json(`GET /nacos/v3/admin/ns/instance?${WHO}`)
    const { weight, enabled, metadata } = data as Record<string, unknown>
    return JSON.stringify([weight, enabled, metadata])
  }

  async function restartApplication(
    fixture: HttpFixture,
    headers: Record<string, string> = LIBRARY,
  ): Promise<string> {
    await fixture.request(
      `POST ${INSTANCE}?${PERSISTENT}&weight=2&metadata=v=2`,
      undefined,
      headers,
    )
    return valuesOf(fixture)
  }

  test.each([
    [LIBRARY, '[5,false,{"v":"2"}]'],
    [{ 'user-agent': 'Java/17', 'client-version': '1.4.8' }, '[5,false,{"v":"2"}]'],
    [{ 'user-agent': 'curl/8.5.0' }, '[2,true,{"v":"2"}]'],
  ])('after a registration with %j, the values are %s', async (headers, values) => {
    await using fixture = await overridden()
    expect(await restartApplication(fixture, headers)).toBe(values)
    expect(await restartApplication(fixture)).toBe(values)
  })

  test('survives a restart of the server, is shown, and can be undone', async () => {
    const store = new MemoryStore()
    await (await overridden(store))[Symbol.asyncDispose]()
    await using fixture = new HttpFixture({}, store)
    expect(await restartApplication(fixture)).toBe('[5,false,{"v":"2"}]')
    expect(await shownIn(fixture, 'service?serviceName=orders')).toMatchObject({
      set: { weight: 5, enabled: false },
      client: { weight: 2, enabled: true },
    })
    await fixture.text(`DELETE ${OVERRIDE}?${WHO}`)
    expect(await valuesOf(fixture)).toBe('[2,true,{"v":"2"}]')
  })

  test('ends with cairn register', async () => {
    await using fixture = await overridden()
    await fixture.text(`PUT /cairn/v1/instance?${WHO}`)
    expect(await valuesOf(fixture)).toBe('[1,true,{}]')
    expect(await restartApplication(fixture)).toBe('[2,true,{"v":"2"}]')
  })

  test('ends for the values that cairn apply changes', async () => {
    await using fixture = await overridden()
    const definition = JSON.stringify({ instances: ['10.0.0.7:8080'] })
    await fixture.text(
      `PUT /cairn/v1/service/definition?serviceName=orders`,
      `definition=${definition}`,
    )
    expect(await valuesOf(fixture)).toBe('[1,false,{}]')
    expect(await restartApplication(fixture)).toBe('[2,false,{"v":"2"}]')
  })

  test.each(['for=1h', 'scope=address'])('can have %s', async (terms) => {
    await using fixture = await overridden()
    expect((await fixture.request(`POST ${OVERRIDE}?${WHO}&weight=2&${terms}`)).status).toBe(200)
    const { rules } = await fixture.json('GET /cairn/v1/rules')
    expect(rules).toContainEqual(expect.objectContaining({ value: 2, until: expect.any(String) }))
  })
})
