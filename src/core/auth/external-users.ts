import type { RoleName } from './ids.ts'
import type { Account } from './state.ts'
import { invalid } from '../../kernel/errors.ts'

/** Bounds a name in messages. It is longer than any valid one. */
const CLAIMED_NAME_MAX = 256

/** A person whom the OpenID provider has authenticated. */
export interface ExternalUser {
  /** Only the issuer and subject identify a person (OpenID Connect Core §5.7). */
  readonly externalId: string
  /** The name for a new account. A known user keeps the old one, so this may be invalid. */
  readonly name: string
  /** The roles of the person's groups, which may include `admin`. */
  readonly roles: readonly RoleName[]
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

/** Maps a provider's claims to a user. Throws `invalid_argument` if they hold no name. */
export function readExternalUser(claims: VerifiedClaims, rules: ClaimRules): ExternalUser {
  const name = claims[rules.usernameClaim]
  if (typeof name !== 'string') {
    throw invalid(`the provider sent no claim ${rules.usernameClaim}: check oidc.username_claim`)
  }
  if (rules.usernameClaim === 'email' && String(claims['email_verified']) === 'false') {
    throw invalid('the provider has not verified your email address')
  }
  // Some providers send a single group as a string.
  const groups = [claims[rules.groupsClaim]].flat().filter((group) => typeof group === 'string')
  const roles = new Set(groups.flatMap((group) => rules.roles.get(group) ?? []))
  return {
    externalId: `${claims.iss} ${claims.sub}`,
    name: name.slice(0, CLAIMED_NAME_MAX),
    roles: [...roles].toSorted(),
  }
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
