import { readFileSync } from '../../adapters/files/owner-fs.ts'
import type { Telemetry } from '../../engine/ports.ts'
import { errorMessage } from '../../kernel/errors.ts'
import { isGarbled } from './utf8-check.ts'

/** The contents of a file whose path is given by a setting, such as a password or CA file. */
export interface FileValue {
  readonly value: string
  /**
   * The reason why the contents are probably wrong, such as an empty file, or undefined. Such
   * contents are still used at startup, but are rejected on reload.
   */
  readonly defect: string | undefined
}

/**
 * Reads a file that holds a secret, without a byte order mark and without white space or blank
 * lines around the secret. An empty path yields an empty secret. Throws if the file is unreadable.
 */
export function readSecretFile(path: string): FileValue {
  if (path === '') return { value: '', defect: undefined }
  // `trim` also removes U+FEFF.
  const value = readFileSync(path, 'utf8').trim()
  if (value === '') return { value, defect: `${path} is empty` }
  return { value, defect: isGarbled(value) ? `${path} is not UTF-8 text` : undefined }
}

/**
 * Rereads secret and certificate files on each settings reload. If a file has become unreadable or
 * invalid, logs an error and keeps its last good contents.
 */
export class LastGoodFiles {
  readonly #telemetry: Pick<Telemetry, 'event'>
  readonly #bySetting = new Map<string, { readonly path: string; readonly value: string }>()

  constructor(telemetry: Pick<Telemetry, 'event'>) {
    this.#telemetry = telemetry
  }

  /**
   * Reads a setting's file with `reader`, falling back to the previous contents if the file is now
   * unreadable or invalid. Throws if the file is unreadable and was never read from this path
   * before.
   */
  read(setting: string, path: string, reader: (path: string) => FileValue): string {
    const last = this.#bySetting.get(setting)
    const previous = last?.path === path ? last.value : undefined
    try {
      const { value, defect } = reader(path)
      if (defect === undefined || previous === undefined || previous === value) {
        this.#bySetting.set(setting, { path, value })
        return value
      }
      this.#telemetry.event('error', 'file_refused', { setting, message: defect })
    } catch (error) {
      if (previous === undefined) throw error
      this.#telemetry.event('error', 'file_refused', { setting, message: errorMessage(error) })
    }
    return previous
  }

  /** Forgets the files of the `[KIND.NAME]` sections that are no longer in the settings. */
  retain(kind: 'bridge' | 'notify', sections: readonly { readonly name: string }[]): void {
    for (const setting of this.#bySetting.keys()) {
      const isUsed = sections.some(({ name }) => setting.startsWith(`${kind}.${name}.`))
      if (!isUsed && setting.startsWith(`${kind}.`)) this.#bySetting.delete(setting)
    }
  }
}
