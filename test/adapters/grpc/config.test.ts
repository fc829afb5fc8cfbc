import { expect, test } from 'vitest'
import { parseDataId } from '../../../src/core/config/ids.ts'
import { parseGroupName } from '../../../src/core/registry/ids.ts'
import { internalGrant } from '../../../src/engine/auth/authorizer.ts'
import { ref } from '../../core/registry/build.ts'
import type { GrpcClient } from './client.ts'
import { subscribe } from './requests.ts'
import { withToken } from './with-token.ts'
import { GrpcFixture } from './fixture.ts'
import { decodePayload, encodePayloadFrame } from '../../../src/core/nacos/grpc/payload.ts'

const of = (dataId: string, more: object = {}): object => {
  return { dataId, group: 'G', tenant: '', ...more }
}

const listen = (md5: string, tenant = '', isWanted = true): object => ({
  listen: isWanted,
  configListenContexts: [{ dataId: 'a.txt', group: 'G', tenant, md5 }],
})

/** md5 of `one`. */
const ONE = 'f97c5d29941bfb1b2fdab0874906ab82'

async function publish(client: GrpcClient, content: string, more: object = {}): Promise<unknown> {
  const { json } = await client.request('ConfigPublishRequest', of('a.txt', { content, ...more }))
  return json['errorCode']
}

test('a config is published, read, replaced with compare-and-swap, and removed', async () => {
  await using fixture = await GrpcFixture.start()
  const client = await fixture.connect()
  const read = async (more = {}): Promise<unknown> => {
    const { type, json } = await client.request('ConfigQueryRequest', of('a.txt', more))
    expect(type).toBe('ConfigQueryResponse')
    return json['content'] ?? json['errorCode']
  }
  expect(await read()).toBe(300)
  expect(await publish(client, 'one', { additionMap: { type: 'yaml', appName: 'x' } })).toBe(0)
  const { json } = await client.request('ConfigQueryRequest', of('a.txt', { tenant: 'public' }))
  expect(json).toMatchObject({ content: 'one', contentType: 'yaml', md5: ONE, beta: false })
  expect('tag' in json).toBe(false)
  expect(await publish(client, 'two', { casMd5: 'other' })).toBe(500)
  expect(await publish(client, 'two', { casMd5: ONE })).toBe(0)
  expect(await read()).toBe('two')
  expect(await publish(client, 'for some', { additionMap: { tag: 'blue' } })).toBe(0)
  expect(await read({ tag: 'blue' })).toBe('for some')
  expect(await publish(client, 'half of a fox \ud83e')).toBe(400)
  for (let n = 0; n < 2; n++) {
    expect((await client.request('ConfigRemoveRequest', of('a.txt'))).json['errorCode']).toBe(0)
  }
  expect(await read()).toBe(300)
})

test('compare-and-swap creates a missing config once and rejects the second attempt', async () => {
  await using fixture = await GrpcFixture.start()
  const client = await fixture.connect()
  // The MD5 that Dubbo sends for a missing config, then the one that other clients send.
  for (const casMd5 of ['0', 'd41d8cd98f00b204e9800998ecf8427e']) {
    expect(await publish(client, 'one', { casMd5 })).toBe(0)
    expect(await publish(client, 'two', { casMd5 })).toBe(500)
    await client.request('ConfigRemoveRequest', of('a.txt'))
  }
  expect(await publish(client, 'two', { casMd5: ONE })).toBe(500)
})

test('the history records the connection address, not the address the client claims', async () => {
  await using fixture = await GrpcFixture.start()
  const client = await fixture.connect()
  const claimed = { src_user: 'ann', appName: 'shop' }
  for (const [type, more] of [
    ['ConfigPublishRequest', { content: 'one', additionMap: claimed }],
    ['ConfigRemoveRequest', {}],
  ] as const) {
    const { json } = await client.send(withToken(type, of('a.txt', more), '', '192.0.2.9'))
    expect(json['errorCode']).toBe(0)
  }
  const config = { ...ref('any'), group: parseGroupName('G'), dataId: parseDataId('a.txt') }
  const wanted = { action: 'read_config', config } as const
  const history = await fixture.built.member.configs.history(internalGrant(wanted))
  expect(history.map(({ author, app }) => ({ author, app }))).toEqual([
    { author: { user: '', address: '127.0.0.1' }, app: 'shop' },
    { author: { user: 'ann', address: '127.0.0.1' }, app: 'shop' },
  ])
})

