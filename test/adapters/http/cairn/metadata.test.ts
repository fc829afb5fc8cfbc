import { expect, test } from 'vitest'
import { HttpFixture } from '../fixture.ts'

const METADATA = 'PUT /cairn/v1/service/metadata'
const INSTANCE = { ip: '10.0.0.1', port: 80, cluster: 'DEFAULT' }

async function withOrders(kind: string): Promise<HttpFixture> {
  const fixture = new HttpFixture()
  const who = 'serviceName=orders&ip=10.0.0.1&port=80&metadata=version=1,zone=a'
  await fixture.text(`POST /nacos/v1/ns/instance?${who}&ephemeral=${kind === 'ephemeral'}`)
  return fixture
}

function bodyOf(from: object, to: object, more: object = {}): string {
  return JSON.stringify({ serviceName: 'orders', from, to, ...more })
}

test.each(['ephemeral', 'persistent'])(
  'the metadata of an instance that is %s are replaced entirely',
  async (kind) => {
    await using fixture = await withOrders(kind)
    const instance = { instance: INSTANCE }
    const to = { version: '2' }
    const seen = { version: '1', zone: 'a' }
    expect(await fixture.json(METADATA, bodyOf(seen, to, instance))).toMatchObject({
      instances: [{ metadata: to }],
    })
    const { instances } = await fixture.json('GET /cairn/v1/service?serviceName=orders')
    expect((instances as readonly { readonly metadata: object }[])[0]?.metadata).toEqual(to)
    const late = await fixture.request(METADATA, bodyOf(seen, {}, instance))
    expect([late.status, late.text]).toEqual([409, expect.stringContaining('nothing was changed')])
  },
)

test('the metadata of a service are replaced, and its other settings are kept', async () => {
  await using fixture = await withOrders('persistent')
  await fixture.text('PUT /nacos/v1/ns/service?serviceName=orders&protectThreshold=0.5')
  const to = { owner: 'shop' }
  expect(await fixture.json(METADATA, bodyOf({}, to))).toMatchObject({ metadata: to })
  expect(await fixture.text('GET /nacos/v1/ns/service?serviceName=orders')).toContain(
    '"protectThreshold":0.5',
  )
  expect((await fixture.request(METADATA, bodyOf({}, {}))).status).toBe(409)
  expect((await fixture.request(METADATA, '{"serviceName":"orders"}')).status).toBe(400)
})

test.each([
  [{ 'dns.route': 'role=master' }, {}],
  [{ 'dns.name.a_b': '*' }, {}],
  [{ 'dns.split': 'version=2:101' }, {}],
  [{ 'dns.fail_open': 'no' }, {}],
  [{ 'dns.cname': 'yes' }, {}],
  [{ 'dns.ipv6': '1' }, {}],
  [{ 'dns.ttl': 'long' }, {}],
  [{ 'dns.standby': 'yes' }, { instance: INSTANCE }],
  [{ 'dns.drain': 'yes' }, { instance: INSTANCE }],
])('the invalid metadata %j is rejected', async (to, more) => {
  await using fixture = await withOrders('persistent')
  const from = 'instance' in more ? { version: '1', zone: 'a' } : {}
  const { status, text } = await fixture.request(METADATA, bodyOf(from, to, more))
  expect([status, text]).toEqual([400, expect.stringContaining(Object.keys(to).join())])
})

test('invalid metadata from the Nacos API is reported, and does not block other edits', async () => {
  await using fixture = await withOrders('persistent')
  const from = { 'dns.route': 'v2' }
  await fixture.text(
    'PUT /nacos/v1/ns/service?serviceName=orders&protectThreshold=0&metadata=dns.route=v2',
  )
  const to = { ...from, 'dns.rout': '*' }
  expect(await fixture.json(METADATA, bodyOf(from, to))).toMatchObject({
    invalidMetadata: [{ key: 'dns.route' }, { key: 'dns.rout' }],
  })
})
