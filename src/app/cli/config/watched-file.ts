import { existsSync, rmSync, writeFileSync } from 'node:fs'
import { basename, dirname, join, resolve } from 'node:path'
import { withFileErrors } from './files.ts'
import {
  createConfigFile,
  describeCreation,
  readAccess,
  type FileAccess,
} from './new-file-access.ts'
import { stageFile, STAGING_PREFIX } from './staged-file.ts'
import type { SyncOptions } from './usage.ts'

/** The pause after a failed check, and after the first failure of the command. */
const RETRY_MS = 30_000
/** A command that restarts a program must not do so for ever. */
const REPEATS_MAX = 5

export type UpdateOutcome = 'written' | 'unchanged' | 'check_failed' | 'command_failed'

interface Deps {
  /** Runs a shell command. Resolves to why it failed, or to undefined. */
  readonly run: (command: string, variables?: Record<string, string>) => Promise<string | undefined>
  readonly now: () => number
  readonly stop: AbortSignal
  readonly writeStderr: (text: string) => void
}

interface Retry {
  readonly md5: string
  readonly dueAt: number
}

/** The file of `config watch --to`, and the version that its program has accepted. */
export class WatchedFile {
  readonly #options: SyncOptions
  readonly #deps: Deps
  /** An empty file that tells the next watch of a failed command. */
  readonly #marker: string
  #hasInheritedFailure: boolean
  /** The file's owner and mode when the watch last saw the file. Undefined until then. */
  #access: FileAccess | undefined
  #appliedMd5 = ''
  #rejected: Retry | undefined
  /** Set while the file has a version for which the command has not succeeded. */
  #unloaded: (Retry & { readonly failures: number }) | undefined

  constructor(options: SyncOptions, deps: Deps) {
    this.#options = options
    this.#deps = deps
    this.#marker = join(dirname(options.file), `${STAGING_PREFIX}${basename(options.file)}-failed`)
    this.#hasInheritedFailure = !options.isOnce && existsSync(this.#marker)
  }

  /** The MD5 of the version that was checked, written and reloaded, or '' if that is unknown. */
  get appliedMd5(): string {
    return this.#appliedMd5
  }

  /** The time until `update` would repeat a failed step. Infinity if there is none. */
  get retryInMs(): number {
    const dueAt = Math.min(this.#rejected?.dueAt ?? Infinity, this.#unloaded?.dueAt ?? Infinity)
    return Math.max(0, dueAt - this.#deps.now())
  }

  /** Brings a version into the file and its program. A failed step is repeated only when due. */
  async update(content: string, md5: string): Promise<UpdateOutcome> {
    const { now } = this.#deps
    const isRejected = this.#rejected?.md5 === md5 && now() < this.#rejected.dueAt
    const outcome = isRejected ? 'check_failed' : await this.#write(content, md5)
    if (outcome === 'written' || (outcome === 'unchanged' && this.#hasInheritedFailure)) {
      this.#unloaded = { md5, dueAt: -Infinity, failures: 0 }
      this.#hasInheritedFailure = false
    }
    const unloaded = this.#unloaded
    if (unloaded === undefined) {
      if (outcome === 'unchanged') this.#appliedMd5 = md5
      return outcome
    }
    if (now() >= unloaded.dueAt) await this.#reload(unloaded.md5, unloaded.failures)
    return this.#unloaded === undefined ? outcome : 'command_failed'
  }

  async #write(content: string, md5: string): Promise<Exclude<UpdateOutcome, 'command_failed'>> {
    const { file, check } = this.#options
    const { run, now, writeStderr } = this.#deps
    this.#rejected = undefined
    const isMissing = this.#noteAccess() === undefined
    using staged = stageFile(file, content, {
      create: (path, realPath) => createConfigFile(path, realPath, this.#access),
    })
    if (staged === undefined) return 'unchanged'
    const rejection = check && (await run(check, { NEW_FILE: resolve(staged.prepareCheck()) }))
    if (rejection) {
      this.#rejected = { md5, dueAt: now() + RETRY_MS }
      writeStderr(`warning: the check ${rejection}; keeping ${file}\n`)
      return 'check_failed'
    }
    const note = staged.commit() === 'renamed' ? '' : ' in place, because it cannot be replaced'
    writeStderr(`wrote ${file}${note}\n`)
    const access = this.#noteAccess()
    if (isMissing && access !== undefined) writeStderr(describeCreation(file, access))
    return 'written'
  }

  /** Remembers and returns the file's owner and mode. Returns undefined if the file is missing. */
  #noteAccess(): FileAccess | undefined {
    const { file } = this.#options
    const access = withFileErrors(file, () => readAccess(file))
    this.#access = access ?? this.#access
    return access
  }

  async #reload(md5: string, failures: number): Promise<void> {
    const { command, isOnce } = this.#options
    const { run, now, writeStderr } = this.#deps
    // While the command runs, and after it has failed, the program may have any version or none.
    this.#appliedMd5 = ''
    this.#setMarker(false)
    const failure = command === undefined ? undefined : await run(command)
    if (failure === undefined) {
      this.#appliedMd5 = md5
      this.#unloaded = undefined
      if (command !== undefined) writeStderr('the command succeeded\n')
      return
    }
    // A command that restarts the watch itself would otherwise run for ever.
    if (!isOnce && !this.#deps.stop.aborted) this.#setMarker(true)
    const pauseMs = isOnce || failures === REPEATS_MAX ? Infinity : RETRY_MS * 2 ** failures
    this.#unloaded = { md5, dueAt: now() + pauseMs, failures: failures + 1 }
    const when = pauseMs === Infinity ? 'after the next change' : `in ${pauseMs / 1_000} s`
    writeStderr(`warning: the command ${failure}; it runs again ${when}\n`)
  }

  #setMarker(hasFailed: boolean): void {
    try {
      if (hasFailed) writeFileSync(this.#marker, '', { flag: 'wx' })
      else rmSync(this.#marker, { force: true })
    } catch {
      // In an unwritable directory, only this process remembers the failure.
    }
  }
}
