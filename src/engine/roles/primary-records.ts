import { CairnError } from '../../kernel/errors.ts'
import { md5 } from '../../kernel/hash.ts'
import { healthCheckOf } from '../../core/health/check.ts'
import type { InstanceKey } from '../../core/registry/ids.ts'
import type { Instance } from '../../core/registry/instance.ts'
import { rolesOf } from '../../core/registry/roles.ts'
import { readServiceKey, serviceRecordKey } from '../../core/registry/storage-format.ts'
import { usesRoles } from '../../core/registry/routing.ts'
import {
  findService,
  groupedName,
  type RegistryService,
  type ServiceRef,
} from '../../core/registry/state.ts'
import {
  nameWinner,
  withoutRivals,
  withReplacedPrimary,
  type WinnerRefusal,
} from '../../core/roles/operator-decisions.ts'
import {
  addressOf,
  primaryRecordKey,
  readPrimaryRecord,
  withUnprovenAsSuperseded,
  serviceKeyOf,
  NO_RECORD,
  PRIMARY_PREFIX,
  withPromotedDrained,
  type PrimaryChange,
  type PrimaryRecord,
} from '../../core/roles/primary-record.ts'
import type { EntryChange } from '../../core/store/write.ts'
import type { WriteService } from '../auth/actions.ts'
import type { Audit } from '../auth/audit.ts'
import type { Grant } from '../auth/authorizer.ts'
import type { EnginePorts, LogFields } from '../ports.ts'
import type { Registry } from '../registry/registry.ts'
import {
  authorOf,
  INTERNAL_WRITE,
  type EntryConsumer,
  type MaybePromise,
  type StoreClient,
} from '../store/store-client.ts'
import { isWithdrawn } from '../../core/routing/instance-status.ts'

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
  readonly #listeners: ((change: PrimaryChange) => void)[] = []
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

  /** Adds a listener for new primaries. It is not called for the records loaded at startup. */
  onPrimaryChange(listener: (change: PrimaryChange) => void): void {
    this.#listeners.push(listener)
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

  /**
   * Makes an address the primary and supersedes the other claimants. Throws `conflict` if that is
   * not possible, or if it would replace a working or named primary and `isForced` is false.
   */
  name(
    grant: Grant<WriteService>,
    instance: Pick<Instance, 'ip' | 'port'>,
    isForced: boolean,
    check?: (before: PrimaryRecord) => void,
  ): MaybePromise<'named' | 'unchanged' | 'not_found'> {
    const { audit, registry } = this.#deps
    const ref = grant.action.service
    const address = addressOf(instance)
    const subject = `${ref.namespace}/${ref.group}/${ref.name} ${address}`
    return audit.write(grant, 'primary_named', subject, () => {
      const service = findService(registry.snapshot, ref)
      if (service === undefined) return { changes: [], outcome: 'not_found' }
      const record = this.find(ref)?.record ?? NO_RECORD
      check?.(record)
      const request = {
        address,
        by: authorOf(grant) ?? '',
        isForced,
        roles: checkedRoles(service, record),
      }
      const next = nameWinner(record, request)
      if (typeof next === 'string') throw refusalError(next, address, record)
      if (next === record) return { changes: [], outcome: 'unchanged' }
      const isDrained = service.instances.list.some(
        (each) => addressOf(each) === address && isWithdrawn(each),
      )
      const value = JSON.stringify(withPromotedDrained(next, record, isDrained))
      return { changes: [{ key: primaryRecordKey(ref), value }], outcome: 'named' }
    })
  }

  /**
   * Returns the store writes that must accompany an operator's removal of instances, so that the
   * instances leave a contest. A server that removes itself decides nothing.
   */
  entriesForRemoval(
    grant: Grant<WriteService>,
    keys: readonly InstanceKey[],
  ): readonly EntryChange[] {
    const ref = grant.action.service
    const record = this.find(ref)?.record
    if (record?.contest === undefined) return []
    const instances = findService(this.#deps.registry.snapshot, ref)?.instances.list ?? []
    const remaining = new Set(instances.filter(({ key }) => !keys.includes(key)).map(addressOf))
    const removed = instances
      .filter(({ ip, port }) => addressOf({ ip, port }) !== addressOf({ ip: grant.address, port }))
      .map(addressOf)
      .filter((address) => !remaining.has(address))
    const next = withoutRivals(record, removed)
    return next === record ? [] : [{ key: primaryRecordKey(ref), value: JSON.stringify(next) }]
  }

  /**
   * Returns the store writes that must accompany new instances of a service file. If the same write
   * removes the primary's address, they may take its role. A renamed service keeps its record.
   */
  entriesForAddition(
    grant: Grant<WriteService>,
    instances: readonly Instance[],
    removed: readonly InstanceKey[],
  ): readonly EntryChange[] {
    const ref = grant.action.service
    const service = findService(this.#deps.registry.snapshot, ref)
    if (instances.length === 0 || service === undefined || !usesRoles(service.settings)) return []
    const before = Map.groupBy(service.instances.list, addressOf)
    const added = instances.map(addressOf).filter((address) => !before.has(address))
    const record = this.find(ref)?.record
    if (added.length === 0 || record?.contest !== undefined) return []
    const isReplaced = before.get(record?.primary ?? '')?.every(({ key }) => removed.includes(key))
    if (record !== undefined && isReplaced !== true) return []
    const next = record
      ? withReplacedPrimary(record, added)
      : this.#findRecordToInherit(grant, added)
    return next === undefined ? [] : [{ key: primaryRecordKey(ref), value: JSON.stringify(next) }]
  }

  /** Returns the record of a service in the same namespace whose primary is among `addresses`. */
  #findRecordToInherit(
    grant: Grant<WriteService>,
    addresses: readonly string[],
  ): PrimaryRecord | undefined {
    for (const [key, { record }] of this.#records) {
      if (!addresses.includes(record.primary)) continue
      const ref = readServiceKey(serviceKeyOf(key))
      const settings = findService(this.#deps.registry.snapshot, ref)?.settings
      if (ref.namespace !== grant.action.service.namespace || settings === undefined) continue
      if (usesRoles(settings) && grant.may({ verb: 'read', subject: 'naming', ...ref }))
        return record
    }
    return undefined
  }

  read({ key, value }: EntryChange, isLive: boolean): RecordChange {
    const ref = readServiceKey(serviceKeyOf(key))
    if (value === undefined) return { key, ref, applied: undefined, isLive }
    const hash = Number.parseInt(md5(key + value).slice(0, 8), 16)
    const record = withUnprovenAsSuperseded(readPrimaryRecord(value))
    const applied = { record, since: this.#deps.clock.now(), hash }
    return { key, ref, applied, isLive }
  }

  apply(changes: readonly RecordChange[]): void {
    for (const { key, ref, applied, isLive } of changes) {
      const before = this.#records.get(key)
      this.#digest ^= (before?.hash ?? 0) ^ (applied?.hash ?? 0)
      if (applied === undefined) this.#records.delete(key)
      else this.#records.set(key, applied)
      // A member that reloads the store learns of changes that it has missed.
      const isNews = isLive || before !== undefined
      if (isNews && applied !== undefined) this.#report(ref, before?.record, applied.record)
      this.onChange(ref)
    }
  }

  #report(ref: ServiceRef, before: PrimaryRecord | undefined, after: PrimaryRecord): void {
    const { primary, superseded, term, named } = after
    const previous = before?.primary ?? ''
    if (primary === previous || primary === '') return
    const fields = { primary, previous, superseded: superseded.join(',') }
    this.#deps.telemetry.event('info', 'primary_changed', { ...serviceFields(ref), ...fields })
    const change = { ref, from: previous, to: primary, term, by: named?.by || undefined }
    for (const listener of this.#listeners) listener(change)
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

/** Returns the role of each checked address. Throws `conflict` if operators have no say. */
function checkedRoles(
  service: RegistryService,
  { contest, hasRivalLocks }: PrimaryRecord,
): ReadonlyMap<string, string | undefined> {
  if (!usesRoles(service.settings)) {
    const message = 'the service has no route that selects by role'
    throw new CairnError('conflict', message, { reason: 'no_role_route' })
  }
  const roles = new Map<string, string | undefined>()
  for (const instance of service.instances.list) {
    const type: string | undefined = healthCheckOf(instance, service.settings)?.checker.type
    // A contest under Patroni means that there is no leader lock, or more than one.
    if (type === 'PATRONI' && contest === undefined && hasRivalLocks !== true) {
      const message = 'Patroni decides who leads: use patronictl switchover'
      throw new CairnError('conflict', message, { reason: 'patroni_leads' })
    }
    const address = addressOf(instance)
    if (type !== undefined)
      roles.set(address, roles.get(address) ?? rolesOf(service)?.get(instance.key))
  }
  return roles
}

function refusalError(refusal: WinnerRefusal, address: string, record: PrimaryRecord): CairnError {
  const operator = record.named?.by || 'an operator'
  const messages: Readonly<Record<WinnerRefusal, string>> = {
    not_checked: `${address} is not a checked instance of the service`,
    replica: `${address} is a replica, and Cairn does not promote: promote it first`,
    already_named: `${operator} has already named ${record.primary}; to replace it, use --force`,
    primary_works: `${record.primary} is the working primary; to replace it, use --force`,
  }
  const mayForce = refusal === 'already_named' || refusal === 'primary_works'
  const reason = mayForce ? 'needs_force' : refusal
  return new CairnError('conflict', messages[refusal], { reason, values: [address] })
}

export function serviceFields(ref: ServiceRef): LogFields {
  return { namespace: ref.namespace, service: groupedName(ref) }
}
