/** The entries in which 0.12.0 and earlier releases store the drain of a host's later instances. */
import { millis, type Millis } from '../../../../kernel/brand.ts'
import { asString, objectsIn, parseRecordJson, requireNumber } from '../../../../kernel/json.ts'
import { rememberedBy } from '../host-drains.ts'
import { isLastingHostRule, VACANCY_MS, type HostRule, type Rule } from '../rule.ts'
import { readScope, type ServiceScope } from '../scopes.ts'
import { readInstanceKeys } from '../storage-format.ts'

export const HOST_RULE_PREFIX = 'host-drain/'

/** The year 9999, as the `until` of a rule without an end. */
export const NO_END: Millis = millis(253_370_764_800_000)

/** The author of the entry that copies a host's rules, for a server that goes back to 0.12.0. */
const COPY_AUTHOR = 'Cairn 0.13.0'

export interface FormerHostRule {
  readonly host: string
  /** The account that stored the rule. An account has at most one rule for a host. */
  readonly by: string
  readonly at: Millis
  readonly until: Millis
  /** Set if `until` is `NO_END`, except while the address has no instance. */
  readonly isLasting?: true | undefined
  readonly scopes: readonly ServiceScope[]
  readonly addresses: readonly string[]
}

export function hostRuleKey({ host, by }: Pick<FormerHostRule, 'host' | 'by'>): string {
  return `${HOST_RULE_PREFIX}${host}/${encodeURIComponent(by)}`
}

/** Throws if the entry is corrupt. */
export function readHostRule(value: string): FormerHostRule {
  const json = parseRecordJson(value)
  return {
    ...json,
    host: asString(json['host']),
    by: asString(json['by']),
    at: millis(requireNumber(json['at'])),
    until: millis(requireNumber(json['until'])),
    scopes: objectsIn(json['scopes']).map(readScope),
    addresses: readInstanceKeys(json['addresses']),
  }
}

export function fromHostRule(stored: FormerHostRule): HostRule {
  const { by, at, until, isLasting, scopes, addresses } = stored
  const host = { scopes, known: addresses, dead: [], exempt: [] }
  if (isLasting !== true) return { effect: 'out', by, at, host, until }
  const vacantSince = until === NO_END ? undefined : millis(until - VACANCY_MS.host)
  return { effect: 'out', by, at, host, vacantSince }
}

export function toHostRule(host: string, rule: HostRule): FormerHostRule {
  const { by, at, until, vacantSince } = rule
  const lastingUntil = vacantSince === undefined ? NO_END : millis(vacantSince + VACANCY_MS.host)
  const end = until === undefined ? ({ until: lastingUntil, isLasting: true } as const) : { until }
  return { host, by, at, ...end, scopes: rule.host.scopes, addresses: rememberedBy(rule) }
}

export function isCopy({ by }: FormerHostRule): boolean {
  return by === COPY_AUTHOR
}

/** Returns the entry that copies a host's rules. Its value is undefined if they need no copy. */
export function copyEntryOf(
  host: string,
  rules: readonly Rule[],
): { readonly key: string; readonly value: string | undefined } {
  const lasting = rules.filter(isLastingHostRule)
  const scopes = lasting.flatMap((rule) => rule.host.scopes)
  const copy = lasting[0] && { ...toHostRule(host, lasting[0]), by: COPY_AUTHOR, scopes }
  return { key: hostRuleKey({ host, by: COPY_AUTHOR }), value: copy && JSON.stringify(copy) }
}
