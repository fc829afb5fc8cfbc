import { REQUESTED_REASONS, type AppliedChange } from '../../core/registry/changes.ts'
import type { ChangeSubject, ChangeType, FieldEdit } from '../../core/history/change-types.ts'
import { hasSameStatus, type Instance } from '../../core/registry/instance.ts'
import type { NameStatus, StatusReason } from '../../core/routing/status-reasons.ts'
import type { Grant } from '../auth/authorizer.ts'
import type { BrowseChanges } from '../auth/actions.ts'
import { instanceStateOf } from '../name-status/instance-state.ts'
import { describeDrains } from '../../core/registry/rules/apply-rules.ts'

/** A change that is shown to users in the activity feed. */
export interface RecentChange {
  /** Wall-clock time of the change. */
  readonly at: number
  readonly subject: ChangeSubject
  readonly what: ChangeType
  /** Namespace of the changed object. Empty for changes to the server itself. */
  readonly namespace: string
  readonly group: string
  readonly name: string
  /** Address of the changed instance. Undefined if the subject is not an instance. */
  readonly instance: { readonly ip: string; readonly port: number } | undefined
  /**
   * Author of the change: an account, or an anonymous caller's address. Undefined if unknown or if
   * the instance made the change itself.
   */
  readonly by: string | undefined
  /** The fields that an update changed. */
  readonly edits?: readonly FieldEdit[] | undefined
  /** The error code of the last failed check, if the instance is unhealthy after the change. */
  readonly error?: string | undefined
  /**
   * Set if the change is no event for a reader of the feed, but alters what a page shows. Streams
   * report such a change, so that open pages stay current, and lists omit it.
   */
  readonly isUnlisted?: boolean | undefined
}

/**
 * Returns whether the caller may see a change. Changes about cluster members, such as one going
 * down, are visible only to administrators.
 */
export function maySeeChange(
  grant: Grant<BrowseChanges>,
  change: Pick<RecentChange, 'subject' | 'namespace' | 'group' | 'name'>,
): boolean {
  const { subject, namespace, group, name } = change
  if (subject === 'member') return grant.isAdmin
  if (namespace !== grant.action.namespace) return false
  const kind = subject === 'config' ? 'config' : 'naming'
  return grant.isAdmin || grant.may({ verb: 'read', subject: kind, namespace, group, name })
}

/**
 * Classifies a registry change for the activity feed, for example as `joined`, `left` or
 * `unhealthy`. Returns undefined if the change is not shown to users.
 */
export function classifyChange(change: AppliedChange): ChangeType | undefined {
  switch (change.kind) {
    case 'service_put':
      if (change.isRestored === true) return undefined
      return change.before === undefined ? 'joined' : 'changed'
    case 'service_removed':
      return 'removed'
    case 'instance_removed':
      return change.reason === 'expired' ? 'removed' : 'left'
    default: {
      const { before, after, reason } = change
      // Restored state and the progress of a drain are not reported.
      if (reason === 'restored' || reason === 'drained' || reason === 'rules_renewed')
        return undefined
      if (reason === 'override_ended') return 'reverted'
      return before === undefined
        ? 'joined'
        : classifyUpdate(before, after, REQUESTED_REASONS.has(reason))
    }
  }
}

/**
 * Returns true if a change that `classifyChange` does not show still alters an instance's state:
 * its drain has taken it out of DNS, or its check now fails for another reason.
 */
export function altersState(change: AppliedChange): boolean {
  if (change.kind !== 'instance_put' || change.reason === 'restored') return false
  const isOfRules = change.reason === 'drained' || change.reason === 'rules_renewed'
  return isOfRules || change.before?.failure !== change.after.failure
}

/** The reasons for a status that describe the checks themselves, and come without any change. */
const REASONS_OF_CHECKS: ReadonlySet<StatusReason> = new Set([
  'checks_late',
  'unchecked',
  'checks_cut_off',
])

/** Returns true if a service's checks have begun or ceased to run late, or not to run. */
export function altersChecks(before: readonly NameStatus[], after: readonly NameStatus[]): boolean {
  return describeChecks(before) !== describeChecks(after)
}

function describeChecks([own]: readonly NameStatus[]): string {
  return own?.reasons.filter((reason) => REASONS_OF_CHECKS.has(reason)).join() ?? ''
}

function classifyUpdate(
  before: Instance,
  after: Instance,
  isRequested: boolean,
): ChangeType | undefined {
  const from = describeDrains(before)
  const to = describeDrains(after)
  if (from !== to) {
    if (to === '') return 'undrained'
    return from === '' ? 'draining' : 'changed'
  }
  if (hasSameStatus(before, after)) return isRequested ? 'changed' : undefined
  const isOff = instanceStateOf(after) === 'off'
  if (isOff !== (instanceStateOf(before) === 'off')) return isOff ? 'off' : 'on'
  if (before.healthy === after.healthy) return 'changed'
  return after.healthy ? 'healthy' : 'unhealthy'
}
