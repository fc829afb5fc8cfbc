import type { MessagePort } from 'node:worker_threads'
import type { HistoryResult, HistoryQuery } from '../../core/history/query.ts'
import type { HistoryStore } from '../../engine/ports.ts'
import { CairnError } from '../../kernel/errors.ts'
import { SharedThread } from '../threads/shared-thread.ts'
import type { OnHistoryLoss } from './history-loss.ts'
import type { HistoryWorkerData, HistoryReply, HistoryRequest } from './worker-messages.ts'

/** Maximum bytes queued for the history thread. Further records are dropped. */
const QUEUED_BYTES_MAX = 32 * 2 ** 20
const QUERIES_MAX = 100
/** Timeout for a history query in ms, because a disk can hang. */
const QUERY_TIMEOUT_MS = 10_000
/**
 * Target size of one history segment file, in uncompressed bytes of change records. A query reads
 * this amount in 50 ms.
 */
const SEGMENT_BYTES = 8 * 2 ** 20

const TIMEOUT_MESSAGE = 'the history query timed out: the disk is too slow'

type QueryReply = Extract<HistoryReply, { readonly kind: 'answered' | 'failed' }>

/** History statistics for metrics. */
export interface HistoryStats {
  /** Size of the history on disk, in bytes. */
  readonly bytes: number
  /** Number of records dropped since startup. */
  readonly lost: number
}

/**
 * Called with the reason when history writes start failing, and with undefined when they recover.
 */
export type HistoryErrorListener = (message: string | undefined) => void

/**
 * Runs the history store in a worker thread. If the files cannot be written, the server continues
 * without history.
 */
export class HistoryThread implements HistoryStore, AsyncDisposable {
  readonly partBytes: number
  readonly #port: MessagePort
  readonly #onError: HistoryErrorListener
  readonly #onLoss: OnHistoryLoss
  readonly #now: () => number
  readonly #closed = Promise.withResolvers<void>()
  readonly #pendingQueries: ((reply: QueryReply) => void)[] = []
  /** Sizes of the batches sent to the thread but not yet written. */
  readonly #writing: number[] = []
  #queuedBytes = 0
  #isRunning = true
  #error: string | undefined
  #bytes = 0
  #droppedByWorker = 0
  #droppedLocally = 0

  /**
   * Opens the history in `thread`. `now` returns the current Unix time in ms, which decides when
   * old history files expire.
   */
  constructor(
    workerData: HistoryWorkerData,
    onError: HistoryErrorListener,
    onLoss: OnHistoryLoss = () => undefined,
    now: () => number = Date.now,
    thread: SharedThread = new SharedThread('history'),
  ) {
    this.#onLoss = onLoss
    this.#now = now
    this.#onError = onError
    // Compressed records take at most a third of their size, so more than one segment always fits.
    this.partBytes = Math.min(SEGMENT_BYTES, workerData.limits.bytesMax / 2)
    const file = new URL('./history-worker.ts', import.meta.url)
    this.#port = thread.serve(file, workerData)
    this.#port.on('message', (reply: HistoryReply) => this.#onReply(reply))
    this.#port.on('close', () => this.#end('the history thread exited'))
  }

  get dropped(): number {
    return this.#droppedLocally + this.#droppedByWorker
  }

  read(): HistoryStats {
    return { bytes: this.#bytes, lost: this.dropped }
  }

  begin(): void {
    this.#post({ kind: 'begin', now: this.#now() })
  }

  write(records: Uint8Array<ArrayBuffer>): void {
    const { length } = records
    if (!this.#isRunning || this.#queuedBytes + length > QUEUED_BYTES_MAX) {
      this.#droppedLocally++
      return
    }
    this.#writing.push(length)
    this.#queuedBytes += length
    this.#post({ kind: 'write', records }, [records.buffer])
  }

  async query(query: HistoryQuery): Promise<HistoryResult> {
    if (!this.#isRunning)
      throw new CairnError('unavailable', `history is unavailable: ${this.#error}`)
    if (this.#pendingQueries.length >= QUERIES_MAX) {
      throw new CairnError('overloaded', 'too many concurrent history queries: try again later')
    }
    const { promise, resolve } = Promise.withResolvers<QueryReply>()
    // A timed-out query stays in the queue, because replies arrive in request order.
    this.#pendingQueries.push(resolve)
    this.#post({ kind: 'ask', question: query })
    const timer = setTimeout(
      () => resolve({ kind: 'failed', message: TIMEOUT_MESSAGE }),
      QUERY_TIMEOUT_MS,
    )
    const reply = await promise
    clearTimeout(timer)
    if (reply.kind === 'failed') throw new CairnError('unavailable', reply.message)
    return reply.answer
  }

  /** Writes the queued records and closes the files. */
  async [Symbol.asyncDispose](): Promise<void> {
    if (!this.#isRunning) return
    this.#post({ kind: 'close' })
    this.#isRunning = false
    await this.#closed.promise
  }

  #post(request: HistoryRequest, transferList: ArrayBuffer[] = []): void {
    if (this.#isRunning) this.#port.postMessage(request, transferList)
  }

  #onReply(reply: HistoryReply): void {
    if (reply.kind === 'closed') this.#closed.resolve()
    else if (reply.kind === 'written') this.#onWritten(reply)
    else if (reply.kind === 'unusable') this.#end(reply.message)
    else if (reply.kind === 'loss') this.#onLoss(reply.loss)
    else this.#pendingQueries.shift()?.(reply)
  }

  #onWritten({ bytes, lost, fault }: Extract<HistoryReply, { readonly kind: 'written' }>): void {
    this.#queuedBytes -= this.#writing.shift() ?? 0
    this.#bytes = bytes
    this.#droppedByWorker = lost
    if ((fault === undefined) !== (this.#error === undefined)) this.#onError(fault)
    this.#error = fault
  }

  #end(message: string): void {
    if (!this.#isRunning) return
    this.#isRunning = false
    this.#closed.resolve()
    for (const resolve of this.#pendingQueries.splice(0)) resolve({ kind: 'failed', message })
    this.#error = message
    this.#onError(message)
  }
}
