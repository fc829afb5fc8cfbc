import { describe, expect, test } from 'vitest'
import { ForwardCache } from '../../../../src/core/dns/forward/cache.ts'
import { EntryBuilder, type CacheEntry } from '../../../../src/core/dns/forward/cache-entry.ts'
import { FailureCache } from '../../../../src/core/dns/forward/failure-cache.ts'
import type { ForwardQuestion } from '../../../../src/core/dns/forward/question.ts'
import { parseName } from '../../../../src/core/dns/name.ts'

function question(name: string, more: Partial<ForwardQuestion> = {}): ForwardQuestion {
  return { name: parseName(name), type: 1, isDnssec: false, isCheckingDisabled: false, ...more }
}

/** Returns a cache entry with one record of `bytes` data bytes. */
function entry(bytes = 4, ttl = 300, rcode = 0): CacheEntry {
  const builder = new EntryBuilder()
  const data = new Uint8Array(bytes)
  builder.addAnswer({ owner: new Uint8Array(1), type: 16, class: 1, ttl, data }, 0, 0)
  const built = builder.build({ rcode, isAuthentic: false, isUnfinished: false, ttl })
  if (built === undefined) throw new Error('too large')
  return built
}

describe('the cache', () => {
  test('stays within its byte limit by evicting the least recently used entry', () => {
    const cache = new ForwardCache({ bytesMax: 100_000, staleMs: 0 })
    for (let i = 0; i < 1_000; i++) {
      cache.put(question(`n${i}.example.`), entry(500), 0)
      // A frequently used entry is not evicted.
      expect(cache.find(question('n0.example.'), 0)).toBeDefined()
      expect(cache.bytes).toBeLessThanOrEqual(100_000)
    }
    expect(cache.size).toBeGreaterThan(50)
    expect(cache.evictions).toBe(1_000 - cache.size)
    expect(cache.find(question('n1.example.'), 0)).toBeUndefined()
    expect(cache.find(question('n999.example.'), 0)).toBeDefined()
  })

  test('does not count replaced or expired entries', () => {
    const cache = new ForwardCache({ bytesMax: 100_000, staleMs: 1_000 })
    for (let i = 0; i < 100; i++) cache.put(question('a.example.'), entry(100 + i), 0)
    expect(cache.size).toBe(1)
    expect(cache.find(question('a.example.'), 300_999)).toBeDefined()
    expect(cache.find(question('a.example.'), 301_000)).toBeUndefined()
    expect([cache.size, cache.bytes]).toEqual([0, 0])
  })

  test('rejects an entry larger than the cache', () => {
    const cache = new ForwardCache({ bytesMax: 1_000, staleMs: 0 })
    cache.put(question('a.example.'), entry(600), 0)
    expect(cache.size).toBe(0)
  })

  test('keys entries by name, type, DO and CD', () => {
    const cache = new ForwardCache({ bytesMax: 100_000, staleMs: 0 })
    const questions = [
      question('a.example.'),
      question('a.example.', { type: 28 }),
      question('a.example.', { isDnssec: true }),
      question('a.example.', { isCheckingDisabled: true }),
      question('b.example.'),
      question('a\\000.example.'),
    ]
    for (const entryKey of questions) cache.put(entryKey, entry(), 0)
    expect(cache.size).toBe(questions.length)
  })

  test('an answer larger than a message cannot be built', () => {
    const builder = new EntryBuilder()
    const data = new Uint8Array(40_000)
    const record = { owner: new Uint8Array(1), type: 16, class: 1, ttl: 1, data }
    builder.addAnswer(record, 0, 0)
    builder.addAnswer(record, 0, 0)
    const facts = { rcode: 0, isAuthentic: false, isUnfinished: false, ttl: 1 }
    expect(builder.build(facts)).toBeUndefined()
  })
})

// RFC 9520 §3.2 requires one second to five minutes. Cairn caps it at five seconds.
test('repeated failures are cached with exponential backoff', () => {
  const failures = new FailureCache()
  const failed = question('a.example.')
  const durations: number[] = []
  let now = 0
  for (let i = 0; i < 5; i++) {
    failures.record(failed, now)
    const since = now
    while (failures.has(failed, now)) now += 100
    durations.push(now - since)
  }
  expect(durations).toEqual([1_000, 2_000, 4_000, 5_000, 5_000])
  failures.record(failed, now + 60_000)
  expect(failures.has(failed, now + 60_999)).toBe(true)
  expect(failures.has(failed, now + 61_000)).toBe(false)
  failures.record(failed, now)
  failures.delete(failed)
  expect(failures.has(failed, now)).toBe(false)
})

test('the failure cache is bounded', () => {
  const failures = new FailureCache()
  for (let i = 0; i < 10_001; i++) failures.record(question(`n${i}.example.`), 0)
  expect(failures.has(question('n0.example.'), 0)).toBe(false)
  expect(failures.has(question('n1.example.'), 0)).toBe(true)
})
