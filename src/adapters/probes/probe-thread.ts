import { Worker } from 'node:worker_threads'
import type { ProbeAttempt } from '../../engine/ports.ts'
import type { ResultCallback } from './endpoint.ts'
import type { LoadRequest, ProbeRequest, ProbeResponse, ThreadCheck } from './worker.ts'

const MEMORY_MB = 128

/**
 * Runs health checks in a worker thread that starts on first use. TLS handshakes and logins then
 * cannot delay the main thread, and a crash in a database driver ends only the worker.
 */
export class ProbeThread {
  readonly #name: string
  readonly #pending = new Map<number, ResultCallback>()
  /** The types of checks whose code the current worker has loaded or is loading. */
  readonly #loads = new Map<LoadRequest['load'], Promise<void>>()
  #worker: Worker | undefined
  #lastId = 0

  constructor(name: string) {
    this.#name = name
  }

  probe(check: ThreadCheck, onResult: ResultCallback): ProbeAttempt {
    const id = ++this.#lastId
    this.#send({ ...check, id, sentAt: process.hrtime.bigint() }, onResult)
    return {
      abort: () => {
        this.#pending.delete(id)
        // The worker would have timed out earlier, so the worker itself is late.
        return { outcome: 'untried', error: 'busy' }
      },
    }
  }

  /** Starts the worker and loads the code for a type of check. Resolves even if that fails. */
  prepare(type: LoadRequest['load']): Promise<void> {
    const loading =
      this.#loads.get(type) ??
      new Promise((resolve) => this.#send({ id: ++this.#lastId, load: type }, () => resolve()))
    this.#loads.set(type, loading)
    return loading
  }

  #send(request: ProbeRequest | LoadRequest, onResult: ResultCallback): void {
    this.#pending.set(request.id, onResult)
    try {
      this.#worker ??= this.#startWorker()
      this.#worker.postMessage(request)
    } catch {
      // The OS could not create the thread.
      setImmediate(() => this.#onWorkerExit())
    }
  }

  #startWorker(): Worker {
    const worker = new Worker(new URL('./worker.ts', import.meta.url), {
      name: this.#name,
      // Database drivers would take settings from variables such as PGOPTIONS.
      env: {},
      // Discard the warnings that the drivers print.
      stdout: true,
      stderr: true,
      resourceLimits: { maxOldGenerationSizeMb: MEMORY_MB },
    })
    worker.unref()
    worker.stdout.resume()
    worker.stderr.resume()
    worker.on('message', ({ id, result }: ProbeResponse) => {
      const onResult = this.#pending.get(id)
      this.#pending.delete(id)
      onResult?.(result)
    })
    worker.on('error', () => this.#onWorkerExit())
    return worker
  }

  /** Fails all pending checks after the worker has exited. The next check starts a new worker. */
  #onWorkerExit(): void {
    this.#worker = undefined
    this.#loads.clear()
    const callbacks = [...this.#pending.values()]
    this.#pending.clear()
    for (const onResult of callbacks) onResult({ outcome: 'untried', error: 'thread_ended' })
  }
}
