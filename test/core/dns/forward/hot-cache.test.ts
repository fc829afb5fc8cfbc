import { expect, test } from 'vitest'
import { CachedAnswer } from '../../../../src/core/dns/forward/cache.ts'
import { NO_ENTRY } from '../../../../src/core/dns/forward/cache-entry.ts'
import { questionKey } from '../../../../src/core/dns/forward/question.ts'
import { questionTag, HotCache } from '../../../../src/core/dns/forward/hot-cache.ts'
import { parseName } from '../../../../src/core/dns/name.ts'
import { hashName } from '../../../../src/core/dns/table/name-hash.ts'

const NAME = parseName('www.example.')
const A = questionTag(1, false, false)

function keyOf(name: Uint8Array): DataView {
  const key = new Uint8Array(264)
  key.set(name)
  return new DataView(key.buffer)
}

function recorded(): { recent: HotCache; cached: CachedAnswer; hash: number; key: DataView } {
  const key = keyOf(NAME)
  const question = { name: NAME, type: 1, isDnssec: false, isCheckingDisabled: false }
  const cached = new CachedAnswer(questionKey(question), NO_ENTRY, 0, 0)
  const recent = new HotCache(1, 2)
  recent.set(cached, A, key, NAME.length)
  return { recent, cached, hash: hashName(key, 0, NAME.length, 1, 2), key }
}

test('a question is found by its hash', () => {
  const { recent, cached, hash, key } = recorded()
  expect(recent.find(hash, A, key, NAME.length)).toBe(cached)
})

test('another name with the same hash is not found', () => {
  const { recent, hash } = recorded()
  for (const name of ['wwx.example.', 'www.example.org.', 'w.'].map((text) => parseName(text))) {
    expect(recent.find(hash, A, keyOf(name), name.length)).toBeUndefined()
  }
})

test('another type in the same slot is not found', () => {
  const { recent, hash, key } = recorded()
  const slots = 65_536
  for (let mark = A + 1; mark <= A + slots; mark++) {
    expect(recent.find(hash, mark, key, NAME.length)).toBeUndefined()
  }
})

test('two questions share a pair of slots, and a third evicts one', () => {
  const recent = new HotCache(1, 2)
  const key = keyOf(NAME)
  const hash = hashName(key, 0, NAME.length, 1, 2)
  const make = (type: number): CachedAnswer => {
    const question = { name: NAME, type, isDnssec: false, isCheckingDisabled: false }
    return new CachedAnswer(questionKey(question), NO_ENTRY, 0, 0)
  }
  // These types map to the same slots.
  const types = [1, 1 + 16_384, 1 + 32_768]
  const found = (): number =>
    types.filter((type) => recent.find(hash, questionTag(type, false, false), key, NAME.length))
      .length
  for (const [i, type] of types.entries()) {
    recent.set(make(type), questionTag(type, false, false), key, NAME.length)
    expect(found()).toBe(Math.min(i + 1, 2))
  }
  // Recording a question again does not evict the other one in its pair.
  for (const type of [1, 1 + 16_384, 1, 1 + 16_384, 1 + 16_384, 1]) {
    recent.set(make(type), questionTag(type, false, false), key, NAME.length)
  }
  expect(recent.find(hash, questionTag(1, false, false), key, NAME.length)).toBeDefined()
  expect(recent.find(hash, questionTag(1 + 16_384, false, false), key, NAME.length)).toBeDefined()
})

test('an evicted entry is not found', () => {
  const { recent, cached, hash, key } = recorded()
  cached.markEvicted()
  expect(recent.find(hash, A, key, NAME.length)).toBeUndefined()
})
