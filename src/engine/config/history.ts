import { CONFIG_AGE_PREFIX, historyPrefix } from '../../core/config/keys.ts'
import { nextVersion, NO_VERSION, formatVersionId, type VersionId } from '../../core/config/ids.ts'
import { readVersion } from '../../core/config/storage-format.ts'
import {
  toAgeIndexEntry,
  planHistoryTrim,
  readAge,
  versionRemovals,
  type AgeIndexEntry,
} from '../../core/config/retention.ts'
import {
  CHANGES_PER_WRITE_MAX,
  keysUnder,
  type EntryChange,
  type KeyRange,
} from '../../core/store/write.ts'
import { CairnError, errorMessage } from '../../kernel/errors.ts'
import { millis, type Millis } from '../../kernel/brand.ts'
import { INTERNAL_WRITE, type StoreClient } from '../store/store-client.ts'
import type { EngineClock, ExpiryClock, Telemetry } from '../ports.ts'

export interface ConfigHistoryLimits {
  readonly historyMs: Millis
  /** Maximum number of history versions per config. */
  readonly versionsMax: number
  /** Maximum total size of all history versions on disk. */
  readonly historyBytes: number
}

export interface HistoryCounts {
  readonly versions: number
  readonly bytes: number
  /** The number of removed history versions, by reason (age, count or size limit). */
  readonly removed: Readonly<Record<RemovalReason, number>>
}

type RemovalReason = 'age' | 'count' | 'bytes'

interface ConfigHistoryDeps {
  readonly durable: StoreClient
  readonly clock: Pick<EngineClock, 'wall'>
  readonly expiryClock: ExpiryClock
  readonly telemetry: Telemetry
}

/**
 * Fraction of the size limit at which old versions start to be removed, so that new publications
 * need not wait.
 */
const HIGH_WATER = 0.8
const LOW_WATER = 0.75
const READ_CONCURRENCY = 10
/** Bytes of history removed per batch, which takes a few milliseconds of disk time. */
const SLICE_BYTES = 8 * 2 ** 20
/** Maximum number of configs whose history size is tracked, which needs about 35 MB of memory. */
const TRACKED_MAX = 200_000
/** Maximum number of versions removed per write. Each version has three store entries. */
const VERSIONS_PER_WRITE = Math.floor(CHANGES_PER_WRITE_MAX / 3)

/**
 * Removes old versions from the config history. The age limit is enforced nightly; the count and
 * size limits are enforced after publications. Each version is removed atomically. Current releases
 * are never removed.
 */
export class ConfigHistory implements Disposable {
  readonly #deps: ConfigHistoryDeps
  readonly #limits: ConfigHistoryLimits
  readonly #removed = { age: 0, count: 0, bytes: 0 }
  #versions = 0
  #bytes = 0
  /** History size in bytes, by config path. */
  readonly #bytesByPath = new Map<string, number>()
  /** The number of versions, by config path. Undefined once a config could not be tracked. */
  #versionsByPath: Map<string, number> | undefined = new Map()
  /**
   * The version ID for the time at which the store was last loaded; IDs are time-based. Older
   * versions are missing from `#versions` and `#bytes` until `#countAll` has run.
   */
  #startVersion: VersionId
  #isCounted = false
  /** The history size in bytes at which publications are rejected. */
  #ceiling: number
  /** Configs whose history may exceed the version limit. */
  readonly #due = new Set<string>()
  /** Tail of the job queue. Jobs run serially, so no version is removed or counted twice. */
  #lastJob: Promise<void> = Promise.resolve()
  #isCatchingUp = false
  #isStopped = false

