import { describe, expect, test } from 'vitest'
import type { Ask, DnsRecord } from '../../../src/app/cli/service-watch/dns-connection.ts'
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
    'A _all.web.nacos': ['10.0.1.1', '10.0.1.2'],
    'A 10-0-1-3.nacos': ['10.0.1.3'],
    'A one.test': ['10.0.0.3'],
    'A evil.test': ['10.0.0.9; include /etc/shadow'],
  }

  async function read(...targets: DnsRecord[]): Promise<string[]> {
    const ask: Ask = async (name, type) => {
      const found = ADDRESSES[`${type} ${name}`] ?? []
      const records = type === 'SRV' ? targets : found.map((address) => record(address))
      return { records, addresses: [], isUnknown: false, isAuthoritative: true }
    }
    const list = await readList('orders.nacos', ask, new HostAddresses('nacos'))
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

  test('has all addresses of a host that is a service itself', async () => {
    expect(await read(record('web.nacos'), record('10-0-1-3.nacos'))).toEqual([
      '10.0.1.1 80 1',
      '10.0.1.2 80 1',
      '10.0.1.3 80 2',
    ])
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
