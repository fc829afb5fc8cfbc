import { Worker } from 'node:worker_threads'
import type { ProbeResult } from '../../core/health/check.ts'
import type { MysqlChecker } from '../../core/registry/checkers/checker.ts'
import type { ProbeAttempt } from '../../engine/ports.ts'
import type { MysqlProbeResponse, MysqlProbeRequest } from './mysql-worker.ts'

const MEMORY_MB = 128

type ResultCallback = (result: ProbeResult) => void

/**
 * Runs MySQL health checks in a worker thread that starts on first use. A third-party package
 * parses the untrusted responses, so a crash ends only the thread.
 */
export class MysqlThread {
  readonly #pending = new Map<number, ResultCallback>()
  #worker: Worker | undefined
  #lastId = 0

  probe(host: string, port: number, checker: MysqlChecker, onResult: ResultCallback): ProbeAttempt {
    const id = ++this.#lastId
    this.#pending.set(id, onResult)
    try {
      this.#worker ??= this.#startWorker()
      this.#worker.postMessage({ id, host, port, checker } satisfies MysqlProbeRequest)
    } catch {
      // The OS could not create the thread.
      setImmediate(() => this.#onWorkerExit())
    }
    return {
      abort: () => {
        this.#pending.delete(id)
        // The worker would have timed out earlier, so the worker itself is late.
        return { outcome: 'untried', error: 'busy' }
      },
    }
  }

  #startWorker(): Worker {
    const worker = new Worker(new URL('./mysql-worker.ts', import.meta.url), {
      name: 'databases',
      // Discard the warnings that mysql2 prints.
      stdout: true,
      stderr: true,
      resourceLimits: { maxOldGenerationSizeMb: MEMORY_MB },
    })
    worker.unref()
    worker.stdout.resume()
    worker.stderr.resume()
    worker.on('message', ({ id, finding }: MysqlProbeResponse) => {
      const onResult = this.#pending.get(id)
      this.#pending.delete(id)
      onResult?.(finding)
    })
    worker.on('error', () => this.#onWorkerExit())
    return worker
  }

  /** Fails all pending checks after the worker has exited. The next check starts a new worker. */
  #onWorkerExit(): void {
    this.#worker = undefined
    const callbacks = [...this.#pending.values()]
    this.#pending.clear()
    for (const onResult of callbacks) onResult({ outcome: 'untried', error: 'thread_ended' })
  }
}
