import {
  appendFileSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  truncateSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import {
  HistoryDirectory,
  type HistoryRetention,
} from '../../../src/adapters/history/history-directory.ts'
import type { HistoryLoss } from '../../../src/adapters/history/history-loss.ts'
import { SegmentFile } from '../../../src/adapters/history/segment-file.ts'
import { changesBefore } from '../../../src/core/history/changes-before.ts'
import { nameFilterOf } from '../../../src/core/history/name-filter.ts'
import { readRecords } from '../../../src/core/history/record-reader.ts'
import { RecordWriter } from '../../../src/core/history/record-writer.ts'
import { instance, ref } from '../../core/registry/build.ts'

const ROOMY: HistoryRetention = { bytesMax: 2 ** 30, ageMs: 1e9 }
const ORDERS = nameFilterOf('public', 'DEFAULT_GROUP', 'orders')

let folder = ''
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'cairn-history-'))
})
afterEach(() => rmSync(folder, { recursive: true }))

/** Encodes `count` change records with consecutive timestamps starting at `from`. */
function changes(from: number, count: number): Uint8Array {
  const writer = new RecordWriter()
  for (let at = from; at < from + count; at++) {
    writer.instance({ at, kind: 'news', what: 'joined', ...ref('orders') }, instance(at % 60_000))
  }
  return writer.flush()
}

/** Returns the timestamps of all retained changes, newest first. */
function timesIn(files: HistoryDirectory): readonly number[] {
  const times: number[] = []
  let until = 1e9
  while (until > 0) {
    const bounds = { until, limit: 10_000, marginMs: 0 }
    const wanted = { names: [ORDERS], subjects: ['instance'], ...bounds } as const
    const found = changesBefore(files.segments, wanted)
    files.closeIdleFiles()
    times.push(...readRecords(found.records).map(({ at }) => at))
    until = found.from === 0 ? 0 : Math.min(found.from, (times.at(-1) ?? 0) - 1)
  }
  return times
}

function fileBytes(): number {
  return readdirSync(folder).reduce((sum, name) => sum + statSync(join(folder, name)).size, 0)
}

const countdown = (from: number, to: number): readonly number[] =>
  Array.from({ length: from - to + 1 }, (_, i) => from - i)

test('records survive a kill, both in blocks and in the tail', () => {
  const first = new HistoryDirectory(folder, ROOMY)
  for (let at = 1; at < 4_000; at += 100) first.write(changes(at, 100))
  first.begin()
  first.write(changes(4_001, 10))
  // No `close`: the process was killed.
  const second = new HistoryDirectory(folder, ROOMY)
  expect(timesIn(second)).toEqual(countdown(4_010, 1))
  second.write(changes(4_011, 1))
  expect(timesIn(second)).toEqual(countdown(4_011, 1))
  second.close()
  expect(timesIn(new HistoryDirectory(folder, ROOMY))).toEqual(countdown(4_011, 1))
})

test('only a torn tail is truncated', () => {
  const files = new HistoryDirectory(folder, ROOMY)
  files.write(changes(1, 10))
  files.write(changes(11, 10))
  const tail = join(folder, 'tail')
  writeFileSync(tail, readFileSync(tail).subarray(0, -5))
  expect(timesIn(new HistoryDirectory(folder, ROOMY))).toEqual(countdown(10, 1))
  const [part = ''] = readdirSync(folder)
  appendFileSync(join(folder, part), 'torn')
  const again = new HistoryDirectory(folder, ROOMY)
  expect(timesIn(again)).toEqual(countdown(10, 1))
})

test('trailing zeros left by a power failure are truncated', () => {
  const files = new HistoryDirectory(folder, ROOMY)
  files.write(changes(1, 10))
  for (const name of readdirSync(folder)) appendFileSync(join(folder, name), Buffer.alloc(4_096))
  expect(timesIn(new HistoryDirectory(folder, ROOMY))).toEqual(countdown(10, 1))
})

test('a corrupt block is skipped', () => {
  const files = new HistoryDirectory(folder, ROOMY)
  for (let at = 1; at <= 3_000; at += 100) files.write(changes(at, 100))
  files.close()
  const path = join(folder, '00000001.part')
  const octets = readFileSync(path)
  octets[2_000] = (octets[2_000] ?? 0) ^ 1
  writeFileSync(path, octets)
  const times = timesIn(new HistoryDirectory(folder, ROOMY))
  expect(times.length).toBeGreaterThan(1_000)
  expect(times).toEqual(countdown(3_000, 3_001 - times.length))
})

test('the oldest parts are deleted at the size or age limit', () => {
  const bytesMax = 400_000
  const files = new HistoryDirectory(folder, { bytesMax, ageMs: 60_000 })
  for (let at = 1; at <= 100_000; at += 500) {
    if (at % 5_000 === 1) files.begin()
    files.write(changes(at, 500))
    expect(fileBytes()).toBeLessThanOrEqual(bytesMax)
  }
  const times = timesIn(files)
  expect(times.length).toBeGreaterThan(10_000)
  expect(times).toEqual(countdown(100_000, 100_001 - times.length))
  files.begin()
  files.write(changes(1_000_000, 1))
  files.begin()
  expect(timesIn(files).length).toBeLessThan(times.length)
})

