import type { EntryChange } from '../store/write.ts'
import { ANONYMOUS, type AccountName } from './ids.ts'
import {
  accountEntry,
  ADMINISTRATORS_KEY,
  ANONYMOUS_KEY,
  administratorsEntry,
  readAccount,
  readAdministrators,
  ROLE_PREFIX,
} from './storage-format.ts'
import { ANONYMOUS_ACCOUNT, METRICS_ROLE } from './roles.ts'
import type { Account } from './state.ts'
import { planKeptLogins } from './restored-logins.ts'

/**
 * The store's authentication entries (keys starting with `access/`), as a map from key to value.
 */
export type AccessRecords = ReadonlyMap<string, string>

export interface RestoredAccess {
  /** Entries to write after those of the backup, so that they take precedence. */
  readonly changes: readonly EntryChange[]
  /** Whether the restored store requires authentication. */
  readonly requiresAuth: boolean
  /**
   * Tells the operator how the restored access rules differ from the backup, and which clients
   * may need a restart.
   */
  readonly warning?: string
}

const NEW_HOST_WARNING =
  'Tokens that were signed with a newer key than the backup has are invalid. Restart the older ' +
  'Java, Python and Go clients that `cairn auth status` lists as denied, because they log in ' +
  'again only after access.token_ttl.'

/**
 * Returns the extra writes of a restore, for current logins and for anonymous access.
 * `restoresMetrics` lets the backup decide whether `anonymous` may read the metrics. A new host
 * lacks that role by default, which does not mean that somebody has taken it away.
 */
export function planRestoredAccess(
  current: AccessRecords,
  backup: AccessRecords,
  assumeClosed: boolean,
  restoresMetrics: boolean = false,
): RestoredAccess {
  const plan = planAnonymousAccess(current, backup, assumeClosed, restoresMetrics)
  const logins = planKeptLogins(current, backup)
  if (logins !== undefined) return { ...plan, changes: [...logins, ...plan.changes] }
  if (requiresAuth(backup) !== true) return plan
  return { ...plan, warning: [plan.warning, NEW_HOST_WARNING].filter(Boolean).join('\n') }
}

/**
 * Returns the extra writes needed so that restoring a backup grants no new permissions to
 * unauthenticated requests. `current` holds the entries before the restore. If it has no
 * administrator list, as after a lost database, `assumeClosed` specifies whether authentication was
 * required.
 */
function planAnonymousAccess(
  current: AccessRecords,
  backup: AccessRecords,
  assumeClosed: boolean,
  restoresMetrics: boolean,
): RestoredAccess {
  const isClosed = requiresAuth(current)
  const isBackupClosed = requiresAuth(backup) ?? false
  if (!(isClosed ?? assumeClosed)) return { changes: [], requiresAuth: isBackupClosed }
  if (!isBackupClosed) return keepAuthentication(current, backup)
  if (isClosed === undefined) return { changes: [], requiresAuth: true }
  return limitAnonymous(current, backup, restoresMetrics)
}

/**
 * Returns true if the entries require authentication, which is the case unless the `anonymous`
 * account is an administrator. Returns undefined if they contain no administrator list.
 */
function requiresAuth(records: AccessRecords): boolean | undefined {
  return records.has(ADMINISTRATORS_KEY)
    ? !administratorsOf(records).includes(ANONYMOUS)
    : undefined
}

/**
 * Keeps authentication enabled when restoring a backup that had it disabled. The current accounts
 * and roles override those of the backup, so logins keep working.
 */
function keepAuthentication(current: AccessRecords, backup: AccessRecords): RestoredAccess {
  // Anybody could add administrators while the server was open, so the current list is preferred.
  const source = administratorsOf(current).length > 0 ? current : backup
  const names = new Set(administratorsOf(source).filter((name) => name !== ANONYMOUS))
  const changes = [
    ...[...current].map(([key, value]) => ({ key, value })),
    ...currentRolesOf(anonymousOf(current), current, backup),
    accountEntry(anonymousOf(current)),
    administratorsEntry({ names }),
  ]
  const accounts =
    names.size === 0
      ? 'There is no administrator: run `cairn user add NAME --admin`.'
      : `Existing users are kept. Administrators: ${[...names].join(', ')}.`
  const warning =
    'The backup has authentication disabled, but it stays enabled on this server. ' +
    `${accounts} To disable authentication, run \`cairn auth disable\`.`
  return { changes, requiresAuth: true, warning }
}

/**
 * Keeps a restore from giving the `anonymous` account more access than it has now. Drops the roles
 * that the account has only in the backup, and keeps the current definitions of its other roles.
 */
function limitAnonymous(
  current: AccessRecords,
  backup: AccessRecords,
  restoresMetrics: boolean,
): RestoredAccess {
  const allowed = new Set(anonymousOf(current).roles)
  if (restoresMetrics) allowed.add(METRICS_ROLE)
  const restored = anonymousOf(backup)
  const limited = { ...restored, roles: restored.roles.filter((role) => allowed.has(role)) }
  const roles = currentRolesOf(limited, current, backup)
  const affected = [
    ...restored.roles.filter((role) => !allowed.has(role)),
    ...roles.map(({ key }) => key.slice(ROLE_PREFIX.length)),
  ]
  if (affected.length === 0) return { changes: [], requiresAuth: true }
  const warning =
    'A restore never grants permissions to unauthenticated requests, so these roles of ' +
    `${ANONYMOUS} were not restored: ${affected.join(', ')}. Check \`cairn auth status\`.`
  return { changes: [accountEntry(limited), ...roles], requiresAuth: true, warning }
}

/**
 * Returns the writes that keep the current definition of each of the account's roles that differs
 * in the backup.
 */
function currentRolesOf(
  account: Account,
  current: AccessRecords,
  backup: AccessRecords,
): readonly EntryChange[] {
  return account.roles
    .map((role) => ({ key: ROLE_PREFIX + role, value: current.get(ROLE_PREFIX + role) }))
    .filter(({ key, value }) => value !== backup.get(key))
}

/**
 * Returns the administrators' names. A damaged list counts as empty, as it does on a running
 * server.
 */
function administratorsOf(records: AccessRecords): readonly AccountName[] {
  try {
    return [...readAdministrators(records.get(ADMINISTRATORS_KEY) ?? '{}').names]
  } catch {
    return []
  }
}

/**
 * Returns the stored `anonymous` account, or the default if it is missing or damaged, as on a
 * running server.
 */
function anonymousOf(records: AccessRecords): Account {
  try {
    return readAccount(ANONYMOUS, records.get(ANONYMOUS_KEY) ?? '')
  } catch {
    return ANONYMOUS_ACCOUNT
  }
}
