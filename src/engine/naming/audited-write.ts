import type { RegistryChange } from '../../core/registry/changes.ts'
import { isSameInstance } from '../../core/registry/instance.ts'
import { instanceRecordKey } from '../../core/registry/storage-format.ts'
import type { DeletionMarks, MarkChange } from '../../core/store/deletion-marks.ts'
import { findService } from '../../core/registry/state.ts'
import type { WriteService } from '../auth/actions.ts'
import type { Audit } from '../auth/audit.ts'
import type { Grant } from '../auth/authorizer.ts'
import type { Registry } from '../registry/registry.ts'
import { registryEntriesOf } from '../registry/registry-entries.ts'
import type { Decision, MaybePromise, StoreClient } from '../store/store-client.ts'
import type { EntryChange } from '../../core/store/write.ts'
import type { LogFields } from '../ports.ts'
import { splitInstanceKey, type InstanceKey } from '../../core/registry/ids.ts'
import { formatAddress } from '../../kernel/address.ts'
import { ignore } from '../../kernel/errors.ts'

export interface NamingDecision<Outcome> extends Omit<Decision<Outcome>, 'changes'> {
  readonly changes?: readonly RegistryChange[]
  /** Further entries to store with a durable change. An ephemeral change ignores them. */
  readonly entries?: readonly EntryChange[]
}

export interface AuditedWriteDeps {
  readonly registry: Registry
  readonly durable: StoreClient
  readonly audit: Pick<Audit, 'log'>
  readonly deletionMarks: DeletionMarks
}

type AuditEvent = readonly [operation: string, subject: string, details?: LogFields]

/** Stores the changes of a decision, and logs an audit event for each that a client has made. */
export function writeAudited<Outcome>(
  { registry, durable, audit, deletionMarks }: AuditedWriteDeps,
  grant: Grant<WriteService>,
  decide: () => NamingDecision<Outcome>,
): MaybePromise<Outcome> {
  let events: readonly AuditEvent[] = []
  const outcome = durable.write(grant, () => {
    const { changes = [], entries = [], ...rest } = decide()
    if (grant.address !== '') events = changes.flatMap((change) => describe(change, registry))
    const marks = changes.flatMap((change) => markOf(change, registry, grant.address === '') ?? [])
    const stored = [...registryEntriesOf(changes, durable), ...entries]
    return { changes: [...stored, ...deletionMarks.entriesFor(marks)], ...rest }
  })
  const log = (): void => {
    for (const [operation, subject, details] of events)
      void audit.log(grant, operation, subject, 'done', details)
  }
  // The caller handles a rejection. An immediate outcome has stored nothing.
  if (outcome instanceof Promise) outcome.then(log).catch(ignore)
  return outcome
}

/**
 * Returns what a later import must know of a change. An instance is marked when it loses the digest
 * of its import, by a deletion or by a new registration. An import that stores it ends the mark.
 * `isInternal` is true for a bridge, whose deletions only follow the remote registry.
 */
function markOf(
  change: RegistryChange,
  registry: Registry,
  isInternal: boolean,
): MarkChange | undefined {
  if (change.kind !== 'instance_put' && change.kind !== 'instance_removed') return undefined
  const after = change.kind === 'instance_put' ? change.after : undefined
  const key = change.kind === 'instance_put' ? change.after.key : change.key
  const wasImported = registry.find(change.ref, key)?.importDigest !== undefined
  const isImported = after?.importDigest !== undefined
  if (wasImported === isImported || (wasImported && isInternal)) return undefined
  return { subject: instanceRecordKey(change.ref, key), isDeleted: wasImported }
}

function describe(change: RegistryChange, registry: Registry): readonly AuditEvent[] {
  const { ref } = change
  const service = `${ref.namespace}/${ref.group}/${ref.name}`
  if (change.kind === 'service_removed') return [['service_removed', service]]
  if (change.kind === 'service_put') {
    const before = findService(registry.snapshot, ref)
    return [[before === undefined ? 'service_created' : 'service_changed', service]]
  }
  if (change.kind === 'instance_removed')
    return [['instance_removed', `${service} ${addressOf(change.key)}`]]
  const { after } = change
  const before = registry.find(ref, after.key)
  if (before !== undefined && isSameInstance(before, after)) return []
  const operation = before === undefined ? 'instance_added' : 'instance_changed'
  const { enabled, weight } = after
  return [[operation, `${service} ${addressOf(after.key)}`, { enabled, weight }]]
}

function addressOf(key: InstanceKey): string {
  const { ip, port } = splitInstanceKey(key)
  return formatAddress(ip, port)
}
