import { invalid } from '../../kernel/errors.ts'
import type { Brand } from '../../kernel/brand.ts'
import { sha256 } from '../../kernel/hash.ts'

export type AccountName = Brand<string, 'AccountName'>
export type RoleName = Brand<string, 'RoleName'>
/**
 * A random per-account value that is embedded in tokens. Changing it revokes all of the account's
 * tokens.
 */
export type SecurityStamp = Brand<string, 'Stamp'>

const ACCOUNT_LENGTH_MAX = 64
/**
 * Maximum length of a role name. Allows for a built-in role such as `reader@NAMESPACE` with the
 * longest namespace ID.
 */
const ROLE_LENGTH_MAX = 71

/** The account of all requests without valid credentials. */
export const ANONYMOUS: AccountName = 'anonymous' as AccountName

/**
 * The account name for callers who authenticate with the operator key instead of an account. The
 * name contains a space, so no real account can have it.
 */
export const OPERATOR_ACCOUNT: AccountName = 'operator key' as AccountName

/** The author of the audit records for changes that a single sign-on causes. */
export const SSO_ACCOUNT: AccountName = 'single sign-on' as AccountName

const ZONE_KEY_PREFIX = 'zone key '

/** Returns the author of the dynamic updates that a key has signed. */
export function zoneKeyAccount(key: string): AccountName {
  return (ZONE_KEY_PREFIX + key) as AccountName
}

export function isZoneKeyAccount(account: string): boolean {
  return account.startsWith(ZONE_KEY_PREFIX)
}

/** Placeholder security stamp for an account that cannot log in. */
export const NO_STAMP: SecurityStamp = '-' as SecurityStamp

export function parseAccountName(raw: string): AccountName {
  return parseName('username', raw, ACCOUNT_LENGTH_MAX) as AccountName
}

/**
 * Returns a valid name for a person whom another system has named. A name that had to be changed
 * ends with a hash of `personId`, so that two people never get the same name by the change.
 */
export function deriveAccountName(raw: string, personId: string): AccountName {
  if (raw.length <= ACCOUNT_LENGTH_MAX && NAME_PATTERN.test(raw)) return raw as AccountName
  const suffix = `-${sha256(personId).toHex().slice(0, 8)}`
  const start = raw.slice(0, ACCOUNT_LENGTH_MAX - suffix.length)
  return parseAccountName(
    start.replaceAll(/./gsu, (each) => (NAME_PATTERN.test(each) ? each : '_')) + suffix,
  )
}

export function parseRoleName(raw: string): RoleName {
  if (/^(?:client|reader|writer)@\*$/.test(raw)) {
    const advice = 'create a role with a permission on *:*:* (see cairn help role)'
    throw invalid(`${raw} is not a valid role. To cover all namespaces, ${advice}`)
  }
  return parseName('role', raw, ROLE_LENGTH_MAX) as RoleName
}

export function securityStamp(text: string): SecurityStamp {
  return text as SecurityStamp
}

/** Letters and digits of any script. Invisible letters and marks are excluded. */
const NAME_PATTERN = /^[[\p{L}\p{M}\p{N}_.@\-]--\p{Default_Ignorable_Code_Point}]+$/v

function parseName(param: string, raw: string, max: number): string {
  if (raw.length <= max && NAME_PATTERN.test(raw)) return raw
  const rule = `1 to ${max} letters, digits and the characters . _ @ -`
  throw invalid(`Param '${param}' is illegal: it must consist of ${rule}.`)
}

/** A Latin letter next to a Cyrillic or Greek one. These scripts share many letter shapes. */
const MIXED_SCRIPTS =
  /\p{sc=Latn}\p{M}*[\p{sc=Cyrl}\p{sc=Grek}]|[\p{sc=Cyrl}\p{sc=Grek}]\p{M}*\p{sc=Latn}/u

/**
 * Throws if a new account could pass for another one in the user list or the audit trail. Names are
 * never normalized, because clients log in with the exact text that they were configured with.
 */
export function checkDistinctName(name: AccountName, existing: Iterable<AccountName>): void {
  const problem = `the user name ${name} can be mistaken for`
  if (MIXED_SCRIPTS.test(name)) {
    throw invalid(`${problem} another: it mixes Latin with Cyrillic or Greek letters in one word`)
  }
  const normal = name.normalize('NFKC')
  const twin = [ANONYMOUS, ...existing].find((other) => other.normalize('NFKC') === normal)
  if (twin !== undefined) throw invalid(`${problem} the existing user ${twin}`)
}

/** Matches a bcrypt hash as Nacos stores it, and captures the cost. */
export const BCRYPT: RegExp = /^\$2[aby]\$(\d\d)\$[./\w]{53}$/

/** Highest accepted bcrypt cost. Verifying a higher cost takes from seconds to days. */
export const BCRYPT_COST_MAX = 12

export function parseBcrypt(text: string): string {
  const cost = BCRYPT.exec(text)?.[1]
  if (cost !== undefined && Number(cost) <= BCRYPT_COST_MAX) return text
  const rule = `a bcrypt hash with a cost of at most ${BCRYPT_COST_MAX}`
  throw invalid(`hash: expected ${rule}`)
}
