/**
 * The migration of the keys that earlier releases had. Settings files and backups are stored data,
 * so every source of settings accepts these keys, with a warning. Past the readers of those
 * sources, Cairn knows only the current keys.
 */

/** An old key either gives its value to `newKey`, or accepts any value and has no effect. */
type Migration = { readonly newKey: string } | { readonly advice: string }

/** `NAME` stands for the name of a bridge. Never remove an entry. */
const OLD_KEYS: ReadonlyMap<string, Migration> = new Map<string, Migration>([
  ['access.login_life', { newKey: 'access.token_ttl' }],
  ['access.open', { newKey: 'access.allow_unauthenticated' }],
  ['bridge.NAME.give', { newKey: 'bridge.NAME.export' }],
  ['bridge.NAME.take', { newKey: 'bridge.NAME.import' }],
  ['dns.journal_max', { advice: 'every transfer sends the whole zone' }],
  ['dns.stranger_ratio', { advice: 'use dns.rrl_per_second to limit responses' }],
  ['health.keep_when_cut_off', { newKey: 'health.keep_during_partition' }],
  ['http.answers_max', { newKey: 'http.responses_max' }],
  ['server.mode', { advice: 'set cluster.members to run a cluster' }],
])

export interface OldKey {
  readonly key: string
  /** Undefined if the old key has no effect. */
  readonly newKey: string | undefined
  readonly warning: string
}

/** Lists the old keys, with those of a bridge once for each of `bridges`. */
export function listOldKeys(bridges: readonly string[] = []): readonly OldKey[] {
  return [...OLD_KEYS].flatMap(([pattern, migration]) => {
    const names = pattern.includes('NAME') ? bridges : ['']
    return names.map((name): OldKey => {
      const key = pattern.replace('NAME', () => name)
      if ('advice' in migration) {
        const warning = `${key}: has no effect, so remove it; ${migration.advice}`
        return { key, newKey: undefined, warning }
      }
      const newKey = migration.newKey.replace('NAME', () => name)
      return { key, newKey, warning: `${key}: is an old key; rename it to ${newKey}` }
    })
  })
}

/** Returns the key that has replaced `key`, or `key` itself. */
export function currentKeyOf(key: string): string {
  return listOldKeys(bridgeIn(key)).find((old) => old.key === key)?.newKey ?? key
}

/** Returns the key that `key` has replaced, if any. */
export function oldKeyOf(key: string): string | undefined {
  return listOldKeys(bridgeIn(key)).find(({ newKey }) => newKey === key)?.key
}

function bridgeIn(key: string): readonly string[] {
  return key.startsWith('bridge.') ? key.split('.').slice(1, 2) : []
}
