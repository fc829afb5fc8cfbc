import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { parseName } from '../../../../src/core/dns/name.ts'
import { Arena } from '../../../../src/core/dns/table/arena.ts'
import { createTable, TableReadGuard } from '../../../../src/core/dns/table/memory.ts'
import { NameIndex } from '../../../../src/core/dns/table/name-index.ts'

type Step =
  | { readonly kind: 'put'; readonly name: number; readonly bytes: number }
  | { readonly kind: 'remove'; readonly name: number }
  | { readonly kind: 'reclaim' }
  | { readonly kind: 'enter' | 'leave'; readonly reader: number }

const READERS = 3
const name = fc.nat(40)
const reader = fc.nat(READERS - 1)
const step: fc.Arbitrary<Step> = fc.oneof(
  { weight: 6, arbitrary: fc.record({ kind: fc.constant('put' as const), name, bytes: sizes() }) },
  { weight: 3, arbitrary: fc.record({ kind: fc.constant('remove' as const), name }) },
  { weight: 2, arbitrary: fc.record({ kind: fc.constant('reclaim' as const) }) },
  { weight: 2, arbitrary: fc.record({ kind: fc.constantFrom('enter', 'leave'), reader }) },
)

function sizes(): fc.Arbitrary<number> {
  return fc.oneof(fc.integer({ min: 8, max: 300 }), fc.integer({ min: 300, max: 5_000 }))
}

const KEYS = Array.from({ length: 41 }, (_, i) => parseName(`name-${i}.example.`))

interface Held {
  readonly block: number
  readonly bytes: number
  readonly mark: number
}

/** Compares the table with a Map. Readers hold the blocks that were live when they entered. */
class Model {
  readonly #memory = createTable(1 << 22, 5, 6)
  readonly #arena = new Arena(this.#memory)
  readonly #index = new NameIndex(this.#memory, this.#arena)
  readonly #readers = Array.from({ length: READERS }, (_, i) => new TableReadGuard(this.#memory, i))
  readonly #names = new Map<number, Held>()
  readonly #seen = new Map<number, readonly Held[]>()
  #marks = 0

  run(action: Step): void {
    switch (action.kind) {
      case 'put':
        return this.#put(action.name, action.bytes)
      case 'remove':
        return this.#remove(action.name)
      case 'reclaim':
        return this.#arena.reclaim()
      case 'enter':
        if (this.#seen.has(action.reader)) this.#readers[action.reader]?.leave()
        this.#readers[action.reader]?.enter()
        // A reader finds only blocks that are live when it enters or later. The former is the
        // harder case.
        this.#seen.set(action.reader, [...this.#names.values()])
        return
      default:
        this.#readers[action.reader]?.leave()
        this.#seen.delete(action.reader)
    }
  }

  check(): void {
    expect(this.#index.size).toBe(this.#names.size)
    for (const [i, key] of KEYS.entries()) {
      expect(this.#index.get(key)).toBe(this.#names.get(i)?.block ?? 0)
    }
    for (const held of [...this.#names.values(), ...[...this.#seen.values()].flat()]) {
      const bytes = this.#memory.bytes.subarray(held.block, held.block + held.bytes)
      expect(bytes.every((octet) => octet === held.mark)).toBe(true)
    }
  }

  /** Removes all names and returns the bytes still in use, which belong to the index. */
  clear(): number {
    for (const i of KEYS.keys()) this.#remove(i)
    for (const [i, guard] of this.#readers.entries()) {
      guard.leave()
      this.#seen.delete(i)
    }
    while (this.#arena.retiredCount > 0) this.#arena.reclaim()
    return this.#arena.usedBytes
  }

  #put(i: number, bytes: number): void {
    const block = this.#arena.allocate(bytes)
    const mark = (this.#marks++ % 255) + 1
    this.#memory.bytes.fill(mark, block, block + bytes)
    const old = this.#index.put(KEYS[i] ?? new Uint8Array(1), block)
    if (old !== 0) this.#arena.retire(old)
    this.#names.set(i, { block, bytes, mark })
  }

  #remove(i: number): void {
    const old = this.#index.remove(KEYS[i] ?? new Uint8Array(1))
    if (old !== 0) this.#arena.retire(old)
    this.#names.delete(i)
  }
}

test('no block is reused while a reader may see it, and none is leaked', async () => {
  const empty = new Model().clear()
  await fc.assert(
    fc.property(fc.array(step, { minLength: 1, maxLength: 120 }), (steps) => {
      const model = new Model()
      for (const action of steps) {
        model.run(action)
        model.check()
      }
      expect(model.clear()).toBe(empty)
    }),
    { numRuns: 60 },
  )
})
