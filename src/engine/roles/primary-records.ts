import { CairnError } from '../../kernel/errors.ts'
import { md5 } from '../../kernel/hash.ts'
import type { Instance } from '../../core/registry/instance.ts'
import { readServiceKey, serviceRecordKey } from '../../core/registry/records.ts'
import { findService, groupedName, type ServiceRef } from '../../core/registry/state.ts'
import {
  addressOf,
  primaryRecordKey,
  readPrimaryRecord,
  serviceKeyOf,
  PRIMARY_PREFIX,
  type PrimaryRecord,
} from '../../core/roles/primary-record.ts'
import type { EntryChange } from '../../core/store/write.ts'
import type { WriteService } from '../auth/actions.ts'
import type { Audit } from '../auth/audit.ts'
import type { Grant } from '../auth/authorizer.ts'
import type { EnginePorts, LogFields } from '../ports.ts'
import type { Registry } from '../registry.ts'
import {
  INTERNAL_WRITE,
  type EntryConsumer,
  type MaybePromise,
  type StoreClient,
} from '../store-client.ts'

export interface AppliedRecord {
  readonly record: PrimaryRecord
  /** When this member applied the record. */
  readonly since: number
  readonly hash: number
}

interface RecordChange {
  readonly key: string
  readonly ref: ServiceRef
  readonly applied: AppliedRecord | undefined
  readonly isLive: boolean
}

interface PrimaryRecordsDeps extends Pick<EnginePorts, 'clock' | 'telemetry'> {
  readonly registry: Pick<Registry, 'snapshot'>
  readonly durable: StoreClient
  readonly audit: Pick<Audit, 'write'>
}

/** This member's replica of the primary records, and all writes to them. */
export class PrimaryRecords implements EntryConsumer<RecordChange> {
  readonly prefix: string = PRIMARY_PREFIX
  /** Called after a service's record has changed. */
  onChange: (ref: ServiceRef) => void = () => {}
  readonly #deps: PrimaryRecordsDeps
  readonly #records = new Map<string, AppliedRecord>()
  readonly #writing = new Set<string>()
  /** Whether the last write failed. An outage of the store is logged once. */
  #isFailing = false
  #digest = 0

  constructor(deps: PrimaryRecordsDeps) {
    this.#deps = deps
    deps.durable.addConsumer(this)
  }

  /** A hash of all records. It is equal on members that hold the same records. */
  get digest(): number {
    return this.#digest
  }

  find(ref: ServiceRef): AppliedRecord | undefined {
    return this.#records.get(primaryRecordKey(ref))
  }

  /**
   * Stores the record that `decide` returns, by compare-and-swap. `decide` runs once this member
   * has caught up with the store, and again after a conflict. The caller retries after a failure.
   */
  update(ref: ServiceRef, decide: () => PrimaryRecord | undefined): void {
    const key = primaryRecordKey(ref)
    void this.#write(key, () => {
      const record = this.#deps.durable.has(serviceRecordKey(ref)) ? decide() : undefined
      return record === undefined ? [] : [{ key, value: JSON.stringify(record) }]
    })
  }

  /** Deletes the records of services that a release without roles has deleted. */
  removeOrphans(): void {
    const isOrphan = (key: string): boolean =>
      this.#records.has(key) && !this.#deps.durable.has(serviceKeyOf(key))
    for (const key of this.#records.keys().filter(isOrphan)) {
      void this.#write(key, () => (isOrphan(key) ? [{ key, value: undefined }] : []))
    }
  }

  /** Clears an address's superseded mark, so that it may become the primary again. */
  reinstate(
    grant: Grant<WriteService>,
    instance: Pick<Instance, 'ip' | 'port'>,
  ): MaybePromise<'cleared' | 'unchanged' | 'not_found'> {
    const ref = grant.action.service
    const address = addressOf(instance)
    const subject = `${ref.namespace}/${ref.group}/${ref.name} ${address}`
    return this.#deps.audit.write(grant, 'superseded_cleared', subject, () => {
      if (findService(this.#deps.registry.snapshot, ref) === undefined) {
        return { changes: [], outcome: 'not_found' }
      }
      const record = this.find(ref)?.record
      if (record?.superseded.includes(address) !== true)
        return { changes: [], outcome: 'unchanged' }
      const superseded = record.superseded.filter((mark) => mark !== address)
      const value = JSON.stringify({ ...record, superseded })
      return { changes: [{ key: primaryRecordKey(ref), value }], outcome: 'cleared' }
    })
  }

  read({ key, value }: EntryChange, isLive: boolean): RecordChange {
    const ref = readServiceKey(serviceKeyOf(key))
    if (value === undefined) return { key, ref, applied: undefined, isLive }
    const hash = Number.parseInt(md5(key + value).slice(0, 8), 16)
    const applied = { record: readPrimaryRecord(value), since: this.#deps.clock.now(), hash }
    return { key, ref, applied, isLive }
  }

  apply(changes: readonly RecordChange[]): void {
    for (const { key, ref, applied, isLive } of changes) {
      const before = this.#records.get(key)
      this.#digest ^= (before?.hash ?? 0) ^ (applied?.hash ?? 0)
      if (applied === undefined) this.#records.delete(key)
      else this.#records.set(key, applied)
      if (isLive && applied !== undefined) this.#logChange(ref, before?.record, applied.record)
      this.onChange(ref)
    }
  }

  #logChange(ref: ServiceRef, before: PrimaryRecord | undefined, after: PrimaryRecord): void {
    const { primary, superseded } = after
    if (primary === before?.primary) return
    const fields = { primary, previous: before?.primary ?? '', superseded: superseded.join(',') }
    this.#deps.telemetry.event('info', 'primary_changed', { ...serviceFields(ref), ...fields })
  }

  async #write(key: string, decide: () => readonly EntryChange[]): Promise<void> {
    if (this.#writing.has(key)) return
    this.#writing.add(key)
    try {
      await this.#deps.durable.write(INTERNAL_WRITE, () => ({ changes: decide(), outcome: true }))
      this.#isFailing = false
    } catch (error) {
      if (!(error instanceof CairnError)) throw error
      const fields = { ...serviceFields(readServiceKey(serviceKeyOf(key))), message: error.message }
      if (!this.#isFailing) this.#deps.telemetry.event('error', 'primary_not_stored', fields)
      this.#isFailing = true
    } finally {
      this.#writing.delete(key)
    }
  }
}

export function serviceFields(ref: ServiceRef): LogFields {
  return { namespace: ref.namespace, service: groupedName(ref) }
}
