import { describe, expect, test } from 'vitest'
import { ForwardCache } from '../../../../src/core/dns/forward/cache.ts'
import type { CacheEntry } from '../../../../src/core/dns/forward/cache-entry.ts'
import { buildLocalEntry } from '../../../../src/core/dns/forward/entry-draft.ts'
import { FailureCache } from '../../../../src/core/dns/forward/failure-cache.ts'
import type { ForwardQuestion } from '../../../../src/core/dns/forward/question.ts'
import { parseName } from '../../../../src/core/dns/name.ts'

function question(name: string, more: Partial<ForwardQuestion> = {}): ForwardQuestion {
  return { name: parseName(name), type: 1, isDnssec: false, isCheckingDisabled: false, ...more }
}

/** Returns a cache entry with one record of `bytes` data bytes. */
function entry({ name }: ForwardQuestion, bytes = 4): CacheEntry {
  const built = buildLocalEntry(name, { rcode: 0, type: 16, ttl: 300, data: new Uint8Array(bytes) })
  if (built === undefined) throw new Error('too large')
  return built
}

function put(cache: ForwardCache, asked: ForwardQuestion, bytes?: number): void {
  cache.put(asked, entry(asked, bytes), 0)
}

function openCache(bytesMax: number, staleMs = 0): ForwardCache {
  return new ForwardCache({ bytesMax, staleMs, hashKeys: [1, 2] })
}

describe('the cache', () => {
  test('stays within its byte limit by evicting entries that are not used', () => {
    const cache = openCache(100_000)
    for (let i = 0; i < 1_000; i++) {
      put(cache, question(`n${i}.example.`), 500)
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
    const cache = openCache(100_000, 1_000)
    for (let i = 0; i < 100; i++) put(cache, question('a.example.'), 100 + i)
    expect(cache.size).toBe(1)
    expect(cache.find(question('a.example.'), 300_999)).toBeDefined()
    expect(cache.find(question('a.example.'), 301_000)).toBeUndefined()
    expect([cache.size, cache.bytes]).toEqual([0, 0])
  })

  test('rejects an entry larger than the cache', () => {
    const cache = openCache(1_000)
    put(cache, question('a.example.'), 950)
    expect(cache.size).toBe(0)
  })

  test('keys entries by name, type, DO and CD', () => {
    const cache = openCache(100_000)
    const questions = [
      question('a.example.'),
      question('a.example.', { type: 28 }),
      question('a.example.', { isDnssec: true }),
      question('a.example.', { isCheckingDisabled: true }),
      question('a.example.', { isParentSide: true }),
      question('b.example.'),
      question('a\\000.example.'),
    ]
    for (const entryKey of questions) put(cache, entryKey)
    expect(cache.size).toBe(questions.length)
  })

  test('evicts nothing while replaced entries have left enough room', () => {
    const cache = openCache(10_000)
    put(cache, question('rare.example.'))
    for (let i = 0; i < 1_000; i++) put(cache, question('a.example.'), 8 * (i % 50))
    expect([cache.size, cache.evictions]).toEqual([2, 0])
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

test('the end of a countdown stays as an expired answer, but a lasting TTL of 0 is not kept', () => {
  const cache = openCache(100_000, 60_000)
  const asked = question('busy.example.')
  const last = entry(asked).copy({ ttl: 0 })
  put(cache, asked)
  for (const now of [299_500, 340_000]) cache.put(asked, last, now)
  expect(cache.find(asked, 350_000)?.isUsable(350_000)).toBe(false)
  expect(cache.find(asked, 360_000)).toBeUndefined()
  cache.put(asked, last, 360_000)
  expect(cache.size).toBe(0)
})
