import { describe, expect, test } from 'vitest'
import { connectionId } from '../../../src/core/registry/ids.ts'
import { internalGrant } from '../../../src/engine/auth/authorizer.ts'
import { instance, ref } from '../../core/registry/build.ts'
import type { GrpcClient, ReceivedGrpcMessage } from './client.ts'
import { deregister, host, of, register, subscribe } from './requests.ts'
import { GrpcFixture } from './fixture.ts'

interface Info {
  readonly name: string
  readonly clusters: string
  readonly lastRefTime: number
  readonly hosts: readonly { readonly ip: string; readonly healthy: boolean }[]
}

function infoOf({ json }: ReceivedGrpcMessage): Info {
  return json['serviceInfo'] as Info
}

/** Formats hosts as in `1 2-`, with the last byte of each address and `-` if unhealthy. */
function hostsOf(message: ReceivedGrpcMessage): string {
  const { hosts } = infoOf(message)
  return hosts.map(({ ip, healthy }) => `${ip.split('.').at(-1)}${healthy ? '' : '-'}`).join(' ')
}

/** Advances past the push delay and returns the next push. */
async function pushed(fixture: GrpcFixture, client: GrpcClient): Promise<ReceivedGrpcMessage> {
  fixture.built.clock.pass(500)
  return client.next()
}

describe('a subscriber', () => {
  test('gets the corrected time after a slow clock is set forward', async () => {
    await using fixture = await GrpcFixture.start()
    const { clock } = fixture.built
    const reader = await fixture.connect()
    clock.stepWall(3_600_000)
    const list = await reader.request('SubscribeServiceRequest', subscribe('orders'))
    expect(infoOf(list).lastRefTime).toBe(clock.wall())
  })

  test('gets each change, with an increasing lastRefTime', async () => {
    await using fixture = await GrpcFixture.start()
    const publisher = await fixture.connect()
    const reader = await fixture.connect()
    const first = await reader.request('SubscribeServiceRequest', subscribe('orders'))
    expect([first.type, hostsOf(first)]).toEqual(['SubscribeServiceResponse', ''])
    const lists = [first]
    for (const n of [1, 2]) {
      await publisher.request('InstanceRequest', register('orders', n))
      lists.push(await pushed(fixture, reader))
    }
    await publisher.request('InstanceRequest', deregister('orders', 7))
    lists.push(await pushed(fixture, reader))
    expect(lists.map(hostsOf)).toEqual(['', '1', '2', ''])
    expect(lists.slice(1).map(({ type }) => type)).toEqual(
      Array.from({ length: 3 }, () => 'NotifySubscriberRequest'),
    )
    const times = lists.map((list) => infoOf(list).lastRefTime)
    expect(times).toEqual([...new Set(times)].toSorted((a, b) => a - b))
  })

  test.each([
    ['HealthCheckRequest', {}, '2'],
    ['ServiceQueryRequest', of('orders'), '3'],
    ['SubscribeServiceRequest', subscribe('orders'), '3'],
  ])("gets its round's list, unless a %s has returned a newer one", async (type, body, hosts) => {
    await using fixture = await GrpcFixture.start()
    const { clock, member } = fixture.built
    const publisher = await fixture.connect()
    const reader = await fixture.connect()
    reader.acknowledge = undefined
    await reader.request('SubscribeServiceRequest', subscribe('orders'))
    await publisher.request('InstanceRequest', register('orders', 1))
    const { requestId } = (await pushed(fixture, reader)).json
    await publisher.request('InstanceRequest', register('orders', 2))
    clock.pass(500)
    await publisher.request('InstanceRequest', register('orders', 3))
    await reader.request(type, body)
    reader.sendOnStream('NotifySubscriberResponse', { requestId })
    await fixture.until(() => member.deliveries.counts.taken === 1)
    clock.pass(1)
    expect(hostsOf(await reader.next())).toBe(hosts)
  })

  test('gets the clusters of its latest subscription, echoed as sent', async () => {
    await using fixture = await GrpcFixture.start()
    const publisher = await fixture.connect()
    const reader = await fixture.connect()
    await reader.request('SubscribeServiceRequest', subscribe('orders', 'a'))
    await reader.request('SubscribeServiceRequest', subscribe('orders', 'c2, x'))
    expect(fixture.built.member.subscriptions.size).toBe(1)
    const instances = [host(1), host(2, { clusterName: 'c2' })]
    const batch = of('orders', { type: 'batchRegisterInstance', instances })
    await publisher.request('BatchInstanceRequest', batch)
    const list = await pushed(fixture, reader)
    expect([infoOf(list).clusters, hostsOf(list)]).toEqual(['c2, x', '2'])
    const last = await reader.request('SubscribeServiceRequest', subscribe('orders', '', false))
    expect(hostsOf(last)).toBe('1 2')
    expect(fixture.built.member.subscriptions.size).toBe(0)
  })

  test('gets unacknowledged pushes again, and none after it disconnects', async () => {
    await using fixture = await GrpcFixture.start()
    const publisher = await fixture.connect()
    const reader = await fixture.connect()
    await reader.request('SubscribeServiceRequest', subscribe('orders'))
    reader.acknowledge = undefined
    await publisher.request('InstanceRequest', register('orders', 1))
    const first = await pushed(fixture, reader)
    // Go sends `success: false` and Python sends another type, so only the code and the ID count.
    reader.acknowledge = () => ({ resultCode: 200, success: false })
    fixture.built.clock.pass(7_000)
    expect(hostsOf(await reader.next())).toBe(hostsOf(first))
    const { subscriptions, deliveries } = fixture.built.member
    await fixture.until(() => deliveries.counts.taken === 1)
    expect(deliveries.counts).toEqual({ taken: 1, lost: 1, ready: 0 })
    reader[Symbol.dispose]()
    await fixture.until(() => subscriptions.size === 0)
  })
})

