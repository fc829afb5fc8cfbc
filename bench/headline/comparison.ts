import { existsSync } from 'node:fs'
import { errorMessage } from '../../src/kernel/errors.ts'
import { DISTURBED_MAX } from '../dns/meter.ts'
import { formatTable, median, type Row } from '../dns/report.ts'
import { findProgram, type BenchProcess } from '../process.ts'
import { QUIET_SECONDS, readTreeMib, settle } from '../settled-memory.ts'
import type { Route } from './lost-requests/plan.ts'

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
  /** The routes of the lost requests, and the number of faults in each of their rows. */
  readonly routes: readonly Route[]
  readonly faults: number
  /** The number of rules that Cairn has while it is measured. */
  readonly rules: number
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
  /** True for a count of events, which may be 0. Its cell has the mean instead of the median. */
  readonly isCount?: boolean
}

interface TableRow {
  unit: string
  isCount: boolean
  /** The samples of each server. */
  readonly samples: Map<string, number[]>
  /** The servers that have failed in this row. Their samples do not count. */
  readonly failed: Set<string>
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
const FAILED = 'failed'

export function showProgress(text: string): void {
  console.error(`${new Date(performance.now()).toISOString().slice(11, 19)} ${text}`)
}

/**
 * Collects one table, with a row for each measurement and a column for each server. A server that
 * fails a measurement gets the word "failed" in its cell, and the others go on.
 */
export class Comparison {
  readonly options: BenchOptions
  readonly #rows = new Map<string, TableRow>()
  readonly #columns = new Set<string>()
  /** The servers that did not start, and so have failed in every row. */
  readonly #unstarted = new Set<string>()
  readonly #notes = new Set<string>()

  constructor(options: BenchOptions) {
    this.options = options
  }

  get isEmpty(): boolean {
    return this.#rows.size === 0 && this.#notes.size === 0
  }

