import { copyFileSync, existsSync, readdirSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { MARKER_SUFFIX } from '../../../src/adapters/sqlite/revision-marker.ts'
import { SqliteStore } from '../../../src/adapters/sqlite/sqlite-store.ts'
import { StoreMirror } from '../../contracts/store-mirror.ts'
import { makeDirectory, runWriter, type WriterEnd, type WriterRun } from './process.ts'

const WRITES_PER_ROUND = 5000

export interface DurabilityCounts {
  rounds: number
  acknowledged: number
  lost: number
  /** Number of half-applied writes and of files that cannot be opened. */
  broken: number
  /** Injected failures that were harmless, because the process still finished normally. */
  readonly survived: string[]
}

/** Runs crash rounds on one database file. Each round continues where the previous one ended. */
export class Rounds {
  readonly tally: DurabilityCounts = {
    rounds: 0,
    acknowledged: 0,
    lost: 0,
    broken: 0,
    survived: [],
  }
  readonly #folder: string
  readonly #durability: WriterRun['durability']
  readonly #latest = new Map<string, number>()
  #next = 0

  constructor(folder: string, durability: WriterRun['durability'] = 'truth') {
    this.#folder = folder
    this.#durability = durability
  }

  get data(): string {
    return join(this.#folder, 'data')
  }

  /** Kills the writer. Data that it passed to the operating system survives. */
  async kill(afterMs: number): Promise<void> {
    const end = await this.#write({ killAfterMs: afterMs })
    await this.#check(end)
  }

  /** Simulates a power failure. Only synced data survives. */
  async cutPower(disk: string, afterMs: number): Promise<void> {
    const synced = join(this.#folder, 'synced')
    this.#seed(synced)
    const env = { LD_PRELOAD: disk, DISK_DATA: this.data, DISK_SYNCED: synced }
    const end = await this.#write({ killAfterMs: afterMs, env })
    rmSync(this.data, { recursive: true })
    makeDirectory(this.data)
    for (const name of readdirSync(synced).filter((name) => name.startsWith('name-'))) {
      const data = join(synced, name.replace('name-', 'data-'))
      const file = join(this.data, name.replace('name-', ''))
      if (existsSync(data)) renameSync(data, file)
      else writeFileSync(file, '')
    }
    await this.#check(end)
  }

  /** Fails the n-th write or fsync call on a new file. Returns false if there were fewer calls. */
  async fail(disk: string, nth: number, count: number): Promise<boolean> {
    rmSync(this.data, { recursive: true, force: true })
    this.#latest.clear()
    const env = { LD_PRELOAD: disk, DISK_DATA: this.data, DISK_FAIL: `${nth}` }
    const end = await this.#write({ env, count })
    await this.#check(end)
    const failure = /disk: (.* failed on .*)/.exec(end.errors)?.[1]
    const isCleanEnd = end.signal === null && (end.exitCode === 0) === end.isClosed
    if (!isCleanEnd || (failure === undefined && !end.isClosed)) {
      throw new Error(`call ${nth}: ${end.exitCode} ${end.signal} ${end.isClosed} ${end.errors}`)
    }
    // The revision marker holds no data, so the process continues if it cannot be written.
    const isFatal = failure !== undefined && !failure.includes(MARKER_SUFFIX)
    if (isFatal && end.isClosed) this.tally.survived.push(`${nth}: ${failure}`)
    return failure !== undefined
  }

  async #write(run: Partial<WriterRun>): Promise<WriterEnd> {
    const durability = this.#durability
    const options = { durability, first: this.#next, count: WRITES_PER_ROUND, ...run }
    this.#next += options.count
    const end = await runWriter(join(this.data, 'durable.db'), options)
    this.tally.rounds++
    this.tally.acknowledged += end.acknowledged.length
    return end
  }

  /** Marks all existing files as synced, because they predate this round. */
  #seed(synced: string): void {
    rmSync(synced, { recursive: true, force: true })
    makeDirectory(synced)
    for (const name of readdirSync(makeDirectory(this.data))) {
      copyFileSync(join(this.data, name), join(synced, `data-${name}`))
      writeFileSync(join(synced, `name-${name}`), '')
    }
  }

  /**
   * Checks that each slot holds its last acknowledged number, or a later one whose response was in
   * flight.
   */
  async #check({ acknowledged }: WriterEnd): Promise<void> {
    for (const number of acknowledged) {
      this.#latest.set(
        `${number % 200}`,
        Math.max(number, this.#latest.get(`${number % 200}`) ?? 0),
      )
    }
    const found = await readNumbers(join(this.data, 'durable.db')).catch((error: unknown) => {
      console.log(String(error))
      this.tally.broken++
      return new Map<string, number>()
    })
    for (const [slot, number] of this.#latest) {
      const a = found.get(`a${slot}`)
      const b = found.get(`b${slot}`)
      if (a !== b) this.tally.broken++
      if ((a ?? -1) < number) this.tally.lost++
      if (a !== undefined) this.#latest.set(slot, a)
    }
  }
}

async function readNumbers(file: string): Promise<Map<string, number>> {
  await using store = await SqliteStore.open(file)
  using mirror = new StoreMirror(store)
  await mirror.until(() => mirror.position !== undefined)
  return new Map([...mirror.entries].map(([key, { value }]) => [key, Number.parseInt(value, 10)]))
}
