import { createHash } from 'node:crypto'
import { StringDecoder } from 'node:string_decoder'
import { BACKUP_HEADER } from '../../core/store/backup-lines.ts'
import { invalid, type CairnError } from '../../kernel/errors.ts'

/**
 * Splits the plain text of a backup into lines, and verifies its header and checksum. `readline` is
 * unsuitable because it also splits at U+2028.
 */
export class BackupVerifier {
  readonly #name: string
  readonly #hash = createHash('sha256')
  readonly #decoder = new StringDecoder()
  #rest = ''
  #trailer: string | undefined
  #hasHeader = false

  constructor(name: string) {
    this.#name = name
  }

  /** Returns the lines of entries and files that `chunk` completes. */
  push(chunk: string | Uint8Array): readonly string[] {
    const lines = this.#decoder.write(chunk).split('\n')
    lines[0] = this.#rest + (lines[0] ?? '')
    this.#rest = lines.pop() ?? ''
    return lines.filter((line) => this.#accept(line))
  }

  /** Throws unless the backup was complete. */
  end(): void {
    const rest = this.#rest + this.#decoder.end()
    if (rest !== '') this.#accept(rest)
    if (this.#trailer === undefined) throw this.#error('the file is truncated')
    if (this.#trailer !== `{"sha256":"${this.#hash.digest('hex')}"}`)
      throw this.#error('the checksum does not match')
  }

  /** Returns false for the header and the trailer. */
  #accept(line: string): boolean {
    if (this.#trailer !== undefined) throw this.#error('unexpected data follows the trailer')
    const isFirst = !this.#hasHeader
    if (isFirst && line !== BACKUP_HEADER) throw this.#error('the backup header is missing')
    this.#hasHeader = true
    if (line.startsWith('{"sha256"')) this.#trailer = line
    else this.#hash.update(`${line}\n`)
    return !isFirst && this.#trailer === undefined
  }

  #error(reason: string): CairnError {
    return invalid(`${this.#name} is not a complete backup: ${reason}`)
  }
}
