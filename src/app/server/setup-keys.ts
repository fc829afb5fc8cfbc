import { AUDIT_PREFIX } from '../../core/auth/audit-records.ts'
import { REVOCATION_PREFIX } from '../../core/auth/revocations.ts'
import { AUTH_PREFIX } from '../../core/auth/storage-format.ts'
import { HEAD_KEY, LOCK_KEY } from '../../core/dns/stored/storage-format.ts'
import { MEMBER_KEYS } from '../../core/store/member-keys.ts'

const SETUP_KEYS = [
  AUTH_PREFIX,
  AUDIT_PREFIX,
  REVOCATION_PREFIX,
  HEAD_KEY,
  LOCK_KEY,
  ...MEMBER_KEYS,
]

/** Returns true for the keys that a new server or cluster has, once it has an administrator. */
export function isSetupKey(key: string): boolean {
  return SETUP_KEYS.some((prefix) => key.startsWith(prefix))
}
