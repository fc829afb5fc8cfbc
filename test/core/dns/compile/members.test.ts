import { expect, test } from 'vitest'
import type { DnsMember } from '../../../../src/core/dns/compile/members.ts'
import { ref } from '../../registry/build.ts'
import { at, DnsFixture } from '../answer/fixture.ts'

const THREE: readonly DnsMember[] = [
  { host: '10.0.0.1', httpPort: 8_848, isAlive: true },
  { host: 'fd00::2', httpPort: 8_848, isAlive: true },
  { host: '10.0.0.3', httpPort: 18_848, isAlive: false },
]

test('_members lists the live members, and NS lists all members', () => {
  const fixture = new DnsFixture()
  expect(fixture.lookup('_members.nacos')).toBe('NXDOMAIN')
  fixture.table.setMembers(THREE)
  expect(fixture.lookup('_members.nacos')).toBe('10.0.0.1')
  expect(fixture.lookup('_members.nacos', 'AAAA')).toBe('fd00:0:0:0:0:0:0:2')
  expect(fixture.lookup('_members.nacos', 'SRV')).toBe('0 1 8848 ns1.nacos. 0 1 8848 ns2.nacos.')
  expect(fixture.lookup('nacos', 'NS')).toBe('ns1.nacos. ns2.nacos. ns3.nacos.')
  expect(fixture.lookup('ns3.nacos')).toBe('10.0.0.3')
})

test('no service can take the name', () => {
  const fixture = new DnsFixture()
  fixture.table.setMembers(THREE)
  fixture.put(ref('_members'), [at('10.9.9.9')])
  expect(fixture.lookup('_members.nacos')).toBe('10.0.0.1')
  fixture.remove(ref('_members'))
  expect(fixture.lookup('_members.nacos')).toBe('10.0.0.1')
})

test('a member with a host name is listed by it, and a standalone server keeps ns1', () => {
  const fixture = new DnsFixture()
  const before = fixture.lookup('ns1.nacos')
  fixture.table.setMembers([{ host: 'one.example.test', httpPort: 8_848, isAlive: true }])
  expect(fixture.lookup('_members.nacos', 'SRV')).toBe('0 1 8848 one.example.test.')
  expect(fixture.lookup('ns1.nacos')).toBe(before)
})

test('member changes leak no memory', () => {
  const fixture = new DnsFixture()
  fixture.table.setMembers(THREE)
  fixture.table.finishRound(1)
  const { usedBytes } = fixture.table
  for (let i = 0; i < 100; i++) {
    fixture.table.setMembers(THREE)
    fixture.table.finishRound(1)
  }
  // The allocator does not split off a small remainder, so the same blocks vary in size.
  expect(fixture.table.usedBytes).toBeLessThan(usedBytes + 100)
})

test("ns0 has this member's address, or else those of the host", () => {
  const fixture = new DnsFixture()
  fixture.table.setNameServers({ v4: [Uint8Array.of(10, 9, 9, 9)], v6: [] })
  expect(fixture.lookup('ns0.nacos')).toBe('10.9.9.9')
  const self = { httpPort: 8_848, isAlive: true, isSelf: true }
  fixture.table.setMembers([...THREE, { ...self, host: '10.0.0.4' }])
  expect(fixture.lookup('ns0.nacos')).toBe('10.0.0.4')
  fixture.table.setMembers([...THREE, { ...self, host: 'four.example.test' }])
  expect(fixture.lookup('ns0.nacos')).toBe('10.9.9.9')
})

test("ns1 follows the host's addresses, unless it names the first of several members", () => {
  const fixture = new DnsFixture()
  const own = { v4: [Uint8Array.of(10, 0, 0, 3)], v6: [] }
  fixture.table.setNameServers(own)
  expect(fixture.lookup('ns1.nacos')).toBe('10.0.0.3')
  fixture.table.setMembers(THREE)
  fixture.table.setNameServers(own)
  expect(fixture.lookup('ns1.nacos')).toBe('10.0.0.1')
})
