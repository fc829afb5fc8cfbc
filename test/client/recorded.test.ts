import { expect, test } from 'vitest'
import type { TokenProvider } from '../../src/client/token-provider.ts'
import { GrpcClientConnection } from '../../src/client/grpc/connection.ts'
import { Nacos } from '../../src/client/index.ts'
import { parseClientOptions } from '../../src/client/options.ts'
import { eventually, HANG_MS } from '../support/eventually.ts'
import { RecordedServer, type RecordedResponses } from './recorded-server.ts'
import { TestRuntime } from './fixture.ts'
import { NODE_RUNTIME } from '../../src/client/node-runtime.ts'

const DONE = '{"resultCode":200,"errorCode":0,"success":true}'
const HOST =
  '{"instanceId":"10.4.0.1#8080#DEFAULT#DEFAULT_GROUP@@g-one","ip":"10.4.0.1","port":8080,' +
  '"weight":1.0,"healthy":true,"enabled":true,"ephemeral":true,"clusterName":"DEFAULT",' +
  '"serviceName":"DEFAULT_GROUP@@g-one","metadata":{"zone":"a"},"instanceHeartBeatInterval":5000,' +
  '"instanceHeartBeatTimeOut":15000,"ipDeleteTimeout":30000}'

/** Builds a `serviceInfo` object. `allIps` is the spelling of that field in the Nacos version. */
function infoOf(hosts: string, at: number, allIps: string): string {
  return (
    '{"name":"g-one","groupName":"DEFAULT_GROUP","clusters":"","cacheMillis":10000,' +
    `"hosts":[${hosts}],"lastRefTime":${at},"checksum":"","${allIps}":false,` +
    '"reachProtectionThreshold":false,"valid":true}'
  )
}

/** Responses that are identical in recordings of Nacos 2.5.1 and 3.0.3. */
const BOTH: RecordedResponses = {
  ServerCheckRequest: [
    'ServerCheckResponse',
    '{"resultCode":200,"errorCode":0,"connectionId":"1797489968393_127.0.0.1_44258",' +
      '"supportAbilityNegotiation":true,"success":true}',
  ],
  HealthCheckRequest: ['HealthCheckResponse', DONE],
  InstanceRequest: [
    'InstanceResponse',
    '{"resultCode":200,"errorCode":0,"type":"registerInstance","success":true}',
  ],
  BatchInstanceRequest: [
    'BatchInstanceResponse',
    '{"resultCode":200,"errorCode":0,"type":"batchRegisterInstance","success":true}',
  ],
  ConfigQueryRequest: [
    'ConfigQueryResponse',
    '{"resultCode":500,"errorCode":300,"message":"config data not exist","lastModified":0,' +
      '"beta":false,"success":false}',
  ],
  ConfigPublishRequest: [
    'ConfigPublishResponse',
    '{"resultCode":500,"errorCode":500,' +
      '"message":"Cas publish fail, server md5 may have changed.","success":false}',
  ],
}

const ACK = ['SetupAckRequest', '{"headers":{},"abilityTable":{},"module":"internal"}'] as const

test.each([
  ['2.5.1', 'allIPs', '{"supportPersistentInstanceByGrpc":true}'],
  [
    '3.0.3',
    'allIps',
    '{"supportPersistentInstanceByGrpc":true,"fuzzyWatch":true,"lock":true,"mcp":true}',
  ],
])('parses the responses of Nacos %s and acknowledges its pushes', async (_, allIps, able) => {
  const empty = infoOf('', 1_797_490_001_057, allIps)
  await using server = await RecordedServer.start({
    ...BOTH,
    ConnectionSetupRequest: [
      'SetupAckRequest',
      `{"headers":{},"abilityTable":${able},"module":"internal"}`,
    ],
    SubscribeServiceRequest: [
      'SubscribeServiceResponse',
      `{"resultCode":200,"errorCode":0,"message":"success","serviceInfo":${empty},"success":true}`,
    ],
  })
  const nacos = new Nacos(`127.0.0.1:${server.port}`, { timeout: HANG_MS })
  await nacos.register('g-one', { ip: '10.4.0.1', port: 8080, metadata: { zone: 'a' } })
  const picking = nacos.pick('g-one')
  const bodiesOf = (type: string): unknown[] =>
    server.received
      .filter((message) => message.type === type)
      .map(({ body }) => JSON.parse(body) as unknown)
  await expect.poll(() => bodiesOf('SubscribeServiceRequest')).toHaveLength(1)
  const info = infoOf(HOST, 1_797_490_003_131, allIps)
  server.push(
    'NotifySubscriberRequest',
    `{"headers":{},"requestId":"2","serviceInfo":${info},"module":"naming"}`,
  )
  expect(await picking).toMatchObject({ ip: '10.4.0.1', port: 8080, metadata: { zone: 'a' } })
  server.push('ClientDetectionRequest', '{"headers":{},"requestId":"14","module":"internal"}')
  await expect.poll(() => bodiesOf('ClientDetectionResponse')).toMatchObject([{ requestId: '14' }])
  expect(bodiesOf('NotifySubscriberResponse')).toMatchObject([{ requestId: '2', resultCode: 200 }])
  expect(bodiesOf('BatchInstanceRequest')).toMatchObject([
    {
      namespace: 'public',
      serviceName: 'g-one',
      groupName: 'DEFAULT_GROUP',
      type: 'batchRegisterInstance',
      instances: [
        { ip: '10.4.0.1', port: 8080, weight: 1, clusterName: 'DEFAULT', ephemeral: true },
      ],
    },
  ])
  expect(await nacos.config('g.txt')).toBeUndefined()
  expect(await nacos.publish('g.txt', 'two', { ifMd5: 'wrong' })).toBe(false)
  await nacos.close()
})

