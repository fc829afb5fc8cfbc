import type { DenialReason } from '../../core/auth/denial-reason.ts'
import { defineTexts } from '../i18n.ts'

type ReasonTexts = Readonly<Record<DenialReason, string>>

const REASONS_EN: ReasonTexts = {
  none: 'no credentials',
  access_key: 'access key; use a username and password',
  wrong_password: 'wrong password',
  invalid: 'invalid token or key',
  expired: 'expired token or key',
  no_right: 'permission denied',
  no_tls: 'no TLS',
}
const REASONS_ZH: ReasonTexts = {
  none: '未提供凭证',
  access_key: '不支持 AccessKey，请改用用户名和密码',
  wrong_password: '密码错误',
  invalid: '令牌或密钥无效',
  expired: '令牌或密钥已过期',
  no_right: '没有权限',
  no_tls: '未使用 TLS',
}

/** UI strings for the reasons why the server denies a client. */
export const denialTexts = defineTexts(
  {
    reasons: REASONS_EN,
    heartbeats: (code: DenialReason) => `heartbeats rejected: ${REASONS_EN[code]}`,
  },
  {
    reasons: REASONS_ZH,
    heartbeats: (code) => `心跳被拒绝：${REASONS_ZH[code]}`,
  },
)
