import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { formatAddress } from '../../../kernel/address.ts'
import { withFileErrors } from '../config/files.ts'
import { stageFile, STAGING_PREFIX } from '../config/staged-file.ts'
import type { Upstream } from './read-list.ts'
import type { WatchArgs } from '../services/watch-usage.ts'

/** nginx rejects an `upstream` block without a server. With this one, it answers 502. */
const NGINX_EMPTY = 'server 127.0.0.1:1 down;\n'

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
    this.#marker = join(args.directory, `${STAGING_PREFIX}${this.#fileOf(args.names[0])}-unloaded`)
  }

  get needsRun(): boolean {
    return this.#args.command !== undefined && existsSync(this.#marker)
  }

  noteRunSucceeded(): void {
    rmSync(this.#marker, { force: true })
  }

  pathOf(name: string): string {
    return join(this.#args.directory, this.#fileOf(name))
  }

  /** Returns true if the file already has this list. Writing reports a file that is unreadable. */
  has(name: string, upstreams: readonly Upstream[]): boolean {
    try {
      return readFileSync(this.pathOf(name), 'utf8') === this.#format(upstreams)
    } catch {
      return false
    }
  }

  write(name: string, upstreams: readonly Upstream[]): void {
    const { directory, command } = this.#args
    const needsMarker = command !== undefined && !this.needsRun
    withFileErrors(directory, () => mkdirSync(directory, { recursive: true }))
    using staged = stageFile(this.pathOf(name), this.#format(upstreams))
    if (needsMarker)
      withFileErrors(directory, () => writeFileSync(this.#marker, '', { flag: 'wx' }))
    try {
      staged?.commit()
    } catch (error) {
      // Otherwise, a file that cannot be written would reload the proxy in every round.
      if (needsMarker) rmSync(this.#marker, { force: true })
      throw error
    }
  }

  #fileOf(name: string | undefined): string {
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
