import { expect, test } from 'vitest'
import { HostReachability } from '../../../src/core/health/host-reachability.ts'
import { parseHost } from '../../../src/core/registry/ids.ts'

const HOSTS = Array.from({ length: 10 }, (_, n) => parseHost(`10.0.0.${n}`))

function reachOf(hosts: typeof HOSTS): HostReachability {
  const reach = new HostReachability()
  for (const host of hosts) reach.addInstance(host)
  return reach
}

test.each([
  [10, 4, false],
  [10, 5, true],
  [4, 3, true],
  // The hosts are down. Two hosts failing together is more likely than a partition.
  [2, 2, false],
])('of %i hosts %i are unreachable: isolated %s', (count, silent, isCutOff) => {
  const reach = reachOf(HOSTS.slice(0, count))
  for (const host of HOSTS.slice(0, silent)) reach.recordResult(host, true, 0)
  expect(reach.isIsolated).toBe(isCutOff)
})

const LAN = Array.from({ length: 100 }, (_, n) => parseHost(`2001:db8::${n.toString(16)}`))

test.each([
  ['do not outvote ten hosts elsewhere', [...HOSTS, ...LAN], false],
  ['mean that the checker is isolated if there are no others', LAN, true],
])('a hundred unreachable addresses of one IPv6 network %s', (_what, hosts, isCutOff) => {
  const reach = reachOf(hosts)
  for (const host of LAN) reach.recordResult(host, true, 0)
  expect(reach.isIsolated).toBe(isCutOff)
  for (const host of LAN) reach.removeInstance(host)
  expect(reach.counts).toEqual({ hosts: hosts.length - LAN.length, silent: 0 })
})

test('isolation ends ten seconds after enough hosts respond', () => {
  const reach = reachOf(HOSTS)
  const transitions = HOSTS.slice(0, 5).map((host) => reach.recordResult(host, true, 0))
  expect(transitions.at(-1)).toBe('cut_off')
  expect(HOSTS.map((host) => reach.recordResult(host, false, 9_999))).not.toContain('back')
  expect(reach.recordResult(HOSTS[0] ?? parseHost('a'), false, 20_000)).toBe('back')
})

test('isolation ends when no hosts are left to probe', () => {
  const reach = reachOf(HOSTS)
  for (const host of HOSTS) reach.recordResult(host, true, 0)
  for (const host of HOSTS) reach.removeInstance(host)
  expect(reach.isIsolated).toBe(false)
})
