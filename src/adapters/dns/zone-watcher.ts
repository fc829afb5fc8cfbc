import { watch, type FSWatcher } from 'node:fs'
import { readdir, stat } from 'node:fs/promises'
import { join } from 'node:path'

/**
 * Polling interval for zone files. Polling is needed because `fs.watch` misses changes on network
 * file systems and to `$INCLUDE` files in other directories.
 */
const POLL_MS = 1_000
/** How long a file must be unchanged before it is read, since it may be partly written. */
const DEBOUNCE_MS = 100

export const ZONE_SUFFIX = '.zone'

export interface ZoneWatcherOptions {
  readonly directory: string
  /** Returns the paths that a zone file included when it was last read. */
  readonly includedBy: (file: string) => readonly string[]
  /**
   * Called with the names of the zone files that were changed, added or removed. A file is reported
   * only after two consecutive scans find it in the same state.
   */
  readonly onChange: (files: readonly string[]) => Promise<void>
  /** Called at the end of each poll. */
  readonly onPoll: () => Promise<void>
  /** Called when a poll fails. Polling continues unless this callback throws. */
  readonly onError: (error: unknown) => void
}

/** Watches the zone files of a directory and the files that they include. */
export class ZoneWatcher implements Disposable {
  readonly #options: ZoneWatcherOptions
  /**
   * Maps each zone file to its fingerprint at the time of its last reported change. A fingerprint
   * has one line for the file and one for each included file.
   */
  readonly #reported = new Map<string, string>()
  #seen: ReadonlyMap<string, string> = new Map()
  #watcher: FSWatcher | undefined
  #timer: NodeJS.Timeout | undefined
  #isStopped = false

  constructor(options: ZoneWatcherOptions) {
    this.#options = options
  }

  /** Starts watching. The current files are assumed to be loaded already. */
  async start(): Promise<void> {
    for (const [file, fingerprint] of await this.#scan()) this.#reported.set(file, fingerprint)
    this.#schedule(POLL_MS)
    this.#watch()
  }

  [Symbol.dispose](): void {
    this.#isStopped = true
    clearTimeout(this.#timer)
    this.#watcher?.close()
  }

  #schedule(ms: number): void {
    clearTimeout(this.#timer)
    if (this.#isStopped) return
    this.#timer = setTimeout(() => void this.#poll(), ms)
    this.#timer.unref()
  }

  /**
   * Starts `fs.watch` if it is not running. Retried after every poll, in case the directory is
   * missing.
   */
  #watch(): void {
    if (this.#watcher !== undefined || this.#isStopped) return
    try {
      const watcher = watch(this.#options.directory, { persistent: false })
      watcher.on('change', () => this.#schedule(DEBOUNCE_MS))
      watcher.on('error', () => this.#unwatch(watcher))
      this.#watcher = watcher
    } catch {
      // Polling still detects changes.
    }
  }

  #unwatch(watcher: FSWatcher): void {
    watcher.close()
    if (this.#watcher === watcher) this.#watcher = undefined
  }

  async #poll(): Promise<void> {
    let pause = POLL_MS
    try {
      pause = await this.#detectChanges()
      await this.#options.onPoll()
    } catch (error) {
      this.#options.onError(error)
    }
    this.#watch()
    this.#schedule(pause)
  }

  /**
   * Scans the directory and calls `onChange` for the changed files that have stayed the same since
   * the previous scan. Returns the delay until the next scan, in ms.
   */
  async #detectChanges(): Promise<number> {
    const before = this.#seen
    const current = await this.#scan()
    this.#seen = current
    const files = new Set([...this.#reported.keys(), ...current.keys()])
    const changed = [...files].filter((file) => this.#reported.get(file) !== current.get(file))
    const stable = changed.filter((file) => before.get(file) === current.get(file))
    if (stable.length > 0) await this.#report(stable)
    return stable.length < changed.length ? DEBOUNCE_MS : POLL_MS
  }

  /**
   * Calls `onChange` for the changed files and stores their fingerprints. A zone file's own
   * fingerprint is taken before the reload, so that a change during the reload is detected. Those
   * of its included files are taken afterwards, because the reload may change which files are
   * included.
   */
  async #report(files: readonly string[]): Promise<void> {
    const before = this.#seen
    await this.#options.onChange(files)
    this.#seen = await this.#scan()
    for (const file of files) {
      const [own] = before.get(file)?.split('\n') ?? []
      const [, ...includes] = this.#seen.get(file)?.split('\n') ?? []
      if (own === undefined) this.#reported.delete(file)
      else this.#reported.set(file, [own, ...includes].join('\n'))
    }
  }

  async #scan(): Promise<ReadonlyMap<string, string>> {
    const fingerprints = new Map<string, string>()
    const files = await listZoneFiles(this.#options.directory).catch(() => undefined)
    // Treat an unreadable directory as unchanged.
    if (files === undefined) return this.#seen
    for (const file of files) {
      const paths = [join(this.#options.directory, file), ...this.#options.includedBy(file)]
      fingerprints.set(file, (await Promise.all(paths.map(fingerprintFile))).join('\n'))
    }
    return fingerprints
  }
}

/**
 * Returns the sorted names of a directory's zone files, or undefined if the directory does not
 * exist.
 */
export async function listZoneFiles(directory: string): Promise<readonly string[] | undefined> {
  try {
    const names = await readdir(directory)
    return names.filter(isZoneFile).toSorted()
  } catch (error) {
    if (error instanceof Error && 'code' in error && error.code === 'ENOENT') return undefined
    throw error
  }
}

export function isZoneFile(name: string): boolean {
  return name.endsWith(ZONE_SUFFIX) && !name.startsWith('.')
}

/** Returns a file's times, size and inode, which also reveal a `chmod` and a replaced file. */
async function fingerprintFile(path: string): Promise<string> {
  try {
    const { mtimeNs, ctimeNs, size, ino } = await stat(path, { bigint: true })
    return `${mtimeNs} ${ctimeNs} ${size} ${ino}`
  } catch {
    return 'none'
  }
}
