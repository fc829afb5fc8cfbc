import { randomInt } from 'node:crypto'
import { CairnError } from '../../kernel/errors.ts'
import type { EtcdClient } from './client.ts'
import { RESTORE_KEY } from './keys.ts'
import { TXN, type TxnOperation, type TxnResponse } from './proto/kv.ts'
import { LEASE_EXTEND, LEASE_GRANT } from './proto/lease.ts'

const DEADLINE_MS = 10_000

/**
 * Lock that allows one restore at a time. Every write of a restore checks it, so a restore that
 * stalled and lost the lock cannot change anything.
 */
export class RestoreLock {
  readonly #client: EtcdClient
  readonly #id: number

  private constructor(client: EtcdClient, id: number) {
    this.#client = client
    this.#id = id
  }

  /**
   * Acquires the restore lock, or throws `unavailable` if another restore holds it. The lock
   * expires after `seconds` without a write, so that a crashed restore does not keep it.
   */
  static async acquire(client: EtcdClient, seconds: number): Promise<RestoreLock> {
    const id = randomInt(1, 2 ** 47)
    await client.call(LEASE_GRANT, { id, seconds }, DEADLINE_MS)
    const compare = [{ key: RESTORE_KEY, revision: 0 }]
    const success = [{ put: RESTORE_KEY, value: String(id), lease: id }]
    const { hasSucceeded } = await client.call(TXN, { compare, success, failure: [] }, DEADLINE_MS)
    if (hasSucceeded) return new RestoreLock(client, id)
    const message = `another restore is running; if it was interrupted, try again in ${seconds} s`
    throw new CairnError('unavailable', message)
  }

  async commit(success: readonly TxnOperation[]): Promise<TxnResponse> {
    const compare = [{ key: RESTORE_KEY, value: String(this.#id) }]
    const [response] = await Promise.all([
      this.#client.call(TXN, { compare, success, failure: [] }, DEADLINE_MS),
      this.#client.call(LEASE_EXTEND, { id: this.#id }, DEADLINE_MS),
    ])
    if (response.hasSucceeded) return response
    throw new CairnError(
      'unavailable',
      'the restore lock expired, and another restore may be running: try again',
    )
  }

  async release(): Promise<void> {
    const compare = [{ key: RESTORE_KEY, value: String(this.#id) }]
    const success = [{ delete: RESTORE_KEY }]
    await this.#client.call(TXN, { compare, success, failure: [] })
  }
}
