import { expect, test } from 'vitest'
import { GRPC_FRAME_HEADER_BYTES } from '../../../src/kernel/grpc-framing.ts'
import { decodePayload } from '../../../src/core/nacos/grpc/payload.ts'
import { encodeGrpcFrame } from '../../../src/adapters/grpc/frame.ts'
import type { GrpcClient, ReceivedGrpcMessage } from './client.ts'
import { deregister, host, of, register, subscribe } from './requests.ts'
import { GrpcFixture } from './fixture.ts'

// Protocol rules that Nacos clients depend on. Each title names the affected clients.

type Check = (fixture: GrpcFixture, client: GrpcClient) => Promise<void>

const info = ({ json }: ReceivedGrpcMessage): Record<string, unknown> => {
  return json['serviceInfo'] as Record<string, unknown>
}

async function pushed(fixture: GrpcFixture, client: GrpcClient): Promise<ReceivedGrpcMessage> {
  fixture.built.clock.pass(500)
  return client.next()
}

/** Collects one response of each kind, both successes and errors. */
async function answers(client: GrpcClient): Promise<readonly ReceivedGrpcMessage[]> {
  const config = { dataId: 'a', group: 'G', tenant: '' }
  const requests: readonly (readonly [string, object | string])[] = [
    ['ServerCheckRequest', {}],
    ['HealthCheckRequest', {}],
    ['InstanceRequest', register('a', 1)],
    ['InstanceRequest', register('a b', 1)],
    ['BatchInstanceRequest', of('a', { type: 'batchRegisterInstance', instances: [host(1)] })],
    ['PersistentInstanceRequest', register('p', 1)],
    ['ServiceQueryRequest', of('a')],
    ['ServiceQueryRequest', of('none')],
    ['SubscribeServiceRequest', subscribe('a')],
    ['ServiceListRequest', of('', { pageNo: 1, pageSize: 10 })],
    ['ConfigPublishRequest', { ...config, content: '1' }],
    ['ConfigPublishRequest', config],
    ['ConfigQueryRequest', config],
    ['ConfigQueryRequest', { ...config, dataId: 'none' }],
    ['ConfigBatchListenRequest', { listen: true, configListenContexts: [config] }],
    ['ConfigRemoveRequest', config],
    ['NamingFuzzyWatchRequest', { groupKeyPattern: 'public>>*>>none' }],
    ['NoSuchRequest', {}],
    ['InstanceRequest', 'no JSON'],
  ]
  const responses: ReceivedGrpcMessage[] = []
  for (const [type, body] of requests) responses.push(await client.request(type, body))
  return responses
}

