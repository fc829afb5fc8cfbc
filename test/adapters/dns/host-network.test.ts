import { expect, test, vi } from 'vitest'
import { HostNetwork } from '../../../src/adapters/dns/host-network.ts'
import {
  parseIPv6Addresses,
  parseHostRoutes,
  parseOnLinkRoutes,
} from '../../../src/adapters/dns/kernel-addresses.ts'

const ETH0 = { address: '100.64.0.1', cidr: '100.64.0.1/24', internal: false }

function createHost(listen: string, routes: readonly string[] = []) {
  const sources = {
    readInterfaceAddresses: vi.fn(() => [ETH0]),
    readKernelAddresses: vi.fn(() => ({
      local: [ETH0.address, ...routes],
      broadcast: ['100.64.0.255'],
    })),
    readOnLinkRoutes: vi.fn((): readonly string[] => []),
  }
  return { ...sources, network: new HostNetwork([listen], sources) }
}

test.each(['0.0.0.0', '127.0.0.1'])('on %s, a network ends only with its address', (listen) => {
  const { network, readInterfaceAddresses, readKernelAddresses } = createHost(listen)
  readInterfaceAddresses.mockReturnValue([])
  expect([network.refresh(), network.interfaces]).toEqual([false, [ETH0]])
  readKernelAddresses.mockImplementation(() => {
    throw Object.assign(new Error('open'), { code: 'EMFILE' })
  })
  expect([network.refresh(), network.interfaces]).toEqual([false, [ETH0]])
  readKernelAddresses.mockReturnValue({ local: [], broadcast: ['100.64.0.255'] })
  expect([network.refresh(), network.interfaces]).toEqual([true, []])
})

test('a local route that replaces an address keeps its listener, but not its network', () => {
  const { network, readInterfaceAddresses, readKernelAddresses } = createHost('0.0.0.0')
  readInterfaceAddresses.mockReturnValue([])
  readKernelAddresses.mockReturnValue({ local: [ETH0.address], broadcast: [] })
  network.refresh()
  expect([network.extraAddresses, network.interfaces]).toEqual([[ETH0.address], []])
})

test('a narrower prefix replaces the former network', () => {
  const { network, readInterfaceAddresses } = createHost('0.0.0.0')
  readInterfaceAddresses.mockReturnValue([{ ...ETH0, cidr: '100.64.0.1/30' }])
  expect([network.refresh(), network.attached]).toEqual([true, ['100.64.0.1/30']])
})

test('a local route adds a listener to a wildcard of its family, but no network', () => {
  const routes = ['192.0.2.5', '127.0.0.53', 'fd00::1']
  const { network } = createHost('0.0.0.0', routes)
  expect([network.extraAddresses, network.interfaces]).toEqual([['192.0.2.5'], [ETH0]])
  expect(createHost(ETH0.address, routes).readKernelAddresses).not.toHaveBeenCalled()
})

test('the listeners for local routes are limited', () => {
  const routes = Array.from({ length: 300 }, (_, i) => `10.96.${i >> 8}.${i & 255}`)
  expect(createHost('0.0.0.0', routes).network.extraAddresses).toHaveLength(256)
})

test('only the local host routes of the table local count', () => {
  const trie = `Id 100:
  |-- 10.0.0.6
     /32 host LOCAL
Local:
  +-- 0.0.0.0/1 2 0 2
     |-- 0.0.0.0
        /0 host LOCAL
     |-- 10.0.0.5
        /32 link UNICAST
        /32 host LOCAL
     |-- 10.0.0.7
        /32 link UNICAST
     |-- 10.0.0.255
        /32 link BROADCAST
`
  expect(parseHostRoutes(trie, 'LOCAL')).toEqual(['10.0.0.5'])
  expect(parseHostRoutes(trie, 'BROADCAST')).toEqual(['10.0.0.255'])
})

test('IPv6 addresses are spelled as by Node, and unusable while tentative, unless optimistic', () => {
  const table = `fd000000000000000000000000000001 02 40 00 80     eth0
fd000000000000000000000000000002 02 40 00 c0     eth0
fd000000000000000000000000000003 02 40 00 44     eth0
`
  expect(parseIPv6Addresses(table)).toEqual({
    usable: ['fd00::1', 'fd00::3'],
    tentative: ['fd00::2'],
  })
})

test('a new on-link route changes the attached networks', () => {
  const { network, readOnLinkRoutes } = createHost('0.0.0.0')
  readOnLinkRoutes.mockReturnValue(['100.64.0.0/20'])
  expect([network.refresh(), network.attached]).toEqual([true, [ETH0.cidr, '100.64.0.0/20']])
})

test('routes with a gateway, and those that drop packets, are not on-link', () => {
  const v4 = [
    'Iface\tDestination\tGateway \tFlags\tRefCnt\tUse\tMetric\tMask\t\tMTU\tWindow\tIRTT',
    'eth0\t007100CB\t00000000\t0001\t0\t0\t0\t00FFFFFF\t0\t0\t0',
    'eth0\t0000010A\t017100CB\t0003\t0\t0\t0\t0000FFFF\t0\t0\t0',
    '*\t0000020A\t00000000\t0001\t0\t0\t0\t0000FFFF\t0\t0\t0\n',
  ]
  const none = '0'.repeat(32)
  const v6 = [
    ['20010db80001', '00000001 eth0'],
    ['20010db80002', '00000003 eth0'],
    ['20010db80003', '00200200 lo'],
  ].map(([net = '', end]) => `${net.padEnd(32, '0')} 40 ${none} 00 ${none} 00000400 1 0 ${end}`)
  expect(parseOnLinkRoutes(v4.join('\n'), v6.join('\n'))).toEqual([
    '203.0.113.0/24',
    '2001:db8:1::/64',
  ])
})
