import { mkdirSync, readdirSync, statfsSync } from 'node:fs'
import { join } from 'node:path'
import { BASE_END, buildBlockHeader, type BlockHeader } from '../../core/history/block.ts'
import type { HistorySegment } from '../../core/history/segment.ts'
import { BATCH_BYTES } from '../../core/history/record-writer.ts'
import { CairnError } from '../../kernel/errors.ts'
import type { OnHistoryLoss } from './history-loss.ts'
import { SegmentFile } from './segment-file.ts'
import { TailFile } from './tail-file.ts'

/**
 * Disk space reserved for compressing the newest history records, which are first written
 * uncompressed to the tail file.
 */
const RESERVED_BYTES = 2 * BATCH_BYTES
/**
 * How long the disk may be short of space before old history files are deleted to free some. The
 * delay allows for other files that fill the disk only briefly.
 */
const SHORTAGE_GRACE_MS = 600_000
/**
 * Minimum free disk space, in bytes, for writing history records while the disk is short of space
 * and `SHORTAGE_GRACE_MS` has not passed.
 */
const SHORTAGE_MIN_FREE = 16 * 2 ** 20
const SEGMENT_NAME = /^(\d{8})\.part$/

export interface HistoryRetention {
  /** Maximum total size of the history files in bytes. */
  readonly bytesMax: number
  /** Age at which history records are deleted, in ms. */
  readonly ageMs: number
}

interface HistoryFolderOptions {
  /** Returns the free disk space in bytes. */
  readonly free?: () => number
  /** Returns a monotonic time in milliseconds. */
  readonly monotonic?: () => number
  readonly onLoss?: OnHistoryLoss
}

/**
 * Manages the change history on disk: a directory of numbered segment files, each covering one
 * period of time. All calls are blocking.
 */
export class HistoryDirectory {
  readonly #directory: string
  readonly #limits: HistoryRetention
  readonly #freeBytes: () => number
  readonly #monotonic: () => number
  readonly #onLoss: OnHistoryLoss
  /** Finished segments, oldest first. */
  readonly #finished: SegmentFile[] = []
  readonly #tail: TailFile
  /** The segment being written. Undefined if nothing was written since the last one finished. */
  #current: SegmentFile | undefined
  /**
   * Number in the file name of the segment being written, or of the latest segment if none is being
   * written.
   */
  #number = 0
  /** True if blocks of the current segment may not have been synced to disk. */
  #isDirty = false
  /**
   * True if finishing the current segment failed because the disk had no space for its last
   * records. The next write tries again.
   */
  #isClosePending = false
  /**
   * Monotonic time at which the free disk space became smaller than the history. Undefined while
   * there is enough space.
   */
  #shortageSince: number | undefined

  constructor(directory: string, limits: HistoryRetention, options: HistoryFolderOptions = {}) {
    this.#directory = directory
    this.#limits = limits
    this.#freeBytes = options.free ?? (() => freeDiskBytes(directory))
    this.#monotonic = options.monotonic ?? (() => performance.now())
    this.#onLoss = options.onLoss ?? (() => undefined)
    mkdirSync(directory, { recursive: true, mode: 0o700 })
    const numbers = readdirSync(directory).flatMap((name) => SEGMENT_NAME.exec(name)?.[1] ?? [])
    for (const number of numbers.map(Number).sort((a, b) => a - b)) {
      this.#number = number
      this.#finished.push(SegmentFile.open(this.#pathOf(number), this.#onLoss))
    }
    this.#tail = new TailFile(join(directory, 'tail'))
    this.#recover()
    this.#removeEmptyParts()
  }

