import type { EffectiveSetting } from '../../settings/read.ts'

/** Matches the settings that name a file with a secret, apart from the cluster's own keys. */
const SECRET_FILE = /\.(?:tls_key|\w*password_file|secret_file|tsig_keys_file|first_admin_file)$/

/**
 * Returns the steps that end the secrets on a former member's disk that a new CA does not end.
 * `rows` are the settings of a current member, if known.
 */
export function remainingSecretSteps(rows?: readonly EffectiveSetting[]): readonly string[] {
  const keys = rows
    ?.filter(({ key, isSecret }) => isSecret || SECRET_FILE.test(key))
    .filter(({ origin }) => origin !== 'default')
    .map(({ key }) => key)
  const named = keys === undefined || keys.length === 0 ? '' : `, such as ${keys.join(', ')}`
  return [
    "A former member's disk can still sign an administrator's token. If it may be in other hands,",
    'continue once every member trusts only the new CA:',
    '  1. Run: cairn auth revoke-tokens',
    '  2. Remove unknown users and roles, and replace all passwords and API keys.',
    '  3. Run again: cairn auth revoke-tokens',
    '  4. Change the secrets in configs, health checks and webhooks.',
    `  5. Change the secrets and TLS keys in that member's settings${named}.`,
    '  6. Make a new backup, because an earlier one restores the old secrets.',
    'See docs/operations/cluster-certificates.md.',
  ]
}