test('a listener is notified of each change, with the names it sent, until it stops', async () => {
  await using fixture = await GrpcFixture.start()
  const writer = await fixture.connect()
  const reader = await fixture.connect()
  const ask = async (body: object): Promise<unknown> => {
    return (await reader.request('ConfigBatchListenRequest', body)).json['changedConfigs']
  }
  expect(await ask(listen('old', 'public'))).toEqual([
    { dataId: 'a.txt', group: 'G', tenant: 'public' },
  ])
  expect(await ask(listen(''))).toEqual([])
  const { watches } = fixture.built.member
  const config = { ...ref('any'), group: parseGroupName('G'), dataId: parseDataId('a.txt') }
  const holders = watches.md5ByAddress(internalGrant({ action: 'read_config', config }))
  expect([...holders]).toEqual([['127.0.0.1', '']])
  for (const content of ['one', 'two']) {
    await publish(writer, content)
    const { type, json } = await reader.next()
    expect([type, json['dataId'], json['group'], json['tenant']]).toEqual([
      'ConfigChangeNotifyRequest',
      'a.txt',
      'G',
      '',
    ])
  }
  await fixture.until(() => fixture.built.member.deliveries.counts.taken === 2)
  // The client may have fetched the newer content since this report.
  expect(await ask(listen(ONE))).toHaveLength(1)
  await publish(writer, 'one')
  expect((await reader.next()).type).toBe('ConfigChangeNotifyRequest')
  expect(await ask(listen(ONE, '', false))).toEqual([])
  await publish(writer, 'three')
  expect(fixture.built.member.watches.size).toBe(0)
  expect((await reader.request('HealthCheckRequest')).json['errorCode']).toBe(0)
  expect(reader.pushes).toEqual([])
})

test('a listener holds what its own connection has last fetched of its own release', async () => {
  await using fixture = await GrpcFixture.start()
  const writer = await fixture.connect()
  const reader = await fixture.connect()
  const heldAfterQuery = async (client: GrpcClient, more = {}): Promise<unknown> => {
    await client.request('ConfigQueryRequest', of('a.txt', more))
    const [listener] = fixture.built.member.watches.listenersAt('public/G/a.txt')
    return [listener?.md5, listener?.isCurrent]
  }
  await publish(writer, 'one')
  await publish(writer, 'gray', { additionMap: { tag: 'blue' } })
  await reader.request('ConfigBatchListenRequest', listen('old'))
  expect(await heldAfterQuery(writer)).toEqual(['old', false])
  expect(await heldAfterQuery(reader)).toEqual([ONE, true])
  expect(await heldAfterQuery(reader, { tag: 'blue' })).toEqual([ONE, true])
  await writer.request('ConfigRemoveRequest', of('a.txt'))
  expect(await heldAfterQuery(reader)).toEqual(['', true])
})

test('one invalid config name does not fail a batch listen request', async () => {
  await using fixture = await GrpcFixture.start()
  const client = await fixture.connect()
  const contexts = [
    { dataId: 'a b', group: 'G', md5: '1' },
    { dataId: 'c', group: 'G', md5: '1' },
  ]
  const body = { listen: true, configListenContexts: contexts }
  const { json } = await client.request('ConfigBatchListenRequest', body)
  expect(json['changedConfigs']).toEqual([{ dataId: 'c', group: 'G', tenant: '' }])
})

test('a client that reports no address is identified by its connection', async () => {
  await using fixture = await GrpcFixture.start()
  const client = await fixture.connect()
  await publish(client, 'trial', { additionMap: { betaIps: '127.0.0.1' } })
  const { json } = await client.request('ConfigQueryRequest', of('a.txt'))
  expect(json).toMatchObject({ content: 'trial', beta: true })
})

function isFlagged(type: string, content: string): boolean | undefined {
  const frame = encodePayloadFrame(Buffer, type, `{"content":"${content}"}`)
  // Replace `??` by a character in GBK.
  if (frame.includes('??')) frame.set([0xd6, 0xd0], frame.indexOf('??'))
  return decodePayload(frame.subarray(5)).isGarbled
}

test('a body that is not UTF-8 is flagged only in requests that store text', () => {
  expect(isFlagged('ConfigPublishRequest', '??')).toBe(true)
  expect(isFlagged('ConfigPublishRequest', '中\uFFFD')).toBeUndefined()
  expect(isFlagged('ConfigQueryRequest', '??')).toBeUndefined()
})

test('a connection label selects the tagged release, below the beta release', async () => {
  await using fixture = await GrpcFixture.start()
  const blue = await fixture.connect({ labels: { 'app_Vipserver-Tag': 'blue' } })
  const green = await fixture.connect({ labels: { 'app_Vipserver-Tag': 'green' } })
  // As in Nacos, only a label of the application counts.
  const plain = await fixture.connect({ labels: { 'Vipserver-Tag': 'blue', app_zone: 'blue' } })
  const clients = [blue, green, plain]
  const readAll = (more = {}): Promise<unknown[]> => {
    const reads = clients.map((client) => client.request('ConfigQueryRequest', of('a.txt', more)))
    return Promise.all(reads.map(async (read) => (await read).json['content']))
  }
  await publish(plain, 'one')
  for (const client of clients) await client.request('ConfigBatchListenRequest', listen(ONE))

  await publish(plain, 'gray', { additionMap: { tag: 'blue' } })
  expect((await blue.next()).type).toBe('ConfigChangeNotifyRequest')
  expect(await readAll()).toEqual(['gray', 'one', 'one'])
  expect([green.pushes, plain.pushes]).toEqual([[], []])
  const { json } = await blue.request('ConfigBatchListenRequest', listen(ONE))
  expect(json['changedConfigs']).toHaveLength(1)
  expect(await readAll({ tag: 'blue' })).toEqual(['gray', 'gray', 'gray'])

  await plain.request('ConfigRemoveRequest', of('a.txt', { tag: 'tag_blue' }))
  expect(await readAll()).toEqual(['one', 'one', 'one'])
  await publish(plain, 'gray', { additionMap: { tag: 'blue' } })
  await publish(plain, 'beta', { additionMap: { betaIps: '127.0.0.1' } })
  expect(await readAll()).toEqual(['beta', 'beta', 'beta'])
})