  /** True if a build of Cairn has failed, as opposed to a peer. */
  get hasFailedBuild(): boolean {
    const failed = [...this.#unstarted, ...this.#rows.values().flatMap((row) => row.failed)]
    return failed.some((name) => this.options.builds.has(name))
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

  /** Marks a server's cells in the rows as failed, and notes the reason. */
  fail(name: string, rows: readonly string[], reason: unknown): void {
    this.#columns.add(name)
    for (const row of rows) this.#rowOf(row).failed.add(name)
    // The further lines of a message are the server's own output.
    const [summary = '', ...details] = errorMessage(reason).split('\n')
    const text = `${name} failed: ${summary.replace(/[.:]$/, '')}.`
    if (details.length > 0 && !this.#notes.has(text)) console.error(details.join('\n'))
    this.note(text)
  }

  /** Returns the result of a server's work for the rows. If that throws, they have failed. */
  async attempt<T>(
    name: string,
    rows: readonly string[],
    work: () => T | Promise<T>,
  ): Promise<T | undefined> {
    try {
      return await work()
    } catch (error) {
      this.fail(name, rows, error)
      return undefined
    }
  }

  /** Returns a list of the started server, which is empty if it has failed to start. */
  async start<T>(name: string, start: () => Promise<T>): Promise<readonly T[]> {
    try {
      return [await start()]
    } catch (error) {
      this.#unstarted.add(name)
      this.fail(name, [], error)
      return []
    }
  }

  /**
   * Warms each server up, and then measures them in turn, so that all meet the same noise. `load`
   * is the first of the rows that a turn measures. A server that fails a turn takes no further one.
   */
  async takeTurns<T extends Contender>(
    load: string,
    contenders: readonly T[],
    { warmUpSeconds, measure }: TurnPlan<T>,
  ): Promise<void> {
    const { rounds, seconds, isTiny } = this.options
    const { failed } = this.#rowOf(load)
    const takeTurn = async (contender: T, length: number): Promise<Turn | undefined> => {
      const { name } = contender.server
      if (failed.has(name)) return undefined
      return this.attempt(name, [load], () => measure(contender, length))
    }
    for (const contender of isTiny ? [] : contenders) {
      showProgress(`${load}: warming up ${contender.server.name}`)
      await takeTurn(contender, warmUpSeconds(contender))
    }
    const rows = new Set<string>()
    const disturbances: number[] = []
    for (let round = 1; round <= rounds; round++) {
      showProgress(`${load}: round ${round} of ${rounds}`)
      for (const contender of round % 2 === 1 ? contenders : contenders.toReversed()) {
        const turn = await takeTurn(contender, seconds)
        if (turn === undefined) continue
        const { server } = contender
        for (const figure of turn.figures) {
          rows.add(figure.row)
          this.record(server, figure)
        }
        disturbances.push(turn.disturbed ?? 0)
        if (turn.failedShare > FAILED_SHARE_MAX)
          this.note(`${load}: ${server.name} failed over 1% of the requests in a round.`)
      }
    }
    for (const row of rows) for (const name of failed) this.#rowOf(row).failed.add(name)
    if (median(disturbances) > DISTURBED_MAX) this.note(`${load}: the host was not idle.`)
  }

  /** Adds a sample. One that shows that nothing was measured counts as a failure. */
  record({ name }: Pick<BenchProcess, 'name'>, figure: Figure): void {
    const { row, value, unit, isCount = false } = figure
    const isMeasured = Number.isFinite(value) && (value > 0 || (isCount && value === 0))
    if (!isMeasured) {
      this.fail(name, [row], `"${row}" gave ${value}`)
      return
    }
    this.#columns.add(name)
    const { samples } = Object.assign(this.#rowOf(row), { unit, isCount })
    samples.getOrInsert(name, []).push(value)
  }

  /** Records the memory under a load that is still running, or has just ended. */
  recordMemory(row: string, contenders: readonly Contender[]): void {
    for (const { server } of contenders) {
      if (server.isRunning)
        this.record(server, { row, value: readTreeMib(server.pid), unit: ' MiB' })
      else this.fail(server.name, [row], `it has exited:\n${server.output}`)
    }
  }

  /** Resumes the servers of the rows, and records their memory once it has stopped falling. */
  async recordSettledMemory(rows: Readonly<Record<string, readonly Contender[]>>): Promise<void> {
    showProgress('Waiting until the memory has settled')
    const quietSeconds = this.options.isTiny ? 0 : QUIET_SECONDS
    const servers = Object.values(rows)
      .flat()
      .map(({ server }) => server)
      .filter(({ isRunning }) => isRunning)
    for (const server of servers) server.resume()
    // `recordMemory` reports a server that exits meanwhile.
    await Promise.allSettled(servers.map(({ pid }) => settle(() => readTreeMib(pid), quietSeconds)))
    for (const [row, contenders] of Object.entries(rows)) this.recordMemory(row, contenders)
  }

  format(): string {
    // The builds come first, even if a peer has failed before their first sample.
    const builds = this.options.builds.keys().filter((name) => this.#columns.has(name))
    const columns = new Set([...builds, ...this.#columns])
    const rows = Array.from(this.#rows, ([title, row]): Row => {
      const cells: Record<string, string> = { Measurement: title }
      for (const name of columns) cells[name] = this.#formatCell(row, name)
      if (this.#columns.has(BASELINE)) cells['Cairn ÷ baseline'] = formatRatios(row)
      return cells
    })
    return [...(rows.length > 0 ? [formatTable(rows)] : []), ...this.#notes].join('\n\n')
  }

  #rowOf(title: string): TableRow {
    const empty: TableRow = { unit: '', isCount: false, samples: new Map(), failed: new Set() }
    return this.#rows.getOrInsert(title, empty)
  }

  #formatCell({ samples, failed, unit, isCount }: TableRow, name: string): string {
    const own = samples.get(name)
    if (failed.has(name)) return FAILED
    if (own === undefined) return this.#unstarted.has(name) ? FAILED : '–'
    return isCount ? formatCounts(own) : formatSamples(own, unit)
  }
}

/** Compares the builds round by round. Counts have no ratio, because they may be 0. */
function formatRatios({ samples, failed, isCount }: TableRow): string {
  const [own, baseline] = [samples.get(CAIRN), samples.get(BASELINE)]
  if (!own || !baseline || isCount || failed.has(CAIRN) || failed.has(BASELINE)) return '–'
  const ratios = baseline.map((value, round) => (own[round] ?? NaN) / value)
  return formatSamples(ratios, '', 2)
}

/** Formats the median and the range, as in `4.8 µs (4.6–5.1)`. */
function formatSamples(samples: readonly number[], unit: string, digits?: number): string {
  const middle = median(samples)
  const format = (value: number): string => value.toFixed(digits ?? (middle < 10 ? 1 : 0))
  const range = ` (${format(Math.min(...samples))}–${format(Math.max(...samples))})`
  return format(middle) + unit + (samples.length > 1 ? range : '')
}

/** Formats the mean and the range, as in `0.3 (0–2)`. */
function formatCounts(counts: readonly number[]): string {
  const mean = counts.reduce((sum, count) => sum + count) / counts.length
  const range = ` (${Math.min(...counts)}–${Math.max(...counts)})`
  return mean.toFixed(1) + (counts.length > 1 ? range : '')
}
