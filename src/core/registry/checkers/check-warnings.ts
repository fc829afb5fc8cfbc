import type { JsonObject } from '../../../kernel/json.ts'

const UNVERIFIED =
  'the check verifies no certificate despite server_name, so any server gets its password; ' +
  'set ca_file or verify=true'

/**
 * Returns a warning if a check, in its JSON form, seems to protect its password but does not.
 * Returns undefined otherwise.
 */
export function passwordWarning(check: JsonObject, hasPassword: boolean): string | undefined {
  if (!hasPassword || check['server_name'] === undefined) return undefined
  return (check['verify'] ?? 'ca' in check) === true ? undefined : UNVERIFIED
}
