import { createSocket, type RemoteInfo, type Socket } from 'node:dgram'
import { once } from 'node:events'
import { gunzipSync } from 'node:zlib'
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from 'vitest'
import { PushPacketCache } from '../../../src/adapters/http/udp-push/packets.ts'
import { ref } from '../../core/registry/build.ts'
import { HttpFixture } from './fixture.ts'
import { eventually } from '../../support/eventually.ts'

interface Packet {
  readonly type: string
  readonly data: string
  readonly lastRefTime: number
}

/** Retries in real time, because datagrams do not follow the simulated clock. */
async function soon<T>(attempt: () => T | Promise<T>): Promise<T> {
  return eventually(attempt)
}

/** A Nacos 1.x client with a UDP push port, which it announces in its requests. */
class Listener implements Disposable {
  readonly #socket: Socket = createSocket('udp4')
  readonly #fixture: HttpFixture
  readonly #agent: string
  readonly #packets: { readonly bytes: Buffer; readonly from: RemoteInfo }[] = []

  constructor(fixture: HttpFixture, agent = 'Nacos-Go-Client:v1.1.4') {
    this.#agent = agent
    this.#fixture = fixture
    this.#socket.on('message', (bytes, from) => this.#packets.push({ bytes, from }))
  }

  async start(): Promise<this> {
    this.#socket.bind(0, '127.0.0.1')
    await once(this.#socket, 'listening')
    return this
  }

  /** Lists a service and returns the polling interval in ms (`cacheMillis`). */
  async poll(service: string, more = ''): Promise<number> {
    const { port } = this.#socket.address()
    const query = `serviceName=${service}&clientIP=192.0.2.7&udpPort=${port}${more}`
    const request = `GET /nacos/v1/ns/instance/list?${query}`
    const { text } = await this.#fixture.request(request, undefined, { 'user-agent': this.#agent })
    return (JSON.parse(text) as { readonly cacheMillis: number }).cacheMillis
  }

  /** Returns the next packet and optionally acknowledges it as the Java client does. */
  async next(isAcknowledged = true): Promise<{ readonly bytes: Buffer; readonly text: string }> {
    const { bytes, from } = await soon(() => {
      // Lets a push that waited for the previous acknowledgement go out.
      this.#fixture.clock.pass(1)
      const [first] = this.#packets.splice(0, 1)
      if (first === undefined) throw new Error('no packet')
      return first
    })
    const text = (bytes[0] === 0x1f ? gunzipSync(bytes) : bytes).toString()
    if (isAcknowledged) {
      const { lastRefTime } = JSON.parse(text) as Packet
      const ack = `{"type": "push-ack", "lastRefTime":"${lastRefTime}", "data":""}`
      this.#socket.send(ack, from.port, from.address)
    }
    return { bytes, text }
  }

  /** The addresses in the next list. */
  async hosts(isAcknowledged = true): Promise<string> {
    const { data } = JSON.parse((await this.next(isAcknowledged)).text) as Packet
    const { hosts } = JSON.parse(data) as { readonly hosts: readonly { readonly ip: string }[] }
    return hosts.map(({ ip }) => ip).join(' ')
  }

  [Symbol.dispose](): void {
    this.#socket.close()
  }
}

let fixture: HttpFixture
let client: Listener

beforeEach(async () => {
  fixture = new HttpFixture()
  client = await new Listener(fixture).start()
})

afterEach(async () => {
  client[Symbol.dispose]()
  await fixture[Symbol.asyncDispose]()
})

async function change(method: 'POST' | 'DELETE', ip: string, service = 'x'): Promise<void> {
  await fixture.text(`${method} /nacos/v1/ns/instance?serviceName=${service}&ip=${ip}&port=80`)
  fixture.clock.pass(500)
}

test('a client that sends a UDP port gets pushes, regardless of its clientIP', async () => {
  expect(await client.poll('x')).toBe(3_000)
  expect((await client.next()).text).toMatch(/^\{"type":"hello","data":"","lastRefTime":\d+\}$/)
  await soon(async () => expect(await client.poll('x')).toBe(10_000))
  await change('POST', '1.1.1.1')
  const { text } = await client.next()
  const { type, data, lastRefTime } = JSON.parse(text) as Packet
  expect(Object.keys(JSON.parse(text) as object)).toEqual(['type', 'data', 'lastRefTime'])
  expect({ type, isNumber: Number.isSafeInteger(lastRefTime) }).toEqual({
    type: 'dom',
    isNumber: true,
  })
  const list = await fixture.json('GET /nacos/v1/ns/instance/list?serviceName=x')
  const other = { cacheMillis: 10_000, lastRefTime: expect.any(Number) as unknown }
  expect(JSON.parse(data)).toEqual({ ...list, ...other })
  await change('DELETE', '1.1.1.1')
  expect(await client.hosts()).toBe('')
})

test('only the push to a Java client marks the entries that have computed weights', async () => {
  using java = await new Listener(fixture, 'Nacos-Java-Client:v1.4.8').start()
  const definition = JSON.stringify({ nacos_routing: true, split: { 'version=v2': 10 } })
  await fixture.text('PUT /cairn/v1/service/definition', `serviceName=x&definition=${definition}`)
  for (const listener of [client, java]) {
    await listener.poll('x')
    await listener.next()
  }
  await change('POST', '1.1.1.1')
  expect((await client.next()).text).not.toContain('@@x@@')
  expect((await java.next()).text).toContain('@@x@@')
})

test('any subscriber gets the disabled last instance of a routed list', async () => {
  using other = await new Listener(fixture, 'Go-http-client/1.1').start()
  const definition = JSON.stringify({ nacos_routing: true })
  await fixture.text('PUT /cairn/v1/service/definition', `serviceName=x&definition=${definition}`)
  await other.poll('x')
  await other.next()
  await change('POST', '1.1.1.1')
  await other.next()
  await fixture.text('POST /cairn/v1/hosts/drain?ip=1.1.1.1')
  fixture.clock.pass(500)
  expect(await other.hosts()).toBe('1.1.1.1')
})

/** A push from Nacos 2.2.4, without timestamps. */
const NACOS = String.raw`{"type":"dom","data":"{\"name\":\"DEFAULT_GROUP@@x\",\"clusters\":\"\",\"cacheMillis\":10000,\"hosts\":[{\"instanceId\":\"10.1.0.1#8080#DEFAULT#DEFAULT_GROUP@@x\",\"ip\":\"10.1.0.1\",\"port\":8080,\"weight\":1.0,\"healthy\":true,\"enabled\":true,\"ephemeral\":true,\"clusterName\":\"DEFAULT\",\"serviceName\":\"DEFAULT_GROUP@@x\",\"metadata\":{\"a\":\"b\"},\"instanceHeartBeatInterval\":5000,\"instanceHeartBeatTimeOut\":15000,\"ipDeleteTimeout\":30000}],\"checksum\":\"\",\"allIPs\":false,\"reachProtectionThreshold\":false,\"valid\":true}"}`

test('a push has every field of a Nacos push', async () => {
  await client.poll('x')
  await client.next()
  await fixture.text('POST /nacos/v1/ns/instance?serviceName=x&ip=10.1.0.1&port=8080&metadata=a=b')
  fixture.clock.pass(50)
  const { type, data } = JSON.parse((await client.next()).text) as Packet
  const expected = JSON.parse(NACOS) as Packet
  expect(type).toBe(expected.type)
  expect(JSON.parse(data)).toMatchObject(JSON.parse(expected.data) as object)
})

test('a push is compressed from 1,024 bytes, and echoes the requested clusters', async () => {
  await client.poll('x', '&clusters=DEFAULT')
  await client.next()
  for (const ip of ['1.1.1.1', '1.1.1.2', '1.1.1.3', '1.1.1.4']) {
    await change('POST', ip)
    const { bytes, text } = await client.next()
    expect(bytes.subarray(0, 2).toString('hex') === '1f8b').toBe(text.length >= 1_024)
    expect(JSON.parse((JSON.parse(text) as Packet).data)).toMatchObject({ clusters: 'DEFAULT' })
  }
})

test('a list is sent again until it is acknowledged, three times at most', async () => {
  await client.poll('x')
  await client.next()
  await change('POST', '1.1.1.1')
  expect(await client.hosts(false)).toBe('1.1.1.1')
  fixture.clock.pass(2_500)
  expect(await client.hosts(false)).toBe('1.1.1.1')
  await change('POST', '1.1.1.2')
  fixture.clock.pass(2_000)
  expect(await client.hosts(false)).toBe('1.1.1.1 1.1.1.2')
  expect(fixture.pushes.size).toBe(1)
  fixture.clock.pass(1_500)
  expect(fixture.pushes.missed).toMatchObject({ silent: 1 })
  // The client still counts as a subscriber, because it uses its cached list.
  expect(fixture.member.subscriptions.size).toBe(1)
  expect(await client.poll('x')).toBe(3_000)
})

test('a client that stops polling is removed after 30 s', async () => {
  await client.poll('x')
  await client.poll('y')
  fixture.clock.pass(20_000)
  await client.poll('y')
  fixture.clock.pass(15_000)
  expect(fixture.pushes.size).toBe(1)
  fixture.clock.pass(20_000)
  expect(fixture.pushes.size).toBe(0)
  expect(fixture.member.subscriptions.size).toBe(0)
})

test('above the limits clients get lists without pushes', async () => {
  for (const name of ['a', 'b', 'c', 'd']) expect(await client.poll(name)).toBe(3_000)
  expect(fixture.pushes.size).toBe(3)
  expect(fixture.pushes.missed).toMatchObject({ client: 1 })
  fixture.clock.pass(35_000)
  expect(await client.poll('d')).toBe(3_000)
  expect(fixture.pushes.size).toBe(1)
})

test('an invalid port is rejected or ignored as in Nacos', async () => {
  const list = 'GET /nacos/v1/ns/instance/list?serviceName=x&udpPort='
  expect(await fixture.text(`${list}x`)).toBe('400 For input string: "x"')
  for (const port of ['', '0', '-1', '65536'])
    expect((await fixture.request(list + port)).status).toBe(200)
  expect(fixture.pushes.size).toBe(0)
})

test('a subscriber that stops with its service is no demand, but a later poll is', async () => {
  const reasons = (): readonly string[] =>
    fixture.member.nameStatuses.statusesOf(ref('x'))[0].reasons
  await change('POST', '1.1.1.1')
  await client.poll('x')
  await change('DELETE', '1.1.1.1')
  await client.poll('x')
  fixture.clock.pass(20_000)
  expect(reasons()).toEqual(['deregistered'])
  await client.poll('x')
  expect(reasons()).toEqual(['in_demand'])
})

function register(n: number): Promise<string> {
  return fixture.text(`POST /nacos/v1/ns/instance?serviceName=x&ip=1.1.1.${n}&port=80`)
}

function passUntil(at: number): void {
  fixture.clock.pass(at - fixture.clock.now())
}

test.each([
  [false, '1.1.1.1 1.1.1.2 1.1.1.3'],
  [true, '1.1.1.1 1.1.1.2 1.1.1.3 1.1.1.4'],
])("a late push has its round's list, unless the client has polled: %s", async (polls, hosts) => {
  await client.poll('x')
  await register(1)
  await client.next()
  passUntil(20)
  // Without an acknowledgement, this push counts as lost at 1,250 ms.
  await client.next(false)
  await register(2)
  passUntil(600)
  await register(3)
  passUntil(1_100)
  await register(4)
  if (polls) await client.poll('x')
  passUntil(1_300)
  expect(await client.hosts()).toBe(hosts)
})

test('a list that a poll overtakes while it is compressed is not sent', async () => {
  await client.poll('x')
  await client.next()
  const compression = Promise.withResolvers<void>()
  const { packetFor } = Object.getOwnPropertyDescriptors(PushPacketCache.prototype)
  const spy = vi.spyOn(PushPacketCache.prototype, 'packetFor')
  onTestFinished(() => spy.mockRestore())
  spy.mockImplementationOnce(function (this: PushPacketCache, ...args) {
    const packet = packetFor.value?.apply(this, args)
    return compression.promise.then(() => packet)
  })
  await change('POST', '1.1.1.1')
  await change('POST', '1.1.1.2')
  await client.poll('x')
  compression.resolve()
  expect(await client.hosts()).toBe('1.1.1.1 1.1.1.2')
})
