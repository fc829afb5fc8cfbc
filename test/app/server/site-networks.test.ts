import { expect, test } from 'vitest'
import { attachedNets } from '../../../src/adapters/dns/local-addresses.ts'
import { findSiteNetworks } from '../../../src/app/server/dns/site-networks.ts'
import { AddressSet } from '../../../src/core/dns/message/address-set.ts'
import { INTERNAL_NETWORKS } from '../../../src/core/dns/message/private-networks.ts'

const DEFAULTS = { recursionAllow: [...INTERNAL_NETWORKS, 'attached'], rrlExempt: ['nearby'] }
/** A host in a public /24, with an address from DHCPv6, and a VPN that routes everything. */
const ATTACHED = attachedNets(
  [
    { address: '203.0.113.5', cidr: '203.0.113.5/24', internal: false },
    { address: '2001:db8:1::10', cidr: '2001:db8:1::10/128', internal: false },
    { address: '10.8.0.2', cidr: '10.8.0.2/32', internal: false },
  ],
  ['0.0.0.0/1', '128.0.0.0/1', '2000::/3', '2001:db8:1::/64', '198.51.100.0/24'],
)

/** Names what a client may do: see services, use forwarding, and exceed the rate limit. */
function decide(client: string, settings: Partial<typeof DEFAULTS>): string {
  const site = findSiteNetworks({ ...DEFAULTS, ...settings }, ATTACHED)
  const lists = { see: site.nearby, forward: site.mayForward, exceed: site.rateExempt }
  return Object.entries(lists)
    .filter(([, networks]) => new AddressSet(networks).hasAddress(client))
    .map(([right]) => right)
    .join(' ')
}

const ALL = 'see forward exceed'
const WITHOUT_ATTACHED = { recursionAllow: ['10.0.0.0/8'] }

test.each<[string, string, Partial<typeof DEFAULTS>, string]>([
  ['loopback', '127.0.0.1', {}, ALL],
  ['a private address', '192.168.1.7', {}, ALL],
  ['a shared address', '100.64.1.7', {}, ALL],
  ['a link-local address', 'fe80::7', {}, ALL],
  ['a unique local address', 'fd00::7', {}, ALL],
  ['an attached public network', '203.0.113.7', {}, ALL],
  ['the link of an address from DHCPv6', '2001:db8:1::20', {}, ALL],
  ['an on-link route without an address of the host', '198.51.100.7', {}, ''],
  ["a VPN's lower half of the Internet", '8.8.8.8', {}, ''],
  ["a VPN's upper half of the Internet", '192.0.2.7', {}, ''],
  ["a VPN's IPv6 route", '2001:db8:2::7', {}, ''],
  ['an attached network that the settings omit', '203.0.113.7', WITHOUT_ATTACHED, ''],
  ['a private network that they omit', '192.168.1.7', WITHOUT_ATTACHED, 'see exceed'],
  ['a listed network', '192.0.2.7', { recursionAllow: ['192.0.2.0/24'] }, ALL],
  ['a listed Internet', '192.0.2.7', { recursionAllow: ['0.0.0.0/0'] }, 'see forward'],
  ['a client outside dns.rrl_exempt', '10.0.0.7', { rrlExempt: ['127.0.0.0/8'] }, 'see forward'],
  ['a client only in it', '192.0.2.7', { rrlExempt: ['nearby', '192.0.2.0/24'] }, 'exceed'],
])('%s', (_, client, settings, rights) => {
  expect(decide(client, settings)).toBe(rights)
})
