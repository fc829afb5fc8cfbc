import { invalid } from '../../kernel/errors.ts'
import { millis } from '../../kernel/brand.ts'
import { asObject, requireNumber, parseRecordJson } from '../../kernel/json.ts'
import {
  ANONYMOUS,
  parseAccountName,
  parseRoleName,
  securityStamp,
  type AccountName,
  type RoleName,
} from './ids.ts'
import { actionOf, parseRight, resourceOf, type Permission } from './permissions.ts'
import type { RecordRight } from './record-rights.ts'
import type { Account, Administrators, ApiKey, Role, SigningKey } from './state.ts'
import type { RevokedSessions } from './revoked-sessions.ts'
import type { EntryChange } from '../store/write.ts'

// Storage format of accounts, roles and signing keys. Names are part of the keys. As in all
// records, fields written by a newer version are preserved.

export const AUTH_PREFIX: string = 'access/'
export const ACCOUNT_PREFIX: string = `${AUTH_PREFIX}account/`
export const ANONYMOUS_KEY: string = ACCOUNT_PREFIX + ANONYMOUS
export const ROLE_PREFIX: string = `${AUTH_PREFIX}role/`
export const SIGNING_KEY_PREFIX: string = `${AUTH_PREFIX}signing/`
/**
 * Store key of the list of administrators. All administrators share one entry, so that concurrent
 * changes conflict. Otherwise two cluster members could each remove one of the last two
 * administrators.
 */
export const ADMINISTRATORS_KEY: string = `${AUTH_PREFIX}administrators`

/** A decoded auth entry of the store. Its value is undefined if the entry was deleted. */
export type AuthEntry =
  | { readonly kind: 'account'; readonly name: AccountName; readonly account: Account | undefined }
  | { readonly kind: 'role'; readonly name: RoleName; readonly role: Role | undefined }
  | { readonly kind: 'signing'; readonly id: string; readonly key: SigningKey | undefined }
  | { readonly kind: 'administrators'; readonly all: Administrators | undefined }

export function readAuthEntry({ key, value }: EntryChange): AuthEntry {
  if (key === ADMINISTRATORS_KEY) {
    return {
      kind: 'administrators',
      all: value === undefined ? value : readAdministrators(value),
    }
  }
  if (key.startsWith(ACCOUNT_PREFIX)) {
    const name = parseAccountName(key.slice(ACCOUNT_PREFIX.length))
    return {
      kind: 'account',
      name,
      account: value === undefined ? value : readAccount(name, value),
    }
  }
  if (key.startsWith(ROLE_PREFIX)) {
    const name = parseRoleName(key.slice(ROLE_PREFIX.length))
    return { kind: 'role', name, role: value === undefined ? value : readRole(name, value) }
  }
  if (key.startsWith(SIGNING_KEY_PREFIX)) {
    const id = key.slice(SIGNING_KEY_PREFIX.length)
    return { kind: 'signing', id, key: value === undefined ? value : readSigningKey(id, value) }
  }
  throw invalid('invalid key of an account record')
}

export function accountEntry(account: Account): EntryChange {
  return {
    key: ACCOUNT_PREFIX + account.name,
    value: JSON.stringify({ ...account, name: undefined }),
  }
}

export function readAccount(name: string, value: string): Account {
  const json = parseRecordJson(value)
  const { password, stamp: mark, roles, keys, signedOut } = json
  return {
    ...json,
    name: parseAccountName(name),
    password: typeof password === 'string' ? password : undefined,
    stamp: securityStamp(requireString(mark)),
    roles: asArray(roles).map((role) => parseRoleName(requireString(role))),
    keys: asArray(keys).map(readKey),
    signedOut: signedOut === undefined ? undefined : readSignedOut(signedOut),
  }
}

function readSignedOut(value: unknown): RevokedSessions {
  const { through, ids } = asObject(value)
  return {
    through: typeof through === 'string' ? through : '',
    ids: asArray(ids).map(requireString),
  }
}

function readKey(value: unknown): ApiKey {
  const json = asObject(value)
  const { id, hash, endsAt, note } = json
  return {
    ...json,
    id: requireString(id),
    hash: requireString(hash),
    endsAt: endsAt === undefined ? undefined : millis(requireNumber(endsAt)),
    note: typeof note === 'string' ? note : '',
  }
}

export function roleEntry(role: Role): EntryChange {
  const rights = role.rights.map((permission) => [
    resourceOf(permission),
    actionOf(permission),
    ...(permission.except === undefined ? [] : [permission.except]),
  ])
  return {
    key: ROLE_PREFIX + role.name,
    value: JSON.stringify({ ...role, name: undefined, rights }),
  }
}

export function readRole(name: string, value: string): Role {
  const json = parseRecordJson(value)
  const role = {
    ...json,
    name: parseRoleName(name),
    rights: asArray(json['rights']).map(readPermission),
  }
  const stored = json['recordRights']
  return stored === undefined
    ? role
    : { ...role, recordRights: asArray(stored).map(readRecordRight) }
}

function readRecordRight(value: unknown): RecordRight {
  const json = asObject(value)
  const { names, action } = json
  if (action !== 'r' && action !== 'w' && action !== 'rw') throw invalid('invalid action')
  return { ...json, names: requireString(names), action }
}

function readPermission(value: unknown): Permission {
  const [resource, action, except] = asArray(value)
  const permission = parseRight(requireString(resource), requireString(action))
  return except === undefined
    ? permission
    : { ...permission, except: asArray(except).map(requireString) }
}

export function administratorsEntry(all: Administrators): EntryChange {
  const opened = all.names.has(ANONYMOUS) ? all.opened : undefined
  const value = JSON.stringify({ ...all, names: [...all.names], opened })
  return { key: ADMINISTRATORS_KEY, value }
}

export function readAdministrators(value: string): Administrators {
  const json = parseRecordJson(value)
  const { opened } = json
  const names = asArray(json['names']).map((name) => parseAccountName(requireString(name)))
  return {
    ...json,
    names: new Set(names),
    opened: opened === 'on_loopback' || opened === 'by_update' ? opened : undefined,
  }
}

export function encodeSigningKey({ secret, from }: SigningKey): string {
  return JSON.stringify({ secret: secret.toHex(), from })
}

export function readSigningKey(id: string, value: string): SigningKey {
  const { secret, from } = parseRecordJson(value)
  return {
    id,
    secret: Uint8Array.fromHex(requireString(secret)),
    from: millis(requireNumber(from)),
  }
}

function asArray(value: unknown): readonly unknown[] {
  return Array.isArray(value) ? value : []
}

function requireString(value: unknown): string {
  if (typeof value === 'string' && value !== '') return value
  throw invalid('a required string field is missing')
}
