import { readFileSync } from 'node:fs'
import { mkdir, readFile, rename, rm, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { md5 } from '../kernel/hash.ts'

/** The maximum length of a snapshot's file name, since some file systems reject longer ones. */
const NAME_MAX = 200

/**
 * Stores the client's snapshots in a directory, one file each. Writes are asynchronous, and a
 * snapshot that cannot be written or read is treated as absent.
 */
export class ClientSnapshotStore {
  readonly #dir: string | undefined
  readonly #onError: (error: unknown) => void
  #hasFailed = false
  /** The content that is not on disk yet, by file path. */
  readonly #pending = new Map<string, string | undefined>()
  readonly #running = new Map<string, Promise<void>>()

  /**
   * Creates a store in the directory `dir`, or a disabled store if `dir` is undefined. `onError` is
   * called for the first of a series of failed writes.
   */
  constructor(dir: string | undefined, onError: (error: unknown) => void) {
    this.#dir = dir
    this.#onError = onError
  }

  get isEnabled(): boolean {
    return this.#dir !== undefined
  }

  read(...path: readonly string[]): string | undefined {
    if (this.#dir === undefined) return undefined
    const file = fileOf(this.#dir, path)
    if (this.#pending.has(file)) return this.#pending.get(file)
    try {
      // A power cut can leave an empty file, and no config or list is empty text.
      return readFileSync(file, 'utf8') || undefined
    } catch {
      return undefined
    }
  }

  /**
   * Saves a snapshot, or deletes it if `text` is undefined. Rapid changes are coalesced into the
   * last one.
   */
  save(text: string | undefined, ...path: readonly string[]): void {
    if (this.#dir === undefined) return
    const file = fileOf(this.#dir, path)
    this.#pending.set(file, text)
    if (this.#running.has(file)) return
    const running = this.#write(file).then(
      () => void (this.#hasFailed = false),
      (error: unknown) => {
        if (!this.#hasFailed) this.#onError(error)
        this.#hasFailed = true
      },
    )
    this.#running.set(
      file,
      running.then(() => void this.#running.delete(file)),
    )
  }

  /** Resolves once all pending writes have finished. */
  async flush(): Promise<void> {
    await Promise.all(this.#running.values())
  }

  /**
   * Writes a file's pending content, readable only by the owner because configs can contain
   * secrets.
   */
  async #write(file: string): Promise<void> {
    await mkdir(dirname(file), { recursive: true, mode: 0o700 })
    // Include the PID, because other processes may share the directory.
    const tempFile = `${file}.${process.pid}`
    while (this.#pending.has(file)) {
      const text = this.#pending.get(file)
      if (text === undefined) await rm(file, { force: true })
      // Every read of a config saves it, and must not cost a flush of the disk.
      else if (text !== (await readFile(file, 'utf8').catch(() => undefined))) {
        await writeFile(tempFile, text, { mode: 0o600, flush: true })
        await rename(tempFile, file)
      }
      if (this.#pending.get(file) === text) this.#pending.delete(file)
    }
  }
}

function fileOf(dir: string, path: readonly string[]): string {
  return join(dir, ...path.map(fileName))
}

function fileName(text: string): string {
  const name = encodeURIComponent(text).replace(/^\.+$/, (dots) => dots.replaceAll('.', '%2E'))
  return name.length <= NAME_MAX ? name : `${name.slice(0, NAME_MAX - 33)}-${md5(text)}`
}