test.each([
  ['a record with a wrong timestamp', 5_000, 400_000_000],
  ['a wrong clock at startup', 400_000_000, 5_000],
])('%s removes nothing', (_, now, time) => {
  const files = new HistoryDirectory(folder, { ...ROOMY, ageMs: 60_000 })
  for (const from of [1, 1_001, 2_001]) {
    files.begin(5_000)
    files.write(changes(from, 1_000))
  }
  files.write(changes(time, 1))
  files.begin(now)
  files.write(changes(5_001, 1))
  files.begin(now)
  expect(
    timesIn(files)
      .toSorted((a, b) => a - b)
      .slice(0, 3_000),
  ).toEqual(countdown(3_000, 1).toReversed())
})

test('a write that cannot fit is rejected, and existing records are kept', () => {
  const files = new HistoryDirectory(folder, { ...ROOMY, bytesMax: 200_000 })
  files.write(changes(1, 100))
  expect(() => {
    for (let at = 101; at <= 100_000; at += 100) files.write(changes(at, 100))
  }).toThrow('history.size is too small')
  expect(timesIn(files).at(-1)).toBe(1)
  expect(fileBytes()).toBeLessThanOrEqual(200_000)
})

test('on a small disk at most half of the available space is used', () => {
  let others = 0
  const free = (): number => 800_000 - others - fileBytes()
  let time = 0
  const files = new HistoryDirectory(folder, ROOMY, { free, monotonic: () => time })
  const fill = (from: number): void => {
    for (let at = from; at < from + 100_000; at += 500) {
      if (at % 5_000 === 1) files.begin()
      files.write(changes(at, 500))
      expect(fileBytes()).toBeLessThanOrEqual(free())
    }
  }
  fill(1)
  expect(fileBytes()).toBeGreaterThan(200_000)
  others = 300_000
  expect(() => files.write(changes(100_001, 1))).toThrow('the disk is full')
  time += 600_000
  files.write(changes(100_001, 1))
  expect(fileBytes()).toBeLessThanOrEqual(free())
  others = 800_000
  expect(() => files.write(changes(100_002, 1))).toThrow('the disk is full')
})

/** Returns a history with one finished part of 100 changes, and 10 more changes in the tail. */
function openWithChanges(
  options?: ConstructorParameters<typeof HistoryDirectory>[2],
): HistoryDirectory {
  const files = new HistoryDirectory(folder, ROOMY, options)
  files.write(changes(1, 100))
  files.begin()
  files.write(changes(101, 10))
  return files
}

test('a full disk deletes nothing if deleting would not make enough room', () => {
  let free = 2 ** 30
  let time = 0
  const files = openWithChanges({ free: () => free, monotonic: () => time })
  free = 0
  for (time = 0; time <= 3_600_000; time += 600_000) {
    expect(() => files.write(changes(111, 1))).toThrow('the disk is full')
  }
  expect(timesIn(files)).toEqual(countdown(110, 1))
})

test('a disk shortage deletes old parts only when it has lasted, and reports them', () => {
  let capacity = 2 ** 30
  let time = 0
  const losses: HistoryLoss[] = []
  const files = new HistoryDirectory(folder, ROOMY, {
    free: () => capacity - fileBytes(),
    monotonic: () => time,
    onLoss: (loss) => losses.push(loss),
  })
  for (let at = 1; at < 60_000; at += 500) {
    files.write(changes(at, 500))
    if (at % 5_000 === 4_501) files.begin()
  }
  const crowded = 1.9 * fileBytes()
  const refuse = (): void =>
    expect(() => files.write(changes(60_001, 1))).toThrow('the disk is full')
  capacity = crowded
  refuse()
  capacity = 2 ** 30
  files.write(changes(60_001, 1))
  time += 600_000
  capacity = crowded
  refuse()
  expect(losses).toEqual([])
  time += 600_000
  files.write(changes(60_002, 1))
  expect(losses[0]).toMatchObject({ cause: 'evicted', file: join(folder, '00000001.part') })
  expect(timesIn(files).slice(0, 3)).toEqual([60_002, 60_001, 60_000])
})

test('records in the tail survive a full disk at the end of a part and at a restart', () => {
  const files = openWithChanges()
  const append = vi.spyOn(SegmentFile.prototype, 'append').mockImplementation(() => {
    throw new Error('ENOSPC')
  })
  expect(() => files.begin()).toThrow('ENOSPC')
  const restarted = new HistoryDirectory(folder, ROOMY)
  append.mockRestore()
  restarted.write(changes(111, 1))
  expect(timesIn(restarted)).toEqual(countdown(111, 1))
  expect(restarted.segments).toHaveLength(3)
})

const flipByte = (path: string): void => {
  writeFileSync(
    path,
    readFileSync(path).map((byte, i) => (i === 20 ? byte ^ 1 : byte)),
  )
}

test.each([
  ['a truncated part', '00000001.part', (path: string) => truncateSync(path, 50)],
  ['an emptied part', '00000001.part', (path: string) => truncateSync(path, 0)],
  ['a damaged block', '00000001.part', flipByte],
  ['a damaged tail', 'tail', flipByte],
])('%s is reported once', (_, name, damage) => {
  openWithChanges()
  const file = join(folder, name)
  damage(file)
  const losses: HistoryLoss[] = []
  const files = new HistoryDirectory(folder, ROOMY, { onLoss: (loss) => losses.push(loss) })
  timesIn(files)
  timesIn(files)
  expect(losses.filter((loss) => loss.file === file)).toMatchObject([{ cause: 'damaged' }])
})

test('a kill is not reported as damage', () => {
  openWithChanges()
  const onLoss = vi.fn()
  expect(timesIn(new HistoryDirectory(folder, ROOMY, { onLoss }))).toHaveLength(110)
  expect(onLoss).not.toHaveBeenCalled()
})
