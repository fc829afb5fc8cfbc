import { describe, expect, test } from 'vitest'
import type {
  Ask,
  DnsAnswer,
  DnsRecord,
} from '../../../src/app/cli/service-watch/dns-connection.ts'
import { HostAddresses } from '../../../src/app/cli/service-watch/host-addresses.ts'
import { readList } from '../../../src/app/cli/service-watch/read-list.ts'
import { toSmallWeights } from '../../../src/app/cli/service-watch/small-weights.ts'
import { parseWatchCommand } from '../../../src/app/cli/services/watch-usage.ts'

test.each([
  ['45000 5000', '9 1'],
  ['15000 15000 15000 5000', '3 3 3 1'],
  ['1 1', '1 1'],
  ['30000 20000', '3 2'],
  ['49500 500', '98 1'],
  ['65535 1', '1000 1'],
])('the weights %s become %s', (weights, small) => {
  expect(toSmallWeights(weights.split(' ').map(Number)).join(' ')).toBe(small)
})

test.each(['../etc/passwd', '.hidden', 'a b', 'a;b', ''])('%j cannot name a file', (name) => {
  expect(parseWatchCommand([name], new Map([['to', '/tmp']]))).toContain('is not a DNS name')
})

const record = (data: string, more: Partial<DnsRecord> = {}): DnsRecord => {
  return { name: '', ttl: 0, data, priority: 0, weight: 1, port: 80, ...more }
}

describe('a list', () => {
  const ADDRESSES: Record<string, string[]> = {
    'A two.test': ['10.0.0.2', '10.0.0.1'],
    'AAAA two.test': ['fd00::1'],
    'AAAA six.test': ['FD00:0::6'],
    'A web.nacos': ['10.0.1.1'],
    'A 10-0-1-1.nacos': ['10.0.1.1'],
    'A 10-0-1-2.nacos': ['10.0.1.2'],
    'A apex.test': ['10.0.1.2'],
    'ALIAS apex.test': ['web.nacos'],
    'A mail.test': ['10.0.0.25'],
    'A 10-0-1-3.nacos': ['10.0.1.3'],
    'A one.test': ['10.0.0.3'],
    'A evil.test': ['10.0.0.9; include /etc/shadow'],
  }

  const SRV_RECORDS: Record<string, DnsRecord[]> = {
    'web.nacos': [record('10-0-1-1.nacos', { weight: 3, port: 1 }), record('10-0-1-2.nacos')],
    'mail.test': [record('one.test')],
    'loop.nacos': [record('loop.nacos'), record('one.test')],
  }

  async function read(...targets: DnsRecord[]): Promise<string[]> {
    const ask: Ask = async (name, type) => {
      const found = ADDRESSES[`${type} ${name}`] ?? []
      const srvs = name === 'orders.nacos' ? targets : (SRV_RECORDS[name] ?? [])
      const records = type === 'SRV' ? srvs : found.map((address) => record(address))
      return { records, addresses: [], isUnknown: false, isAuthoritative: true }
    }
    const list = await readList('orders.nacos', ask, new HostAddresses())
    if ('problem' in list) return [list.problem]
    return [...list.upstreams.map((each) => Object.values(each).join(' ')), ...list.warnings]
  }

  test("is sorted, prefers IPv4, and divides a host's weight among its addresses", async () => {
    expect(await read(record('six.test'), record('two.test'))).toEqual([
      '10.0.0.1 80 1',
      '10.0.0.2 80 1',
      'fd00::6 80 2',
    ])
  })

  test.each(['web.nacos', 'apex.test'])(
    'has the weights of the service behind %s',
    async (host) => {
      expect(await read(record(host), record('10-0-1-3.nacos'))).toEqual([
        '10.0.1.1 80 3',
        '10.0.1.2 80 1',
        '10.0.1.3 80 4',
      ])
    },
  )

  test("ignores a host's SRV records if they lead to other machines", async () => {
    expect(await read(record('mail.test'))).toEqual(['10.0.0.25 80 1'])
  })

  test('ends at a service that is its own host', async () => {
    expect(await read(record('loop.nacos'))).toEqual(['10.0.0.3 80 1'])
  })

  test('has only the best priority, and no port 0', async () => {
    const others = [record('two.test', { priority: 20 }), record('six.test', { port: 0 })]
    expect(await read(record('one.test', { priority: 10 }), ...others)).toEqual(['10.0.0.3 80 1'])
  })

  test('leaves out and reports what is no host or no address', async () => {
    const targets = ['one.test', 'gone.test', 'evil.test', 'a;\nb'].map((name) => record(name))
    const [first, ...warnings] = await read(...targets)
    expect(first).toBe('10.0.0.3 80 1')
    expect(warnings.toSorted()).toEqual(
      ['"a;\\nb"', '"evil.test"', '"gone.test"'].map(
        (host) => `the host ${host} of orders.nacos does not exist, and is left out`,
      ),
    )
  })
})

describe('a denial', () => {
  const NOT_FOUND = Object.assign(new Error('not found'), { code: 'ENOTFOUND' })
  const DENIAL = { records: [], addresses: [], isUnknown: true, isAuthoritative: false }

  test.each<[string, Partial<DnsAnswer>, string[]]>([
    ['with authority removes', { isAuthoritative: true }, []],
    ["from upstream and from the host's resolver keeps", {}, ['10.0.0.1']],
    [
      "of a CNAME's outside target keeps",
      { isAuthoritative: true, canonicalName: 'out.test' },
      ['10.0.0.1'],
    ],
  ])('%s the addresses of a host', async (_case, denial, addresses) => {
    const hosts = new HostAddresses(() => Promise.reject(NOT_FOUND))
    await hosts.find('app.test', async () => ({
      ...DENIAL,
      isUnknown: false,
      records: [record('10.0.0.1')],
    }))
    const ask: Ask = async (name) => (name === 'app.test' ? { ...DENIAL, ...denial } : DENIAL)
    expect([...((await hosts.find('app.test', ask))?.keys() ?? ['unknown'])]).toEqual(addresses)
  })

  test('of a watched name counts only with authority', async () => {
    const list = await readList('orders.nacos', async () => DENIAL, new HostAddresses())
    expect(list).toEqual({ problem: 'a server without authority denies the name' })
  })
})
