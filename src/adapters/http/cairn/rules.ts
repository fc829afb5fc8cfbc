import type { OtherDrainJson, RuleJson } from '../../../api/rules.ts'
import { booleanParam, optionalParam, type RequestParams } from '../../../core/nacos/params.ts'
import { parseHost } from '../../../core/registry/ids.ts'
import { parseOwner } from '../../../core/registry/owners.ts'
import { isDrain, isOwnedBy, vacancyEndOf, type Rule } from '../../../core/registry/rules/rule.ts'
import type { ListedRule } from '../../../engine/rules/rules.ts'
import { canonicalHost } from '../../../kernel/address.ts'
import { listsNamespaces } from '../auth-actions.ts'
import type { HttpDeps } from '../dependencies.ts'
import { apiEndpoint, type AnyEndpoint } from '../endpoint.ts'
import { isoDate, listReply, stringifyRows } from './json-replies.ts'
import { parseListLimit } from './limit-param.ts'

/** Returns the endpoint that lists the drains and overrides, the newest first. */
export function rulesEndpoint({ rules, clock }: HttpDeps): AnyEndpoint {
  return apiEndpoint({
    route: 'GET /rules',
    parse({ params }) {
      const ip = optionalParam(params, 'ip')
      const host = ip === '' ? undefined : canonicalHost(parseHost(ip))
      return { host, limit: parseListLimit(params) }
    },
    access: listsNamespaces,
    async handle({ host, limit }, grant) {
      const all = rules.list(grant, host).toSorted((a, b) => b.rule.at - a.rule.at)
      const rows = await stringifyRows(clock, all.slice(0, limit), (one) =>
        ruleToJson(one, grant.account),
      )
      return listReply({ count: all.length }, 'rules', rows)
    },
  })
}

/** Parses the label that owns a drain instead of the caller's account. */
export function parseLabel(params: RequestParams): string | undefined {
  const owner = optionalParam(params, 'owner')
  return owner === '' ? undefined : parseOwner(owner)
}

/** Parses whose drains a request ends. */
export function parseUndrainOptions(params: RequestParams): {
  readonly label: string | undefined
  readonly isForced: boolean
} {
  return { label: parseLabel(params), isForced: booleanParam(params, 'force', false) }
}

/** Returns undefined for an empty list, so that the response lacks the field. */
export function otherDrainsToJson(
  drains: readonly Rule[],
  user: string,
): readonly OtherDrainJson[] | undefined {
  return drains.length === 0 ? undefined : drains.map((rule) => ownerToJson(rule, user))
}

function ownerToJson(rule: Rule, user: string): OtherDrainJson {
  const isOwn = (isDrain(rule) && isOwnedBy(rule, { user })) || undefined
  return { by: rule.by, owner: rule.label, at: isoDate(rule.at), isOwn }
}

function ruleToJson({ subject: { host, address }, rule }: ListedRule, user: string): RuleJson {
  const { effect, value, cluster, kind, until } = rule
  const vacancyEnd = vacancyEndOf(rule)
  return {
    ip: host,
    port: address?.port,
    cluster,
    isEphemeral: kind && kind === 'ephemeral',
    services: (rule.host?.scopes ?? (address ? [address.ref] : [])).map(
      ({ namespace, group, name }) => ({ namespace, group, name }),
    ),
    exempt: rule.host?.exempt.length || undefined,
    effect,
    value,
    ...ownerToJson(rule, user),
    endedBy: isDrain(rule) ? 'undrain' : 'reset',
    until: until && isoDate(until),
    endsWithRegistration: (rule.upTo !== undefined && rule.isStopHook !== true) || undefined,
    endsWithRestart: rule.isStopHook,
    vacantUntil: vacancyEnd === undefined ? undefined : new Date(vacancyEnd).toISOString(),
  }
}
