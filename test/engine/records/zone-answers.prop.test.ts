import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { parseName } from '../../../src/core/dns/name.ts'
import { readZone } from '../../../src/core/dns/zone-file/read-zone.ts'
import { CairnError } from '../../../src/kernel/errors.ts'
import { DnsFixture, query } from '../../core/dns/answer/fixture.ts'
import { PathComparator } from '../../core/dns/answer/path-comparator.ts'
import { runCount, seedCount } from '../../support/long.ts'
import { Site } from './site.ts'

const APEX = parseName('lan.')
const OWNERS = ['', 'a.', 'b.', '*.', 'a.a.', '*.a.', 'b.a.', 'a.b.a.', '*.b.a.', 'a.b.']
const ASKED = [...OWNERS, 'x.', 'x.a.', 'x.x.a.', 'x.b.a.', 'x.a.b.a.', 'x.b.', 'x.*.']
const TYPES = ['A', 'CNAME', 'NS', 'MX', 'DS', 'SOA'] as const

const owner = fc.constantFrom(...OWNERS).map((prefix) => `${prefix}lan`)
const target = fc.constantFrom('a.lan', 'b.a.lan', 'a.b.a.lan', 'x.a.lan', 'outside.example')
const data = fc.oneof(
  fc.constantFrom('A 10.0.0.1', 'A 10.0.0.2'),
  fc
    .tuple(fc.constantFrom('CNAME', 'CNAME', 'NS', 'NS', 'MX 1', 'DNAME'), target)
    .map((words) => words.join(' ')),
)
const change = fc.oneof(
  { weight: 5, arbitrary: fc.tuple(fc.constantFrom('add', 'add', 'set', 'delete'), owner, data) },
  { weight: 2, arbitrary: fc.tuple(fc.constant('delete'), owner) },
  // The zone is deleted and added again, which releases and adopts its records.
  { weight: 1, arbitrary: fc.constant(['renew']) },
)

function keysOf(records: readonly unknown[]): readonly string[] {
  return records.map((record) => JSON.stringify(record)).toSorted()
}

async function apply(site: Site, line: string): Promise<void> {
  if (line === 'renew') {
    await site.removeZone('lan.', true)
    await site.addZone('lan.')
    return
  }
  const [before, serial] = [await site.export('lan.'), site.serialOf('lan.')]
  await site.run(line).catch((error: unknown) => {
    if (!(error instanceof CairnError)) throw error
  })
  expect(site.serialOf('lan.') !== serial).toBe((await site.export('lan.')) !== before)
}

test('after each random change, a stored zone answers like its export served as a file', async () => {
  const property = fc.property(
    fc.array(change, { minLength: 10, maxLength: 30 }),
    async (changes) => {
      const site = await Site.start({ dns: new DnsFixture({ bytes: 1 << 20 }) })
      const file = new DnsFixture({ bytes: 1 << 20 })
      const paths = new PathComparator(site.dns.memory, site.dns.settings)
      const namesAtStart = site.dns.table.nameCount
      await site.addZone('lan.')
      for (const words of changes) {
        await apply(site, words.join(' '))
        const text = await site.export('lan.')
        file.loadZone('lan.', text)
        for (const prefix of ASKED) {
          for (const type of TYPES) {
            const packet = query(`${prefix}lan`, type)
            const [ours, theirs] = [site.dns, file].map((dns) => dns.respond(packet)?.toHex())
            if (ours !== theirs)
              expect(site.dns.query(`${prefix}lan`, type), text).toEqual(
                file.query(`${prefix}lan`, type),
              )
            if (type === 'A') paths.compare(packet)
          }
        }
        expect(keysOf(site.transfer('lan.'))).toEqual(
          keysOf(readZone(text, 'export', APEX).records),
        )
      }
      await site.removeZone('lan.')
      expect([site.dns.table.nameCount, site.records.store.tree.length]).toEqual([namesAtStart, 0])
    },
  )
  await fc.assert(property, { numRuns: runCount(seedCount(100, 30), 4) })
})
