import { describe, expect, test } from 'vitest'
import type { ResponderSettings } from '../../../../src/core/dns/answer/responder.ts'
import type { Instance } from '../../../../src/core/registry/instance.ts'
import { Explainer } from '../../../../src/core/dns/explain/explainer.ts'
import { hasPrefix, parseIpBytes, parseIPv4 } from '../../../../src/kernel/ip.ts'
import { SeededRng } from '../../../../src/kernel/rng.ts'
import { ref } from '../../registry/build.ts'
import { at, DnsFixture, u16, type TestQueryOptions } from './fixture.ts'

const ADJACENT = ['10.0.0.11', '10.0.0.12', '10.0.0.13']
const ADJACENT_V6 = ['fd00::11', 'fd00::12', 'fd00::13']
const CLIENT = '10.0.0.21'
const NAME_SERVER = '10.0.0.2'
const FAR_FORWARDER = '172.16.0.2'
const DO = { edns: 1232, ednsFlags: 0x8000 }

function createFixture(
  instances: readonly (string | Instance)[],
  metadata: Readonly<Record<string, string>> = {},
  responder: Partial<ResponderSettings> = {},
) {
  const askers = { localNets: [0x0a00], nameServers: [NAME_SERVER] }
  const dns = new DnsFixture({ table: { ttl: 0 }, responder: { askers, ...responder } })
  const list = instances.map((each) => (typeof each === 'string' ? at(each) : each))
  dns.put(ref('web'), list, { metadata: new Map(Object.entries(metadata)) })
  dns.responder.client.isTcp = true
  return dns
}

function octetsOf(address: string) {
  return parseIpBytes(address) ?? new Uint8Array()
}

function sendFrom(dns: DnsFixture, address: string) {
  const v4 = parseIPv4(address)
  if (v4 === undefined) dns.responder.client.setV6(octetsOf(address))
  else dns.responder.client.setV4(v4)
}

/** Returns the options of a query with an EDNS Client Subnet. */
function subnet(address: string, bits?: number): TestQueryOptions {
  const all = octetsOf(address)
  const source = bits ?? all.length * 8
  const octets = all.subarray(0, source / 8)
  const data = [...u16(all.length === 4 ? 1 : 2), source, 0, ...octets]
  return { edns: 1232, options: [...u16(8), ...u16(data.length), ...data] }
}

interface Lookup {
  readonly name?: string
  readonly type?: 'A' | 'AAAA'
  readonly how?: TestQueryOptions
}

/** Returns the distinct answers of many lookups, each as the sorted last parts of its addresses. */
function listAnswers(dns: DnsFixture, { name = 'web.nacos', type = 'A', how = {} }: Lookup = {}) {
  const answers = Array.from({ length: 400 }, () => {
    const records = dns.query(name, type, how).answers.filter((record) => record.type !== 5)
    const ends = records.map(({ data }) => data.replace(/.*[.:]/, ''))
    return ends.toSorted().join('+')
  })
  return [...new Set(answers)].toSorted().join(' ')
}

function readWhy(dns: DnsFixture, type: string, how: TestQueryOptions = {}) {
  const strings = dns.query('_why.web.nacos', 'TXT', how).answers[0]?.data.split('|')
  return strings?.find((text) => text.startsWith(`${type}=`))
}

const canary = (ip: string) => at(ip, { metadata: { version: 'v2' } })

const PAIRS = '11+12 11+13 12+13'
const SINGLES = '11 12 13'

