import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'

import { CLIENT_CORE, processTree, run } from '../process.ts'
import type { ChurnResult } from './churn.ts'
import type { DnsLoad, DnsMeasurement } from './load-types.ts'
import { otherProcessShare, measuredCores } from './meter.ts'
import type { NativeLoad } from './load-types.ts'

/**
 * Compilers to try for the C programs: a generator cheaper than any server, and an echo server as
 * the baseline. They are built into a temporary directory.
 */

const COMPILERS = ['cc', 'gcc', 'clang']

export class NativeTools implements Disposable {
  readonly directory: string

  private constructor(directory: string) {
    this.directory = directory
  }

  /** Compiles the programs. Prints a notice and returns undefined if there is no C compiler. */
  static async make(): Promise<NativeTools | undefined> {
    const native = new NativeTools(mkdtempSync(join(tmpdir(), 'cairn-bench-')))
    for (const compiler of COMPILERS) {
      if (await succeeds([compiler, '--version'])) {
        await compile(compiler, native.blast, ['blast.c', 'blast-meter.c', 'blast-churn.c'])
        await compile(compiler, native.echo, ['echo.c'])
        return native
      }
    }
    native[Symbol.dispose]()
    console.error(
      `no C compiler (${COMPILERS.join(', ')}): skipping echo and using the slower load generator`,
    )
    return undefined
  }

  get blast(): string {
    return join(this.directory, 'blast')
  }

  get echo(): string {
    return join(this.directory, 'echo')
  }

  [Symbol.dispose](): void {
    rmSync(this.directory, { recursive: true, force: true })
  }
}

async function succeeds(command: readonly string[]): Promise<boolean> {
  return await run(command).then(
    () => true,
    () => false,
  )
}

async function compile(compiler: string, to: string, sources: readonly string[]): Promise<void> {
  const files = sources.map((name) => fileURLToPath(new URL(name, import.meta.url)))
  await run([compiler, '-O2', '-Wall', '-Wextra', '-Werror', '-pthread', '-o', to, ...files])
}

/** The JSON output of blast.c. */
interface BlastOutput extends Omit<DnsMeasurement, 'tool' | 'disturbed' | 'stalled' | 'churn'> {
  readonly ownNs: number
  readonly busyNs: readonly number[]
  readonly stalledNs: number
  readonly idleNs: number
  readonly octets: number
  readonly churn?: ChurnResult
}

/** At 60,000 queries per second a burst leaves every 100 µs. */
const BURST = 6
const REALTIME_PREFIX = ['chrt', '--fifo', '10']

/** Returns whether the generator may run at real-time priority. */
export async function canUseRealtime(): Promise<boolean> {
  return await succeeds([...REALTIME_PREFIX, 'true'])
}

export async function runBlast(load: DnsLoad, native: NativeLoad): Promise<DnsMeasurement> {
  const cores = load.cores ?? [0]
  const options = {
    port: load.port,
    packets: native.packets,
    sockets: load.sockets,
    window: load.window,
    spread: load.isSpread === true ? 1 : 0,
    clients: load.clients ?? 0,
    seconds: load.seconds,
    warmup: load.warmupSeconds,
    pids: processTree(load.pid).join(','),
    cores: measuredCores(cores).join(','),
    ...(load.rate === undefined ? {} : { rate: load.rate }),
    ...(load.churn === undefined || native.changes === undefined
      ? {}
      : { http: load.churn.httpPort, persecond: load.churn.perSecond, changes: native.changes }),
  }
  if (load.isApart === true) Object.assign(options, { burst: BURST })
  const args = Object.entries(options).map(([key, value]) => `${key}=${value}`)
  const out = await run(
    [
      ...(load.isApart === true ? REALTIME_PREFIX : []),
      'taskset',
      '-c',
      String(CLIENT_CORE),
      native.blast,
      ...args,
    ],
    (load.seconds + load.warmupSeconds) * 1_000 + 30_000,
  )
  return toMeasured(JSON.parse(out) as BlastOutput, load)
}

function toMeasured(blasted: BlastOutput, load: DnsLoad): DnsMeasurement {
  const { ownNs: own, busyNs: busy, stalledNs, idleNs, octets, ...measured } = blasted
  const { seconds, cpu, answered } = measured
  const counted = answered - measured.late
  return {
    ...measured,
    tool: 'c',
    disturbed: otherProcessShare({
      busy,
      server: cpu.run,
      own,
      seconds,
      isApart: load.isApart === true,
    }),
    ...(load.rate === undefined
      ? { generatorBusy: Math.max(0, 1 - idleNs / 1e9 / seconds) }
      : { stalled: stalledNs / 1e9 / seconds }),
    octetsPerAnswer: counted > 0 ? octets / counted : 0,
  }
}