test('a persistent instance outlives its client, beside an ephemeral one', async () => {
  await using fixture = await GrpcFixture.start()
  const client = await fixture.connect()
  const answer = await client.request('PersistentInstanceRequest', register('orders', 1))
  expect([answer.type, answer.json['errorCode']]).toEqual(['InstanceResponse', 0])
  await client.request('InstanceRequest', register('orders', 2))
  client[Symbol.dispose]()
  await fixture.until(() => fixture.server.clients.size === 0)
  fixture.built.clock.pass(61_000)
  expect(fixture.hosts('orders')).toBe('10.0.0.1:8080/DEFAULT+')
  const other = await fixture.connect()
  await other.request('PersistentInstanceRequest', deregister('orders', 1))
  expect(fixture.hosts('orders')).toBe('')
})

test('services are listed by page, without their group', async () => {
  await using fixture = await GrpcFixture.start()
  const client = await fixture.connect()
  for (const name of ['c', 'a', 'b', 'OTHER@@d']) {
    await client.request('InstanceRequest', register(name, 1))
  }
  const list = async (pageNo: number): Promise<unknown> => {
    const { json } = await client.request('ServiceListRequest', of('', { pageNo, pageSize: 2 }))
    return [json['count'], json['serviceNames']]
  }
  expect(await list(1)).toEqual([3, ['a', 'b']])
  expect(await list(2)).toEqual([3, ['c']])
  expect(await list(9)).toEqual([3, []])
})

