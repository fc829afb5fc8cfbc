import { expect, test } from 'vitest'
import type { LocalityMode } from '../../../../src/core/registry/policy-keys.ts'
import { ref } from '../../registry/build.ts'
import { at, DnsFixture } from '../answer/fixture.ts'

const EAST = { octets: Uint8Array.of(10, 1, 0, 0), bits: 16, cluster: 'east' }

/** Each word is an instance: its cluster, with `+v2` for a canary and `+dead` if it is unhealthy. */
function createFixture(mode: LocalityMode, words: string, protectThreshold = 0): DnsFixture {
  const dns = new DnsFixture({ table: { locality: mode }, responder: { localities: [EAST] } })
  const instances = words.split(' ').map((word, i) => {
    const [cluster = '', ...marks] = word.split('+')
    const metadata = { v: marks.includes('v2') ? '2' : '1' }
    return at(`172.16.0.${i + 1}`, { cluster, metadata, healthy: !marks.includes('dead') })
  })
  const metadata = new Map(words.includes('v2') ? [['dns.split', 'v=2:10']] : [])
  dns.put(ref('orders'), instances, { metadata, protectThreshold })
  dns.responder.client.setV4(0x0a01_0001)
  return dns
}

/** Returns `PRIORITY/PERCENT` for each SRV record, with its percentage within that priority. */
function describeShares(dns: DnsFixture): string {
  const records = dns
    .query('orders.nacos', 'SRV')
    .answers.map(({ data }) => data.split(' '))
    .toSorted((a, b) => String(a[3]).localeCompare(String(b[3])))
  const totalOf = (priority?: string): number =>
    records.reduce((sum, record) => sum + (record[0] === priority ? Number(record[1]) : 0), 0)
  return records
    .map(
      ([priority, weight]) =>
        `${priority}/${Math.round((100 * Number(weight)) / totalOf(priority))}`,
    )
    .join(' ')
}

test.each<[LocalityMode, string, number, string]>([
  ['prefer', 'east+v2 east west west', 0, '0/10 0/90 10/50 10/50'],
  ['prefer', 'east east west+v2 west', 0, '0/50 0/50 10/10 10/90'],
  ['prefer', 'east+v2 east west+v2 west north', 0, '0/10 0/90 10/10 10/45 10/45'],
  ['prefer', 'east+v2 west', 0, '0/100 10/100'],
  // Only the whole service is at its protect threshold.
  ['prefer', 'east east east+dead west+dead', 0.5, '0/50 0/50 10/50 10/50'],
  // The site keeps 70% of the queries, and all instances share the rest.
  ['spill', 'east east+dead west west', 0, '0/80 0/10 0/10'],
  ['spill', 'east east west', 0, '0/50 0/50 10/100'],
  ['spill', 'east+v2 east east+dead east+dead west west', 0, '0/10 0/72 0/9 0/9'],
])('%s with %s and the threshold %d gives %s', (mode, words, threshold, shares) => {
  const dns = createFixture(mode, words, threshold)
  for (let i = 0; i < 20; i++) expect(describeShares(dns)).toBe(shares)
})

test('a single SRV record is the canary as often as the split says', () => {
  const dns = createFixture('prefer', `east+v2 east${' west'.repeat(8)}`)
  const answers = Array.from({ length: 2_000 }, () => dns.lookup('_one.orders.nacos', 'SRV'))
  const share = answers.filter((data) => data.includes('172-16-0-1.')).length / answers.length
  expect(Math.abs(share - 0.1)).toBeLessThan(0.02)
})
