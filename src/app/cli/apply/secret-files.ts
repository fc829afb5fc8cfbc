import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { resolve } from 'node:path'
import { serviceId, type ServiceRef } from '../../../core/registry/state.ts'
import type { CheckSecret } from '../../../core/releases/export-definition.ts'
import { sha256 } from '../../../kernel/hash.ts'
import { withFileErrors } from '../config/files.ts'

/** A file name has the start of the service's name, and a digest that makes it unique. */
const NAME_LENGTH_MAX = 60
const DIGEST_BYTES = 6

/**
 * The secrets of one service's checks, each for a file of its own. An export is often printed or
 * committed, so it has only the names of these files.
 */
export class SecretFiles {
  readonly #directory: string
  readonly #ref: ServiceRef
  readonly #values = new Map<string, string>()

  constructor(directory: string, ref: ServiceRef) {
    this.#directory = directory
    this.#ref = ref
  }

  /**
   * Returns the path that `write` gives the secret. It is absolute, because the command does not
   * know where its output is saved. Returns undefined for a value that begins or ends with white
   * space, which `cairn apply` would strip from the file.
   */
  add({ check, kind, value }: CheckSecret): string | undefined {
    if (value !== value.trim()) return undefined
    const name = this.#ref.name.replaceAll(/[^\w-]/g, '_').slice(0, NAME_LENGTH_MAX)
    const digest = sha256(`${serviceId(this.#ref)} ${check}`).subarray(0, DIGEST_BYTES)
    const path = resolve(this.#directory, `${name}-${digest.toHex()}.${kind}`)
    this.#values.set(path, value)
    return path
  }

  write(): void {
    const directory = this.#directory
    for (const [path, value] of this.#values) {
      withFileErrors(directory, () => mkdirSync(directory, { recursive: true, mode: 0o700 }))
      // An existing file may belong to another user, or be a link to one.
      withFileErrors(path, () => {
        rmSync(path, { force: true })
        writeFileSync(path, `${value}\n`, { flag: 'wx', mode: 0o600 })
      })
    }
  }
}
