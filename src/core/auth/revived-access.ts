import { tryParse } from '../../kernel/try-parse.ts'
import { ANONYMOUS } from './ids.ts'
import { readAuthEntry, type AuthEntry } from './storage-format.ts'
import type { AccessRecords } from './restore-guard.ts'
import type { Account } from './state.ts'

/** Names the users, credentials and permissions that are valid after a restore but not before. */
export function listRevivedAccess(
  current: AccessRecords,
  restored: AccessRecords,
): readonly string[] {
  return [...restored].flatMap(([key, value]) => {
    if (value === current.get(key)) return []
    const before = tryParse(() => readAuthEntry({ key, value: current.get(key) }))
    const after = tryParse(() => readAuthEntry({ key, value }))
    return after === undefined ? [] : compareEntries(before, after)
  })
}

/** Names the users and API keys that exist before a restore but not after it. */
export function listDroppedAccess(
  current: AccessRecords,
  restored: AccessRecords,
): readonly string[] {
  return [...current.keys()].flatMap((key) => {
    const before = findAccount(current, key)
    if (before === undefined || before.name === ANONYMOUS) return []
    const after = findAccount(restored, key)
    const user = after === undefined ? [`the user ${before.name}`] : []
    return user.concat(listExtraKeys(before, after))
  })
}

function findAccount(records: AccessRecords, key: string): Account | undefined {
  const entry = tryParse(() => readAuthEntry({ key, value: records.get(key) }))
  return entry?.kind === 'account' ? entry.account : undefined
}

/** Names the API keys of an account that another version of it lacks. */
function listExtraKeys({ name, keys }: Account, other: Account | undefined): readonly string[] {
  return keys
    .filter(({ id }) => other?.keys.some((key) => key.id === id) !== true)
    .map(({ id }) => `the API key ${id} of ${name}`)
}

function compareEntries(before: AuthEntry | undefined, after: AuthEntry): readonly string[] {
  if (after.kind === 'role') return [`the backup's permissions of the role ${after.name}`]
  if (after.kind === 'signing')
    return [`the tokens of the signing key ${after.id} (see cairn auth revoke-tokens)`]
  if (after.kind === 'administrators') {
    const known = before?.kind === after.kind ? before.all?.names : undefined
    return [...(after.all?.names ?? [])]
      .filter((name) => name !== ANONYMOUS && known?.has(name) !== true)
      .map((name) => `the role admin of ${name}`)
  }
  if (after.account === undefined || after.name === ANONYMOUS) return []
  return compareAccounts(before?.kind === after.kind ? before.account : undefined, after.account)
}

function compareAccounts(before: Account | undefined, after: Account): readonly string[] {
  const { name } = after
  const keys = listExtraKeys(after, before)
  if (before === undefined) return [`the user ${name}`, ...keys]
  const roles = after.roles.filter((role) => !before.roles.includes(role))
  return [
    ...(before.stamp === after.stamp ? [] : [`the former password of ${name}`]),
    ...roles.map((role) => `the role ${role} of ${name}`),
    ...keys,
  ]
}
