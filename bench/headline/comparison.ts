import { existsSync } from 'node:fs'
import { DISTURBED_MAX } from '../dns/meter.ts'
import { formatTable, median, type Row } from '../dns/report.ts'
import { findProgram, type BenchProcess } from '../process.ts'
import { QUIET_SECONDS, readTreeMib, settle } from '../settled-memory.ts'

export const CAIRN = 'Cairn'
export const BASELINE = 'Baseline'

export interface BenchOptions {
  /** The `cairn` command of each build, by the heading of its column. */
  readonly builds: ReadonlyMap<string, string>
  /** The shell command that runs Nacos. */
  readonly nacos: string | undefined
  readonly only: RegExp
  readonly rounds: number
  readonly seconds: number
  readonly isTiny: boolean
  /** A temporary directory. */
  readonly folder: string
}

/** A server under measurement. The name of its process is the heading of its column. */
export interface Contender {
  readonly server: BenchProcess
}

interface Figure {
  readonly row: string
  readonly value: number
  /** Includes the space before it, if it needs one. */
  readonly unit: string
}

export interface Turn {
  readonly figures: readonly Figure[]
  /** The share of the planned requests that failed or were not answered in time. */
  readonly failedShare: number
  /** The share of a core that other processes used meanwhile. */
  readonly disturbed?: number
}

interface TurnPlan<T> {
  readonly warmUpSeconds: (contender: T) => number
  readonly measure: (contender: T, seconds: number) => Promise<Turn>
}

const FAILED_SHARE_MAX = 0.01

export function showProgress(text: string): void {
  console.error(`${new Date(performance.now()).toISOString().slice(11, 19)} ${text}`)
}

/** Collects one table, with a row for each measurement and a column for each server. */
export class Comparison {
  readonly options: BenchOptions
  readonly #rows = new Map<string, { unit: string; samples: Map<string, number[]> }>()
  readonly #columns = new Set<string>()
  readonly #notes = new Set<string>()

  constructor(options: BenchOptions) {
    this.options = options
  }

  get isEmpty(): boolean {
    return this.#rows.size === 0 && this.#notes.size === 0
  }

  note(text: string): void {
    if (!this.#notes.has(text)) showProgress(text)
    this.#notes.add(text)
  }

  /** Returns the path of a peer's program, or notes that the peer is left out. */
  findPeer(name: string, program: string): string | undefined {
    const path = program.startsWith('/') && existsSync(program) ? program : findProgram(program)
    if (path === undefined) this.note(`${name} is left out, because it is not installed.`)
    return path
  }

  /** Warms each server up, and then measures them in turn, so that all meet the same noise. */
  async takeTurns<T extends Contender>(
    load: string,
    contenders: readonly T[],
    { warmUpSeconds, measure }: TurnPlan<T>,
  ): Promise<void> {
    const { rounds, seconds, isTiny } = this.options
    for (const contender of isTiny ? [] : contenders) {
      showProgress(`${load}: warming up ${contender.server.name}`)
      await measure(contender, warmUpSeconds(contender))
    }
    const disturbances: number[] = []
    for (let round = 1; round <= rounds; round++) {
      showProgress(`${load}: round ${round} of ${rounds}`)
      for (const contender of round % 2 === 1 ? contenders : contenders.toReversed()) {
        const { figures, failedShare, disturbed = 0 } = await measure(contender, seconds)
        const { server } = contender
        for (const figure of figures) this.record(server, figure)
        disturbances.push(disturbed)
        if (failedShare > FAILED_SHARE_MAX)
          this.note(`${load}: ${server.name} failed over 1% of the requests in a round.`)
      }
    }
    if (median(disturbances) > DISTURBED_MAX) this.note(`${load}: the host was not idle.`)
  }

  /** Adds a sample. Throws if it shows that nothing was measured. */
  record({ name }: BenchProcess, { row, value, unit }: Figure): void {
    if (!Number.isFinite(value) || value <= 0) throw new Error(`${row}: ${name} gave ${value}`)
    this.#columns.add(name)
    const { samples } = this.#rows.getOrInsert(row, { unit, samples: new Map() })
    samples.getOrInsert(name, []).push(value)
  }

  /** Records the memory under a load that is still running, or has just ended. */
  recordMemory(row: string, contenders: readonly Contender[]): void {
    for (const { server } of contenders)
      this.record(server, { row, value: readTreeMib(server.pid), unit: ' MiB' })
  }

  /** Resumes the servers of the rows, and records their memory once it has stopped falling. */
  async recordSettledMemory(rows: Readonly<Record<string, readonly Contender[]>>): Promise<void> {
    showProgress('Waiting until the memory has settled')
    const quietSeconds = this.options.isTiny ? 0 : QUIET_SECONDS
    const servers = Object.values(rows)
      .flat()
      .map(({ server }) => server)
    for (const server of servers) server.resume()
    await Promise.all(servers.map(({ pid }) => settle(() => readTreeMib(pid), quietSeconds)))
    for (const [row, contenders] of Object.entries(rows)) this.recordMemory(row, contenders)
  }

  format(): string {
    const rows = Array.from(this.#rows, ([row, { unit, samples }]): Row => {
      const cells: Record<string, string> = { Measurement: row }
      for (const name of this.#columns) cells[name] = formatSamples(samples.get(name), unit)
      const ratios = samples
        .get(BASELINE)
        ?.map((value, round) => (samples.get(CAIRN)?.[round] ?? NaN) / value)
      if (ratios) cells['Cairn ÷ baseline'] = formatSamples(ratios, '', 2)
      return cells
    })
    return [...(rows.length > 0 ? [formatTable(rows)] : []), ...this.#notes].join('\n\n')
  }
}

/** Formats the median and the range, as in `4.8 µs (4.6–5.1)`. */
function formatSamples(
  samples: readonly number[] | undefined,
  unit: string,
  digits?: number,
): string {
  if (samples === undefined) return '–'
  const middle = median(samples)
  const format = (value: number): string => value.toFixed(digits ?? (middle < 10 ? 1 : 0))
  const range = ` (${format(Math.min(...samples))}–${format(Math.max(...samples))})`
  return format(middle) + unit + (samples.length > 1 ? range : '')
}
