import { CairnError } from '../../kernel/errors.ts'
import type { Brand } from '../../kernel/brand.ts'

/** The configured name of a cluster member. Must be a single hostname label. */
export type MemberName = Brand<string, 'MemberName'>

/**
 * Identifies one run of a cluster member's process, by the member's name and a `start` number that
 * changes with each restart.
 */
export interface MemberProcess {
  readonly member: MemberName
  readonly start: number
}

export function parseMemberName(raw: string): MemberName {
  if (/^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$/.test(raw)) return raw as MemberName
  const rule = 'use up to 63 letters a-z, digits and hyphens'
  throw new CairnError('invalid_argument', `invalid member name: "${raw.slice(0, 80)}" (${rule})`)
}