describe('who gets a spare', () => {
  test.each<[string, 'A' | 'AAAA', string, TestQueryOptions, string]>([
    ['a client', 'A', CLIENT, {}, 'yes'],
    ['a client that uses EDNS', 'A', CLIENT, { edns: 1232 }, 'yes'],
    ['an asker on loopback', 'A', '127.0.0.1', {}, 'resolver'],
    ['an asker on IPv6 loopback', 'AAAA', '::1', {}, 'resolver'],
    ['a query with DO', 'A', CLIENT, DO, 'resolver'],
    ['a query without RD', 'A', CLIENT, { flags: 0 }, 'resolver'],
    ['a known name server', 'A', NAME_SERVER, {}, 'resolver'],
    ['an A query over IPv6', 'A', 'fd00::21', {}, 'unknown_address'],
    ['an AAAA query over IPv4', 'AAAA', CLIENT, {}, 'unknown_address'],
    ['a link-local client', 'AAAA', 'fe80::21', {}, 'unknown_address'],
    ['a named client', 'A', NAME_SERVER, subnet(CLIENT), 'yes'],
    ['a named client, despite DO', 'A', NAME_SERVER, { ...subnet(CLIENT), ...DO }, 'yes'],
    ['a client named over loopback', 'A', '127.0.0.1', subnet(CLIENT), 'yes'],
    ['a client named over IPv6', 'A', 'fd00::2', subnet(CLIENT), 'yes'],
    ['a client named from afar', 'A', FAR_FORWARDER, subnet(CLIENT), 'yes'],
    ['a named IPv6 client', 'AAAA', NAME_SERVER, subnet('fd00::21'), 'yes'],
    ['a client named in the other family', 'A', CLIENT, subnet('fd00::21'), 'unknown_address'],
    ['a named name server', 'A', '127.0.0.1', subnet(NAME_SERVER), 'resolver'],
    ['a client that its proxy has not named', 'A', '0.0.0.0', {}, 'unknown_address'],
    ['a shorter subnet', 'A', CLIENT, subnet(CLIENT, 24), 'resolver'],
    ["a program on a resolver's host", 'A', NAME_SERVER, subnet('127.0.0.1'), 'yes'],
    ["a program on Cairn's host", 'A', '127.0.0.1', subnet('::1'), 'resolver'],
  ])('%s', (_, type, sender, how, outcome) => {
    const dns = createFixture([...ADJACENT, ...ADJACENT_V6])
    sendFrom(dns, sender)
    expect(listAnswers(dns, { type, how })).toBe(outcome === 'yes' ? PAIRS : SINGLES)
    const size = outcome === 'yes' ? 2 : 1
    expect(readWhy(dns, type, how)).toBe(`${type}=${size}/3 same_network spare=${outcome}`)
  })

  test('_why shows the host that an untrusted resolver has named', () => {
    const dns = createFixture(ADJACENT)
    sendFrom(dns, NAME_SERVER)
    const summary = dns.lookup('_why.web.nacos', 'TXT', subnet(CLIENT))
    expect(summary).toContain(`client=${NAME_SERVER}|named=${CLIENT}|`)
  })

  test('with a TTL, a client still gets one, but a resolver that names its client does not', () => {
    const dns = createFixture(ADJACENT, { 'dns.ttl': '5' })
    sendFrom(dns, CLIENT)
    expect(listAnswers(dns)).toBe(PAIRS)
    expect(listAnswers(dns, { how: subnet('10.0.0.22') })).toBe(SINGLES)
  })

  test('a name server gets none from the moment at which Cairn knows it', () => {
    const dns = createFixture(ADJACENT)
    sendFrom(dns, CLIENT)
    expect(listAnswers(dns)).toBe(PAIRS)
    dns.settings.askers.nameServers = ['10.0.0.16/28']
    expect(listAnswers(dns)).toBe(SINGLES)
  })

  test.each([
    ['_one.web.nacos', {}],
    ['web.nacos', { 'dns.answers': '1' }],
    ['web.nacos', { 'dns.answers': '1', 'dns.split': 'version=v2:10' }],
  ])('%s with %j has exactly one address', (name, metadata) => {
    const dns = createFixture(ADJACENT, metadata)
    sendFrom(dns, CLIENT)
    expect(listAnswers(dns, { name })).toBe(SINGLES)
  })

  test('a CNAME leads to an answer with a spare', () => {
    const dns = createFixture(ADJACENT)
    dns.loadZone('example.', '@ 60 SOA ns admin 1 1 1 1 1\n@ NS ns\nwww CNAME web.nacos.\n')
    sendFrom(dns, CLIENT)
    expect(listAnswers(dns, { name: 'www.example' })).toBe(PAIRS)
  })
})

