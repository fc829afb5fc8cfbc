import { execFile, spawnSync } from 'node:child_process'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { promisify } from 'node:util'
import { decode, encode, RECURSION_DESIRED, type DecodedPacket, type RecordType } from 'dns-packet'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { GrpcClient } from '../../adapters/grpc/client.ts'
import { of } from '../../adapters/grpc/requests.ts'
import { queryOverTcp } from '../../support/dns-client.ts'
import { digTarget, HAS_DIG } from '../../support/dig.ts'
import { NacosApi } from '../../support/nacos-api.ts'
import { eventually, TestServer } from '../../support/server.ts'

/**
 * A service of 5,000 instances fits in no datagram. One TCP message holds 4,000 A records of 16
 * bytes each, but not a few hundred more.
 */
const V4 = 4_000
const V4_MORE = 200
/** Instances that share an address with others on another port. They add only SRV records. */
const SHARED = 300
const V6 = 500
const MESSAGE_MAX = 65_535

const v4 = (i: number): string => `10.${64 + (i >> 8)}.${i & 0xff}.1`
const v6 = (i: number): string => `2001:db8:0:${(i + 1).toString(16)}::1`

let server: TestServer

/** Maximum number of instances in one batch request. */
const BATCH = 1_000
/**
 * The connections that own the instances. The test must not block the thread that keeps them alive.
 */
const clients: GrpcClient[] = []

async function register(instances: readonly (readonly [string, number])[]): Promise<void> {
  for (let i = 0; i < instances.length; i += BATCH) {
    const client = new GrpcClient(server.grpc)
    clients.push(client)
    client.setUp({ abilityTable: {} })
    await client.next()
    const hosts = instances.slice(i, i + BATCH).map(([ip, port]) => ({ ip, port }))
    const batch = of('big', { type: 'batchRegisterInstance', instances: hosts })
    // A server that has stalled asks for the request again.
    const response = await eventually(async () => {
      const { json } = await client.request('BatchInstanceRequest', batch)
      expect(String(json['message'])).not.toContain('send it again')
      return json
    })
    expect(response, JSON.stringify(response)).toMatchObject({ resultCode: 200 })
  }
}

beforeAll(async () => {
  server = await TestServer.start({ flags: ['--dns.edns-udp-size=4096'] })
  await register([
    ...Array.from({ length: V4 }, (_, i) => [v4(i), 8080] as const),
    ...Array.from({ length: SHARED }, (_, i) => [v4(i), 8081] as const),
    ...Array.from({ length: V6 }, (_, i) => [v6(i), 8080] as const),
  ])
  await eventually(async () => {
    expect((await queryOverTcp(server.dns, '_all.big.nacos', 'AAAA')).answers).toHaveLength(V6)
  })
})
afterAll(async () => {
  for (const client of clients) client[Symbol.dispose]()
  await server[Symbol.asyncDispose]()
})

/** Sends a query over UDP. `size` is the advertised EDNS payload size, or undefined for no EDNS. */
async function queryOverUdp(
  name: string,
  type: RecordType,
  size: number | undefined,
): Promise<{ readonly packet: DecodedPacket; readonly octets: number }> {
  const additionals =
    size === undefined
      ? []
      : [{ type: 'OPT' as const, name: '.', udpPayloadSize: size, flags: 0, options: [] }]
  const questions = [{ name, type }]
  const query = { type: 'query', id: 7, flags: RECURSION_DESIRED, questions } as const
  const socket = createSocket('udp4')
  let again: NodeJS.Timeout | undefined
  try {
    const packet = encode({ ...query, additionals } as never)
    const send = (): void => socket.send(packet, server.dns, '127.0.0.1')
    send()
    // Resend, because a busy machine may drop datagrams.
    again = setInterval(send, 5_000)
    const [message] = (await once(socket, 'message')) as [Buffer]
    return { packet: decode(message), octets: message.length }
  } finally {
    clearInterval(again)
    socket.close()
  }
}

/** Returns the addresses in the answer, or `target port` for SRV records. */
function dataOf({ answers = [] }: DecodedPacket): readonly string[] {
  return answers.map((record) => {
    if (record.type === 'SRV') return `${record.data.target} ${record.data.port}`
    return record.type === 'A' || record.type === 'AAAA' ? record.data : `no ${record.type}`
  })
}

const REGISTERED: Readonly<Record<string, ReadonlySet<string>>> = {
  A: new Set(Array.from({ length: V4 + V4_MORE }, (_, i) => v4(i))),
  AAAA: new Set(Array.from({ length: V6 }, (_, i) => v6(i))),
}

/** Checks that the answer is not empty and has no duplicates or unregistered entries. */
function expectValidAnswer(packet: DecodedPacket, type: string): void {
  const data = dataOf(packet)
  expect(data.length).toBeGreaterThan(0)
  expect(new Set(data).size).toBe(data.length)
  const unexpected = data.filter((record) => {
    if (type === 'SRV') return !/^\S+\.nacos 808[01]$/.test(record)
    return REGISTERED[type]?.has(record) !== true
  })
  expect(unexpected).toEqual([])
}

const SIZES = [undefined, 512, 1232, 4096]
const QUESTIONS = [
  ['big.nacos', 'A', false],
  ['big.nacos', 'AAAA', false],
  ['_all.big.nacos', 'A', true],
  ['_all.big.nacos', 'AAAA', true],
  ['big.nacos', 'SRV', true],
  ['_all.big.nacos', 'SRV', true],
] as const