test('a server that does not acknowledge the connection setup is polled', async () => {
  const unknown =
    '{"resultCode":500,"errorCode":301,"message":"Connection is unregistered.","success":false}'
  const responses: Record<string, readonly [string, string]> = {
    ...BOTH,
    ServerCheckRequest: ['ServerCheckResponse', DONE],
    HealthCheckRequest: ['ErrorResponse', unknown],
  }
  await using server = await RecordedServer.start(responses)
  const nacos = new Nacos(`127.0.0.1:${server.port}`, { timeout: HANG_MS })
  const registering = nacos.register('g-one', { ip: '10.4.0.1', port: 8080 })
  const checkCount = (): number =>
    server.received.filter(({ type }) => type === 'HealthCheckRequest').length
  await expect.poll(checkCount).toBeGreaterThan(1)
  expect(server.received.map(({ type }) => type)).not.toContain('BatchInstanceRequest')
  responses['HealthCheckRequest'] = ['HealthCheckResponse', DONE]
  expect(await registering).toMatchObject({ ip: '10.4.0.1' })
  await nacos.close()
})

test('a registration that times out is deregistered', async () => {
  const { BatchInstanceRequest: _, ...rest } = BOTH
  await using server = await RecordedServer.start({ ...rest, ConnectionSetupRequest: ACK })
  const deadlines = new Set<() => void>()
  const after = (ms: number, run: () => void) => {
    if (ms !== HANG_MS) return NODE_RUNTIME.after(ms, run)
    deadlines.add(run)
    return () => void deadlines.delete(run)
  }
  const nacos = new Nacos(
    `127.0.0.1:${server.port}`,
    { timeout: HANG_MS },
    { ...NODE_RUNTIME, after },
  )
  const late = nacos.register('g-one', { ip: '10.4.0.1', port: 80 })
  await eventually(() =>
    expect(server.received.map(({ type }) => type)).toContain('BatchInstanceRequest'),
  )
  for (const expire of Array.from(deadlines)) expire()
  await expect(late).rejects.toMatchObject({ code: 'TIMEOUT' })
  await expect
    .poll(() => server.received.findLast(({ type }) => type === 'InstanceRequest')?.body)
    .toContain('"deregisterInstance"')
  await nacos.close()
})

function tooOld(version: string): object {
  return { code: 'INVALID', message: expect.stringContaining(`Nacos ${version}`) as unknown }
}

test('a server without batches gets single requests, and errors name the version', async () => {
  const unknown = [
    'ErrorResponse',
    '{"resultCode":500,"errorCode":302,"message":"RequestHandler Not Found","success":false}',
  ] as const
  await using server = await RecordedServer.start({
    ...BOTH,
    ConnectionSetupRequest: ACK,
    BatchInstanceRequest: unknown,
    PersistentInstanceRequest: unknown,
  })
  const nacos = new Nacos(`127.0.0.1:${server.port}`, { timeout: HANG_MS })
  await nacos.register('a', { ip: '10.4.0.1', port: 80 })
  await nacos.register('b', { ip: '10.4.0.1', port: 80 })
  expect(
    server.received.map(({ type }) => type).filter((type) => type.includes('Instance')),
  ).toEqual(['BatchInstanceRequest', 'InstanceRequest', 'InstanceRequest'])
  const second = { ip: '10.4.0.2', port: 80 }
  await expect(nacos.register('a', second)).rejects.toMatchObject(tooOld('2.1.1'))
  const persistent = nacos.register('c', { ...second, persistent: true })
  await expect(persistent).rejects.toMatchObject(tooOld('2.3.0'))
  await nacos.close()
})

test('a query for a config that is being written is retried', async () => {
  const busy =
    '{"resultCode":500,"errorCode":400,' +
    '"message":"requested file is being modified, please try later.","success":false}'
  const responses = [busy, busy, '{"resultCode":200,"content":"a: 1"}']
  await using server = await RecordedServer.start({
    ...BOTH,
    ConnectionSetupRequest: ACK,
    get ConfigQueryRequest(): readonly [string, string] {
      return ['ConfigQueryResponse', responses.shift() ?? '']
    },
  })
  const nacos = new Nacos(`127.0.0.1:${server.port}`, { timeout: HANG_MS })
  expect(await nacos.config('a')).toBe('a: 1')
  await nacos.close()
})

test('a server that misses a health check but sends other messages counts as alive', async () => {
  const { HealthCheckRequest: _, ...rest } = BOTH
  await using server = await RecordedServer.start({ ...rest, ConnectionSetupRequest: ACK })
  const fixture = new TestRuntime()
  const ends: string[] = []
  const listener = {
    pushed: (): void => undefined,
    onRedirect: (): void => undefined,
    onEnd: (cause: Error): void => void ends.push(cause.message),
  }
  const access: TokenProvider = { run: (_server, _signal, request) => request(undefined) }
  const deps = { settings: parseClientOptions('a'), access, clock: fixture }
  const address = { host: '127.0.0.1', port: server.port, path: '' }
  const connection = await GrpcClientConnection.open(
    address,
    'naming',
    deps,
    listener,
    new AbortController().signal,
  )
  await fixture.pass(5_000)
  await fixture.pass(1_000)
  server.push('NotifySubscriberRequest', '{"requestId":"1"}')
  await eventually(() => expect(server.received.at(-1)?.type).toBe('NotifySubscriberResponse'))
  await fixture.pass(5_500)
  expect(ends).toEqual([])
  await fixture.pass(12_000)
  expect(ends).toEqual([expect.stringContaining('the server is not responding')])
  connection.close()
})
