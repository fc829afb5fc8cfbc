import { expect, test } from 'vitest'
import {
  BASE_END,
  decodeBlockHeader,
  encodeBlockHeader,
  FAIL_OPEN,
  buildBlockHeader,
} from '../../../src/core/history/block.ts'
import { nameFilterOf } from '../../../src/core/history/name-filter.ts'
import { readRecords } from '../../../src/core/history/record-reader.ts'
import { RecordWriter, type RecordHeader } from '../../../src/core/history/record-writer.ts'
import {
  bloomHash,
  buildBloomFilter,
  mightContain,
} from '../../../src/core/history/bloom-filter.ts'
import { INSTANCE_STATUS } from '../../../src/core/routing/instance-status.ts'
import { parseBridgeName, parseHost, parseWeight } from '../../../src/core/registry/ids.ts'
import { millis } from '../../../src/kernel/brand.ts'
import { instance, ref } from '../registry/build.ts'

const AT = 1_795_132_800_123
const HEAD: RecordHeader = { at: AT, kind: 'news', what: 'changed', ...ref('orders') }

test('every field of a change round-trips', () => {
  const writer = new RecordWriter()
  const before = instance(7, { weight: parseWeight(0.5) })
  const after = { ...before, weight: parseWeight(2.25), healthy: false }
  const odd = instance(1, { ip: parseHost('höst-€.example') })
  writer.instance(HEAD, after, before, 'ann')
  writer.instance({ ...HEAD, kind: 'state' }, odd)
  writer.service({ ...HEAD, kind: 'base', ...ref('\u00fcber', 'g', 'n') }, 0.8)
  writer.other({ ...HEAD, what: 'published' }, 'config', 'x'.repeat(1_000))
  const same = { at: AT, weightBefore: undefined, protectThreshold: 0, by: undefined }
  const orders = { namespace: 'public', group: 'DEFAULT_GROUP', name: 'orders' }
  const common = { port: 8080, cluster: 'DEFAULT', isEphemeral: true, since: after.since }
  expect(readRecords(writer.flush())).toEqual([
    {
      ...same,
      ...orders,
      kind: 'news',
      subject: 'instance',
      what: 'changed',
      instance: { ...common, ip: '10.0.0.7', weight: 2.25, standing: INSTANCE_STATUS.SILENT },
      weightBefore: 0.5,
      by: 'ann',
    },
    {
      ...same,
      ...orders,
      kind: 'state',
      subject: 'instance',
      what: 'changed',
      instance: { ...common, ip: odd.ip, weight: 1, standing: INSTANCE_STATUS.HEALTHY },
    },
    {
      ...same,
      kind: 'base',
      subject: 'service',
      what: 'changed',
      namespace: 'n',
      group: 'g',
      name: '\u00fcber',
      instance: undefined,
      protectThreshold: 0.8,
    },
    {
      ...same,
      ...orders,
      kind: 'news',
      subject: 'config',
      what: 'published',
      instance: undefined,
      by: 'x'.repeat(128),
    },
  ])
  expect(writer.size).toBe(0)
})

test('a record stores the operator override and the bridge that imported the instance', () => {
  const writer = new RecordWriter()
  const by = { by: 'ann', at: millis(AT), scope: 'instance', ends: [] } as const
  const set = instance(7, {
    weight: parseWeight(0),
    enabled: false,
    override: { ...by, said: { weight: parseWeight(2.5), enabled: true } },
  })
  writer.instance(HEAD, set)
  const copied = { copiedFrom: parseBridgeName('old'), far: true } as const
  writer.instance(HEAD, instance(8, copied), set, 'bob')
  writer.instance(HEAD, instance(9, { override: { ...by, said: { metadata: [['a', null]] } } }))
  expect(readRecords(writer.flush())).toMatchObject([
    { instance: { override: { by: 'ann', reported: { weight: 2.5, enabled: true } } } },
    { instance: { ...copied, override: undefined }, weightBefore: 0, by: 'bob' },
    { instance: { ip: '10.0.0.9' } },
  ])
})

test('a block header summarizes the contents of the block', () => {
  const writer = new RecordWriter()
  writer.instance(HEAD, instance(1))
  writer.instance({ ...HEAD, at: AT - 5 }, instance(2))
  const server = { ...HEAD, kind: 'base', namespace: '', group: '', name: '' } as const
  const open = buildBlockHeader(writer.flush())
  expect(open).toMatchObject({ from: AT - 5, to: AT, baseEnd: BASE_END.NONE })
  const has = (octets: Uint8Array): boolean => mightContain(open.filter, bloomHash(octets))
  expect(has(nameFilterOf('public', 'DEFAULT_GROUP', 'orders').octets)).toBe(true)
  expect(has(nameFilterOf('public').octets)).toBe(true)
  expect(has(nameFilterOf('public', 'DEFAULT_GROUP', 'billing').octets)).toBe(false)
  writer.other(server, 'member', FAIL_OPEN)
  const end = buildBlockHeader(writer.flush())
  expect(end.baseEnd).toBe(BASE_END.FAIL_OPEN)
  expect(decodeBlockHeader(encodeBlockHeader(end))).toEqual(end)
})

test('the Bloom filter has few false positives', () => {
  const hashes = Array.from({ length: 2_000 }, (_, n) =>
    bloomHash(nameFilterOf('a', 'b', `${n}`).octets),
  )
  const sieve = buildBloomFilter(new Set(hashes.slice(0, 1_000)))
  expect(hashes.slice(0, 1_000).every((hash) => mightContain(sieve, hash))).toBe(true)
  expect(hashes.slice(1_000).filter((hash) => mightContain(sieve, hash)).length).toBeLessThan(40)
})

test('reading stops at bytes that are not records', () => {
  expect(readRecords(new Uint8Array(100))).toEqual([])
  expect(readRecords(new Uint8Array(100).fill(255))).toEqual([])
})
