import { randomBytes } from 'node:crypto'
import type { Passwords } from '../../engine/ports.ts'
import { CairnError } from '../../kernel/errors.ts'
import { SerialWorker } from '../threads/serial-worker.ts'
import type { PasswordJob } from './worker.ts'

/** Heap limit of the hashing thread. Argon2 allocates its own memory outside the heap. */
const MEMORY_MB = 64
const TIMEOUT_MS = 30_000
const WAITING_MAX = 100
const FAILURE_MESSAGE = 'password verification failed unexpectedly: see the server log'

/** Hashes and verifies passwords one at a time in a low-priority worker thread. */
export class PasswordHasher implements Passwords, Disposable {
  readonly #thread: SerialWorker<PasswordJob, string | boolean> = new SerialWorker({
    name: 'passwords',
    file: new URL('./worker.ts', import.meta.url),
    memoryMb: MEMORY_MB,
    timeoutMs: TIMEOUT_MS,
    onError: (error) => this.#fail(error),
  })
  readonly #onFail: (error: unknown) => void
  /** True if the worker thread has crashed since its last result. */
  #isFailing = false

  /**
   * `onFail` is called when the worker thread fails. It is not called again until a job has
   * succeeded.
   */
  constructor(onFail: (error: unknown) => void = () => undefined) {
    this.#onFail = onFail
  }

  get waiting(): number {
    return this.#thread.waiting
  }

  async hash(password: string): Promise<string> {
    return String(await this.#run({ password, hash: undefined }))
  }

  async verify(password: string, hash: string | undefined): Promise<boolean> {
    // Without a stored hash, the worker computes a new one, which takes as long and is never
    // `true`.
    return (await this.#run({ password, hash })) === true
  }

  random(bytes: number): Uint8Array {
    return randomBytes(bytes)
  }

  [Symbol.dispose](): void {
    this.#thread[Symbol.dispose]()
  }

  async #run(job: PasswordJob): Promise<string | boolean> {
    if (this.#thread.waiting >= WAITING_MAX) throw busy()
    const result = await this.#thread.run(job)
    if (result === undefined)
      throw this.#isFailing ? new CairnError('unavailable', FAILURE_MESSAGE) : busy()
    this.#isFailing = false
    return result
  }

  #fail(error: unknown): void {
    if (!this.#isFailing) this.#onFail(error)
    this.#isFailing = true
  }
}

function busy(): CairnError {
  return new CairnError('overloaded', 'too many concurrent logins: try again in a few seconds')
}
