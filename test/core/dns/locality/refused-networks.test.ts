import { expect, test } from 'vitest'
import {
  limitRefusalReports,
  RefusedNetworks,
} from '../../../../src/core/dns/locality/refused-networks.ts'
import { AddressSet } from '../../../../src/core/dns/message/address-set.ts'
import { DnsClient } from '../../../../src/core/dns/message/client.ts'

const NOBODY = new AddressSet([])

test('a flood causes few reports, and the latest ten networks are listed', () => {
  const refused = new RefusedNetworks()
  let reports = 0
  let now = 0
  const onRefusal = limitRefusalReports(
    (reported) => {
      reports++
      refused.record(reported, now)
    },
    () => now,
  )
  const client = new DnsClient()
  for (let i = 0; i < 200; i++) {
    client.setV4(0xc612_0001 + (i << 8))
    onRefusal(client)
  }
  expect(reports).toBe(16)
  now += 1_000
  client.setV6(Uint8Array.of(0x20, 1, 0x0d, 0xb8, 0, 1, 0, 2, 0, 0, 0, 0, 0, 0, 0, 7))
  onRefusal(client)
  expect(refused.list(NOBODY, now)).toHaveLength(10)
  expect(refused.list(NOBODY, now)).toContain('2001:db8:1:2::/64')
})

test('a network is listed until it is nearby, or has not asked for ten minutes', () => {
  const refused = new RefusedNetworks()
  refused.record({ address: '198.51.100.7', network: '198.51.100.0/24' }, 0)
  expect(refused.list(NOBODY, 599_000)).toEqual(['198.51.100.0/24'])
  expect(refused.list(NOBODY, 600_000)).toEqual([])
  expect(refused.list(new AddressSet(['198.51.100.0/28']), 0)).toEqual([])
})
