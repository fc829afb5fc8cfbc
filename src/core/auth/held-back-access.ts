/**
 * Keeps a restore from giving back access that has been taken away since the backup.
 *
 * A user, password, API key, role or permission of the backup is held back if both of these hold:
 *
 * 1. It is not valid now. What was revoked and then granted again is restored.
 * 2. A revocation since the backup names it. Its absence alone proves nothing, because the store
 *    may be damaged, or an earlier restore may have removed it.
 *
 * What was added since the backup goes. The one exception is a new password, which takes the place
 * of the password that it has ended.
 */
import { sha256 } from '../../kernel/hash.ts'
import { tryParse } from '../../kernel/try-parse.ts'
import type { EntryChange } from '../store/write.ts'
import { firstPasswordIdOf } from './credential.ts'
import { parseRoleName, securityStamp, type AccountName, type RoleName } from './ids.ts'
import { actionOf, resourceOf, type Permission } from './permissions.ts'
import { recordResourceOf, type RecordRight } from './record-rights.ts'
import type { AccessRecords } from './restore-guard.ts'
import type { Revocations } from './revocations.ts'
import { ADMIN_ROLE, builtInPermissions } from './roles.ts'
import { passwordIdOf, type Account, type Role } from './state.ts'
import {
  accountEntry,
  ACCOUNT_PREFIX,
  ADMINISTRATORS_KEY,
  administratorsEntry,
  readAuthEntry,
  roleEntry,
  ROLE_PREFIX,
  type AuthEntry,
} from './storage-format.ts'

export interface HeldBackAccess {
  /** Entries to write after those of the backup, so that they take precedence. */
  readonly changes: readonly EntryChange[]
  /** What the changes hold back, such as `the user ops`. */
  readonly subjects: readonly string[]
}

export const NOTHING_HELD_BACK: HeldBackAccess = { changes: [], subjects: [] }

interface Evidence {
  readonly current: AccessRecords
  readonly backup: AccessRecords
  /** The revocations since the backup. */
  readonly revocations: Revocations
}

export function planHeldBackAccess(evidence: Evidence): HeldBackAccess {
  const accounts = [...evidence.backup.keys()].flatMap((key) => {
    return findAccount(evidence.backup, key) ?? []
  })
  return joinHeldBack([
    ...accounts.map((account) => holdBackAccount(account, evidence)),
    holdBackAdministrators(evidence),
    ...listNarrowedRoles(evidence.revocations).map((name) => holdBackRole(name, evidence)),
  ])
}

export function joinHeldBack(parts: readonly HeldBackAccess[]): HeldBackAccess {
  return {
    changes: parts.flatMap(({ changes }) => changes),
    subjects: parts.flatMap(({ subjects }) => subjects),
  }
}

function holdBackAccount(saved: Account, evidence: Evidence): HeldBackAccess {
  const { revocations } = evidence
  const { name } = saved
  if (isDeleted(name, evidence)) {
    const changes = [{ key: ACCOUNT_PREFIX + name, value: undefined }]
    return { changes, subjects: [`the user ${name}`] }
  }
  const now = findSameAccount(name, evidence)
  const keys = saved.keys.filter(({ id }) => {
    return revocations.has('key_removed', name, id) && !now?.keys.some((key) => key.id === id)
  })
  const roles = saved.roles.filter((role) => {
    return wasRoleTaken(name, role, revocations) && now?.roles.includes(role) !== true
  })
  const hasEndedPassword =
    revocations.has('password_changed', name) &&
    (now === undefined || passwordIdOf(now) !== passwordIdOf(saved))
  const passwordNote = now === undefined ? 'who gets no password' : 'who keeps the present one'
  const subjects = [
    ...(hasEndedPassword ? [`the former password of ${name}, ${passwordNote}`] : []),
    ...keys.map(({ id }) => `the API key ${id} of ${name}`),
    ...roles.map((role) => `the role ${role} of ${name}`),
  ]
  if (subjects.length === 0) return NOTHING_HELD_BACK
  const restored = {
    ...(hasEndedPassword ? withPresentPassword(saved, now) : saved),
    keys: saved.keys.filter((key) => !keys.includes(key)),
    roles: saved.roles.filter((role) => !roles.includes(role)),
  }
  return { changes: [accountEntry(restored)], subjects }
}

/** If an earlier restore has removed the account, its present password is lost. */
function withPresentPassword(saved: Account, now: Account | undefined): Account {
  const firstPasswordId = firstPasswordIdOf(saved)
  // A new stamp ends the tokens of the former password.
  const newStamp = securityStamp(sha256(saved.stamp).toHex().slice(0, saved.stamp.length))
  const { password, stamp = newStamp, samePassword, signedOut }: Partial<Account> = now ?? {}
  return { ...saved, password, stamp, samePassword, signedOut, firstPasswordId }
}

