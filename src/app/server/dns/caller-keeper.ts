import { randomInt } from 'node:crypto'
import { rm } from 'node:fs/promises'
import {
  encodeCallerFile,
  readCallerFile,
  writeCallerFile,
} from '../../../adapters/dns/caller-file.ts'
import type { MemberObservation, ObservationGap } from '../../../core/dns/callers/name-use.ts'
import {
  createCallerMemory,
  CallerTable,
  type NameRow,
  type CallerMemory,
} from '../../../core/dns/callers/caller-table.ts'
import type { EngineClock, Telemetry, CallerSource } from '../../../engine/ports.ts'
import { runSliced } from '../../../engine/time/run-sliced.ts'
import { millis } from '../../../kernel/brand.ts'
import { errorMessage, ignore, systemErrorCode } from '../../../kernel/errors.ts'
import type { Settings } from '../../settings/settings.ts'

/** A crash loses at most the lookups of this time. */
const SAVE_MS = millis(300_000)
/** A restart or reboot of this length is no gap, because it has answered no lookup. */
const PAUSE_MAX_MS = 600_000
const GAPS_MAX = 8

export interface CallerKeeperOptions {
  readonly path: string
  readonly settings: Pick<Settings['dns'], 'callers' | 'callersMax' | 'askedNamesMax'>
  /** When a server of any release last ran in the data directory. */
  readonly lastRanAt: number | undefined
  readonly clock: EngineClock
  readonly telemetry: Pick<Telemetry, 'event'>
}

/** Owns the table of lookups: expires and saves its rows, and knows which time they cover. */
export class CallerKeeper implements CallerSource {
  readonly memory: CallerMemory
  readonly table: CallerTable
  listPeers: () => readonly string[] = () => []
  readonly #options: CallerKeeperOptions
  #since = Infinity
  #clientsSince = Infinity
  #gaps: readonly ObservationGap[] = []
  #peers: readonly string[] = []
  #observedAt: number
  /** True while the file has addresses that must be erased, even at the cost of its times. */
  #mustErase = false
  #timer: Disposable | undefined
  /** Tasks that remove or save rows must not overlap. */
  #tasks: Promise<void> = Promise.resolve()

  constructor(options: CallerKeeperOptions) {
    this.#options = options
    const { callers, callersMax, askedNamesMax: namesMax } = options.settings
    const pairsMax = callers === 'none' ? 0 : callersMax
    this.memory = createCallerMemory({ namesMax, pairsMax }, randomInt(2 ** 31))
    this.table = new CallerTable(this.memory)
    this.#observedAt = options.clock.wall()
  }

  /** Loads the saved lookups. DNS need not wait: until then, the observation has just begun. */
  start(): Promise<void> {
    const { since: startedAt } = this.observe()
    this.#timer = this.#options.clock.every(SAVE_MS, () => void this.#enqueue(() => this.#save()))
    void this.#enqueue(() => this.#load(startedAt))
    return this.#enqueue(() => this.#save())
  }

  /** Saves the table. Call it after the workers have stopped. */
  async stop(): Promise<void> {
    if (this.#timer === undefined) return
    this.#timer[Symbol.dispose]()
    await this.#enqueue(() => this.#save(true))
  }

  observe(): MemberObservation {
    const now = Math.floor(this.#options.clock.wall())
    this.table.now = Math.floor(now / 1_000)
    // The host has slept, or its clock has been set.
    if (now > this.#observedAt + SAVE_MS + PAUSE_MAX_MS) this.#addGap(this.#observedAt, now)
    if (now < this.#observedAt - 1_000) this.table.clampTimes()
    this.#observedAt = now
    const peers = this.listPeers()
    // A member that has been removed has taken its lookups with it.
    if (this.#peers.some((peer) => !peers.includes(peer))) this.#since = now
    this.#peers = peers
    const since = Math.min(now, Math.max(this.#since, (this.table.nameMissedAt + 1) * 1_000))
    this.#since = since
    this.#clientsSince = Math.min(now, this.#clientsSince)
    this.#gaps = this.#gaps
      .filter(({ from, to }) => to > since && from <= now)
      .map(({ from, to }) => ({ from, to: Math.min(to, now) }))
    const clientsSince = this.memory.pairsMax > 0 ? Math.max(since, this.#clientsSince) : undefined
    return { since, gaps: this.#gaps, clientsSince }
  }

  forgetClients(): Promise<void> {
    return this.#enqueue(async () => {
      await runSliced(this.#options.clock, this.table.forgetClients())
      this.#clientsSince = Infinity
      this.#mustErase ||= this.#options.settings.callers === 'disk'
      if (this.#timer !== undefined) await this.#save()
    })
  }

  #enqueue(task: () => Promise<void>): Promise<void> {
    return (this.#tasks = this.#tasks.then(task))
  }

  /** Joins the two oldest gaps if there are too many. */
  #addGap(from: number, to: number): void {
    const gaps = [...this.#gaps, { from, to }]
    const [first, second, ...rest] = gaps
    const isTooMany = first !== undefined && second !== undefined && gaps.length > GAPS_MAX
    this.#gaps = isTooMany ? [{ from: first.from, to: second.to }, ...rest] : gaps
  }

  async #load(startedAt: number): Promise<void> {
    const { path, settings, clock, telemetry, lastRanAt = 0 } = this.#options
    try {
      const { head, rows } = await readCallerFile(path)
      await runSliced(clock, this.#restore(rows))
      const { savedAt } = head
      this.#since = head.since
      this.#clientsSince = head.clientsSince ?? this.#clientsSince
      this.#mustErase = head.clientsSince !== undefined && settings.callers !== 'disk'
      this.#gaps = head.gaps
      this.#peers = head.peers
      this.#observedAt = Math.max(this.#observedAt, savedAt)
      // An older release leaves the file as it is.
      const isWhole = head.isFinal && lastRanAt < savedAt + 1
      if (!isWhole || startedAt - savedAt > PAUSE_MAX_MS) {
        this.#addGap(Math.min(savedAt, startedAt), startedAt)
      }
    } catch (error) {
      if (systemErrorCode(error) === 'ENOENT') return
      telemetry.event('warn', 'name_usage_dropped', { message: errorMessage(error) })
    }
  }

  *#restore(rows: Iterable<NameRow>): Generator<undefined, void> {
    for (const row of rows) {
      this.table.restore(row)
      yield undefined
    }
  }

  async #save(isFinal = false): Promise<void> {
    const { path, settings, clock, telemetry } = this.#options
    const { table } = this
    this.observe()
    if (!isFinal) await runSliced(clock, table.expire())
    const hasClients = settings.callers === 'disk'
    const head = { ...this.observe(), savedAt: this.#observedAt, isFinal, peers: this.#peers }
    if (!hasClients) head.clientsSince = undefined
    const rows = table.names.list().map((row): NameRow => {
      const [id, time, missedAt, clients] = table.readRow(row, hasClients ? 0 : Infinity)
      return [id, time, hasClients ? missedAt : 0, clients]
    })
    try {
      await writeCallerFile(path, encodeCallerFile(head, rows))
      this.#mustErase = false
    } catch (error) {
      telemetry.event('warn', 'name_usage_not_saved', { message: errorMessage(error) })
      await rm(`${path}.part`, { force: true }).catch(ignore)
      if (this.#mustErase) await rm(path, { force: true }).catch(ignore)
    }
  }
}
