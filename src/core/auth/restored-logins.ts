/** Keeps a restore from ending the tokens of running clients, and from reviving revoked ones. */
import { tryParse } from '../../kernel/try-parse.ts'
import type { EntryChange } from '../store/write.ts'
import { ANONYMOUS } from './ids.ts'
import type { Account } from './state.ts'
import { accountEntry, readAuthEntry, SIGNING_KEY_PREFIX } from './storage-format.ts'
import { firstPasswordIdOf } from './credential.ts'

type Entries = ReadonlyMap<string, string>

/**
 * Returns the writes that keep the current signing keys and sign-outs. Returns undefined if the
 * store has no user of the backup, as on a new host with its first administrator. Only the backup's
 * keys can then have signed a token that is still of use.
 */
export function planKeptLogins(
  current: Entries,
  backup: Entries,
): readonly EntryChange[] | undefined {
  const users = listSharedUsers(current, backup)
  if (users.length === 0) return undefined
  const signingKeys = [...new Set([...current.keys(), ...backup.keys()])]
    .filter((key) => key.startsWith(SIGNING_KEY_PREFIX) && current.get(key) !== backup.get(key))
    .map((key) => ({ key, value: current.get(key) }))
  const signOuts = users
    .filter(({ now, restored }) => now.signedOut !== undefined && now.stamp === restored.stamp)
    .map(({ now, restored }) => accountEntry({ ...restored, signedOut: now.signedOut }))
  return [...signingKeys, ...signOuts]
}

/** Returns both versions of each user that the store and the backup have. */
export function listSharedUsers(
  current: Entries,
  backup: Entries,
): readonly Readonly<Record<'now' | 'restored', Account>>[] {
  return [...backup.keys()].flatMap((key) => {
    const [now, restored] = [readUser(current, key), readUser(backup, key)]
    if (now === undefined || restored === undefined) return []
    // This ID outlives a change of the password, and tells a user from a namesake.
    return firstPasswordIdOf(now) === firstPasswordIdOf(restored) ? [{ now, restored }] : []
  })
}

function readUser(entries: Entries, key: string): Account | undefined {
  const entry = tryParse(() => readAuthEntry({ key, value: entries.get(key) }))
  return entry?.kind === 'account' && entry.name !== ANONYMOUS ? entry.account : undefined
}