function holdBackAdministrators(evidence: Evidence): HeldBackAccess {
  const [now, saved] = [evidence.current, evidence.backup].map((records) => {
    const entry = readEntry(records, ADMINISTRATORS_KEY)
    return entry?.kind === 'administrators' ? entry.all : undefined
  })
  if (saved === undefined) return NOTHING_HELD_BACK
  const deleted = [...saved.names].filter((name) => isDeleted(name, evidence))
  const demoted = [...saved.names].filter((name) => {
    const isStillAdmin = now?.names.has(name) === true
    return !isStillAdmin && wasRoleTaken(name, ADMIN_ROLE, evidence.revocations)
  })
  const names = saved.names.difference(new Set([...deleted, ...demoted]))
  if (names.size === saved.names.size) return NOTHING_HELD_BACK
  const subjects = demoted
    .filter((name) => !deleted.includes(name))
    .map((name) => `the role ${ADMIN_ROLE} of ${name}`)
  return { changes: [administratorsEntry({ ...saved, names })], subjects }
}

/**
 * A user of single sign-on is deleted by a sign-in that leaves no role. The subject of that record
 * is the name alone, whereas other sign-ins list the roles after it.
 */
function isDeleted(name: AccountName, evidence: Evidence): boolean {
  const { revocations } = evidence
  const isRecorded =
    revocations.has('account_removed', name) || revocations.has('sso_roles_set', name)
  return isRecorded && findSameAccount(name, evidence) === undefined
}

function wasRoleTaken(name: AccountName, role: RoleName, revocations: Revocations): boolean {
  if (revocations.has('role_taken', name, role)) return true
  if (role === ADMIN_ROLE && revocations.has('administrator_removed', name)) return true
  return revocations.listSignInRoles(name).some((roles) => !roles.includes(role))
}

/** Includes built-in roles, which a backup lacks unless they were changed before it. */
function listNarrowedRoles(revocations: Revocations): readonly RoleName[] {
  const subjects = [...revocations.list('right_taken'), ...revocations.list('role_removed')]
  const names = new Set(subjects.map(([name = '']) => name))
  return [...names].flatMap((name) => tryParse(() => parseRoleName(name)) ?? [])
}

function holdBackRole(name: RoleName, { current, backup, revocations }: Evidence): HeldBackAccess {
  const saved = findRole(backup, name)
  const now = findRole(current, name)
  if (saved === undefined) return NOTHING_HELD_BACK
  const isRemoved = revocations.has('role_removed', name)
  if (isRemoved && now === undefined) {
    const changes = [{ key: ROLE_PREFIX + name, value: undefined }]
    return { changes, subjects: [`the permissions of the role ${name}`] }
  }
  const valid = new Set(now && describeRights(now))
  const ended = describeRights(saved).filter((right) => {
    return !valid.has(right) && (isRemoved || revocations.has('right_taken', name, right))
  })
  if (ended.length === 0) return NOTHING_HELD_BACK
  const role = {
    ...saved,
    rights: saved.rights.filter((right) => !ended.includes(describePermission(right))),
    recordRights: saved.recordRights?.filter(
      (right) => !ended.includes(describeRecordRight(right)),
    ),
  }
  const subjects = ended.map((right) => `the permission ${right} of the role ${name}`)
  return { changes: [roleEntry(role)], subjects }
}

/** Words a role's permissions as the audit log does. */
function describeRights({ rights, recordRights = [] }: Role): readonly string[] {
  return [...rights.map(describePermission), ...recordRights.map(describeRecordRight)]
}

function describePermission(permission: Permission): string {
  return `${resourceOf(permission)} ${actionOf(permission)}`
}

function describeRecordRight(right: RecordRight): string {
  return `${recordResourceOf(right)} ${right.action}`
}

function findRole(records: AccessRecords, name: RoleName): Role | undefined {
  const entry = readEntry(records, ROLE_PREFIX + name)
  const rights = builtInPermissions(name)
  return (entry?.kind === 'role' ? entry.role : undefined) ?? (rights && { name, rights })
}

/** Returns the present state of a backup's account. A later account of that name is another one. */
function findSameAccount(name: AccountName, { current, backup }: Evidence): Account | undefined {
  const [now, saved] = [current, backup].map((it) => findAccount(it, ACCOUNT_PREFIX + name))
  if (now === undefined || saved === undefined) return now
  return firstPasswordIdOf(now) === firstPasswordIdOf(saved) ? now : undefined
}

function findAccount(records: AccessRecords, key: string): Account | undefined {
  const entry = readEntry(records, key)
  return entry?.kind === 'account' ? entry.account : undefined
}

/** An entry that cannot be read grants nothing, as on a running server. */
function readEntry(records: AccessRecords, key: string): AuthEntry | undefined {
  return tryParse(() => readAuthEntry({ key, value: records.get(key) }))
}
