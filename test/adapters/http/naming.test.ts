import { internalGrant } from '../../../src/engine/auth/authorizer.ts'
import { expect, test } from 'vitest'
import { connectionId } from '../../../src/core/registry/ids.ts'
import { ref } from '../../core/registry/build.ts'
import { HttpFixture } from './fixture.ts'

// Responses that are identical to those of Nacos are covered by `test/golden/naming-*.golden.txt`.

const V2 = '/nacos/v2/ns'
const V3 = '/nacos/v3/admin/ns'
const CLIENT = '/nacos/v3/client/ns'
const ONE = 'serviceName=x&ip=1.1.1.1&port=1'

async function filled(): Promise<HttpFixture> {
  const fixture = new HttpFixture()
  await fixture.request(`POST ${V3}/instance?${ONE}&weight=5&metadata=a=1,b=2`)
  return fixture
}

test.each([
  [
    `GET ${V2}/instance/list`,
    400,
    10000,
    "Required parameter 'serviceName' type String is not present",
  ],
  [
    `POST ${V2}/instance?serviceName=x&ip=1.1.1.1`,
    400,
    10000,
    "Required parameter 'port' type Integer is not present",
  ],
  [`POST ${V2}/instance?${ONE}&weight=x`, 400, 20002, 'For input string: "x"'],
  [`POST ${V3}/instance?${ONE}&metadata=broken`, 400, 21002, 'metadata format incorrect:broken'],
  [`PUT ${V3}/instance?serviceName=x&ip=1.1.1.1&port=2`, 404, 21003, 'instance not found'],
  [
    `PUT ${V2}/instance?serviceName=y&ip=1.1.1.1&port=2`,
    400,
    21004,
    'service not found, namespace: public, service: DEFAULT_GROUP@@y',
  ],
  [
    `GET ${V3}/client?clientId=10.0.0.1:1%23true`,
    404,
    20004,
    'clientId [ 10.0.0.1:1#true ] not exist',
  ],
])('%s is %d with code %d', async (request, status, code, data) => {
  await using fixture = await filled()
  const answer = await fixture.request(request)
  expect([answer.status, JSON.parse(answer.text)]).toEqual([
    status,
    { code, message: expect.any(String), data },
  ])
})

test.each([
  [
    `PUT ${V2}/instance?${ONE}&metadata=b=3,c=4`,
    { weight: 5, metadata: { a: '1', b: '3', c: '4' } },
  ],
  [`PUT ${V3}/instance/partial?${ONE}&metadata=b=3`, { weight: 5, metadata: { a: '1', b: '3' } }],
  [
    `PATCH ${V2}/instance?${ONE}&enabled=false`,
    { weight: 5, enabled: false, metadata: { a: '1' } },
  ],
  [
    `PUT ${V3}/instance/partial?${ONE}&metadata=preserved.heart.beat.interval=1000`,
    { instanceHeartBeatInterval: 1_000 },
  ],
])('%s merges into the existing instance', async (request, data) => {
  await using fixture = await filled()
  expect((await fixture.request(request)).status).toBe(200)
  expect(await fixture.json(`GET ${V3}/instance?${ONE}`)).toMatchObject({ data })
})

test('a v3 instance is kept alive by heartbeats', async () => {
  await using fixture = await filled()
  const beat = `POST ${CLIENT}/instance?${ONE}&heartBeat=true`
  for (let i = 0; i < 5; i++) {
    fixture.clock.pass(10_000)
    expect(await fixture.json(beat)).toMatchObject({ code: 0 })
  }
  fixture.clock.pass(31_000)
  expect(await fixture.json(beat)).toMatchObject({ code: 21003 })
})

test('a server marked DOWN rejects v2 and v3 requests, except for its switches', async () => {
  await using fixture = await filled()
  const set = `PUT ${V3}/ops/switches?entry=overriddenServerStatus`
  await fixture.request(`${set}&value=DOWN`)
  for (const base of [V2, V3, CLIENT]) {
    expect((await fixture.request(`GET ${base}/instance/list?serviceName=x`)).status).toBe(503)
  }
  expect((await fixture.request(`${set}&value=null`)).status).toBe(200)
  expect((await fixture.request(`GET ${V2}/instance/list?serviceName=x`)).status).toBe(200)
})

test('operators can list connected clients, subscribers and publishers', async () => {
  await using fixture = await filled()
  const { connections, subscriptions } = fixture.member
  const id = '1700000000000_10.0.0.5_5000'
  const client = { id, ip: '10.0.0.5', port: 5_000, agent: 'Nacos-Java-Client:v2.5.1', app: 'shop' }
  connections.open(connectionId(id), client)
  const grant = internalGrant({ action: 'read', service: ref('x') })
  const subscription = subscriptions.subscribe(grant, { client, push: () => undefined })
  const data = async (path: string): Promise<unknown> => {
    return (await fixture.json(`GET ${V3}/client${path}`))['data']
  }
  expect(await data('/list')).toEqual([id, '1.1.1.1:1#true'])
  expect(await data(`?clientId=${id}`)).toMatchObject({
    clientType: 'connection',
    clientIp: '10.0.0.5',
    version: client.agent,
  })
  const subscriber = { clientId: id, appName: 'shop', address: '10.0.0.5:5000' }
  expect(await data(`/subscribe/list?clientId=${id}`)).toMatchObject([
    { serviceName: 'x', subscriberInfo: subscriber },
  ])
  expect(await data('/service/subscriber/list?serviceName=x')).toMatchObject([subscriber])
  subscription[Symbol.dispose]()
  connections.close(connectionId(id))
  expect(await data('/list')).toEqual(['1.1.1.1:1#true'])
})