test('a request for an unsupported feature fails under its own response type', async () => {
  await using fixture = await GrpcFixture.start()
  const client = await fixture.connect()
  for (const [request, type, feature] of [
    ['ReleaseMcpServerRequest', 'ReleaseMcpServerResponse', 'the MCP registry'],
    ['BatchAgentEndpointRequest', 'AgentEndpointResponse', 'the agent (A2A) registry'],
    ['QueryPromptRequest', 'QueryPromptResponse', 'the prompt registry'],
    ['LockOperationRequest', 'LockOperationResponse', 'distributed locks'],
  ] as const) {
    const json = { errorCode: 501, message: `Cairn does not support ${feature}` }
    expect(await client.request(request, {})).toMatchObject({ type, json })
  }
})

test("the address in a client's setup selects its beta release and identifies it", async () => {
  await using fixture = await GrpcFixture.start()
  const other = await fixture.connect()
  const client = fixture.client()
  client.clientIp = '10.0.0.7'
  client.setUp({ abilityTable: {} })
  await client.next()
  client.clientIp = ''
  await publish(other, 'formal')
  await publish(other, 'beta', { additionMap: { betaIps: '10.0.0.7' } })
  const contents: unknown[] = []
  for (const reader of [client, other]) {
    contents.push((await reader.request('ConfigQueryRequest', of('a.txt'))).json['content'])
    await reader.request('SubscribeServiceRequest', subscribe('a'))
  }
  expect(contents).toEqual(['beta', 'formal'])
  const grant = internalGrant({ action: 'read', service: ref('a') })
  expect((await fixture.built.member.serviceClients.list(grant)).clients).toMatchObject([
    { ip: '127.0.0.1', reportedIp: '10.0.0.7' },
    { ip: '127.0.0.1', reportedIp: undefined },
  ])
})

test.each([
  ['only in its setup', 'beta', ''],
  ['in each request', 'formal', '10.0.0.7'],
])(
  'with a beta for its gateway, a client that reports its address %s gets %s',
  async (_where, content, clientIp) => {
    await using fixture = await GrpcFixture.start()
    const client = fixture.client()
    client.clientIp = '10.0.0.7'
    client.setUp({ abilityTable: {} })
    await client.next()
    client.clientIp = clientIp
    await publish(client, 'formal')
    await publish(client, 'beta', { additionMap: { betaIps: '127.0.0.1' } })
    const { json } = await client.request('ConfigQueryRequest', of('a.txt'))
    expect(json['content']).toBe(content)
    const configListenContexts = [{ ...of('a.txt'), md5: json['md5'] }]
    const listen = { listen: true, configListenContexts }
    const response = await client.request('ConfigBatchListenRequest', listen)
    expect(response.json['changedConfigs']).toEqual([])
  },
)

test.each([
  ['Nacos-Go-Client:v2.3.5', undefined],
  ['Nacos-Python-Client:v3.2.0', undefined],
  ['Nacos-Java-Client:v3.2.1', 'blue'],
  ['Nacos-Rust-Client:0.8.0', 'blue'],
  ['Nacos-CSharp-Client:v1.3.10', 'blue'],
])('%s gets a tagged release with the field tag as %s', async (clientVersion, tag) => {
  await using fixture = await GrpcFixture.start()
  const labels = { 'app_Vipserver-Tag': 'blue' }
  const other = await fixture.connect({ labels, clientVersion: 'Other' })
  const client = await fixture.connect({ labels, clientVersion })
  // Clients share the encoding of a long content.
  const content = 'x'.repeat(10_000)
  await publish(other, content, { additionMap: { tag: 'blue' } })
  await other.request('ConfigQueryRequest', of('a.txt'))
  const { json } = await client.request('ConfigQueryRequest', of('a.txt'))
  expect([json['content'], json['tag']]).toEqual([content, tag])
})

test.each([
  ['ConfigQueryRequest', of('a b'), { lastModified: 0, beta: false }],
  ['ServiceListRequest', { namespace: 'a b' }, { count: 0, serviceNames: [] }],
])('the failure of a %s has the fields that clients require', async (type, body, fields) => {
  await using fixture = await GrpcFixture.start()
  const client = await fixture.connect()
  expect((await client.request(type, body)).json).toMatchObject({ success: false, ...fields })
})
