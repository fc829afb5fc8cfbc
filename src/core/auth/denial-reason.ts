/** Human-readable text for each reason why authentication or authorization can fail. */
export const DENIAL_REASONS = {
  none: 'no credentials',
  access_key: 'access key; use a username and password',
  wrong_password: 'wrong password',
  invalid: 'token or API key is invalid or expired',
  expired: 'token or API key is invalid or expired',
  no_right: 'permission denied',
  no_tls: 'no TLS',
} as const

export type DenialReason = keyof typeof DENIAL_REASONS
