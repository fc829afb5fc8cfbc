import {
  CLIENT_CORE,
  type CpuReading,
  cpuSince,
  type ProcessCpu,
  processTree,
  readBusy,
  readCpu,
  SERVER_CORE,
} from '../process.ts'

export interface Metered {
  readonly seconds: number
  /** The server's CPU time, in nanoseconds. */
  readonly cpu: CpuReading
  /** Share of a core used by other processes. See `otherProcessShare`. */
  readonly disturbed: number
}

/** A measurement is repeated a few times if other processes used more than this share of a core. */
export const DISTURBED_MAX = 0.05
const TRIES = 4

/**
 * Returns the least disturbed of a few measurements. `mayRepeat` reports whether there is time for
 * another.
 */
export async function measureUndisturbed<T extends Metered>(
  measure: () => Promise<T>,
  mayRepeat: () => boolean = () => true,
): Promise<T> {
  let best = await measure()
  for (let i = 1; i < TRIES && mayRepeat() && best.disturbed > DISTURBED_MAX; i++) {
    const next = await measure()
    if (next.disturbed < best.disturbed) best = next
  }
  return best
}

/** Measures the CPU use of the server, the generator and other processes over an interval. */
export class Meter {
  readonly #pids: readonly number[]
  readonly #cores: readonly number[]
  readonly #server: readonly ProcessCpu[]
  readonly #own: ProcessCpu
  readonly #busy: readonly number[]
  readonly #start = performance.now()

  /** @param cores of the server. */
  constructor(pid: number, cores: readonly number[] = [SERVER_CORE]) {
    this.#pids = processTree(pid)
    this.#cores = cores
    this.#busy = measuredCores(cores).map((core) => readBusy(core))
    this.#own = readCpu(process.pid)
    this.#server = this.#pids.map((one) => readCpu(one))
  }

  stop(): Metered {
    const seconds = (performance.now() - this.#start) / 1_000
    const cpu = { run: 0, wait: 0 }
    for (const [i, before] of this.#server.entries()) {
      const { run, wait } = cpuSince(this.#pids[i] ?? 0, before)
      cpu.run += run
      cpu.wait += wait
    }
    const own = cpuSince(process.pid, this.#own).run
    const busy = measuredCores(this.#cores).map((core, i) => readBusy(core) - (this.#busy[i] ?? 0))
    return { seconds, cpu, disturbed: otherProcessShare({ busy, server: cpu.run, own, seconds }) }
  }
}

/** The server's cores and, last, the generator's. */
export function measuredCores(server: readonly number[]): readonly number[] {
  return [...server.filter((core) => core !== CLIENT_CORE), CLIENT_CORE]
}

interface Shares {
  /** Nanoseconds in which each of `measuredCores` was busy. */
  readonly busy: readonly number[]
  readonly server: number
  readonly own: number
  readonly seconds: number
  /** The server has threads on the generator's core. */
  readonly isApart?: boolean
}

/** Returns the share of a core used by processes other than the server and the generator. */
export function otherProcessShare({ busy, server, own, seconds, isApart }: Shares): number {
  const [first = 0, second = 0] = busy
  // With more cores, thread placement is unknown, so sum over all of them.
  const foreign =
    busy.length === 2 && isApart !== true
      ? Math.max(first - server, second - own)
      : busy.reduce((sum, ns) => sum + ns, -server - own)
  return Math.max(0, foreign) / 1e9 / seconds
}
