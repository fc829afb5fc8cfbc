import type { Millis } from '../../kernel/brand.ts'
import { isKeyExpired } from './api-keys.ts'
import { passwordIdOf, type Account, type ApiKey } from './state.ts'

/** What has identified a caller: an API key, or the account with the password of that time. */
export type Credential = ApiKey | Account

/**
 * A changed password and an expired key are `outdated`: their subscriptions go on, because a Nacos
 * client never learns that pushes have stopped. A deleted key or user is `revoked`.
 */
export type CredentialState = 'valid' | 'outdated' | 'revoked'

export function keyIdOf(credential: Credential): string | undefined {
  return 'stamp' in credential ? undefined : credential.id
}

export function credentialIdOf(credential: Credential): string {
  return 'stamp' in credential ? passwordIdOf(credential) : credential.id
}

/** Returns a value that tells an account from a deleted account of the same name. */
export function firstPasswordIdOf(account: Account): string {
  return account.firstPasswordId ?? passwordIdOf(account)
}

/** Judges a credential by the present state of its account. */
export function judgeCredential(
  credential: Credential,
  account: Account | undefined,
  now: Millis,
): CredentialState {
  if (account === undefined) return 'revoked'
  if ('stamp' in credential) {
    if (passwordIdOf(credential) === passwordIdOf(account)) return 'valid'
    return firstPasswordIdOf(credential) === firstPasswordIdOf(account) ? 'outdated' : 'revoked'
  }
  if (!account.keys.some(({ id }) => id === credential.id)) return 'revoked'
  return isKeyExpired(credential, now) ? 'outdated' : 'valid'
}
