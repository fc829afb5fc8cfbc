import { existsSync, mkdirSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

const ROOT = '/sys/fs/cgroup'
const FILES = {
  v1: {
    limit: 'memory.limit_in_bytes',
    swap: 'memory.memsw.limit_in_bytes',
    peak: 'memory.max_usage_in_bytes',
  },
  v2: { limit: 'memory.max', swap: 'memory.swap.max', peak: 'memory.peak' },
}

/** A temporary cgroup with a memory limit and no swap, below the cgroup of this process. */
export class MemoryCgroup implements Disposable {
  readonly #path: string
  readonly #files: typeof FILES.v1

  /** Throws if this process may not create a cgroup with the memory controller. */
  constructor(bytes: number) {
    const own = readFileSync('/proc/self/cgroup', 'utf8')
    const v1 = /^\d+:memory:(.*)$/m.exec(own)?.[1]
    const parent = v1 === undefined ? (/^0::(.*)$/m.exec(own)?.[1] ?? '') : join('memory', v1)
    this.#files = v1 === undefined ? FILES.v2 : FILES.v1
    this.#path = join(ROOT, parent, 'cairn-bench')
    // An interrupted run leaves its cgroup behind.
    if (existsSync(this.#path)) rmdirSync(this.#path)
    mkdirSync(this.#path)
    try {
      writeFileSync(join(this.#path, this.#files.limit), String(bytes))
      // Version 1 limits the sum of memory and swap.
      const swap = join(this.#path, this.#files.swap)
      if (existsSync(swap)) writeFileSync(swap, String(v1 === undefined ? 0 : bytes))
    } catch (error) {
      this[Symbol.dispose]()
      throw error
    }
  }

  /** A command prefix that runs a program in the cgroup. */
  get wrapper(): readonly string[] {
    return ['sh', '-c', 'echo $$ >"$0" && exec "$@"', join(this.#path, 'cgroup.procs')]
  }

  /** The highest usage so far, in MiB, including reclaimable page cache. */
  get peakMib(): number {
    return Number(readFileSync(join(this.#path, this.#files.peak), 'utf8')) / 2 ** 20
  }

  [Symbol.dispose](): void {
    rmdirSync(this.#path)
  }
}
