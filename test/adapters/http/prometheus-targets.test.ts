import { expect, test } from 'vitest'
import { HttpFixture } from './fixture.ts'

const INSTANCE = 'POST /nacos/v1/ns/instance'

async function withInstances(): Promise<HttpFixture> {
  const fixture = new HttpFixture()
  const metadata = encodeURIComponent('{"app.version":"2","app-version":"3","1st/zone":"a"}')
  await fixture.text(`${INSTANCE}?serviceName=orders&ip=10.0.0.7&port=80&metadata=${metadata}`)
  await fixture.text(`${INSTANCE}?serviceName=orders&ip=2001:db8::7&port=80&groupName=shop`)
  await fixture.text(
    `${INSTANCE}?serviceName=a%3Ab&ip=10.0.0.8&port=81&namespaceId=dev&enabled=false`,
  )
  return fixture
}

async function listed(fixture: HttpFixture, path: string): Promise<unknown> {
  return JSON.parse(await fixture.text(`GET ${path}`))
}

test("Prometheus finds all instances at Nacos' path, and in one namespace or service", async () => {
  await using fixture = await withInstances()
  const orders = {
    targets: ['10.0.0.7:80'],
    labels: { __meta_clusterName: 'DEFAULT', app_version: '2', _1st_zone: 'a' },
  }
  const shop = { targets: ['[2001:db8::7]:80'], labels: { __meta_clusterName: 'DEFAULT' } }
  const dev = { targets: ['10.0.0.8:81'], labels: { __meta_clusterName: 'DEFAULT' } }
  const base = '/nacos/prometheus'
  expect(await listed(fixture, base)).toEqual([dev, orders, shop])
  expect(await listed(fixture, `${base}/namespaceId/public`)).toEqual([orders, shop])
  expect(await listed(fixture, `${base}/namespaceId/dev/service/a%3Ab`)).toEqual([dev])
  expect(await listed(fixture, `${base}/namespaceId/dev/service/orders`)).toEqual([])
  expect(await listed(fixture, `${base}/namespaceId/none`)).toEqual([])
  expect((await fixture.request(`GET ${base}/namespaceId/%E0%A4%A`)).status).toBe(400)
})

test('the Cairn target list has all instance labels', async () => {
  await using fixture = await withInstances()
  expect(await listed(fixture, '/cairn/v1/targets?groupName=shop')).toEqual([
    {
      targets: ['[2001:db8::7]:80'],
      labels: {
        __meta_cairn_namespace: 'public',
        __meta_cairn_group: 'shop',
        __meta_cairn_service: 'orders',
        __meta_cairn_cluster: 'DEFAULT',
        __meta_cairn_state: 'well',
        __meta_cairn_weight: '1',
      },
    },
  ])
  expect(await listed(fixture, '/cairn/v1/targets?namespaceId=dev')).toMatchObject([
    { labels: { __meta_cairn_state: 'off' } },
  ])
  expect(await listed(fixture, '/cairn/v1/targets?serviceName=orders')).toMatchObject([
    { labels: { __meta_cairn_metadata_app_version: '2', __meta_cairn_metadata_1st_zone: 'a' } },
    { targets: ['[2001:db8::7]:80'] },
  ])
})

function basic(login: string): Record<string, string> {
  return { authorization: `Basic ${Buffer.from(login).toString('base64')}` }
}

test('a reader of one namespace gets only that namespace, also with basic auth', async () => {
  await using fixture = await withInstances()
  await fixture.text('POST /cairn/v1/users', 'username=prom&password=a-long-one&role=reader@dev')
  await fixture.text('POST /cairn/v1/access/close')
  for (const path of ['/nacos/prometheus', '/cairn/v1/targets']) {
    const { status, text } = await fixture.request(
      `GET ${path}`,
      undefined,
      basic('prom:a-long-one'),
    )
    expect([status, JSON.parse(text)]).toMatchObject([200, [{ targets: ['10.0.0.8:81'] }]])
    expect((await fixture.request(`GET ${path}`)).status).toBe(403)
    expect((await fixture.request(`GET ${path}`, undefined, basic('prom:wrong'))).status).toBe(403)
  }
})

test('the Cairn list takes an alias, and an unknown or hidden namespace is an error', async () => {
  await using fixture = await withInstances()
  await fixture.text('POST /nacos/v1/console/namespaces?customNamespaceId=7f3a&namespaceName=Live')
  await fixture.text('PUT /cairn/v1/namespace/alias?namespaceId=7f3a&alias=prod')
  const list = '/cairn/v1/targets?namespaceId='
  expect(await listed(fixture, `${list}prod`)).toEqual([])
  await fixture.text(`${INSTANCE}?serviceName=orders&ip=10.0.0.9&port=80&namespaceId=7f3a`)
  expect(await listed(fixture, `${list}prod`)).toMatchObject([{ targets: ['10.0.0.9:80'] }])
  expect((await fixture.request(`GET ${list}prdo`)).status).toBe(404)
  await fixture.text('POST /cairn/v1/users', 'username=prom&password=a-long-one&role=reader@dev')
  await fixture.text('POST /cairn/v1/access/close')
  const { status } = await fixture.request(`GET ${list}prod`, undefined, basic('prom:a-long-one'))
  expect(status).toBe(404)
})