  /** Total size of the history on disk, in bytes. */
  get bytes(): number {
    const segments =
      this.#current === undefined ? this.#finished : [...this.#finished, this.#current]
    return segments.reduce((sum, { bytes }) => sum + bytes, this.#tail.bytes)
  }

  /** All segments, oldest first. Call `closeIdleFiles` after reading them. */
  get segments(): readonly HistorySegment[] {
    const last = this.#current === undefined ? [] : [new ActiveSegment(this.#current, this.#tail)]
    return [...this.#finished, ...last]
  }

  closeIdleFiles(): void {
    for (const segment of this.#finished) segment.closeIfFinished()
  }

  /**
   * Finishes the current segment file, so that the next write starts a new one. Also deletes the
   * segments that have expired by `time`. Throws if the disk is too full to finish the segment;
   * `write` then tries again.
   */
  begin(time: number = Date.now()): void {
    this.#close()
    // Use the earlier of the two times, so that one wrong timestamp or host clock cannot delete
    // everything.
    const now = Math.min(time, this.#finished.at(-1)?.from ?? 0)
    while (this.#isOldestBefore(now - this.#limits.ageMs)) this.#removeOldest()
  }

  /**
   * Returns whether the oldest segment lies entirely before a time. A segment ends where the next
   * begins.
   */
  #isOldestBefore(time: number): boolean {
    const [oldest, next] = this.#finished
    // An empty segment has no timestamp.
    const isBefore = ({ from }: SegmentFile): boolean => from < time || from === Infinity
    return oldest !== undefined && next !== undefined && isBefore(oldest) && isBefore(next)
  }

  /**
   * Appends records, deleting old segments to make space. Throws if they still do not fit, in which
   * case they are lost.
   */
  write(records: Uint8Array): void {
    if (this.#isClosePending) this.#close()
    if (!this.#makeRoom(records.length + RESERVED_BYTES)) {
      throw new CairnError(
        'too_large',
        'cannot write history: the disk is full, or history.size is too small',
      )
    }
    this.#current ??= SegmentFile.create(this.#pathOf(++this.#number), this.#onLoss)
    const block = this.#current.blockCount
    this.#tail.append(records, { segment: this.#number, block })
    if (this.#tail.bytes >= BATCH_BYTES) this.#flushTail(this.#current)
  }

  /** Syncs the written records to disk so that they survive a power failure. */
  sync(): void {
    this.#tail.sync()
    if (this.#isDirty) this.#current?.sync()
    this.#isDirty = false
  }

  close(): void {
    this.#close()
    this.#tail.close()
  }

  /** Finishes the segment that a killed process left incomplete. */
  #recover(): void {
    const last = this.#finished.at(-1)
    if (last?.isFinished === false) {
      this.#finished.pop()
      this.#current = last
      const dropped = this.#tail.restore({ segment: this.#number, block: last.blockCount })
      if (dropped > 0) {
        const message = `the last ${dropped} bytes of the file are unreadable`
        this.#onLoss({ cause: 'damaged', file: join(this.#directory, 'tail'), message })
      }
    }
    try {
      this.#close()
    } catch {
      // The records stay in the tail. The next write tries again and reports the error.
    }
  }

  /**
   * Deletes the segment files that have no records and reports them as damaged. A segment is
   * created together with its first records, so an empty one has lost data.
   */
  #removeEmptyParts(): void {
    for (const segment of this.#finished.filter(({ from }) => from === Infinity)) {
      segment.reportDamage('the file has no records')
      segment.remove()
      this.#finished.splice(this.#finished.indexOf(segment), 1)
    }
  }

  #close(): void {
    const segment = this.#current
    if (segment === undefined) return
    this.#isClosePending = true
    if (this.#tail.bytes > 0) segment.append(this.#tail.records)
    this.#isClosePending = false
    this.#current = undefined
    this.#finished.push(segment)
    segment.finish()
    this.#tail.clear()
  }

  /** Moves the uncompressed records from the tail file into `segment` as one compressed block. */
  #flushTail(segment: SegmentFile): void {
    segment.append(this.#tail.records)
    try {
      this.#isDirty = true
      // Records that were durable in the tail must stay durable.
      if (this.#tail.isSynced) this.sync()
    } finally {
      this.#tail.clear()
    }
  }

  /**
   * Deletes old segments so that `needed` more bytes fit, and returns whether they may be written.
   * Client data has priority, so the history leaves as much disk space free as it occupies.
   * Segments are not deleted for a brief shortage, or if deleting all of them would not be enough.
   */
  #makeRoom(needed: number): boolean {
    const { bytesMax } = this.#limits
    const deletable = (): number => this.#finished.reduce((sum, { bytes }) => sum + bytes, 0)
    const minimum = this.bytes - deletable() + needed
    if (minimum > bytesMax) return false
    while (this.bytes + needed > bytesMax) this.#removeOldest()
    const free = this.#freeBytes()
    if (this.#isBriefShortage(free)) return free >= SHORTAGE_MIN_FREE
    if (minimum > free + deletable()) return false
    while (this.bytes + needed > this.#freeBytes()) {
      const [oldest] = this.#finished
      if (oldest === undefined) return false
      this.#removeOldest()
      const message = `deleted ${oldest.bytes} bytes of history because the disk is nearly full`
      this.#onLoss({ cause: 'evicted', file: oldest.path, message })
    }
    return true
  }

  /**
   * Returns true if the free disk space is smaller than the history, and this shortage began less
   * than `SHORTAGE_GRACE_MS` ago. Only other files can cause the shortage, so it may be temporary.
   */
  #isBriefShortage(freeBytes: number): boolean {
    if (this.bytes <= freeBytes) {
      this.#shortageSince = undefined
      return false
    }
    this.#shortageSince ??= this.#monotonic()
    return this.#monotonic() - this.#shortageSince < SHORTAGE_GRACE_MS
  }

  #removeOldest(): void {
    this.#finished.shift()?.remove()
  }

  #pathOf(number: number): string {
    return join(this.#directory, `${String(number).padStart(8, '0')}.part`)
  }
}

function freeDiskBytes(directory: string): number {
  const { bavail, frsize } = statfsSync(directory)
  return bavail * frsize
}

/**
 * A read view of the history segment being written. It includes the newest records, which are still
 * uncompressed in the tail file.
 */
class ActiveSegment implements HistorySegment {
  readonly #segment: SegmentFile
  readonly #tail: TailFile
  readonly #head: BlockHeader

  constructor(segment: SegmentFile, tail: TailFile) {
    this.#segment = segment
    this.#tail = tail
    this.#head = buildBlockHeader(tail.records)
  }

  get from(): number {
    return Math.min(this.#segment.from, this.#head.from)
  }

  get to(): number {
    return Math.max(this.#segment.to, this.#head.to)
  }

  get isComplete(): boolean {
    return this.#segment.isComplete || this.#head.baseEnd !== BASE_END.NONE
  }

  headers(): readonly BlockHeader[] {
    return [...this.#segment.headers(), this.#head]
  }

  read(i: number): Uint8Array {
    return i === this.#segment.blockCount ? this.#tail.records : this.#segment.read(i)
  }
}
