// Backups in the age format. The library is loaded only when a backup is encrypted or decrypted.
import { setImmediate as nextTurn } from 'node:timers/promises'
import type { Decrypter } from 'age-encryption'
import { errorMessage, invalid, systemErrorCode } from '../../kernel/errors.ts'
import { readFileSync } from '../files/owner-fs.ts'

export type BackupChunks = AsyncIterable<string | Uint8Array>

/** The first bytes of an encrypted backup. */
export const AGE_HEADER = 'age-encryption.org/'
/** The most that is encrypted in one turn of the event loop. */
const SLICE_BYTES = 64 * 1_024

/** Encrypts a stream for public keys. Without `recipients`, yields the stream unchanged. */
export async function* encryptBackup(
  chunks: BackupChunks,
  recipients: readonly string[],
): AsyncGenerator<string | Uint8Array, void> {
  if (recipients.length === 0) {
    yield* chunks
    return
  }
  const age = await import('age-encryption')
  const encrypter = new age.Encrypter()
  for (const recipient of recipients) encrypter.addRecipient(recipient)
  yield* await encrypter.encrypt(ReadableStream.from(slice(chunks)))
}

/** Loads the library early, for a command that will act as a user who may be unable to read it. */
export async function loadEncryption(): Promise<void> {
  await import('age-encryption')
}

async function* slice(chunks: BackupChunks): AsyncGenerator<Uint8Array, void> {
  for await (const chunk of chunks) {
    const bytes = typeof chunk === 'string' ? Buffer.from(chunk) : chunk
    for (let at = 0; at < bytes.length; at += SLICE_BYTES) {
      yield bytes.subarray(at, at + SLICE_BYTES)
      await nextTurn()
    }
  }
}

/** The private keys in a file of `age-keygen`. The file is read only once, so it may be a pipe. */
export class BackupIdentity {
  readonly #path: string
  #decrypter: Promise<Decrypter> | undefined

  private constructor(path: string) {
    this.#path = path
  }

  static at(path: string | undefined): BackupIdentity | undefined {
    return path === undefined ? undefined : new BackupIdentity(path)
  }

  /** Decrypts the backup `name`. Damage or truncation shows only when the stream reaches it. */
  async *decrypt(
    chunks: AsyncIterable<Uint8Array>,
    name: string,
  ): AsyncGenerator<Uint8Array, void> {
    const decrypter = await (this.#decrypter ??= this.#load())
    try {
      yield* await decrypter.decrypt(ReadableStream.from(chunks))
    } catch (error) {
      if (/^E[A-Z]+$/.test(systemErrorCode(error))) throw error
      if (errorMessage(error).includes('no identity matched'))
        throw invalid(`${name} is not encrypted for any key in ${this.#path}`)
      throw invalid(`${name} is not a complete backup: the file is truncated or damaged`)
    }
  }

  async #load(): Promise<Decrypter> {
    const age = await import('age-encryption')
    const decrypter = new age.Decrypter()
    const keys = readFileSync(this.#path, 'utf8').match(/^AGE-SECRET-KEY-\S+/gm)
    if (keys === null) throw invalid(`${this.#path} has no line that begins with AGE-SECRET-KEY-`)
    try {
      for (const key of keys) decrypter.addIdentity(key)
    } catch {
      // The library's message quotes the key.
      throw invalid(`${this.#path} has a damaged key`)
    }
    return decrypter
  }
}
