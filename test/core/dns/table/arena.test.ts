import { describe, expect, test } from 'vitest'
import { Arena } from '../../../../src/core/dns/table/arena.ts'
import { ARENA_START, TABLE_HEADER, readerSlot } from '../../../../src/core/dns/table/layout.ts'
import {
  createTable,
  clearReaderSlot,
  TableReadGuard,
} from '../../../../src/core/dns/table/memory.ts'

const SIZES = [0, 1, 8, 9, 100, 247, 248, 249, 312, 313, 504, 505, 1000, 4000, 65_000]

describe('blocks', () => {
  test('are disjoint, zeroed on request, aligned, and not much larger than requested', () => {
    const memory = createTable(1 << 20, 1, 2)
    const arena = new Arena(memory)
    const blocks = SIZES.map((bytes) => ({ bytes, at: arena.allocateZeroed(bytes) }))
    for (const { bytes, at } of blocks) {
      expect(at % 8).toBe(0)
      expect(at).toBeGreaterThanOrEqual(ARENA_START + 8)
      expect(memory.bytes.subarray(at, at + bytes).every((octet) => octet === 0)).toBe(true)
      memory.bytes.fill(0xff, at, at + bytes)
    }
    const ordered = blocks.toSorted((a, b) => a.at - b.at)
    for (const [i, { bytes, at }] of ordered.entries()) {
      const next = ordered[i + 1]
      // An 8-byte header before each block stores its size.
      if (next !== undefined) expect(next.at - 8).toBeGreaterThanOrEqual(at + bytes)
    }
    const requested = SIZES.reduce((sum, bytes) => sum + bytes + 8, 0)
    expect(arena.usedBytes).toBeLessThanOrEqual(requested * (1 + 1 / 16) + SIZES.length * 32)
  })

  test('are kept for a reader that entered before the epoch wrapped around', () => {
    const memory = createTable(1 << 20, 1, 2)
    memory.view.setInt32(TABLE_HEADER.EPOCH, 0x7fff_fffe, true)
    const arena = new Arena(memory)
    const reader = new TableReadGuard(memory, 7)
    const first = arena.allocate(100)
    reader.enter()
    arena.retire(first)
    for (let i = 0; i < 5; i++) arena.reclaim()
    expect(memory.view.getInt32(TABLE_HEADER.EPOCH, true)).toBeLessThan(0)
    expect(arena.retiredCount).toBe(1)
    reader.leave()
    arena.reclaim()
    expect(arena.retiredCount).toBe(0)
  })

  test('are reused once the last reader has left', () => {
    const memory = createTable(1 << 20, 1, 2)
    const arena = new Arena(memory)
    const reader = new TableReadGuard(memory, 7)
    const first = arena.allocate(100)
    memory.bytes.fill(9, first, first + 100)
    reader.enter()
    arena.retire(first)
    arena.reclaim()
    expect(arena.allocate(100)).not.toBe(first)
    reader.leave()
    reader.enter()
    arena.reclaim()
    expect(arena.retiredCount).toBe(0)
    expect(arena.allocateZeroed(100)).toBe(first)
    expect(memory.bytes.subarray(first, first + 100).every((octet) => octet === 0)).toBe(true)
  })

  test('are not held by a reader that entered later', () => {
    const memory = createTable(1 << 20, 1, 2)
    const arena = new Arena(memory)
    const early = new TableReadGuard(memory, 0)
    const late = new TableReadGuard(memory, 1)
    const first = arena.allocate(40)
    early.enter()
    arena.retire(first)
    arena.reclaim()
    late.enter()
    early.leave()
    arena.reclaim()
    expect(arena.retiredCount).toBe(0)
  })

  test('can be retired in any number, and are freed in bounded batches', () => {
    const memory = createTable(1 << 20, 1, 2)
    const arena = new Arena(memory)
    const blocks = Array.from({ length: 2_000 }, () => arena.allocate(24))
    const reader = new TableReadGuard(memory, 0)
    reader.enter()
    for (const block of blocks) arena.retire(block)
    expect(arena.retiredCount).toBe(2_000)
    reader.leave()
    arena.reclaim()
    expect(arena.retiredCount).toBe(2_000 - 256)
    for (let i = 0; i < 8; i++) arena.reclaim()
    expect(arena.retiredCount).toBe(0)
    expect(arena.usedBytes).toBe(0)
  })
})

test('a full table throws, and reuses freed blocks', () => {
  const memory = createTable(1 << 20, 1, 2)
  const arena = new Arena(memory)
  const blocks: number[] = []
  expect(() => {
    for (;;) blocks.push(arena.allocate(10_000))
  }).toThrow(/the DNS table is full/)
  expect(blocks.length).toBeGreaterThan(80)
  arena.retire(blocks[0] ?? 0)
  arena.reclaim()
  expect(arena.allocate(10_000)).toBe(blocks[0])
  expect(() => arena.allocate(10_000)).toThrow(/the DNS table is full/)
})

test('blocks held by a dead worker are freed at once, and guards do not nest', () => {
  const memory = createTable(1 << 20, 1, 2)
  const arena = new Arena(memory)
  const dead = new TableReadGuard(memory, 3)
  dead.enter()
  expect(() => dead.enter()).toThrow(/not nested/)
  const block = arena.allocate(1_000)
  arena.retire(block)
  arena.reclaim()
  expect(arena.retiredBytes).toBeGreaterThan(1_000)
  clearReaderSlot(memory, 3)
  arena.reclaim()
  expect([arena.retiredBytes, arena.usedBytes]).toEqual([0, 0])
})

test('an idle worker never delays reclamation', () => {
  const memory = createTable(1 << 20, 1, 2)
  const arena = new Arena(memory)
  const idle = new TableReadGuard(memory, 0)
  idle.enter()
  idle.leave()
  for (let i = 0; i < 10_000; i++) {
    arena.retire(arena.allocate(400))
    if (i % 10 === 0) arena.reclaim()
  }
  // The backlog is bounded even without explicit calls to reclaim.
  for (let i = 0; i < 10_000; i++) arena.retire(arena.allocate(400))
  expect(arena.retiredCount).toBeLessThan(400)
  expect(arena.peakBytes).toBeLessThan(400_000)
})

test('the last block is followed by padding, so readers may read whole words', () => {
  const memory = createTable(1 << 20, 1, 2)
  const arena = new Arena(memory)
  let last = 0
  expect(() => {
    for (;;) last = arena.allocate(100)
  }).toThrow(/full/)
  expect(memory.bytes.length - last).toBeGreaterThanOrEqual(100 + 64)
})

test('a worker that replaces a dead one does not delay reclamation', () => {
  const memory = createTable(1 << 20, 1, 2)
  const arena = new Arena(memory)
  const dead = new TableReadGuard(memory, 3)
  dead.enter()
  const successor = new TableReadGuard(memory, 3)
  arena.retire(arena.allocate(8))
  arena.reclaim()
  expect(arena.retiredCount).toBe(0)
  successor.enter()
  const slot = memory.view.getInt32(readerSlot(3), true)
  expect(slot).toBe(memory.view.getInt32(TABLE_HEADER.EPOCH, true))
})
