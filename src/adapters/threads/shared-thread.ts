import { MessageChannel, Worker, type MessagePort } from 'node:worker_threads'
import type { ServeRequest } from './shared-worker.ts'

/**
 * A worker thread that runs one or more modules, each with its own message port. A thread takes
 * about 7 MB, so modules that can wait for each other share one. The thread runs while any port is
 * open. An uncaught error in the thread ends the process.
 */
export class SharedThread {
  readonly #name: string
  #worker: Worker | undefined
  #openPorts = 0

  /** `name` is the name of the OS thread, as shown by `top -H`. */
  constructor(name: string) {
    this.#name = name
  }

  /** Calls the module's `serve` export in the thread, and returns the other end of its port. */
  serve({ href }: URL, data: unknown): MessagePort {
    const file = new URL('./shared-worker.ts', import.meta.url)
    const worker = (this.#worker ??= new Worker(file, { name: this.#name }))
    const { port1, port2: port } = new MessageChannel()
    worker.postMessage({ href, port, data } satisfies ServeRequest, [port])
    this.#openPorts++
    port1.once('close', () => {
      if (--this.#openPorts > 0) return
      worker.postMessage(undefined, [])
      this.#worker = undefined
    })
    return port1
  }
}
