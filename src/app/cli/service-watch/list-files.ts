import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { formatAddress } from '../../../kernel/address.ts'
import { forEachConcurrent } from '../../remote/for-each-concurrent.ts'
import { withFileErrors } from '../config/files.ts'
import { stageFile, STAGING_PREFIX, type StagedFile } from '../config/staged-file.ts'
import type { Upstream } from './read-list.ts'
import type { WatchArgs } from '../services/watch-usage.ts'

/** nginx rejects an `upstream` block without a server. With this one, it answers 502. */
const NGINX_EMPTY = 'server 127.0.0.1:1 down;\n'
/** Each flush holds a file descriptor, and a process may have as few as 256. */
const FLUSH_CONCURRENCY = 64

/** The files of `cairn service watch`, and whether `--run` has yet to succeed for them. */
export class ListFiles {
  readonly #args: WatchArgs
  /**
   * An empty file that exists from just before a change until `--run` has succeeded. The next
   * watch therefore runs the command, even if this one was killed in between. It is named after
   * the first file, because several watches may share the directory.
   */
  readonly #marker: string

  constructor(args: WatchArgs) {
    this.#args = args
    this.#marker = join(args.directory, `${STAGING_PREFIX}${this.fileOf(args.names[0])}-unloaded`)
  }

  get needsRun(): boolean {
    return this.#args.command !== undefined && existsSync(this.#marker)
  }

  noteRunSucceeded(): void {
    rmSync(this.#marker, { force: true })
  }

  pathOf(name: string): string {
    return join(this.#args.directory, this.fileOf(name))
  }

  /** Returns true if the file already has this list. Writing reports a file that is unreadable. */
  has(name: string, upstreams: readonly Upstream[]): boolean {
    try {
      return readFileSync(this.pathOf(name), 'utf8') === this.#format(upstreams)
    } catch {
      return false
    }
  }

  /**
   * Writes some lists, and returns the errors by name. Several new files are flushed at once, and
   * all before any is renamed. One after another, 500 flushes take over 5 s on a busy disk.
   */
  async write(lists: ReadonlyMap<string, readonly Upstream[]>): Promise<Map<string, unknown>> {
    const errors = new Map<string, unknown>()
    const staged = new Map<string, StagedFile>()
    using cleanup = new DisposableStack()
    const stage = async (name: string, upstreams: readonly Upstream[], slot: number) => {
      const { directory } = this.#args
      withFileErrors(directory, () => mkdirSync(directory, { recursive: true }))
      const file = cleanup.use(stageFile(this.pathOf(name), this.#format(upstreams), { slot }))
      await file?.flush()
      if (file !== undefined) staged.set(name, file)
    }
    await forEachConcurrent(
      [...lists].entries().toArray(),
      FLUSH_CONCURRENCY,
      async ([slot, [name, upstreams]]) => {
        await stage(name, upstreams, slot).catch((error: unknown) => errors.set(name, error))
      },
    )
    for (const [name, file] of staged) {
      try {
        this.#commit(file)
      } catch (error) {
        errors.set(name, error)
      }
    }
    return errors
  }

  #commit(file: StagedFile): void {
    const { directory, command } = this.#args
    const needsMarker = command !== undefined && !this.needsRun
    if (needsMarker)
      withFileErrors(directory, () => writeFileSync(this.#marker, '', { flag: 'wx' }))
    try {
      file.commit()
    } catch (error) {
      // Otherwise, a file that cannot be written would reload the proxy in every round.
      if (needsMarker) rmSync(this.#marker, { force: true })
      throw error
    }
  }

  fileOf(name: string | undefined): string {
    return `${name}.${this.#args.format === 'json' ? 'json' : 'conf'}`
  }

  #format(upstreams: readonly Upstream[]): string {
    if (this.#args.format === 'json') return `${JSON.stringify(upstreams, undefined, 2)}\n`
    const lines = upstreams.map(
      ({ address, port, weight }) => `server ${formatAddress(address, port)} weight=${weight};\n`,
    )
    return lines.join('') || NGINX_EMPTY
  }
}