const RULES: readonly (readonly [rule: string, check: Check])[] = [
  [
    'clients over HTTP 1.x and over gRPC coexist, one record per address',
    async (fixture, client) => {
      await client.request('InstanceRequest', register('a', 1))
      await client.request('PersistentInstanceRequest', register('a', 2))
      expect(fixture.hosts('a')).toBe('10.0.0.1:8080/DEFAULT+ 10.0.0.2:8080/DEFAULT+')
    },
  ],
  [
    'the methods have no package in their paths',
    async (_, client) => {
      const frame = encodeGrpcFrame('HealthCheckRequest', '{}')
      expect((await client.send(frame, '/Request/request')).type).toBe('HealthCheckResponse')
      expect((await client.send(frame, '/nacos.Request/request')).type).toBe('status 12')
    },
  ],
  [
    'the body is JSON in Any.value, without a type URL',
    async () => {
      const frame = encodeGrpcFrame('A', '{"b":"ü"}')
      expect(frame.toString('latin1', GRPC_FRAME_HEADER_BYTES)).toBe(
        '\x12\x03\x1a\x01A\x1a\x0c\x12\n{"b":"Ã¼"}',
      )
      expect(decodePayload(frame.subarray(GRPC_FRAME_HEADER_BYTES)).body).toBe('{"b":"ü"}')
    },
  ],
  [
    'a connection cannot deregister the instances of another connection',
    async (fixture, client) => {
      await client.request('InstanceRequest', register('a', 1))
      const other = await fixture.connect()
      await other.request('InstanceRequest', deregister('a', 1))
      expect(fixture.hosts('a')).toBe('10.0.0.1:8080/DEFAULT+')
    },
  ],
  [
    'a client that negotiates abilities gets a SetupAckRequest with a table (Java, Python)',
    async (fixture) => {
      const client = fixture.client()
      const check = await client.request('ServerCheckRequest')
      expect(check.json['supportAbilityNegotiation']).toBe(true)
      client.setUp({ abilityTable: {} })
      const { type, json } = await client.next()
      expect([type, typeof json['abilityTable']]).toEqual(['SetupAckRequest', 'object'])
    },
  ],
  [
    'a client that sends no ability table gets no SetupAckRequest (Go)',
    async (fixture) => {
      const client = fixture.client()
      client.setUp({ clientAbilities: {} })
      await fixture.until(() =>
        [...fixture.server.clients].every(({ setup }) => setup !== undefined),
      )
      await client.request('HealthCheckRequest')
      expect(client.pushes).toEqual([])
    },
  ],
  [
    'a client is registered before its setup is acknowledged',
    async (fixture) => {
      const client = fixture.client()
      client.setUp({ abilityTable: {} })
      await client.next()
      expect((await client.request('InstanceRequest', register('a', 1))).json['errorCode']).toBe(0)
    },
  ],
  [
    'a health check without a setup is 301 (Java)',
    async (fixture) => {
      const { type, json } = await fixture.client().request('HealthCheckRequest')
      expect([type, json['errorCode']]).toEqual(['ErrorResponse', 301])
    },
  ],
  [
    'no field is null (Python)',
    async (fixture, client) => {
      const responses = await answers(client)
      await client.request('InstanceRequest', register('a', 2))
      const all = [...responses, await pushed(fixture, client)]
      expect(JSON.stringify(all)).not.toContain('null')
    },
  ],
  [
    'success, resultCode and errorCode agree (Java, Python, Go)',
    async (_, client) => {
      for (const { json } of await answers(client)) {
        const isGood = json['errorCode'] === 0
        expect(json).toMatchObject({ success: isGood, resultCode: isGood ? 200 : 500 })
      }
    },
  ],
  [
    'an ack counts by its id and code, regardless of other fields (Go, Python)',
    async (fixture, client) => {
      await client.request('SubscribeServiceRequest', subscribe('a'))
      client.acknowledge = undefined
      await client.request('InstanceRequest', register('a', 1))
      const { requestId } = (await pushed(fixture, client)).json
      client.sendOnStream('NotifySubscriberResponse', {
        requestId,
        resultCode: 200,
        success: false,
      })
      const { counts } = fixture.built.member.deliveries
      await fixture.until(() => counts.taken === 1)
    },
  ],
  [
    'each list is newer, even if the clock of the machine is set back (Go, Python)',
    async (fixture, client) => {
      const first = await client.request('SubscribeServiceRequest', subscribe('a'))
      fixture.built.clock.stepWall(-3_600_000)
      await client.request('InstanceRequest', register('a', 1))
      const second = await pushed(fixture, client)
      expect(info(second)['lastRefTime']).toBeGreaterThan(Number(info(first)['lastRefTime']))
    },
  ],
  [
    'a subscriber also gets a push, as some ignore the response on renewal (Java, Rust)',
    async (fixture, client) => {
      await client.request('InstanceRequest', register('a', 1))
      await client.request('SubscribeServiceRequest', subscribe('a'))
      expect(info(await pushed(fixture, client))['hosts']).toMatchObject([{ ip: '10.0.0.1' }])
    },
  ],
  [
    'an empty list is sent',
    async (fixture, client) => {
      await client.request('InstanceRequest', register('a', 1))
      await client.request('SubscribeServiceRequest', subscribe('a'))
      await client.request('InstanceRequest', deregister('a', 1))
      expect(info(await pushed(fixture, client))['hosts']).toEqual([])
    },
  ],
  [
    'the flag for all addresses has both spellings',
    async (_, client) => {
      const list = info(await client.request('ServiceQueryRequest', of('a')))
      expect([list['allIPs'], list['allIps']]).toEqual([false, false])
    },
  ],
  [
    'only the spelling of Nacos 2 is sent to a client that rejects the other (Hyperf)',
    async (fixture, client) => {
      const hyperf = await fixture.connect({ clientVersion: 'Nacos-Hyperf-Client:v3.1' })
      await client.request('InstanceRequest', register('a', 1))
      await client.request('SubscribeServiceRequest', subscribe('a'))
      const messages = [
        await hyperf.request('ServiceQueryRequest', of('a')),
        await hyperf.request('SubscribeServiceRequest', subscribe('a')),
        await pushed(fixture, hyperf),
        await pushed(fixture, client),
      ]
      expect(messages.map((each) => 'allIps' in info(each))).toEqual([false, false, false, true])
    },
  ],
  [
    'clusters are echoed as they were sent (Java, Go, Python)',
    async (fixture, client) => {
      await client.request('SubscribeServiceRequest', subscribe('a', 'b, a'))
      await client.request('InstanceRequest', register('a', 1))
      expect(info(await pushed(fixture, client))['clusters']).toBe('b, a')
    },
  ],
  [
    'names of configs are echoed as they were sent (Java, Go)',
    async (_, client) => {
      for (const tenant of ['', 'public']) {
        const context = { dataId: 'a', group: 'G', tenant, md5: 'old' }
        const body = { listen: true, configListenContexts: [context] }
        const { json } = await client.request('ConfigBatchListenRequest', body)
        expect(json['changedConfigs']).toEqual([{ dataId: 'a', group: 'G', tenant }])
      }
    },
  ],
  [
    'a config without a tag has no tag field (Go, Python)',
    async (_, client) => {
      const config = { dataId: 'a', group: 'G', tenant: '' }
      await client.request('ConfigPublishRequest', { ...config, content: '1' })
      expect((await client.request('ConfigQueryRequest', config)).json).not.toHaveProperty('tag')
    },
  ],
  [
    'metadata values are strings (Go)',
    async (_, client) => {
      await client.request('InstanceRequest', register('a', 1, { metadata: { n: 1, b: true } }))
      const [first] = info(await client.request('ServiceQueryRequest', of('a')))[
        'hosts'
      ] as object[]
      expect(first).toMatchObject({ metadata: { n: '1', b: 'true' } })
    },
  ],
  [
    'half-closing the bidirectional stream disconnects the client at once (Java)',
    async (fixture, client) => {
      await client.request('InstanceRequest', register('a', 1))
      const ended = new Promise((done) => client.stream?.once('end', done))
      client.stream?.end()
      await ended
      await fixture.until(() => fixture.hosts('a') === '10.0.0.1:8080/DEFAULT-')
    },
  ],
  [
    'an error has the response type of its request (Java, Python)',
    async (_, client) => {
      const { type, json } = await client.request('InstanceRequest', register('a b', 1))
      expect([type, json['errorCode']]).toEqual(['InstanceResponse', 400])
    },
  ],
  [
    'a second registration replaces the first, and any address deregisters it',
    async (fixture, client) => {
      await client.request('InstanceRequest', register('a', 1))
      await client.request('InstanceRequest', register('a', 2))
      expect(fixture.hosts('a')).toBe('10.0.0.2:8080/DEFAULT+')
      await client.request('InstanceRequest', deregister('a', 9))
      expect(fixture.hosts('a')).toBe('')
    },
  ],
]

test.each(RULES)('%s', async (_rule, check) => {
  await using fixture = await GrpcFixture.start()
  await check(fixture, await fixture.connect())
  expect(fixture.faults).toEqual([])
})
