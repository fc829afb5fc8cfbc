import { expect, test } from 'vitest'
import { MemoryStore } from '../memory-store.ts'
import { Site } from './site.ts'

const SMALL = { recordsMax: 200_000, isUnlocked: false, memory: { serverBytes: 0, heapBytes: 0 } }
const linesOf = (count: number, line: (n: number) => string): string =>
  Array.from({ length: count }, (_, n) => line(n + 1)).join('\n')
const addressOf = (n: number): string => `10.0.${n >> 8}.${n & 255}`
const SPARSE_V6 = linesOf(1_600, (n) => `fd00:${n}::1 h${n}`)

test('PTRs, short names and their ancestors count toward the memory of an import', async () => {
  const site = await Site.start({ records: SMALL })
  const plain = linesOf(5_000, (n) => `h${n} A ${addressOf(n)}`)
  expect((await site.import(plain, { domain: 'lan.', isDryRun: true })).counts.added).toBe(5_000)
  for (const text of [linesOf(5_000, (n) => `${addressOf(n)} h${n}`), SPARSE_V6])
    await expect(site.import(text, { domain: 'lan.' })).rejects.toThrow('server.memory')
  expect(site.records.store.tree.recordCount).toBe(0)
})

test('a server that holds more than it could import keeps it, and accepts changes', async () => {
  const store = new MemoryStore()
  await (await Site.start({ store })).import(SPARSE_V6, { domain: 'lan.' })
  const site = await Site.start({ store, records: SMALL })
  await expect(site.import(SPARSE_V6, { domain: 'more.' })).rejects.toThrow('server.memory')
  await site.run('add other.lan 10.0.0.1')
  await site.import('new.lan. A 10.0.0.2')
  expect(site.dns.lookup('new.lan')).toBe('10.0.0.2')
  expect(site.records.store.tree.recordCount).toBe(1_602)
})

test('a low server.memory on a large host refuses no import of moderate size', async () => {
  const memory = { serverBytes: 64 << 20, memoryBytes: 2 ** 32 }
  const site = await Site.start({ records: { ...SMALL, memory } })
  expect((await site.import(SPARSE_V6, { isDryRun: true })).counts.added).toBe(1_600)
})

test('the lines that a Route 53 list expands to count too', async () => {
  const set = { Name: 'x'.repeat(50_000), ResourceRecords: Array.from({ length: 500 }, () => ({})) }
  const site = await Site.start({ records: SMALL })
  await expect(site.import(JSON.stringify({ ResourceRecordSets: [set] }))).rejects.toThrow(
    'server.memory',
  )
})
