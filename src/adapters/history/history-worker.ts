import type { MessagePort } from 'node:worker_threads'
import { runHistoryQuery, type HistoryQuery } from '../../core/history/query.ts'
import { RecordReader } from '../../core/history/record-reader.ts'
import { unreachable } from '../../kernel/assert.ts'
import { errorMessage } from '../../kernel/errors.ts'
import { HistoryDirectory } from './history-directory.ts'
import type { OnHistoryLoss } from './history-loss.ts'
import type { HistoryWorkerData, HistoryReply, HistoryRequest } from './worker-messages.ts'

/** Interval between fsync calls. Once per second is enough for history. */
const SYNC_MS = 1_000

/**
 * Writes and queries the history in a worker thread, so that client requests never wait for the
 * disk. Requests never throw, because an uncaught error would end the process.
 */
class HistoryWorker {
  readonly #files: HistoryDirectory
  #timer: NodeJS.Timeout | undefined
  #dropped = 0
  #error: string | undefined

  constructor({ folder, limits }: HistoryWorkerData, onLoss: OnHistoryLoss) {
    this.#files = new HistoryDirectory(folder, limits, { onLoss })
  }

  handle(request: HistoryRequest): HistoryReply | undefined {
    switch (request.kind) {
      case 'begin':
        this.#attempt(new Uint8Array(), () => this.#files.begin(request.now))
        return undefined
      case 'write':
        this.#attempt(request.records, () => this.#files.write(request.records))
        this.#timer ??= setTimeout(() => this.#sync(), SYNC_MS)
        return {
          kind: 'written',
          bytes: this.#files.bytes,
          lost: this.#dropped,
          fault: this.#error,
        }
      case 'ask':
        return this.#query(request.question)
      case 'close':
        clearTimeout(this.#timer)
        this.#attempt(new Uint8Array(), () => this.#files.close())
        return { kind: 'closed' }
      default:
        return unreachable(request)
    }
  }

  #query(query: HistoryQuery): HistoryReply {
    try {
      return { kind: 'answered', answer: runHistoryQuery(this.#files.segments, query) }
    } catch (error) {
      return { kind: 'failed', message: errorMessage(error) }
    } finally {
      this.#files.closeIdleFiles()
    }
  }

  #sync(): void {
    this.#timer = undefined
    this.#attempt(new Uint8Array(), () => this.#files.sync())
  }

  /**
   * Runs a file operation and catches any error. On failure, stores the error message and counts
   * `records` as dropped.
   */
  #attempt(records: Uint8Array, run: () => void): void {
    try {
      run()
      if (records.length > 0) this.#error = undefined
    } catch (error) {
      this.#error = errorMessage(error)
      this.#dropped += Math.max(1, countRecords(records))
    }
  }
}

function countRecords(records: Uint8Array): number {
  const reader = new RecordReader(records)
  let count = 0
  while (reader.next()) count++
  return count
}

/**
 * Serves the history on a port of a `SharedThread`. Handles one request per event-loop iteration,
 * so that a queue of queries does not delay the thread's other modules.
 */
export function serve(port: MessagePort, data: HistoryWorkerData): void {
  const send = (reply: HistoryReply): void => port.postMessage(reply, [])
  let worker: HistoryWorker
  try {
    worker = new HistoryWorker(data, (loss) => send({ kind: 'loss', loss }))
  } catch (error) {
    send({ kind: 'unusable', message: errorMessage(error) })
    port.close()
    return
  }
  const queue: HistoryRequest[] = []
  const handleNext = (): void => {
    const request = queue.shift()
    if (request === undefined) return
    const reply = worker.handle(request)
    if (reply !== undefined) send(reply)
    if (request.kind === 'close') port.close()
    else if (queue.length > 0) setImmediate(handleNext)
  }
  port.on('message', (request: HistoryRequest) => {
    if (queue.push(request) === 1) setImmediate(handleNext)
  })
}
