import { readdirSync, readFileSync } from 'node:fs'

/**
 * A stopwatch that excludes time in which the relevant threads waited for a CPU (schedstat in
 * proc(5)), so that a busy host does not look like a slow server.
 */
export class CpuStopwatch {
  readonly #threads: readonly string[]
  readonly #startedAt: number
  readonly #waitedBefore: number

  /**
   * `threads` are the schedstat paths of the threads that handle a request in sequence. The test's
   * own thread is always included.
   */
  constructor(threads: readonly string[] = []) {
    this.#threads = ['/proc/self/schedstat', ...threads]
    this.#waitedBefore = this.#waitedMs()
    this.#startedAt = performance.now()
  }

  get ms(): number {
    const passed = performance.now() - this.#startedAt
    return passed - (this.#waitedMs() - this.#waitedBefore)
  }

  #waitedMs(): number {
    return this.#threads
      .map((path) => Number(readFileSync(path, 'utf8').split(' ')[1]) / 1e6)
      .reduce((sum, one) => sum + one, 0)
  }
}

/** Returns the schedstat paths of a process's threads whose name has a prefix such as `dns-`. */
export function threadsOf(pid: number, name: string): readonly string[] {
  const threads = readdirSync(`/proc/${pid}/task`).map((id) => `/proc/${pid}/task/${id}`)
  return threads
    .filter((thread) => readFileSync(`${thread}/comm`, 'utf8').startsWith(name))
    .map((thread) => `${thread}/schedstat`)
}

/** Returns the schedstat path of the main thread, which serves HTTP. */
export function mainThreadOf(pid: number): string {
  return `/proc/${pid}/task/${pid}/schedstat`
}
