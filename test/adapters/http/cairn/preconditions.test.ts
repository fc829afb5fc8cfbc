import { expect, test } from 'vitest'
import { HttpFixture } from '../fixture.ts'

const SERVICE = 'serviceName=a'
const CONFIG = 'groupName=g&dataId=a'

test.for([
  ['/cairn/v1/service/threshold', `${SERVICE}&protectThreshold=0.5`, { protectThreshold: 0 }],
  [
    '/cairn/v1/service/check',
    `${SERVICE}&check={"type":"tcp"}`,
    { check: null, hasPassword: false },
  ],
  ['/cairn/v1/instance', `${SERVICE}&ip=127.0.0.1&port=1`, { exists: false }],
  ['/cairn/v1/config/details', `${CONFIG}&configTags=x,y`, { description: '', labels: [] }],
  ['/nacos/v3/admin/core/namespace', 'namespaceId=n&namespaceName=new', { name: 'old' }],
] as const)('PUT %s writes only over the expected values', async ([path, form, expected]) => {
  await using fixture = new HttpFixture()
  await fixture.text('POST /nacos/v3/admin/ns/service', SERVICE)
  await fixture.text('POST /nacos/v3/admin/cs/config', `${CONFIG}&content=a`)
  await fixture.text('POST /nacos/v3/admin/core/namespace', 'namespaceId=n&namespaceName=old')
  const put = async (value: string): Promise<number> =>
    (await fixture.request(`PUT ${path}`, `${form}&expected=${value}`)).status
  const json = JSON.stringify(expected)
  expect([await put('[]'), await put(json), await put(json), await put('')]).toEqual([
    400, 200, 409, 200,
  ])
})

test('PUT service/policy creates a service only if asked to, and never replaces one', async () => {
  await using fixture = new HttpFixture()
  const put = async (form: string): Promise<number> =>
    (await fixture.request('PUT /cairn/v1/service/policy', `${SERVICE}&${form}`)).status
  expect([
    await put('protectThreshold=0.1'),
    await put('create=true&metadata={"dns.ttl":"never"}'),
    await put('create=true&protectThreshold=0.5&clusterName=c&check={"type":"http"}'),
    await put('create=true&protectThreshold=0.9'),
  ]).toEqual([404, 400, 200, 409])
  const read = async (path: string): Promise<unknown> =>
    JSON.parse(await fixture.text(`GET /cairn/v1/${path}?${SERVICE}`))
  expect(await read('service')).toMatchObject({ protectThreshold: 0.5 })
  expect(await read('service/checks')).toMatchObject({
    clusters: [{ cluster: 'c', check: { type: 'http' } }],
  })
})
