import type { RegistryChange, AppliedChange, PutReason } from '../../core/registry/changes.ts'
import { LAST_ALIVE_KEY } from './stale-records.ts'
import { partnerKey } from './stored-versions.ts'
import {
  encodeInstanceRecord,
  instanceRecordKey,
  INSTANCE_PREFIX,
  readInstanceKey,
  readInstanceRecord,
  type ParsedInstanceKey,
} from '../../core/registry/storage-format.ts'
import type { Instance } from '../../core/registry/instance.ts'
import type { ServiceRef } from '../../core/registry/state.ts'
import type { Registry } from '../registry/registry.ts'
import type { Distro } from './distro.ts'
import type { EngineClock, EphemeralStore } from '../ports.ts'
import { withCurrentHealth } from '../registry/registry-entries.ts'
import { yieldToEventLoop } from '../time/time-slicer.ts'
import { withoutSourceRole } from '../../core/routing/source-verdict.ts'

/** Number of changes that a cluster member commits per event-loop tick. */
const SLICE = 1_000

interface SavedInstance {
  readonly ref: ServiceRef
  readonly stored: Instance
}

interface RestoreDeps {
  readonly copy: EphemeralStore
  readonly registry: Registry
  readonly clock: Pick<EngineClock, 'after'>
  readonly distro?: Distro | undefined
  /** Receives each page read from disk, so that the caller can pick out its own keys. */
  readonly onPage?: (page: ReadonlyMap<string, string>) => void
}

/**
 * Restores ephemeral instances from disk, so that a restart does not empty instance lists and DNS
 * answers. Also restores the check results of persistent instances, and saves later changes.
 * Heartbeat timeouts restart, so dead instances expire as usual.
 */
export async function restoreInstances(deps: RestoreDeps): Promise<void> {
  const { copy, registry, distro, onPage } = deps
  registry.onAnyCommit((applied) => {
    for (const change of applied) {
      const isFromDisk = 'reason' in change && change.reason === 'restored'
      if (!isFromDisk) persistChange(copy, change)
    }
  })
  if (distro !== undefined) return restoreReplicas(deps, distro)
  await copy.load((page) => {
    // The source of an imported primary may have had a failover while this server was down.
    const saved = readInstances(page).map(({ ref, stored }) => ({
      ref,
      stored: withoutSourceRole(stored),
    }))
    registry.commit(changesOf(saved, deps))
    onPage?.(page)
    registry.load.advance([...page.keys()].at(-1) ?? '', page.size, registry.snapshot)
  })
}

/** Restores a cluster member's instances. They need their versions, whose keys come later. */
async function restoreReplicas(deps: RestoreDeps, { records }: Distro): Promise<void> {
  const { copy, registry, clock, onPage } = deps
  // Anti-entropy compares only versions, so it cannot repair an old instance with a new version.
  copy.pairEntries?.(partnerKey)
  const saved: SavedInstance[] = []
  let lastAlive: string | undefined
  await copy.load((page) => {
    for (const instance of readInstances(page)) saved.push(instance)
    onPage?.(page)
    lastAlive = page.get(LAST_ALIVE_KEY) ?? lastAlive
    records.restoreVersions(page)
  })
  records.stale.restore(lastAlive)
  for (let from = 0; from < saved.length; from += SLICE) {
    if (from > 0) await yieldToEventLoop(clock)
    registry.commit(records.restore(changesOf(saved.slice(from, from + SLICE), deps)))
  }
  records.evictIncomplete()
}

function persistChange(store: EphemeralStore, change: AppliedChange): void {
  if (change.kind === 'instance_removed') {
    store.put(instanceRecordKey(change.ref, change.key), undefined)
  } else if (change.kind === 'instance_put') {
    const { ref, after, reason } = change
    // Other changes are already in the durable store.
    const shouldPersist = after.kind === 'ephemeral' || CHECK_REASONS.has(reason)
    if (shouldPersist)
      store.put(instanceRecordKey(ref, after.key), () => encodeInstanceRecord(after))
  }
}

const CHECK_REASONS: ReadonlySet<PutReason> = new Set(['checks_failed', 'checks_passed'])

/**
 * Returns the instances in a page of stored entries. Unreadable entries, such as those of another
 * version, are skipped so that startup never fails.
 */
function readInstances(page: ReadonlyMap<string, string>): readonly SavedInstance[] {
  const saved: SavedInstance[] = []
  let location: ParsedInstanceKey | undefined
  for (const [record, value] of page) {
    if (!record.startsWith(INSTANCE_PREFIX)) continue
    try {
      location = readInstanceKey(record, location)
      saved.push({ ref: location.ref, stored: readInstanceRecord(location.key, value) })
    } catch {
      continue
    }
  }
  return saved
}

/**
 * Converts saved instances into registry changes. Commit them at once, because other members can
 * update or remove a persistent instance during the load.
 */
function changesOf(
  saved: readonly SavedInstance[],
  { registry, copy }: RestoreDeps,
): readonly RegistryChange[] {
  const changes: RegistryChange[] = []
  for (const { ref, stored } of saved) {
    const durable = registry.find(ref, stored.key)
    if (stored.kind === 'persistent' && durable === undefined) {
      // A restore or another member has removed the instance while this server was down.
      // A later instance at the address must not inherit the check result.
      copy.put(instanceRecordKey(ref, stored.key), undefined)
      continue
    }
    const after = durable === undefined ? stored : withCurrentHealth(durable, stored)
    changes.push({ kind: 'instance_put', ref, after, reason: 'restored' })
  }
  return changes
}