  constructor(deps: ConfigHistoryDeps, limits: ConfigHistoryLimits) {
    this.#deps = deps
    this.#limits = limits
    this.#ceiling = limits.historyBytes
    this.#startVersion = versionAt(deps.clock.wall())
    deps.durable.addConsumer({
      prefix: CONFIG_AGE_PREFIX,
      read: ({ key, value }) => ({ aged: readAge(key, value ?? ''), isGone: value === undefined }),
      apply: (changes) => this.#onChanges(changes),
    })
    deps.durable.onReload(() => void this.#run(() => this.#recount()))
  }

  count(): HistoryCounts {
    return { versions: this.#versions, bytes: this.#bytes, removed: this.#removed }
  }

  /**
   * Throws `overloaded` if the history is full because clients publish faster than old versions are
   * removed.
   */
  checkCapacity(): void {
    if (this.#bytes < this.#ceiling) return
    const message =
      'the config history is full (config.history_bytes) and old versions are being deleted'
    throw new CairnError('overloaded', `${message}: try again`, { reason: 'history_full' })
  }

  /**
   * Removes versions that exceed the age, count or size limit. The first call also counts the
   * existing history.
   */
  trim(): Promise<void> {
    return this.#run(async () => {
      if (!this.#isCounted) await this.#countAll()
      await this.#removeOld()
      await this.#catchUp()
    })
  }

  [Symbol.dispose](): void {
    this.#isStopped = true
  }

  #run(job: () => Promise<void>): Promise<void> {
    this.#lastJob = this.#lastJob.then(job).catch((error: unknown) => {
      if (this.#isStopped) return
      // The next publication or nightly run retries.
      const message = errorMessage(error)
      this.#deps.telemetry.event('warn', 'config_history_failed', { message })
    })
    return this.#lastJob
  }

  #onChanges(changes: readonly { readonly aged: AgeIndexEntry; readonly isGone: boolean }[]): void {
    for (const { aged, isGone } of changes) {
      const isCounted = this.#isCounted || aged.id >= this.#startVersion
      if (isCounted) this.#add(aged, isGone ? -1 : 1)
      if (!isGone && this.#isCountCheckDue(aged)) this.#due.add(aged.path)
    }
    const isBehind = this.#due.size > 0 || this.#isNearlyFull
    if (this.#isCatchingUp || !isBehind) return
    this.#isCatchingUp = true
    void this.#run(() => this.#catchUp()).then(() => (this.#isCatchingUp = false))
  }

  #add({ bytes, path }: AgeIndexEntry, sign: 1 | -1): void {
    this.#versions += sign
    this.#bytes += sign * bytes
    const before = this.#bytesByPath.get(path)
    if (before === undefined && this.#bytesByPath.size >= TRACKED_MAX) {
      this.#versionsByPath = undefined
      return
    }
    const versions = (this.#versionsByPath?.get(path) ?? 0) + sign
    if (versions > 0) this.#versionsByPath?.set(path, versions)
    else this.#versionsByPath?.delete(path)
    const after = (before ?? 0) + sign * bytes
    if (after > 0) this.#bytesByPath.set(path, after)
    else this.#bytesByPath.delete(path)
  }

  get #isNearlyFull(): boolean {
    return this.#bytes > this.#limits.historyBytes * HIGH_WATER
  }