test('errors use the response type that the client expects', async () => {
  await using fixture = await GrpcFixture.start()
  const client = await fixture.connect()
  const cases: readonly [type: string, body: object | string, response: string, code: number][] = [
    ['NoSuchRequest', {}, 'ErrorResponse', 302],
    ['DistroDataRequest', {}, 'ErrorResponse', 502],
    ['InstanceRequest', 'no JSON', 'ErrorResponse', 502],
    ['InstanceRequest', '[]', 'ErrorResponse', 502],
    ['InstanceRequest', of('a', { type: 'registerInstance' }), 'InstanceResponse', 400],
    ['InstanceRequest', { ...register('a', 1), type: 'odd' }, 'InstanceResponse', 400],
    ['InstanceRequest', register('a', 1, { port: 70_000 }), 'InstanceResponse', 400],
    ['InstanceRequest', register('a b', 1), 'InstanceResponse', 400],
    ['InstanceRequest', register('a', 1, { metadata: { a: {} } }), 'InstanceResponse', 400],
    ['BatchInstanceRequest', of('a', { type: 'odd' }), 'BatchInstanceResponse', 400],
    ['ServiceQueryRequest', {}, 'QueryServiceResponse', 400],
    ['SubscribeServiceRequest', subscribe('a', 'x'.repeat(9_000)), 'SubscribeServiceResponse', 400],
  ]
  for (const [type, body, response, code] of cases) {
    const message = await client.request(type, body)
    expect([type, message.type, message.json['errorCode']]).toEqual([type, response, code])
    expect(message.json).toMatchObject({ success: false, resultCode: 500 })
  }
  expect(fixture.faults).toEqual([])
})

test('a batch has at most 1,000 instances', async () => {
  await using fixture = await GrpcFixture.start()
  const client = await fixture.connect()
  const batch = async (count: number): Promise<object> => {
    const instances = Array.from({ length: count }, (_, n) => ({ ip: '10.0.0.1', port: n + 1 }))
    const request = of('a', { type: 'batchRegisterInstance', instances })
    return (await client.request('BatchInstanceRequest', request)).json
  }
  expect(await batch(1_001)).toMatchObject({
    errorCode: 400,
    message: expect.stringContaining('1000 instances') as string,
  })
  expect(await batch(1_000)).toMatchObject({ resultCode: 200 })
})

test('a client is listed from its setup until its connection closes', async () => {
  await using fixture = await GrpcFixture.start()
  const { clients } = fixture.built.member.connections
  const client = await fixture.connect({ clientVersion: 'Nacos-Go-Client:v2.3.5' })
  const [known] = clients.values()
  expect(known).toMatchObject({ ip: '127.0.0.1', agent: 'Nacos-Go-Client:v2.3.5' })
  client[Symbol.dispose]()
  await fixture.until(() => clients.size === 0)
})

test('closed connections with many instances are cleaned up in separate commits', async () => {
  await using fixture = await GrpcFixture.start()
  const { registry, connections } = fixture.built.member
  const clients = [await fixture.connect(), await fixture.connect()]
  for (const [n, id] of [...connections.clients.keys()].entries()) {
    for (let i = 0; i < 500; i++) {
      const grant = internalGrant({ action: 'write', service: ref(`s${i}`) } as const)
      void connections.register(grant, connectionId(id), [instance(n)])
    }
  }
  const sizes: number[] = []
  registry.onCommit((changes) => sizes.push(changes.length))
  // Both connections time out in the same tick.
  fixture.built.clock.pass(60_000)
  await Promise.all(clients.map((client) => client.closed))
  await fixture.until(() => connections.clients.size === 0)
  expect(sizes).toEqual([500, 500])
})

test('a batch that loses an entry is reported until its registration changes or ends', async () => {
  await using fixture = await GrpcFixture.start()
  const client = await fixture.connect()
  const { mergedBatches } = fixture.built.member.connections
  const send = async (service: string, ...protocols: string[]): Promise<readonly string[]> => {
    const instances = protocols.map((protocol) => host(1, { metadata: { protocol } }))
    const batch = of(service, { type: 'batchRegisterInstance', instances })
    await client.request('BatchInstanceRequest', batch)
    return mergedBatches.listServices()
  }
  expect(await send('consumers:a', 'dubbo', 'tri')).toEqual([])
  expect(await send('a', 'dubbo', 'tri')).toEqual(['public/DEFAULT_GROUP/a'])
  expect(await send('a', 'tri', 'tri')).toEqual([])
  await send('a', 'dubbo', 'tri')
  await client.request('InstanceRequest', deregister('a', 1))
  expect(await send('b', 'dubbo', 'tri')).toEqual(['public/DEFAULT_GROUP/b'])
  client[Symbol.dispose]()
  await fixture.until(() => mergedBatches.listServices().length === 0)
})
