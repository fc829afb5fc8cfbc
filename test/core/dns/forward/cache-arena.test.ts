import { expect, test } from 'vitest'
import { CacheArena, SLOT } from '../../../../src/core/dns/forward/cache-arena.ts'
import { ForwardCache } from '../../../../src/core/dns/forward/cache.ts'
import type { CacheEntry } from '../../../../src/core/dns/forward/cache-entry.ts'
import { buildLocalEntry } from '../../../../src/core/dns/forward/entry-draft.ts'
import { questionKey, type ForwardQuestion } from '../../../../src/core/dns/forward/question.ts'
import { SuffixTable } from '../../../../src/core/dns/forward/suffix-table.ts'
import { isSubdomain, parseName } from '../../../../src/core/dns/name.ts'
import { SeededRng } from '../../../../src/kernel/rng.ts'
import { runCount } from '../../../support/long.ts'

const TXT = 16
const STALE_MS = 20_000
const STEPS = runCount(30_000, 3_000)

function entryFor(name: Uint8Array, ttl: number, data: Uint8Array): CacheEntry {
  const entry = buildLocalEntry(name, { rcode: 0, type: TXT, ttl, data })
  if (entry === undefined) throw new Error('too large')
  return entry
}

test('a slot is found only by its own name and tag, even if the hashes collide', () => {
  const arena = new CacheArena(400)
  const name = parseName('www.example.')
  const { bytes } = entryFor(name, 9, new Uint8Array(4))
  const slot = arena.insert(7, 1, bytes.length, 0)
  arena.bytes.set(bytes, slot + SLOT.ENTRY)
  const find = (text: string, tag: number): number => {
    const wire = parseName(text)
    return arena.find(7, tag, new DataView(wire.buffer), wire.length)
  }
  expect(find('www.example.', 1)).toBe(slot)
  for (const other of ['wwx.example.', 'www.examplf.', 'www.example.org.', 'w.'])
    expect(find(other, 1)).toBe(0)
  for (let tag = 2; tag < 100; tag++) expect(find('www.example.', tag)).toBe(0)
  arena.remove(slot)
  expect(find('www.example.', 1)).toBe(0)
})

interface Expected {
  readonly question: ForwardQuestion
  readonly data: Uint8Array
  readonly size: number
  expiresAt: number
}

/** A cache beside a Map of the answers that it may hold. It may lose only those that it evicts. */
class Model {
  readonly cache: ForwardCache
  readonly held = new Map<string, Expected>()
  now = 0
  #lost = 0

  constructor(bytesMax: number) {
    this.cache = new ForwardCache({ bytesMax, staleMs: STALE_MS, hashKeys: [1, 2] })
  }

  put(question: ForwardQuestion, ttl: number, data: Uint8Array): void {
    this.check(question)
    const entry = entryFor(question.name, ttl, data)
    this.cache.put(question, entry, this.now)
    const old = this.held.get(questionKey(question))
    const isKept = ttl > 0 || old !== undefined
    const expiresAt = ttl > 0 ? this.now + ttl * 1_000 : Math.min(old?.expiresAt ?? 0, this.now)
    const size = SLOT.ENTRY + entry.size
    if (isKept) this.held.set(questionKey(question), { question, data, size, expiresAt })
    expect(this.cache.find(question, this.now) !== undefined).toBe(isKept)
  }

  check(question: ForwardQuestion): void {
    const key = questionKey(question)
    const expected = this.held.get(key)
    const { size } = this.cache
    const found = this.cache.find(question, this.now)
    const isKept = expected !== undefined && this.now < expected.expiresAt + STALE_MS
    if (found === undefined) {
      const wasDropped = this.cache.size < size
      if (this.held.delete(key) && !wasDropped) this.#lost++
      if (wasDropped && isKept) throw new Error('an answer was dropped early')
      return
    }
    const [data = new Uint8Array()] = found.entry.listData(TXT)
    const isRight = isKept && found.expiresAt === expected.expiresAt
    if (!isRight || Buffer.compare(data, expected.data) !== 0) throw new Error('a wrong answer')
  }

  /** Looks up every answer, after which the model and the cache must agree exactly. */
  audit(): void {
    for (const { question } of this.held.values()) this.check(question)
    const bytes = this.held.values().reduce((sum, { size }) => sum + size, 0)
    const { cache } = this
    expect([cache.size, cache.bytes, cache.evictions]).toEqual([this.held.size, bytes, this.#lost])
  }

  end(domain: Uint8Array, isFlush: boolean): void {
    this.audit()
    const table = new SuffixTable([[domain, true]])
    const matches = (bytes: Uint8Array, from: number): boolean => table.find(bytes, from) === true
    const below = [...this.held].filter(([, { question }]) => isSubdomain(question.name, domain))
    if (isFlush) expect(this.cache.flush(matches)).toBe(below.length)
    else this.cache.expire(matches, this.now)
    for (const [key, expected] of below) {
      if (isFlush) this.held.delete(key)
      else expected.expiresAt = Math.min(expected.expiresAt, this.now)
    }
  }
}

test.each([
  [1, 2_000],
  [2, 16_000],
  [3, 50_000],
])('with seed %i, a cache of %i bytes returns the newest answer or none', (seed, bytesMax) => {
  const rng = new SeededRng(seed)
  const below = (count: number): number => rng.u32() % count
  const model = new Model(bytesMax)
  let peak = 0
  for (let step = 0; step < STEPS; step++) {
    const name = parseName(`${'n'.repeat(1 + below(3))}${below(40)}.d${below(4)}.`)
    const question = { name, type: TXT, isDnssec: below(2) === 0, isCheckingDisabled: false }
    const action = below(400)
    const data = new Uint8Array([4, 4, below(80), below(1_500)][below(4)] ?? 0).fill(step)
    if (action < 240) model.put(question, [0, 1, 60, 600][below(4)] ?? 0, data)
    else if (action < 398) model.check(question)
    else model.end(parseName(below(4) === 0 ? '.' : `d${below(4)}.`), action === 398)
    model.now += below(50)
    peak = Math.max(peak, model.cache.bytes)
  }
  model.audit()
  expect(model.cache.evictions).toBeGreaterThan(STEPS / 50)
  expect(peak / bytesMax).toSatisfy((share: number) => share > 0.8 && share <= 1)
})

test('a cache whose entries are all in use still takes a new one', () => {
  const model = new Model(300_000)
  for (let i = 0; i < 4_000; i++) {
    const name = parseName(`n${i}.`)
    model.put({ name, type: TXT, isDnssec: false, isCheckingDisabled: false }, 9, Uint8Array.of(i))
  }
  model.audit()
  expect(model.cache.evictions).toBeGreaterThan(500)
})
