import { ignore } from '../../kernel/errors.ts'
import {
  AUDIT_PREFIX,
  AUDIT_RECORDS_MAX,
  BACKUP_RESTORED,
  auditEntry,
  readAuditRecord,
  type AuditRecord,
} from '../../core/auth/audit-records.ts'
import { isRevocation, revocationEntry, REVOCATION_PREFIX } from '../../core/auth/revocations.ts'
import type { EntryChange } from '../../core/store/write.ts'
import { millis } from '../../kernel/brand.ts'
import type { Decision, StoreClient, EntryConsumer, MaybePromise } from '../store/store-client.ts'
import type { EngineClock, LogFields, Telemetry } from '../ports.ts'
import type { Grant } from './authorizer.ts'
import { summarizeAction, type AdminAction, type Action } from './actions.ts'
import { SummarizedEvents } from './summarized-events.ts'

export interface AuditDeps {
  readonly durable: Pick<StoreClient, 'write' | 'list' | 'decodeEntries'>
  readonly clock: Pick<EngineClock, 'wall' | 'after'>
  readonly telemetry: Pick<Telemetry, 'event'>
}

/**
 * Audit trail of who changed which resource. All changes are logged; administrative changes are
 * also stored.
 */
export class Audit implements EntryConsumer<AuditRecord | undefined>, Disposable {
  readonly prefix: string = AUDIT_PREFIX
  readonly read: (entry: EntryChange) => AuditRecord | undefined = readAuditRecord
  /** Follows the stored revocations, of which a server needs only the highest number. */
  readonly revocations: EntryConsumer<AuditRecord | undefined> = {
    prefix: REVOCATION_PREFIX,
    read: readAuditRecord,
    apply: (records) => {
      for (const record of records)
        this.#lastRevocation = Math.max(this.#lastRevocation, record?.number ?? 0)
    },
  }
  readonly #deps: AuditDeps
  readonly #records = new Map<number, AuditRecord>()
  readonly #reads: SummarizedEvents
  #lastNumber = 0
  #lastRevocation = 0

  constructor(deps: AuditDeps) {
    this.#deps = deps
    this.#reads = new SummarizedEvents(deps.clock, (fields) => {
      deps.telemetry.event('info', 'audit', {
        what: 'configs_listed',
        subject: '',
        result: 'done',
        ...fields,
      })
    })
  }

  /** Logs a list or search that reveals contents. Clients may poll, so repeats are only counted. */
  logConfigList({ account, address, action }: Grant<Action>): void {
    const subject = summarizeAction(action).namespace ?? ''
    this.#reads.record({ subject, account, client: address })
  }

  [Symbol.dispose](): void {
    this.#reads[Symbol.dispose]()
  }

  /** Returns the stored audit records of all members, newest first. */
  list(_grant: Grant<AdminAction>): readonly AuditRecord[] {
    const oldest = this.#lastNumber - AUDIT_RECORDS_MAX
    const records = [...this.#records.values()].filter(({ number }) => number > oldest)
    return records.toSorted((a, b) => b.number - a.number)
  }

  /** Reads the stored revocations, which outlast the audit log, newest first. */
  async listRevocations(_grant: Grant<AdminAction>): Promise<readonly AuditRecord[]> {
    const { durable } = this.#deps
    const records = durable.decodeEntries(await durable.list(REVOCATION_PREFIX), readAuditRecord)
    return records.filter((record) => record !== undefined).toSorted((a, b) => b.number - a.number)
  }

  /** Writes a change and its audit record atomically, then logs the outcome. */
  write<Outcome>(
    grant: Grant<Action>,
    operation: string,
    subject: string,
    decide: () => Decision<Outcome>,
  ): MaybePromise<Outcome> {
    const outcome = this.#deps.durable.write(grant, () => {
      const decision = decide()
      const { changes } = decision
      if (changes.length === 0) return decision
      return { ...decision, changes: [...changes, ...this.#entriesOf(grant, operation, subject)] }
    })
    return this.log(grant, operation, subject, outcome)
  }

  /** Logs an `audit` event once the outcome is available, and returns the outcome. */
  log<Outcome>(
    grant: Pick<AuditRecord, 'account' | 'address'>,
    operation: string,
    subject: string,
    outcome: MaybePromise<Outcome>,
    details: LogFields | ((outcome: Outcome) => LogFields) = {},
  ): MaybePromise<Outcome> {
    const log = (done: Outcome): void => {
      const { account, address: client } = grant
      const result = typeof done === 'string' ? done : done === undefined ? 'nothing' : 'done'
      this.#deps.telemetry.event('info', 'audit', {
        what: operation,
        subject,
        account,
        client,
        result,
        ...(typeof details === 'function' ? details(done) : details),
      })
    }
    // The caller handles a rejection.
    if (outcome instanceof Promise) outcome.then(log).catch(ignore)
    else log(outcome)
    return outcome
  }

  apply(changes: readonly (AuditRecord | undefined)[]): void {
    const before = this.#lastNumber
    for (const change of changes) {
      if (change === undefined) continue
      this.#records.set(change.number % AUDIT_RECORDS_MAX, change)
      this.#lastNumber = Math.max(this.#lastNumber, change.number)
    }
    // A command writes this record, so no server has logged it.
    const newest = this.#records.get(this.#lastNumber % AUDIT_RECORDS_MAX)
    if (newest?.what === BACKUP_RESTORED && newest.number > before)
      void this.log(newest, BACKUP_RESTORED, newest.subject, 'done', { at: newest.at })
  }

  /**
   * Builds the store entries for an audit record. Each call takes a new sequence number, from which
   * the store key is derived, so that concurrent writes do not conflict.
   */
  #entriesOf(grant: Grant<Action>, operation: string, subject: string): readonly EntryChange[] {
    const number = ++this.#lastNumber
    const { account, address } = grant
    const at = millis(Math.floor(this.#deps.clock.wall()))
    const record = { number, at, account, address, what: operation, subject }
    const entry = auditEntry(number % AUDIT_RECORDS_MAX, record)
    if (!isRevocation(record)) return [entry]
    return [entry, revocationEntry({ ...record, number: ++this.#lastRevocation })]
  }
}