describe.each(SIZES)('over UDP with EDNS size %s', (size) => {
  test.each(QUESTIONS)('%s %s, truncated with TC set: %s', async (name, type, isTruncated) => {
    const limit = size ?? 512
    // Instances are sampled at random, so one answer proves little.
    for (let i = 0; i < 20; i++) {
      const { packet, octets } = await queryOverUdp(name, type, size)
      expectValidAnswer(packet, type)
      expect(octets).toBeLessThanOrEqual(limit)
      expect(packet.flag_tc).toBe(isTruncated)
      // A truncated answer is nearly full, because no SRV record in this test exceeds 80 bytes.
      if (isTruncated) expect(octets).toBeGreaterThan(limit - 80)
    }
  })
})

describe('over TCP', () => {
  test.each([
    ['A', V4],
    ['AAAA', V6],
  ] as const)('_all %s fits and is complete: %i', async (type, count) => {
    const packet = await queryOverTcp(server.dns, '_all.big.nacos', type)
    expectValidAnswer(packet, type)
    expect([packet.answers?.length, packet.flag_tc]).toEqual([count, false])
  })

  test.each(['big.nacos', '_all.big.nacos'])('%s SRV is truncated with TC set', async (name) => {
    const packet = await queryOverTcp(server.dns, name, 'SRV')
    expectValidAnswer(packet, 'SRV')
    expect(packet.flag_tc).toBe(true)
    const each = 10 + 2 + 6 + '10-64-200-1.nacos.'.length + 1
    const eachV6 = 10 + 2 + 6 + 39 + '.nacos.'.length + 1
    // The random sample may include all IPv6 instances, whose names are longer.
    const least = V6 + (MESSAGE_MAX - V6 * eachV6) / each
    expect(packet.answers?.length).toBeGreaterThan(least / 1.02)
  })

  test('big.nacos returns a sample over TCP too', async () => {
    for (const type of ['A', 'AAAA'] as const) {
      const packet = await queryOverTcp(server.dns, 'big.nacos', type)
      expectValidAnswer(packet, type)
      expect(packet.flag_tc).toBe(false)
    }
  })
})

const hasKdig = spawnSync('kdig', ['--version']).error === undefined
if (!HAS_DIG) console.warn('dig is not installed: it does not ask for the big service')
if (!hasKdig) console.warn('kdig is not installed: it does not ask for the big service')

async function run(program: string, ...extraArgs: readonly string[]): Promise<string> {
  const args = [...digTarget(server.dns), '+norec', ...extraArgs]
  return (await promisify(execFile)(program, args, { maxBuffer: 1 << 24 })).stdout
}

const linesOf = (text: string, type: string): number =>
  text.split('\n').filter((line) => !line.startsWith(';') && line.includes(`\t${type}\t`)).length

test.skipIf(!HAS_DIG).each([512, 1232, 4096])(
  'dig +bufsize=%i reads it, then all over TCP',
  async (size) => {
    const cut = await run('dig', '_all.big.nacos', 'A', `+bufsize=${size}`, '+ignore')
    expect(cut).toMatch(/flags: qr aa tc/)
    expect(cut).not.toMatch(/WARN|malformed|extra bytes/i)
    expect(linesOf(cut, 'A')).toBeGreaterThan((size - 100) / 16)
    const whole = await run('dig', '_all.big.nacos', 'A', `+bufsize=${size}`)
    expect(whole).toContain('Truncated, retrying in TCP mode')
    expect(linesOf(whole, 'A')).toBe(V4)
    const srv = await run('dig', 'big.nacos', 'SRV', `+bufsize=${size}`, '+ignore')
    expect(srv).not.toMatch(/WARN|malformed|extra bytes/i)
    expect(linesOf(srv, 'SRV')).toBeGreaterThan(0)
  },
)

test.skipIf(!hasKdig).each([512, 1232, 4096])(
  'kdig +bufsize=%i reads it, then all over TCP',
  async (size) => {
    const cut = await run('kdig', '_all.big.nacos', 'AAAA', `+bufsize=${size}`, '+ignore')
    expect(cut).toMatch(/Flags: qr aa tc/)
    expect(cut).not.toMatch(/WARNING|malformed/i)
    expect(linesOf(cut, 'AAAA')).toBeGreaterThan((size - 100) / 28)
    const whole = await run('kdig', '_all.big.nacos', 'AAAA', `+bufsize=${size}`)
    expect(linesOf(whole, 'AAAA')).toBe(V6)
  },
)

test('5,000 instances: an answer too large for TCP is truncated, with TC set, not empty', async () => {
  await register(Array.from({ length: V4_MORE }, (_, i) => [v4(V4 + i), 8080] as const))
  await eventually(async () => {
    const packet = await queryOverTcp(server.dns, '_all.big.nacos', 'A')
    expectValidAnswer(packet, 'A')
    expect(packet.flag_tc).toBe(true)
    expect(packet.answers?.length).toBeGreaterThan((MESSAGE_MAX - 100) / 16 - 1)
  })
  const listed = await new NacosApi(server.url).listed('big')
  expect(listed).toHaveLength(V4 + SHARED + V6 + V4_MORE)
  for (const size of SIZES) {
    for (const [name, type] of QUESTIONS) {
      expectValidAnswer((await queryOverUdp(name, type, size)).packet, type)
    }
  }
})