describe('which address is the spare', () => {
  const halves = { 'dns.split': 'version=v2:50' }

  test.each([
    ['one of equal weight', [at('10.0.0.10', { weight: 3 }), ...ADJACENT], {}, `10 ${PAIRS}`],
    [
      'one with an equally long prefix',
      ['10.0.0.30', '10.0.0.130', '10.0.0.200'],
      {},
      '130+200 30',
    ],
    ["any outside the client's /16", ['9.0.0.1', '10.0.0.2', '192.168.0.3'], {}, '1+3 2'],
    [
      'one of the same part, although all shares are equal',
      ['10.0.0.10', canary('10.0.0.11'), '10.0.0.12', canary('10.0.0.13')],
      halves,
      '10+12 11+13',
    ],
    [
      'one of the same part, despite answers = all',
      ['10.0.0.10', '10.0.0.12', canary('10.0.0.13')],
      { ...halves, 'dns.answers': 'all' },
      '10+12 13',
    ],
    [
      'no instance that is out of traffic',
      [
        '10.0.0.8',
        at('10.0.0.9', { healthy: false }),
        at('10.0.0.10', { enabled: false }),
        at('10.0.0.11', { weight: 0 }),
        at('10.0.0.12', { metadata: { 'dns.standby': 'true' } }),
        canary('10.0.0.13'),
      ],
      { 'dns.split': 'version=v2:0' },
      '8',
    ],
  ])('%s', (_, instances, metadata, answers) => {
    const dns = createFixture(instances, metadata)
    sendFrom(dns, CLIENT)
    expect(listAnswers(dns)).toBe(answers)
  })

  test('a forged subnet changes neither the locality nor the view', () => {
    const west = { octets: Uint8Array.of(10, 0, 1, 0), bits: 24 }
    const localities = [
      { octets: Uint8Array.of(10, 0, 0, 0), bits: 24, cluster: 'east' },
      { ...west, cluster: 'west' },
    ]
    const instances = [
      ...ADJACENT.map((ip) => at(ip, { cluster: 'east' })),
      at('10.0.1.14', { cluster: 'west' }),
    ]
    const visibility = { views: [{ networks: [west] }] }
    const dns = createFixture(instances, { 'dns.locality': 'only' }, { localities, visibility })
    sendFrom(dns, CLIENT)
    expect(listAnswers(dns, { how: subnet('10.0.1.21') })).toBe(PAIRS)
    expect(dns.responder.views.find()).toEqual([])
  })

  test.each([4, 16])('it is any address that ties with the drawn one: %i octets', (length) => {
    const rng = new SeededRng(length)
    const pick = (all: readonly number[]) => all[rng.u32() % all.length] ?? 0
    const drawAddress = () => {
      const [net, part, host] = [pick([0, 1, 1, 1, 2]), pick([0, 0, 7]), 1 + (rng.u32() % 40)]
      return length === 4 ? `10.${net}.${part}.${host}` : `fd00:${net}:0:${part}:0:0:0:${host}`
    }
    for (let layout = 0; layout < 40; layout++) {
      const addresses = new Set(Array.from({ length: 2 + (layout % 9) }, drawAddress))
      // The first weight differs, so that no answer has up to eight addresses.
      const instances = [...addresses].map((ip, i) =>
        at(ip, { weight: i === 0 ? 5 : pick([1, 2]) }),
      )
      const client = drawAddress()
      const keyOf = ({ ip, weight }: Instance) => `${weight} ${rankOf(ip, client)}`
      const expected = instances.flatMap((first) => {
        const ties = instances.filter((other) => other !== first && keyOf(other) === keyOf(first))
        return ties.length === 0 ? [first.ip] : ties.map(({ ip }) => `${first.ip} ${ip}`)
      })
      const dns = createFixture(instances)
      sendFrom(dns, client)
      const type = length === 4 ? 'A' : 'AAAA'
      const answers = new Set(Array.from({ length: 800 }, () => dns.lookup('web.nacos', type)))
      expect([...answers].toSorted()).toEqual(expected.toSorted())
      const kinds = new Set(expected.map((answer) => (answer.includes(' ') ? 'yes' : 'none_alike')))
      const outcome = kinds.size === 2 ? 'sometimes' : [...kinds][0]
      if (instances.length > 1) expect(readWhy(dns, type)).toContain(`spare=${outcome}`)
    }
  })
})

/** Returns the length of the common prefix, but 0 for an IPv4 address outside the client's /16. */
function rankOf(address: string, client: string) {
  const octets = octetsOf(address)
  let bits = octets.length * 8
  while (!hasPrefix(octets, octetsOf(client), bits)) bits--
  return octets.length === 4 && bits < 16 ? 0 : bits
}

test.each([
  [CLIENT, ADJACENT, 'yes', 2],
  [CLIENT, ['10.0.0.30', '10.0.0.130'], 'none_alike', 1],
  [NAME_SERVER, ADJACENT, 'resolver', 1],
  ['fd00::21', ADJACENT, 'unknown_address', 1],
  [FAR_FORWARDER, ADJACENT, undefined, 3],
])('the explanation for %s and %j says %s', (client, instances, spare, size) => {
  const dns = createFixture(instances)
  const explainer = new Explainer(dns.memory, dns.settings, new SeededRng(1))
  const explanation = explainer.explain({ name: 'web.nacos', type: 'A', client, isTcp: false })
  expect(explanation.selection?.spare).toBe(spare)
  expect([...explanation.instances].filter(({ isIncluded }) => isIncluded)).toHaveLength(size)
})
