import { draftBatch, type PlanStep } from '../../core/dns/stored/batches.ts'
import type { RecordDraft } from '../../core/dns/stored/draft.ts'
import { DNS_PREFIX } from '../../core/dns/stored/storage-format.ts'
import {
  MARKS_PER_WRITE,
  type DeletionMarks,
  type MarkChange,
} from '../../core/store/deletion-marks.ts'
import { CHANGES_PER_WRITE_MAX } from '../../core/store/write.ts'
import { CairnError, CapacityError } from '../../kernel/errors.ts'
import type { Action } from '../auth/actions.ts'
import type { Audit } from '../auth/audit.ts'
import type { Grant } from '../auth/authorizer.ts'
import type { EnginePorts } from '../ports.ts'
import { authorOf, type Decision, type StoreClient } from '../store/store-client.ts'
import { describeSetChange } from './described-change.ts'
import type { RecordLock } from './record-lock.ts'
import type { RecordStore } from './record-store.ts'

/** The average size that records may have at the limit of their number, in characters. */
const RECORD_LENGTH = 256
const LENGTH_MIN = 1 << 20
/** The length of a value in the log. */
const LOGGED_LENGTH_MAX = 4_096

export interface RecordWriterDeps extends Pick<EnginePorts, 'listSecondaries'> {
  readonly store: RecordStore
  readonly lock: RecordLock
  readonly durable: Pick<StoreClient, 'write'>
  readonly audit: Pick<Audit, 'write' | 'log'>
  readonly deletionMarks: DeletionMarks
  readonly isClustered: boolean
  readonly recordsMax: number
}

export interface DraftOptions {
  readonly zone?: ZoneAudit | undefined
  readonly isFence?: boolean
  /** Returns what later imports must know of the draft, which is stored in the same write. */
  readonly listMarks?: ((draft: RecordDraft) => readonly MarkChange[]) | undefined
}

/** The one path by which a caller's draft reaches the store and DNS. */
export class RecordWriter {
  readonly #deps: RecordWriterDeps

  constructor(deps: RecordWriterDeps) {
    this.#deps = deps
  }

  /** Throws if the lock or a limit forbids the draft. */
  check(grant: Grant<Action>, draft: RecordDraft): void {
    const { store, lock, recordsMax } = this.#deps
    lock.check(grant)
    const { records, length } = draft.growth
    const { tree, table } = store
    if (records > 0 && tree.recordCount + records > recordsMax) {
      throw new CapacityError(`the limit of ${recordsMax} records is reached (dns.records_max)`)
    }
    if (length <= 0) return
    if (tree.length + length > LENGTH_MIN + recordsMax * RECORD_LENGTH) {
      const average = `${RECORD_LENGTH} characters each`
      throw new CapacityError(`the records would exceed the size of dns.records_max at ${average}`)
    }
    if (table?.isFull === true) throw new CapacityError('the DNS table is full (dns.table_bytes)')
  }

  /**
   * Writes the draft that `decide` returns, on the condition that no record or zone has changed
   * since, and otherwise decides again. Resolves when this member's DNS serves the change.
   * `zone` puts the write into the stored audit log. `isFence` records a deletion that has found
   * nothing, so that a creation which another member has already sent to etcd fails.
   */
  async write(
    grant: Grant<Action>,
    decide: () => RecordDraft,
    { zone, isFence = false, listMarks }: DraftOptions = {},
  ): Promise<RecordDraft> {
    const { durable, audit, store, isClustered, listSecondaries, deletionMarks } = this.#deps
    const toDecision = (): Decision<RecordDraft> => {
      const draft = decide()
      this.check(grant, draft)
      if (draft.entryCount > CHANGES_PER_WRITE_MAX) {
        const limit = `${CHANGES_PER_WRITE_MAX - 1} names and zones`
        throw new CairnError('too_large', `one change must not affect more than ${limit}`)
      }
      const isWritten = !draft.isEmpty || (isFence && isClustered)
      const changes = isWritten ? draft.toEntries(authorOf(grant), listSecondaries?.()) : []
      const marks = deletionMarks.entriesFor(listMarks?.(draft) ?? [])
      return { changes: [...changes, ...marks], outcome: draft, guardedPrefix: DNS_PREFIX }
    }
    const draft = await (zone === undefined
      ? durable.write(grant, toDecision)
      : audit.write(grant, zone.operation, zone.subject, toDecision))
    for (const { name, type, from, to } of draft.listChanges().map(describeSetChange)) {
      const values = { from: from.slice(0, LOGGED_LENGTH_MAX), to: to.slice(0, LOGGED_LENGTH_MAX) }
      void audit.log(grant, 'record_changed', `${name} ${type}`, 'done', values)
    }
    await store.whenCompiled()
    const failure = store.table?.failure
    if (failure === undefined || draft.growth.length <= 0) return draft
    throw new CapacityError(`the change is stored, but this member cannot serve it: ${failure}`)
  }

  /** Ends the deletion marks with these digests, in as many writes as that needs. */
  async endMarks(grant: Grant<Action>, digests: readonly string[]): Promise<void> {
    const { durable, deletionMarks } = this.#deps
    for (let from = 0; from < digests.length; from += MARKS_PER_WRITE) {
      const part = digests.slice(from, from + MARKS_PER_WRITE)
      await durable.write(grant, () => ({
        changes: deletionMarks.entriesToEnd(part),
        outcome: undefined,
      }))
    }
  }

  /** Writes a plan of any size, in as many writes as it needs. */
  async writeSteps(
    grant: Grant<Action>,
    steps: readonly PlanStep[],
    checkName?: (name: string) => void,
    listMarks?: DraftOptions['listMarks'],
  ): Promise<void> {
    const { tree } = this.#deps.store
    let from = 0
    try {
      while (from < steps.length) {
        let to = from
        const decide = (): RecordDraft => {
          const batch = draftBatch(tree, steps, from, checkName)
          to = batch.to
          return batch.draft
        }
        // Zones come last, and only a write that reaches them belongs in the audit log.
        const isNear = steps[Math.min(from + CHANGES_PER_WRITE_MAX, steps.length) - 1]?.kind
        if (isNear === 'zone') decide()
        const zone = auditOf(steps.slice(from, to))
        // A plan that has begun cannot be judged again, so only its first write is conditional.
        const own = from === 0 ? grant : grant.onCondition(undefined)
        await this.write(own, decide, { zone, listMarks })
        from = to
      }
    } catch (error) {
      if (from === 0 || !(error instanceof CairnError)) throw error
      // Without its reason, no client takes the error to mean that nothing was changed.
      const cause = error.code === 'late' ? 'the server was too slow' : error.message
      const progress = `only ${from} of ${steps.length} changes were made`
      const code = error.code === 'late' ? 'timeout' : error.code
      throw new CairnError(code, `${progress}; repeat the command to finish. The cause: ${cause}`)
    }
  }
}

interface ZoneAudit {
  readonly operation: 'zone_set' | 'zone_removed'
  readonly subject: string
}

function auditOf(steps: readonly PlanStep[]): ZoneAudit | undefined {
  const zones = steps.filter(({ kind }) => kind === 'zone')
  if (zones.length === 0) return undefined
  const operation = zones[0]?.after === undefined ? 'zone_removed' : 'zone_set'
  return { operation, subject: zones.map(({ name }) => name).join(' ') }
}