  /**
   * Returns true if this new version should trigger a check of its config's version count. Only a
   * sample of versions do, because each check reads the config's entire history.
   */
  #isCountCheckDue({ id, path }: AgeIndexEntry): boolean {
    const { versionsMax } = this.#limits
    const versions = this.#isCounted ? this.#versionsByPath?.get(path) : undefined
    return (versions ?? Infinity) > versionsMax && id % Math.ceil(versionsMax / 4) === 0
  }

  /** Discards the counts of a history that a restore may have replaced. */
  async #recount(): Promise<void> {
    const wasCounted = this.#isCounted
    this.#isCounted = false
    this.#startVersion = versionAt(this.#deps.clock.wall())
    this.#versions = this.#bytes = 0
    this.#bytesByPath.clear()
    this.#versionsByPath = new Map()
    if (wasCounted) await this.#countAll()
  }

  async #countAll(): Promise<void> {
    const range = {
      from: CONFIG_AGE_PREFIX,
      to: CONFIG_AGE_PREFIX + formatVersionId(this.#startVersion),
    }
    // Allow publications while the total is still incomplete.
    this.#ceiling = Infinity
    for await (const aged of this.#pages(range)) for (const version of aged) this.#add(version, 1)
    this.#isCounted = true
    this.#lowerCeiling()
  }

  async #removeOld(): Promise<void> {
    const now = this.#deps.expiryClock.now()
    const oldest = versionAt(millis(Math.max(0, now - this.#limits.historyMs)))
    for await (const aged of this.#pages({
      from: CONFIG_AGE_PREFIX,
      to: CONFIG_AGE_PREFIX + formatVersionId(oldest),
    })) {
      await this.#remove(aged, 'age')
    }
  }

  async *#pages(range: KeyRange): AsyncGenerator<readonly AgeIndexEntry[], void> {
    const { durable } = this.#deps
    for await (const entries of durable.pages(range)) {
      yield durable.decodeEntries(entries, ({ key, value }) => readAge(key, value))
    }
  }

  /**
   * Removes versions until both the per-config count and the total size are within their limits.
   */
  async #catchUp(): Promise<void> {
    while (this.#due.size > 0 || this.#isNearlyFull) {
      const paths = [...this.#due].slice(0, READ_CONCURRENCY)
      for (const path of paths) this.#due.delete(path)
      const extra = await Promise.all(paths.map((path) => this.#surplusVersions(path)))
      await this.#remove(extra.flat(), 'count')
      if (!this.#isNearlyFull) continue
      const before = this.#removed.bytes
      await this.#freeSpace()
      // Nothing more can be removed now; the next publication retries.
      if (this.#removed.bytes === before) return
    }
  }

  async #surplusVersions(path: string): Promise<readonly AgeIndexEntry[]> {
    const all = await this.#versionsOf(path)
    return all.slice(0, Math.max(0, all.length - this.#limits.versionsMax))
  }

  /** Returns all history versions of a config, oldest first. */
  async #versionsOf(path: string): Promise<readonly AgeIndexEntry[]> {
    const { durable } = this.#deps
    const entries = await durable.list(historyPrefix(path))
    return durable.decodeEntries(entries, (entry) => toAgeIndexEntry(readVersion(entry)))
  }

  get #excess(): number {
    return this.#bytes - this.#limits.historyBytes * LOW_WATER
  }

  /** Frees space by trimming the largest histories first, so that other configs keep theirs. */
  async #freeSpace(): Promise<void> {
    const largest = planHistoryTrim(this.#bytesByPath, this.#excess)
    if (largest.length === 0) return this.#removeOldest()
    for (let at = 0; at < largest.length && this.#excess > 0; at += READ_CONCURRENCY) {
      const batch = largest.slice(at, at + READ_CONCURRENCY)
      const oldest = batch.map(async ([path, bytes]) =>
        takeBytes(await this.#versionsOf(path), bytes),
      )
      await this.#remove(takeBytes((await Promise.all(oldest)).flat(), this.#excess), 'bytes')
    }
  }

  /**
   * Removes the oldest versions across all configs. Used when `#freeSpace` finds no individual
   * history to trim.
   */
  async #removeOldest(): Promise<void> {
    for await (const aged of this.#pages(keysUnder(CONFIG_AGE_PREFIX))) {
      if (this.#excess <= 0) return
      await this.#remove(takeBytes(aged, this.#excess), 'bytes')
    }
  }

  /**
   * Removes versions in batches, between which other writes can run. The writes of one batch run
   * concurrently, so that removal keeps up with many publishers.
   */
  async #remove(aged: readonly AgeIndexEntry[], reason: RemovalReason): Promise<void> {
    for (let rest = aged; rest.length > 0;) {
      const batch = takeBytes(rest, SLICE_BYTES)
      rest = rest.slice(batch.length)
      const writes: Promise<void>[] = []
      for (let at = 0; at < batch.length; at += VERSIONS_PER_WRITE) {
        writes.push(this.#write(batch.slice(at, at + VERSIONS_PER_WRITE).flatMap(versionRemovals)))
      }
      await Promise.all(writes)
      this.#removed[reason] += batch.length
    }
    this.#lowerCeiling()
  }

  /**
   * Lowers `#ceiling`, the history size at which publications are rejected, as the history shrinks.
   * The ceiling starts above `historyBytes` if the history was oversized at startup, so that
   * publications are not blocked meanwhile.
   */
  #lowerCeiling(): void {
    const { historyBytes } = this.#limits
    const above = this.#bytes + historyBytes * (1 - HIGH_WATER)
    this.#ceiling = Math.max(historyBytes, Math.min(this.#ceiling, above))
  }

  async #write(changes: readonly EntryChange[]): Promise<void> {
    return this.#deps.durable.write(INTERNAL_WRITE, () => ({ changes, outcome: undefined }))
  }
}

function versionAt(wall: Millis): VersionId {
  return nextVersion(NO_VERSION, wall, 0)
}

/**
 * Returns versions from the start of `aged` until their sizes add up to `bytes`. Returns all
 * versions if their total is smaller.
 */
function takeBytes(aged: readonly AgeIndexEntry[], bytes: number): readonly AgeIndexEntry[] {
  let freed = 0
  const enough = aged.findIndex((version) => (freed += version.bytes) >= bytes)
  return enough === -1 ? aged : aged.slice(0, enough + 1)
}
