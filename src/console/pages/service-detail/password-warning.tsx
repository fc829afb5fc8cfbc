import { defineTexts } from '../../i18n.ts'
import type { Check } from './check-form.ts'

const warningTexts = defineTexts(
  {
    unverified:
      'A server name alone verifies no certificate, so any server gets the password. ' +
      'Add CA certificates or turn on verification.',
  },
  {
    unverified:
      '仅设置服务器名称不会校验证书，任何服务器都能得到密码。请添加 CA 证书或开启证书校验。',
  },
)

/** Warns of a check that seems to protect its password but does not. */
export function PasswordWarning({
  check,
  hasPassword,
}: {
  check: Check | null
  hasPassword: boolean
}) {
  if (!hasPassword || check?.['server_name'] === undefined) return null
  if ((check['verify'] ?? 'ca' in check) === true) return null
  return <p class="note warn">{warningTexts().unverified}</p>
}
