import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { SeededRng } from '../../../../src/kernel/rng.ts'
import { TlsfAllocator } from '../../../../src/core/dns/table/tlsf-allocator.ts'
import { ARENA_START } from '../../../../src/core/dns/table/layout.ts'
import { createTable, type TableMemory } from '../../../../src/core/dns/table/memory.ts'

const BYTES = 1 << 20

interface Allocation {
  readonly at: number
  readonly bytes: number
  readonly mark: number
}

const sizes = fc.oneof(
  { weight: 4, arbitrary: fc.integer({ min: 0, max: 400 }) },
  { weight: 2, arbitrary: fc.integer({ min: 400, max: 9_000 }) },
  { weight: 1, arbitrary: fc.integer({ min: 9_000, max: 300_000 }) },
)
/** A step allocates the given size, or frees the block at the given index. */
const step = fc.oneof(
  { weight: 5, arbitrary: fc.record({ take: sizes }) },
  { weight: 4, arbitrary: fc.record({ give: fc.nat(1_000_000) }) },
)

test('blocks never overlap, and freed blocks coalesce', async () => {
  await fc.assert(
    fc.property(fc.array(step, { minLength: 1, maxLength: 300 }), (steps) => {
      const memory = createTable(BYTES, 1, 2)
      const blocks = new TlsfAllocator(memory)
      const allocations: Allocation[] = []
      for (const [i, action] of steps.entries()) {
        if ('take' in action) allocate(memory, blocks, allocations, action.take, (i % 255) + 1)
        else if (allocations.length > 0)
          free(memory, blocks, allocations, action.give % allocations.length)
      }
      while (allocations.length > 0) free(memory, blocks, allocations, 0)
      expect(blocks.allocate(BYTES - ARENA_START - 100_000)).toBe(ARENA_START + 8)
    }),
    { numRuns: 150 },
  )
})

function allocate(
  memory: TableMemory,
  blocks: TlsfAllocator,
  allocations: Allocation[],
  ...[bytes, mark]: readonly [number, number]
): void {
  try {
    const at = blocks.allocate(bytes)
    expect(at % 8).toBe(0)
    expect(at + blocks.sizeOf(at) - 8).toBeLessThanOrEqual(BYTES - 64)
    memory.bytes.fill(mark, at, at + bytes)
    allocations.push({ at, bytes, mark })
  } catch (error) {
    expect(error).toMatchObject({ code: 'too_large' })
  }
}

function free(
  memory: TableMemory,
  blocks: TlsfAllocator,
  allocations: Allocation[],
  i: number,
): void {
  const [block] = allocations.splice(i, 1)
  if (block === undefined) return
  const octets = memory.bytes.subarray(block.at, block.at + block.bytes)
  expect(octets.every((octet) => octet === block.mark)).toBe(true)
  blocks.free(block.at)
}

test('drifting sizes fragment memory by less than a quarter of peak usage', () => {
  const blocks = new TlsfAllocator(createTable(1 << 26, 1, 2))
  const rng = new SeededRng(5)
  const live = Array.from({ length: 1_000 }, () => 0)
  let inUse = 0
  let peak = 0
  for (let i = 0; i < 300_000; i++) {
    const slot = rng.u32() % live.length
    const old = live[slot] ?? 0
    if (old !== 0) {
      inUse -= blocks.sizeOf(old)
      blocks.free(old)
    }
    // The typical size changes every 30,000 steps, between 200 bytes and 20 KB.
    const usual = [20, 2, 8, 100, 4, 40, 1, 60, 10, 25][Math.floor(i / 30_000)] ?? 1
    const at = blocks.allocate(1 + (rng.u32() % (usual * 200)))
    live[slot] = at
    inUse += blocks.sizeOf(at)
    peak = Math.max(peak, inUse)
  }
  expect(blocks.peakBytes).toBeLessThan(peak * 1.25)
})

test('oversized requests fail even in the largest table', () => {
  const blocks = new TlsfAllocator(createTable(2047 * BYTES, 1, 2))
  for (const bytes of [2 ** 30 + 1, 2 ** 31 - 1, 2 ** 31, 2 ** 40]) {
    expect(() => blocks.allocate(bytes)).toThrow(/full/)
  }
  // The whole table can be allocated in large pieces.
  const first = blocks.allocate(1_024 * BYTES - 8)
  const second = blocks.allocate(960 * BYTES - 8)
  expect(second).toBe(first + blocks.sizeOf(first))
  expect(() => blocks.allocate(64 * BYTES)).toThrow(/full/)
  blocks.free(first)
  blocks.free(second)
  expect(blocks.allocate(1_000 * BYTES)).toBe(first)
})

test('a double free is fatal, because the block would be allocated twice', () => {
  const blocks = new TlsfAllocator(createTable(BYTES, 1, 2))
  const first = blocks.allocate(100)
  blocks.allocate(100)
  blocks.free(first)
  expect(() => blocks.free(first)).toThrow(/was allocated/)
})
