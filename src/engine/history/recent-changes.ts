import { CONFIG_PREFIX, configPath } from '../../core/config/keys.ts'
import type { Config, ConfigRef } from '../../core/config/state.ts'
import type { FieldEdit } from '../../core/history/change-types.ts'
import { editsOf } from '../../core/history/field-edits.ts'
import { RULE_REASONS, type AppliedChange } from '../../core/registry/changes.ts'
import type { Instance } from '../../core/registry/instance.ts'
import type { ServiceRef } from '../../core/registry/state.ts'
import type { PrimaryChange } from '../../core/roles/primary-record.ts'
import type { Grant } from '../auth/authorizer.ts'
import type { BrowseChanges } from '../auth/actions.ts'
import type { Registry } from '../registry/registry.ts'
import type { ConfigStore } from '../config/store.ts'
import type { Membership } from '../cluster/membership.ts'
import type { WebhookNotifier } from '../notify/notifier.ts'
import type { PrimaryRecords } from '../roles/primary-records.ts'
import { authorOf, type StoreClient } from '../store/store-client.ts'
import type { EngineClock } from '../ports.ts'
import { entryKeyOf } from '../registry/registry-entries.ts'
import { ChangeRing } from './change-ring.ts'
import { describeConfigChange } from './config-edits.ts'
import {
  altersChecks,
  altersState,
  maySeeChange,
  classifyChange,
  type RecentChange,
} from './recent-change.ts'
import type { HistoryWriter } from './history-writer.ts'
import type { NameStatuses } from '../name-status/name-statuses.ts'
import { onOutageEdits } from './outage-edits.ts'
import { isSameHost } from '../../kernel/address.ts'

export interface RecentChangesQuery {
  /**
   * Only changes older than this cursor are returned; an empty string starts at the newest change.
   * The cursor must have been issued by this process.
   */
  readonly before: string
  readonly limit: number
  readonly matches: (change: RecentChange) => boolean
}

const ROLES_EDIT = [{ field: 'roles', from: '', to: '' }]

interface EventDetails {
  readonly by?: string | undefined
  readonly version?: string
  readonly edits?: RecentChange['edits']
}

interface Deps {
  readonly registry: Registry
  readonly configs: ConfigStore
  readonly primaries: Pick<PrimaryRecords, 'onPrimaryChange'>
  readonly nameStatuses: NameStatuses
  readonly durable: Pick<StoreClient, 'contextFor'>
  readonly clock: Pick<EngineClock, 'wall'>
  /** Persists changes for days. Undefined if history is disabled. */
  readonly historyWriter: HistoryWriter | undefined
  /** Sends changes to webhooks. Undefined if webhooks are unavailable. */
  readonly notifier:
    | Pick<WebhookNotifier, 'onRegistryChange' | 'onPrimaryChange' | 'recordEvent'>
    | undefined
}

/** In-memory log of the latest changes. State restored at startup is not logged. */
export class RecentChangeLog {
  readonly #deps: Deps
  readonly #ring = new ChangeRing()
  #hasStarted = false
  /** Identifies this process in cursors, because sequence numbers restart with the process. */
  readonly #epoch: string
  /** Called after a change is added to the log. */
  onAdded: () => void = () => undefined

