/** Decides who has access after a restore, and words that for the operator. */
import {
  joinHeldBack,
  NOTHING_HELD_BACK,
  planHeldBackAccess,
} from '../../../core/auth/held-back-access.ts'
import { planHeldBackZoneKeys } from './held-back-zone-keys.ts'
import { findLaterRevocations, hasSameOrigin } from '../../../core/auth/restore-audit.ts'
import { planRestoredAccess } from '../../../core/auth/restore-guard.ts'
import { listDroppedAccess, listRevivedAccess } from '../../../core/auth/revived-access.ts'
import { ADMINISTRATORS_KEY, readAdministrators } from '../../../core/auth/storage-format.ts'
import { listDroppedKeys, listRevivedKeys } from '../../../core/dns/stored/zone-keys.ts'
import type { EntryChange } from '../../../core/store/write.ts'
import { readAccessMode } from '../../server/access-mode.ts'
import { hasOperatorKey } from '../../server/operator-key.ts'
import type { BackupSummary } from '../backup/summary.ts'
import { sanitizeForTerminal } from '../format-output.ts'

type Entries = ReadonlyMap<string, string>

export interface AccessPlan {
  /** Entries to write after those of the backup, so that they take precedence. */
  readonly changes: readonly EntryChange[]
  readonly requiresAuth: boolean
  /** The lines to print before the restore. Empty if nothing is held back or dropped. */
  readonly heldBack: readonly string[]
  /** The lines to print after the restore. */
  readonly notes: readonly string[]
}

export function planAccess(
  { backup, current }: Readonly<Record<'backup' | 'current', BackupSummary>>,
  dataDir: string,
  withCredentials: boolean,
): AccessPlan {
  const mode = readAccessMode(dataDir)
  // A directory used by a version with logins counts as closed unless it is known to be open.
  const assumeClosed = mode === undefined ? hasOperatorKey(dataDir) : mode === 'closed'
  const restoresMetrics = withCredentials || !hasSameOrigin(current, backup)
  const plan = planRestoredAccess(current.access, backup.access, assumeClosed, restoresMetrics)
  const planned = withChanges(backup.access, plan.changes)
  const revocations = findLaterRevocations(current, backup)
  const [access, zoneKeys] = withCredentials
    ? [NOTHING_HELD_BACK, NOTHING_HELD_BACK]
    : [
        planHeldBackAccess({ current: current.access, backup: planned, revocations }),
        planHeldBackZoneKeys(current.zoneKeys, backup.zoneKeys, revocations),
      ]
  const restoredAccess = withChanges(planned, access.changes)
  const restoredKeys = withChanges(backup.zoneKeys, zoneKeys.changes)
  const revived = [
    ...listRevivedAccess(current.access, restoredAccess),
    ...listRevivedKeys(current.zoneKeys, restoredKeys),
  ]
  const dropped = [
    ...listDroppedAccess(current.access, restoredAccess),
    ...listDroppedKeys(current.zoneKeys, restoredKeys),
  ]
  const { changes, subjects } = joinHeldBack([access, zoneKeys])
  return {
    changes: [...plan.changes, ...changes],
    requiresAuth: plan.requiresAuth,
    heldBack: [
      ...(dropped.length === 0
        ? []
        : ['The restore drops these users and keys, which the backup lacks:']),
      ...dropped.map(toListItem),
      ...(subjects.length === 0 ? [] : describeHeldBack(subjects, changes)),
    ],
    notes: [
      ...(plan.warning === undefined ? [] : [plan.warning]),
      ...(revived.length === 0 ? [] : ['The restore has brought back this access:']),
      ...revived.map(toListItem),
    ],
  }
}

function describeHeldBack(
  subjects: readonly string[],
  changes: readonly EntryChange[],
): readonly string[] {
  const administrators = changes.find(({ key }) => key === ADMINISTRATORS_KEY)?.value
  const isNoneLeft =
    administrators !== undefined && readAdministrators(administrators).names.size === 0
  return [
    'The restore holds back this access, which was taken away after the backup:',
    ...subjects.map(toListItem),
    ...(isNoneLeft ? ['No administrator is left. Add one with: cairn user add NAME --admin'] : []),
    'If an intruder has deleted or changed these, add --with-credentials to restore them. ' +
      'Then revoke again what you had revoked yourself, such as a stolen key.',
  ]
}

function toListItem(subject: string): string {
  return `  ${sanitizeForTerminal(subject)}`
}

function withChanges(entries: Entries, changes: readonly EntryChange[]): Entries {
  const result = new Map(entries)
  for (const { key, value } of changes) {
    if (value === undefined) result.delete(key)
    else result.set(key, value)
  }
  return result
}
