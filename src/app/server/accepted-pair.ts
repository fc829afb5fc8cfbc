import { join, resolve } from 'node:path'
import { readFileSync } from '../../adapters/files/owner-fs.ts'
import { readKeyPair, type KeyPair } from '../../adapters/tls/pem-files.ts'
import type { AcceptedPairStore, TlsPaths } from '../../adapters/tls/tls-files.ts'
import { PRIVATE_FILE_MODE, writeOwnedFile } from '../owned-files.ts'

/**
 * A copy of the certificate chain and the key that a listener has last accepted, in the data
 * directory. A renewal overwrites the originals, so without the copy a start would have nothing to
 * compare them with, and nothing else to serve.
 *
 * The copy is a JSON object that has each text under its file's absolute path. It counts only for
 * those paths, because an operator who changes a path in the settings means to use that file.
 */
export class AcceptedPair implements AcceptedPairStore {
  readonly #file: string
  readonly #cert: string
  readonly #key: string

  constructor(dataDir: string, { section, cert, key }: TlsPaths) {
    this.#file = acceptedPairFile(dataDir, section)
    this.#cert = resolve(cert)
    this.#key = resolve(key)
  }

  read(): KeyPair | undefined {
    try {
      const stored: unknown = JSON.parse(readFileSync(this.#file, 'utf8'))
      const texts = new Map<string, unknown>(Object.entries(stored ?? {}))
      return readKeyPair(
        { setting: 'the accepted copy of', path: this.#cert },
        { setting: 'the accepted copy of', path: this.#key },
        (path) => {
          const text = texts.get(path)
          return typeof text === 'string' ? text : ''
        },
      )
    } catch {
      // The copy is missing, damaged or from other paths. None of that may stop a start.
      return undefined
    }
  }

  write({ pem, key }: KeyPair): void {
    const texts = { [this.#cert]: pem, [this.#key]: key }
    writeOwnedFile(this.#file, JSON.stringify(texts), PRIVATE_FILE_MODE)
  }
}

export function acceptedPairFile(dataDir: string, section: TlsPaths['section']): string {
  return join(dataDir, `accepted-tls-${section}.json`)
}
