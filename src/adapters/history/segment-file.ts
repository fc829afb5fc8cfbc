import { closeSync, fdatasyncSync, fstatSync, ftruncateSync, openSync, rmSync } from 'node:fs'
import { BASE_END, type BlockHeader } from '../../core/history/block.ts'
import type { HistorySegment } from '../../core/history/segment.ts'
import {
  endOf,
  indexBytesOf,
  readBlock,
  readIndex,
  scanBlocks,
  writeBlock,
  writeIndex,
  type SegmentBlock,
} from './segment-format.ts'
import type { OnHistoryLoss } from './history-loss.ts'

/**
 * One file of the change history, holding the compressed records of one period of time. Once the
 * file is complete, only a summary stays in memory.
 */
export class SegmentFile implements HistorySegment {
  readonly #path: string
  readonly #onLoss: OnHistoryLoss
  #isDamageReported = false
  /** The file descriptor. Undefined while the file is closed. */
  #file: number | undefined
  /** The segment's blocks. Undefined when they must be read from the file's index. */
  #blocks: SegmentBlock[] | undefined
  #isIndexed = false
  #end = 0
  #indexBytes = 0
  #from = Infinity
  #to = 0
  #hasBase = false

  private constructor(path: string, onLoss: OnHistoryLoss) {
    this.#onLoss = onLoss
    this.#path = path
  }

  static create(path: string, onLoss: OnHistoryLoss): SegmentFile {
    const segment = new SegmentFile(path, onLoss)
    segment.#file = openSync(path, 'wx+', 0o600)
    segment.#blocks = []
    return segment
  }

  /**
   * Opens a segment file written by an earlier process. A file without an index is unfinished: a
   * partly written block at its end is removed, and appending can continue.
   */
  static open(path: string, onLoss: OnHistoryLoss): SegmentFile {
    const segment = new SegmentFile(path, onLoss)
    const file = (segment.#file = openSync(path, 'r+'))
    const { size } = fstatSync(file)
    const index = readIndex(file, size)
    const blocks = index ?? scanBlocks(file)
    for (const block of blocks) segment.#recordBlock(block)
    if (index === undefined) {
      if (size > segment.#end)
        segment.reportDamage(`the last ${size - segment.#end} bytes of the file are unreadable`)
      ftruncateSync(file, segment.#end)
      segment.#blocks = [...blocks]
    } else segment.#end = size
    segment.#isIndexed = index !== undefined
    segment.closeIfFinished()
    return segment
  }

  get path(): string {
    return this.#path
  }

  get from(): number {
    return this.#from
  }

  /** Timestamp of the segment's last record. */
  get to(): number {
    return this.#to
  }

  get isComplete(): boolean {
    return this.#hasBase
  }

  /** Size of the segment on disk in bytes, including its index. */
  get bytes(): number {
    return this.#end + (this.#isIndexed ? 0 : this.#indexBytes)
  }

  get isFinished(): boolean {
    return this.#isIndexed
  }

  /** Number of blocks in an unfinished segment. */
  get blockCount(): number {
    return this.#blocks?.length ?? 0
  }

  headers(): readonly BlockHeader[] {
    return this.#loadBlocks().map(({ head }) => head)
  }

  read(i: number): Uint8Array {
    const block = this.#loadBlocks()[i]
    if (block === undefined) return new Uint8Array()
    const records = readBlock(this.#open(), block)
    if (records.length === 0) this.reportDamage(`the block at byte ${block.start} is unreadable`)
    return records
  }

  /**
   * Reports damage to this file through `onLoss`. Only the first call has an effect, because every
   * query would find the same damage again.
   */
  reportDamage(message: string): void {
    if (!this.#isDamageReported) this.#onLoss({ cause: 'damaged', file: this.#path, message })
    this.#isDamageReported = true
  }

  /** Appends a block. Throws if the disk is full, leaving the file unchanged. */
  append(records: Uint8Array): void {
    const file = this.#open()
    try {
      const block = writeBlock(file, this.#end, records)
      this.#blocks?.push(block)
      this.#recordBlock(block)
    } catch (error) {
      ftruncateSync(file, this.#end)
      throw error
    }
  }

  sync(): void {
    fdatasyncSync(this.#open())
  }

  /**
   * Finishes the segment by writing its index. If that fails, the file is scanned block by block at
   * the next startup.
   */
  finish(): void {
    const file = this.#open()
    try {
      const end = writeIndex(file, this.#end, this.#blocks ?? [])
      fdatasyncSync(file)
      this.#end = end
      this.#isIndexed = true
      this.closeIfFinished()
    } catch {
      ftruncateSync(file, this.#end)
    }
  }

  /** Closes a finished segment's file until it is read again. */
  closeIfFinished(): void {
    if (!this.#isIndexed) return
    if (this.#file !== undefined) closeSync(this.#file)
    this.#file = undefined
    this.#blocks = undefined
  }

  remove(): void {
    this.#isIndexed = true
    this.closeIfFinished()
    rmSync(this.#path, { force: true })
  }

  #open(): number {
    this.#file ??= openSync(this.#path, 'r')
    return this.#file
  }

  #loadBlocks(): readonly SegmentBlock[] {
    this.#blocks ??= [...(readIndex(this.#open(), this.#end) ?? [])]
    return this.#blocks
  }

  #recordBlock(block: SegmentBlock): void {
    const { from, to, baseEnd } = block.head
    this.#from = Math.min(this.#from, from)
    this.#to = Math.max(this.#to, to)
    this.#hasBase ||= baseEnd !== BASE_END.NONE
    this.#end = endOf(block)
    this.#indexBytes += indexBytesOf(block)
  }
}
