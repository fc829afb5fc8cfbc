import { deriveAccountName, type AccountName, type RoleName } from './ids.ts'
import type { Account, Role } from './state.ts'
import { invalid } from '../../kernel/errors.ts'
import { ADMIN_ROLE, builtInPermissions, METRICS_ROLE } from './roles.ts'
import { asObject } from '../../kernel/json.ts'

/** These bound the groups in a message. */
const SHOWN_GROUPS_MAX = 10
const GROUP_LENGTH_MAX = 100

/** A person whom the OpenID provider has authenticated. */
export interface ExternalUser {
  /** Only the issuer and subject identify a person (OpenID Connect Core §5.7). */
  readonly externalId: string
  /** The name for a new account. A known user keeps the old one. */
  readonly name: AccountName
  /** Says which groups have arrived, for a refusal. */
  readonly groupsText: string
  /** The roles of the person's groups, which may include `admin`. */
  readonly roles: readonly RoleName[]
  /** Why Cairn could not ask whether the email address is verified. A new user is then refused. */
  readonly emailCheckFailure?: string | undefined
}

export interface ClaimRules {
  readonly usernameClaim: string
  readonly groupsClaim: string
  /** The roles of each group. */
  readonly roles: ReadonlyMap<string, readonly RoleName[]>
}

export interface VerifiedClaims {
  readonly iss: string
  readonly sub: string
  readonly [claim: string]: unknown
}

/** Returns true if a user's name or roles follow from the email address, which must be verified. */
export function usesEmail({ usernameClaim, groupsClaim }: Omit<ClaimRules, 'roles'>): boolean {
  return usernameClaim === 'email' || groupsClaim === 'email'
}

/** Maps a provider's claims to a user. Throws `invalid_argument` if they hold no name. */
export function readExternalUser(claims: VerifiedClaims, rules: ClaimRules): ExternalUser {
  const name = claims[rules.usernameClaim]
  if (typeof name !== 'string' || name === '') {
    throw invalid(`the provider sent no claim ${rules.usernameClaim}: check oidc.username_claim`)
  }
  if (usesEmail(rules) && String(claims['email_verified']) === 'false') {
    throw invalid('the provider has not verified your email address')
  }
  // Some providers send a single group as a string.
  const groups = [claims[rules.groupsClaim]].flat().filter((group) => typeof group === 'string')
  const roles = new Set(groups.flatMap((group) => rules.roles.get(group) ?? []))
  const externalId = `${claims.iss} ${claims.sub}`
  return {
    externalId,
    name: deriveAccountName(name, externalId),
    groupsText: describeGroups(groups, claims, rules.groupsClaim),
    roles: [...roles].toSorted(),
  }
}

function describeGroups(groups: readonly string[], claims: VerifiedClaims, claim: string): string {
  if (groups.length > 0) {
    const shown = groups.slice(0, SHOWN_GROUPS_MAX).map((name) => name.slice(0, GROUP_LENGTH_MAX))
    const rest = groups.length > shown.length ? ` and ${groups.length - shown.length} more` : ''
    return `the provider sent ${JSON.stringify(shown)}${rest}`
  }
  if (claims[claim] !== undefined) return `the claim ${claim} lists no group`
  // Entra ID sends a link in the place of more than 200 groups.
  if (Object.hasOwn(asObject(claims['_claim_names']), claim))
    return `the provider sent only a link for the claim ${claim}; have it send fewer groups`
  return `the provider sent no claim ${claim}; check oidc.groups_claim and oidc.scopes`
}

/** Returns the mapped roles that grant nothing, which are probably typos. */
export function findEmptyRoles(
  { roles }: Pick<ClaimRules, 'roles'>,
  stored: { role(name: RoleName): Role | undefined },
): readonly RoleName[] {
  return [...new Set([...roles.values()].flat())].filter((name) => {
    if (name === ADMIN_ROLE || name === METRICS_ROLE) return false
    if ((stored.role(name)?.recordRights?.length ?? 0) > 0) return false
    return (stored.role(name)?.rights ?? builtInPermissions(name) ?? []).length === 0
  })
}

/**
 * Returns true if the provider governs the account. An account to which release 0.5 has given a
 * password or an API key counts as local.
 */
export function isExternal(account: Account | undefined): boolean {
  return (
    account?.externalId !== undefined && account.password === undefined && account.keys.length === 0
  )
}
