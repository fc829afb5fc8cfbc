import type { EntryChange } from '../../core/store/write.ts'
import type { RegistryChange } from '../../core/registry/changes.ts'
import {
  encodeInstanceRecord,
  encodeServiceSettings,
  instanceRecordKey,
  INSTANCE_PREFIX,
  readInstanceKey,
  readInstanceRecord,
  readServiceKey,
  readServiceSettings,
  serviceRecordKey,
  type ParsedInstanceKey,
  SERVICE_PREFIX,
} from '../../core/registry/storage-format.ts'
import { unreachable } from '../../kernel/assert.ts'
import { hasSameStatus, type Instance } from '../../core/registry/instance.ts'
import { withoutRules } from '../../core/registry/rules/apply-rules.ts'
import { millis } from '../../kernel/brand.ts'
import { DEFAULT_SETTINGS, findService } from '../../core/registry/state.ts'
import { primaryRecordKey } from '../../core/roles/primary-record.ts'
import type { Registry } from './registry.ts'
import type { StoreClient } from '../store/store-client.ts'

/** Returns the store writes for durable changes. A service's primary record is deleted with it. */
export function registryEntriesOf(
  changes: readonly RegistryChange[],
  durable: Pick<StoreClient, 'has'>,
): readonly EntryChange[] {
  const removed = changes.filter(({ kind }) => kind === 'service_removed')
  const records = removed.map(({ ref }) => primaryRecordKey(ref)).filter((key) => durable.has(key))
  return [...changes.map(registryEntryOf), ...records.map((key) => ({ key, value: undefined }))]
}

/** Returns the store write for a durable registry change. */
function registryEntryOf(change: RegistryChange): EntryChange {
  const key = entryKeyOf(change)
  switch (change.kind) {
    case 'service_put':
      return { key, value: encodeServiceSettings(change.settings) }
    case 'instance_put':
      return { key, value: encodeInstanceRecord(change.after) }
    case 'service_removed':
    case 'instance_removed':
      return { key, value: undefined }
    default:
      return unreachable(change)
  }
}

/** Returns the store key that a registry change affects. */
export function entryKeyOf(change: RegistryChange): string {
  const { ref, kind } = change
  if (kind === 'service_put' || kind === 'service_removed') return serviceRecordKey(ref)
  return instanceRecordKey(ref, kind === 'instance_put' ? change.after.key : change.key)
}

/** Applies committed service and instance entries to the registry, whichever member wrote them. */
export function syncRegistryFromStore(durable: StoreClient, registry: Registry): void {
  durable.addConsumer({
    prefix: SERVICE_PREFIX,
    read: (entry, isLive) => serviceChange(registry, entry, isLive),
    apply: (changes) => registry.commit(changes),
  })
  let parsedKey: ParsedInstanceKey | undefined
  durable.addConsumer({
    prefix: INSTANCE_PREFIX,
    read: ({ key, value }, isLive) => {
      parsedKey = readInstanceKey(key, parsedKey)
      return instanceChange(registry, parsedKey, value, isLive)
    },
    apply: (changes) => registry.commit(changes.filter((change) => change !== undefined)),
  })
}

/**
 * Converts a service entry to a registry change. If the entry is deleted, the service keeps its
 * instances and reverts to default settings.
 */
function serviceChange(
  registry: Registry,
  { key, value }: EntryChange,
  isLive: boolean,
): RegistryChange {
  const ref = readServiceKey(key)
  if (value !== undefined) {
    return {
      kind: 'service_put',
      ref,
      settings: readServiceSettings(value),
      declared: true,
      isRestored: !isLive,
    }
  }
  const isEmpty = (findService(registry.snapshot, ref)?.instances.size ?? 0) === 0
  if (isEmpty) return { kind: 'service_removed', ref }
  return { kind: 'service_put', ref, settings: DEFAULT_SETTINGS, declared: false }
}

/** Returns undefined if a write only stores the state that this member already has. */
function instanceChange(
  registry: Registry,
  { ref, key }: ParsedInstanceKey,
  value: string | undefined,
  isLive: boolean,
): RegistryChange | undefined {
  if (value === undefined) return { kind: 'instance_removed', ref, key, reason: 'deregistered' }
  const before = registry.find(ref, key)
  const stored = readInstanceRecord(key, value)
  // `healthSaid` restarts with a new registration, so a backup can have another mark at that count.
  const hasOtherMark = !isLive && (stored.down === 'operator') !== (before?.down === 'operator')
  const after = hasOtherMark ? stored : withCurrentHealth(stored, before)
  if (!isLive) return { kind: 'instance_put', ref, after, reason: 'restored' }
  if (before && describeOwnState(before) === describeOwnState(after)) return undefined
  return { kind: 'instance_put', ref, after, reason: before ? 'updated' : 'registered' }
}

/** Leaves out what each member derives from the rules. */
function describeOwnState(instance: Instance): string {
  const own = { ...withoutRules(instance), ruled: undefined, drain: undefined, since: millis(0) }
  return encodeInstanceRecord(own)
}

/**
 * Returns the stored instance with the health of `current`, because the stored health may predate
 * the latest health check. Keeps the stored health if an operator has set it in the meantime, or
 * if it records the end of the pending state.
 */
export function withCurrentHealth(stored: Instance, current: Instance | undefined): Instance {
  if (current === undefined || current.healthSaid !== stored.healthSaid) return stored
  if (current.pending === true && stored.pending !== true) return stored
  const { healthy, down, failure, pending } = current
  const after = { ...stored, healthy, down, failure, pending }
  return hasSameStatus(current, after) ? { ...after, since: current.since } : after
}
