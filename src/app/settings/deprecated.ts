import type { SettingType } from './value-types.ts'

/** A setting from an earlier release that no longer has any effect. */
interface DeprecatedSetting {
  /** The setting's former arity, needed to parse its flag. A boolean flag takes no value. */
  readonly arity: SettingType<unknown>['arity']
  /** Describes the replacement, for the deprecation warning. */
  readonly replacement: string
}

/**
 * Settings that no longer have any effect. They remain accepted with any value in the settings
 * file, the environment and flags, so that an upgrade never makes a server reject its
 * configuration. Never remove an entry.
 */
export const DEPRECATED_SETTINGS: ReadonlyMap<string, DeprecatedSetting> = new Map([
  [
    'dns.stranger_ratio',
    { arity: 'one', replacement: 'use dns.rrl_per_second to limit responses' },
  ],
  ['dns.journal_max', { arity: 'one', replacement: 'every transfer sends the whole zone' }],
  ['server.mode', { arity: 'one', replacement: 'set cluster.members to run a cluster' }],
])

export function deprecationMessage(key: string): string {
  return `${key}: is deprecated and has no effect; ${DEPRECATED_SETTINGS.get(key)?.replacement}`
}
