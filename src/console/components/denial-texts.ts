import type { DenialReason } from '../../core/auth/denial-reason.ts'
import { defineTexts } from '../i18n.ts'

type ReasonTexts = Readonly<Record<DenialReason, string>>

const REASONS_EN: ReasonTexts = {
  none: 'no login',
  wrong_password: 'wrong password',
  invalid: 'login or key has ended',
  expired: 'login or key has ended',
  no_right: 'no right to this',
}
const REASONS_ZH: ReasonTexts = {
  none: '未登录',
  wrong_password: '密码错误',
  invalid: '登录或密钥已失效',
  expired: '登录或密钥已失效',
  no_right: '没有权限',
}

/** UI strings for the reasons why the server denies a client. */
export const denialTexts = defineTexts(
  {
    why: REASONS_EN,
    heartbeats: (why: DenialReason) => `its heartbeats are refused: ${REASONS_EN[why]}`,
  },
  {
    why: REASONS_ZH,
    heartbeats: (why) => `心跳被拒绝：${REASONS_ZH[why]}`,
  },
)
