import { OPERATOR_ACCOUNT } from '../../core/auth/ids.ts'
import { LOCK_KEY } from '../../core/dns/stored/storage-format.ts'
import type { EntryChange } from '../../core/store/write.ts'
import { millis } from '../../kernel/brand.ts'
import { CairnError } from '../../kernel/errors.ts'
import type { Action, AdminAction } from '../auth/actions.ts'
import type { Audit } from '../auth/audit.ts'
import type { Grant } from '../auth/authorizer.ts'
import type { EngineClock } from '../ports.ts'
import { INTERNAL_WRITE, type MaybePromise, type StoreClient } from '../store/store-client.ts'

const RETRY_MS = millis(1_000)
const SETTING = 'set access.unlock_records = true'

interface RecordLockDeps {
  readonly durable: Pick<StoreClient, 'write' | 'has' | 'onReload'>
  readonly audit: Pick<Audit, 'write'>
  readonly clock: Pick<EngineClock, 'after'>
  /** The setting `access.unlock_records`. */
  readonly isUnlocked: boolean
}

/**
 * Keeps records and zones to the operator key once the network could reach a server without
 * authentication, because anyone could then have made an administrator. The lock is stored as soon
 * as that is seen, so it holds however authentication is enabled later, even by an older release.
 */
export class RecordLock implements Disposable {
  readonly #deps: RecordLockDeps
  #isExposed = false
  /** True while the lock applies but may not be stored yet. */
  #isDue = false
  #retry: Disposable | undefined

  constructor(deps: RecordLockDeps) {
    this.#deps = deps
    deps.durable.onReload(() => void this.observe(this.#isExposed))
  }

  get isLocked(): boolean {
    const { durable, isUnlocked } = this.#deps
    return !isUnlocked && (this.#isExposed || this.#isDue || durable.has(LOCK_KEY))
  }

  /** True if the network can reach this server without authentication. */
  get isExposed(): boolean {
    return this.#isExposed
  }

  /** Reports whether the network can reach this server without authentication. */
  async observe(isExposed: boolean): Promise<void> {
    this.#isExposed = isExposed
    if (!isExposed) return
    this.#isDue = true
    // The store may be applying the change that has opened the server.
    await Promise.resolve()
    await this.#store()
  }

  check({ account }: Grant<Action>): void {
    if (!this.isLocked || account === OPERATOR_ACCOUNT) return
    const [cause, remedy] = this.#explain()
    const message =
      `DNS records are locked, because authentication ${cause} on the network. Only sudo cairn ` +
      `on the server can change them. To let users change them, ${remedy}`
    throw new CairnError('permission_denied', message, { reason: 'records_locked' })
  }

  /** Throws while the lock applies, even to the operator key: a backup would reveal the secret. */
  checkKeys(): void {
    if (!this.isLocked) return
    const [cause, remedy] = this.#explain()
    const message =
      `this server makes no zone key, because authentication ${cause} on the network. Log in ` +
      `to the server as root, and ${remedy}`
    throw new CairnError('permission_denied', message, { reason: 'keys_locked' })
  }

  /** Returns the entries that lift the lock, if the operator key is enabling authentication. */
  entriesOnClose({ account }: Grant<Action>): readonly EntryChange[] {
    const isLifted = account === OPERATOR_ACCOUNT && this.#deps.durable.has(LOCK_KEY)
    return isLifted ? [{ key: LOCK_KEY, value: undefined }] : []
  }

  lift(grant: Grant<AdminAction>): MaybePromise<'done' | 'unchanged'> {
    return this.#deps.audit.write(grant, 'records_unlocked', 'all', () => {
      this.check(grant)
      if (this.#isExposed && this.isLocked) {
        const advice = `run cairn auth enable, or ${SETTING}`
        throw new CairnError('conflict', `anyone could change DNS records: ${advice}`)
      }
      const changes = this.#isExposed ? [] : this.entriesOnClose(grant)
      return { changes, outcome: changes.length > 0 ? 'done' : 'unchanged' }
    })
  }

  [Symbol.dispose](): void {
    this.#isDue = false
    this.#retry?.[Symbol.dispose]()
  }

  #explain(): readonly [cause: string, remedy: string] {
    return this.#isExposed
      ? ['is disabled', `run cairn auth enable there, or ${SETTING}`]
      : ['was disabled', 'check cairn user list and run cairn record unlock there']
  }

  async #store(): Promise<void> {
    const { durable, clock } = this.#deps
    const isMissing = (): boolean => this.#isDue && !durable.has(LOCK_KEY)
    try {
      if (isMissing()) {
        await durable.write(INTERNAL_WRITE, () => {
          return {
            changes: isMissing() ? [{ key: LOCK_KEY, value: '{}' }] : [],
            outcome: undefined,
          }
        })
      }
      this.#isDue = false
    } catch (error) {
      if (!(error instanceof CairnError)) throw error
      this.#retry?.[Symbol.dispose]()
      if (this.#isDue) this.#retry = clock.after(RETRY_MS, () => void this.#store())
    }
  }
}