  constructor(deps: Deps) {
    this.#deps = deps
    this.#epoch = deps.clock.wall().toString(36)
    deps.registry.onCommit((changes) => this.#onCommit(changes))
    deps.registry.onRoles(({ ref }) => this.#onRoles(ref))
    deps.primaries.onPrimaryChange((change) => this.#onPrimaryChange(change))
    onOutageEdits(deps.nameStatuses, (ref, edits) => this.#onOutageEdits(ref, edits))
    deps.nameStatuses.onChange((ref, before) => {
      if (altersChecks(before, deps.nameStatuses.statusesOf(ref))) this.#addUnlisted(ref)
    })
    deps.configs.onChange((ref, config, before) => this.#onConfigChange(ref, config, before))
  }

  /** Starts logging changes. Call after the persisted state has been restored. */
  start(membership: Membership | undefined): void {
    this.#hasStarted = true
    this.#deps.historyWriter?.start()
    membership?.onLivenessChange((name, isAlive) => {
      const names = { namespace: '', group: '', name }
      this.#addEvent('member', isAlive ? 'up' : 'silent', names)
    })
  }

  /** Sequence number of the next change. */
  get next(): number {
    return this.#ring.next
  }

  /** Sequence number of the oldest retained change. */
  get first(): number {
    return this.#ring.first
  }

  at(sequence: number): RecentChange | undefined {
    return this.#ring.find(sequence)
  }

  /** Encodes a sequence number as a cursor that is valid only in this process. */
  toCursor(sequence: number): string {
    return `${this.#epoch}-${sequence}`
  }

  /**
   * Decodes a cursor to a sequence number. Returns undefined if it is malformed or from another
   * process.
   */
  parseCursor(cursor: string): number | undefined {
    const [epoch, sequence = ''] = cursor.split('-')
    const isValid = epoch === this.#epoch && /^\d{1,15}$/.test(sequence)
    return isValid ? Math.min(Number(sequence), this.next) : undefined
  }

  /** Returns the latest changes before a cursor, newest first, each paired with its own cursor. */
  list(
    grant: Grant<BrowseChanges>,
    { before, limit, matches }: RecentChangesQuery,
  ): readonly (readonly [mark: string, change: RecentChange])[] {
    const entries: (readonly [string, RecentChange])[] = []
    const end = before === '' ? this.next : (this.parseCursor(before) ?? 0)
    for (let sequence = end - 1; sequence >= this.first && entries.length < limit; sequence--) {
      const change = this.at(sequence)
      if (change === undefined || change.isUnlisted === true) continue
      if (!matches(change) || !maySeeChange(grant, change)) continue
      entries.push([this.toCursor(sequence), change])
    }
    return entries
  }

  /** Logs a change of roles as a change of the service, so that the console reloads its shares. */
  #onRoles(ref: ServiceRef): void {
    if (!this.#hasStarted) return
    this.#deps.historyWriter?.onRoles(ref)
    this.#add({ subject: 'service', what: 'changed', edits: ROLES_EDIT }, ref)
  }

  #onPrimaryChange(change: PrimaryChange): void {
    if (!this.#hasStarted) return
    const { ref, from, to, by } = change
    const edits = [{ field: 'primary', from, to }]
    this.#deps.historyWriter?.onServiceEvent(ref, edits, by)
    this.#deps.notifier?.onPrimaryChange(change)
    this.#add({ subject: 'service', what: 'changed', edits }, ref, undefined, by)
  }

  #onOutageEdits(ref: ServiceRef, edits: readonly FieldEdit[]): void {
    this.#deps.historyWriter?.onServiceEvent(ref, edits, undefined)
    this.#add({ subject: 'service', what: 'changed', edits }, ref)
  }

  #onCommit(changes: readonly AppliedChange[]): void {
    if (!this.#hasStarted) return
    for (const change of changes) {
      const { ref } = change
      const action = classifyChange(change)
      if (action === undefined) {
        this.#deps.historyWriter?.onChange(change, undefined, undefined)
        this.#deps.notifier?.onRegistryChange(change, undefined)
        if (altersState(change)) this.#addUnlisted(ref)
        continue
      }
      const isAboutService = change.kind === 'service_put' || change.kind === 'service_removed'
      const instance = isAboutService ? undefined : instanceOf(change)
      const subject = isAboutService ? 'service' : 'instance'
      const by = this.#authorOf(change, instance)
      const actor = by ?? (instance && bridgeOf(change, instance))
      const edits = editsOf(change)
      this.#deps.historyWriter?.onChange(change, action, actor, edits)
      this.#deps.notifier?.onRegistryChange(change, by)
      this.#add({ subject, what: action, edits, error: instance?.failure }, ref, instance, actor)
    }
  }

  #onConfigChange(ref: ConfigRef, config: Config | undefined, before: Config | undefined): void {
    const change = this.#hasStarted ? describeConfigChange(before, config) : undefined
    if (change === undefined) return
    const { namespace, group, dataId: name } = ref
    const writer = authorOf(this.#deps.durable.contextFor(CONFIG_PREFIX + configPath(ref)))
    // The config may have been written through another member.
    const by = writer ?? change.by
    const details = { by, version: versionsOf(config ?? before), edits: change.edits }
    this.#addEvent('config', change.what, { namespace, group, name }, details)
  }

  #addEvent(
    subject: 'config' | 'member',
    action: RecentChange['what'],
    names: Pick<RecentChange, 'namespace' | 'group' | 'name'>,
    { by, version, edits }: EventDetails = {},
  ): void {
    this.#deps.historyWriter?.recordEvent(subject, action, names, by, edits)
    this.#deps.notifier?.recordEvent(subject, action, names, { by, version })
    this.#add({ subject, what: action, edits }, names, undefined, by)
  }

  /**
   * Returns the account or IP address that made a change. Returns undefined if the author is
   * unknown or is the changed instance itself. For persisted data, the author comes from the
   * pending store write for the same key.
   */
  #authorOf(change: AppliedChange, instance: Instance | undefined): string | undefined {
    const { registry, durable } = this.#deps
    const isOfRules = change.kind === 'instance_put' && RULE_REASONS.has(change.reason)
    const isDurable = instance?.kind !== 'ephemeral' && !isOfRules
    const by = authorOf(isDurable ? durable.contextFor(entryKeyOf(change)) : registry.writeContext)
    return instance !== undefined && isSameHost(by ?? '', instance.ip) ? undefined : by
  }

  /** Tells the open pages that the state of a service's instances has changed. */
  #addUnlisted(ref: ServiceRef): void {
    this.#add({ subject: 'instance', what: 'changed', isUnlisted: true }, ref)
  }

  #add(
    kind: Pick<RecentChange, 'subject' | 'what' | 'edits' | 'error' | 'isUnlisted'>,
    names: Pick<RecentChange, 'namespace' | 'group' | 'name'>,
    instance?: RecentChange['instance'],
    by?: string,
  ): void {
    const { subject, what, edits, error, isUnlisted } = kind
    const at = this.#deps.clock.wall()
    this.#ring.add({ subject, what, edits, error, isUnlisted, at }, names, instance, by)
    this.onAdded()
  }
}

function instanceOf(change: Extract<AppliedChange, { readonly reason: string }>): Instance {
  return change.kind === 'instance_put' ? change.after : change.before
}

/**
 * Returns `bridge NAME` as the author of a change if a bridge (a link to a remote registry)
 * registered, updated or deregistered the instance. Returns undefined for other changes, such as
 * health check results.
 */
function bridgeOf(change: AppliedChange, { copiedFrom }: Instance): string | undefined {
  const isRequested =
    (change.kind === 'instance_put' && ['registered', 'updated'].includes(change.reason)) ||
    (change.kind === 'instance_removed' && change.reason === 'deregistered')
  return isRequested && copiedFrom !== undefined ? `bridge ${copiedFrom}` : undefined
}

function versionsOf(config: Config | undefined): string {
  if (config === undefined) return ''
  const releases = [config.formal, config.beta, ...config.tagged.values()]
  return releases.map((release) => release?.version).join()
}
