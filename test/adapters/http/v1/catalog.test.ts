import { expect, test } from 'vitest'
import { encodeWithInstances } from '../../../../src/adapters/http/naming/catalog.ts'
import { emptyService } from '../../../../src/core/registry/state.ts'
import { ref } from '../../../core/registry/build.ts'
import { HttpFixture } from '../fixture.ts'

const NS = '/nacos/v1/ns'

const NAMED = encodeURIComponent('[{"ip":"10.0.0.1","port":"80"},{"ip":"10.9.9.9","port":1}]')

/** Two services in two groups, one of them in two clusters, and one that is empty. */
async function filled(): Promise<HttpFixture> {
  const fixture = new HttpFixture()
  const first = 'serviceName=orders&ip=10.0.0.1&port=80&metadata=a=1'
  for (const words of [first, 'serviceName=orders&ip=10.0.0.2&port=80&cluster=c&enabled=false']) {
    await fixture.request(`POST ${NS}/instance?${words}`)
  }
  await fixture.request(
    `POST ${NS}/instance?serviceName=g@@order-log&ip=10.0.0.1&port=81&healthy=false`,
  )
  await fixture.request(`POST ${NS}/service?serviceName=payments`)
  return fixture
}

test.each([
  [
    '',
    'DEFAULT_GROUP/orders 2 2 2 false,DEFAULT_GROUP/payments 0 0 0 false,g/order-log 1 1 0 true',
  ],
  [
    'hasIpCount=true&serviceNameParam=order',
    'DEFAULT_GROUP/orders 2 2 2 false,g/order-log 1 1 0 true',
  ],
  ['groupNameParam=DEF&pageNo=2&pageSize=1', 'DEFAULT_GROUP/payments 0 0 0 false'],
  ['serviceNameParam=none', ''],
  ['serviceNameParam=ORDER', ''],
  [
    'ignoreCase=true&serviceNameParam=ORDER&groupNameParam=default',
    'DEFAULT_GROUP/orders 2 2 2 false',
  ],
  ['namespaceId=none', ''],
])('services?%s are %s', async (query, expected) => {
  await using fixture = await filled()
  const { serviceList } = await fixture.json(`GET ${NS}/catalog/services?${query}`)
  const shown = (serviceList as readonly Record<string, string>[]).map((row) => {
    const counts = [row['clusterCount'], row['ipCount'], row['healthyInstanceCount']].join(' ')
    return `${row['groupName']}/${row['name']} ${counts} ${row['triggerFlag']}`
  })
  expect(shown.join(',')).toBe(expected)
})

test('a response has at most 10,000 instances', async () => {
  await using fixture = await filled()
  const services = `GET ${NS}/catalog/services?withInstances=true`
  expect(await fixture.json(`${services}&serviceNameParam=order-log`)).toMatchObject([
    {
      serviceName: 'order-log',
      groupName: 'g',
      clusterMap: {
        DEFAULT: {
          hosts: [
            { valid: false, metadata: {}, port: 81, ip: '10.0.0.1', weight: 1, enabled: true },
          ],
        },
      },
      metadata: {},
    },
  ])
  const busy = { ...emptyService(ref('a')), instances: { size: 5_001, list: [] } as never }
  expect(() => encodeWithInstances([busy, busy])).toThrow(
    /10002 instances.*request fewer services$/,
  )
  expect(encodeWithInstances([busy])).toHaveLength(1)
})

test('the instances of a cluster are paged, the disabled ones too', async () => {
  await using fixture = await filled()
  const instances = `GET ${NS}/catalog/instances?serviceName=orders`
  const { list, count } = await fixture.json(`${instances}&pageNo=2&pageSize=1`)
  expect([count, list]).toEqual([2, [expect.objectContaining({ ip: '10.0.0.2', enabled: false })]])
  expect(await fixture.json(`${instances}&clusterName=DEFAULT`)).toMatchObject({ count: 1 })
  expect(await fixture.text(`${instances}&clusterName=d`)).toBe('404 cluster d is not found!')
})

test('metadata of many instances change at once', async () => {
  await using fixture = await filled()
  const batch = `${NS}/instance/metadata/batch?serviceName=orders`
  expect(await fixture.text(`PUT ${batch}&metadata=b=2,a=3&instances=${NAMED}`)).toBe(
    '{"updated":["10.0.0.1:80:unknown:DEFAULT:ephemeral"]}',
  )
  expect(await fixture.json(`PUT ${batch}&metadata=c=4&consistencyType=ephemeral`)).toEqual({
    updated: ['10.0.0.1:80:unknown:DEFAULT:ephemeral', '10.0.0.2:80:unknown:c:ephemeral'],
  })
  await fixture.request(`DELETE ${batch}&metadata={"a":""}`)
  const request = `GET ${NS}/instance?serviceName=orders&ip=10.0.0.1&port=80`
  expect(await fixture.json(request)).toMatchObject({ metadata: { b: '2', c: '4' } })
  expect(await fixture.json(`PUT ${batch}&metadata=c=4&consistencyType=persist`)).toEqual({
    updated: [],
  })
})

function keysFrom(first: number): string {
  return Array.from({ length: 300 }, (_, i) => `k${first + i}=1`).join(',')
}

test('a batch cannot fill an instance beyond the limits, nor change more than 100', async () => {
  await using fixture = await filled()
  const batch = `PUT ${NS}/instance/metadata/batch?serviceName=orders`
  expect((await fixture.request(`${batch}&metadata=${keysFrom(0)}`)).status).toBe(200)
  expect(await fixture.text(`${batch}&metadata=${keysFrom(300)}`)).toMatch(
    /^400 .*more than 400 keys/,
  )
  const many = Array.from({ length: 101 }, (_, i) => `{"ip":"1.1.1.1","port":${i}}`).join()
  expect(await fixture.text(`${batch}&metadata=a=1&instances=[${many}]`)).toMatch(/^413 101 instan/)
  expect(await fixture.text(`${batch}&metadata=a=1&instances=x`)).toMatch(/^400 /)
})

test("the v3 service details have each cluster's check port", async () => {
  await using http = new HttpFixture()
  await http.text('POST /nacos/v1/ns/instance?serviceName=db&ip=10.0.0.1&port=1&clusterName=west')
  await http.text(
    'PUT /nacos/v1/ns/cluster?serviceName=db&clusterName=east',
    'checkPort=81&useInstancePort4Check=false&healthChecker={"type":"TCP"}',
  )
  expect(await http.json('GET /nacos/v3/admin/ns/service?serviceName=db')).toMatchObject({
    data: {
      clusterMap: {
        east: { healthyCheckPort: 81, useInstancePortForCheck: false },
        west: { healthyCheckPort: 80, useInstancePortForCheck: true },
      },
    },
  })
})
