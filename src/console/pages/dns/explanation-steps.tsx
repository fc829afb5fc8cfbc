import type { ComponentChildren } from 'preact'
import type { DnsExplainResponse } from '../../../api/dns.ts'
import { me, namespaceLabel } from '../../api/me.ts'
import { describeInvalidMetadata, describeRoute } from '../../components/route-texts.ts'
import { currentRoute, linkTo } from '../../foundation/router.ts'
import { dnsTexts } from './texts.tsx'

export interface ExplanationStep {
  readonly title: string
  readonly detail?: ComponentChildren
}

/** Returns the human-readable steps that led to a DNS answer. */
export function explanationSteps(explanation: DnsExplainResponse): readonly ExplanationStep[] {
  const { service, decided, answer, truncated, hint } = explanation
  const texts = dnsTexts()
  const [ttl] = answer.map((record) => record.ttl)
  return [
    ...addressSteps(explanation),
    ...aliasSteps(explanation),
    ...(service === undefined ? placeSteps(explanation) : [serviceStep(service)]),
    ...routingSteps(explanation),
    ...(decided === undefined ? typeSteps(explanation) : choiceSteps(explanation, decided)),
    ...(decided?.because === 'cname' && hint !== undefined
      ? [{ title: texts.noTargetAddress, detail: hint }]
      : []),
    ...(truncated ? [{ title: texts.truncated, detail: texts.truncatedDetail }] : []),
    ...(ttl === undefined ? [] : [{ title: texts.cached(ttl), detail: texts.cachedDetail(ttl) }]),
  ]
}

function serviceStep({
  name: grouped,
  namespace,
}: NonNullable<DnsExplainResponse['service']>): ExplanationStep {
  const texts = dnsTexts()
  const [group = '', name = ''] = grouped.split('@@')
  const link = <a href={linkTo(['services', group, name], { namespace })}>{name}</a>
  return {
    title: texts.isService,
    detail: texts.serviceIs(link, group, namespaceLabel(namespace)),
  }
}

function routingSteps({
  route,
  invalidMetadata = [],
  rcode,
  hint,
}: DnsExplainResponse): readonly ExplanationStep[] {
  const invalid = invalidMetadata.map((error) => ({ title: describeInvalidMetadata(error) }))
  if (route === undefined) return invalid
  const { title, detail } = describeRoute(route)
  return [...invalid, { title, detail: rcode === 'SERVFAIL' ? hint : detail }]
}

function choiceSteps(
  { name, type, aliasTarget = name, in: answered, out }: DnsExplainResponse,
  { candidates, because, area, local, isProtected }: NonNullable<DnsExplainResponse['decided']>,
): readonly ExplanationStep[] {
  const texts = dnsTexts()
  const all = answered + out
  const excluded = all - candidates
  const locality = local === undefined ? undefined : texts.locality[area]?.(local)
  const steps: ExplanationStep[] = [
    {
      title: texts.eligible(candidates, all),
      detail: isProtected ? texts.isProtected : excluded > 0 ? texts.excluded(excluded) : undefined,
    },
  ]
  if (locality !== undefined) steps.push({ title: locality })
  if (candidates < 2) return steps
  const isAll = answered >= candidates
  const reason =
    type === 'SRV' ? texts.srv : because === undefined ? undefined : texts.selectionReasons[because]
  const more =
    isAll || because === 'cname' || name.startsWith('_') ? undefined : (
      <code>_all.{aliasTarget.slice(0, -1)}</code>
    )
  steps.push({
    title: isAll ? texts.allSelected(candidates) : texts.selected(answered, candidates),
    detail: (
      <>
        {reason} {more !== undefined && texts.getsAll(more)}
      </>
    ),
  })
  return steps
}

/** Returns the step that explains a reverse lookup of an IPv4 address, if the query is one. */
function addressSteps({ name, type }: DnsExplainResponse): readonly ExplanationStep[] {
  const reversed = /^((?:\d{1,3}\.){4})in-addr\.arpa\.$/.exec(name)?.[1]
  if (type !== 'PTR' || reversed === undefined) return []
  const texts = dnsTexts()
  const search = reversed.split('.').slice(0, -1).toReversed().join('.')
  const link = <a href={linkTo(['services'], { search })}>{texts.servicesWith(search)}</a>
  return [{ title: texts.isAddress(search), detail: link }]
}

function aliasSteps({
  name: asked,
  answer,
  aliasTarget,
}: DnsExplainResponse): readonly ExplanationStep[] {
  const cnames = answer.filter(({ type }) => type === 'CNAME')
  const last = aliasTarget ? [{ name: cnames.at(-1)?.data ?? asked, data: aliasTarget }] : []
  return [...cnames, ...last].map(({ name, data }) => ({
    title: dnsTexts().alias(withoutDot(name), withoutDot(data)),
  }))
}

/**
 * Returns the explanation steps for a name that does not belong to a service that the user may
 * read, such as a name from a zone file or a forwarded name.
 */
function placeSteps(explanation: DnsExplainResponse): readonly ExplanationStep[] {
  const { forwarded, meant, hidden } = explanation
  const texts = dnsTexts()
  if (hidden !== undefined) return [{ title: texts.hidden, detail: texts.hiddenDetail(hidden) }]
  if (forwarded === undefined) return [placeStep(explanation)]
  const steps = forwardedSteps(explanation, forwarded)
  return meant === undefined ? steps : [...steps, placeStep(explanation)]
}

/** Returns the steps for a forwarded name: the route, and whether an upstream responded. */
function forwardedSteps(
  { rcode, hint }: DnsExplainResponse,
  {
    suffix = '.',
    servers,
    by,
    ageSeconds,
    isStale,
    tookMs,
  }: NonNullable<DnsExplainResponse['forwarded']>,
): readonly ExplanationStep[] {
  const texts = dnsTexts()
  if (servers.length === 0) return [{ title: texts.noZone, detail: hint ?? texts.reserved }]
  const route = { title: texts.isForwarded(servers), detail: texts.route(withoutDot(suffix)) }
  if (by === undefined) return [route, { title: texts.failed, detail: hint }]
  const outcome = rcode === 'NXDOMAIN' ? texts.nxdomain(by) : texts.responded(by)
  if (ageSeconds === undefined) return [route, { title: outcome, detail: texts.took(tookMs) }]
  return [route, { title: outcome, detail: isStale ? texts.stale : texts.fromCache(ageSeconds) }]
}

function placeStep(explanation: DnsExplainResponse): ExplanationStep {
  const { name, rcode, place, hint, meant, meantNamespace } = explanation
  const texts = dnsTexts()
  const { kind, zone = '' } = place
  if (meant !== undefined) {
    const bareName = withoutDot(meant)
    const link = <a href={linkTo(['dns'], { name: bareName })}>{bareName}</a>
    const detail =
      meantNamespace === undefined
        ? texts.didYouMean(link)
        : texts.didYouMeanIn(link, meantNamespace)
    return { title: texts.noService, detail }
  }
  if (rcode === 'SERVFAIL') return { title: texts.failed, detail: hint }
  if (kind === 'elsewhere') {
    return { title: texts.noZone, detail: texts.servicesEnd(me.value?.zone ?? '') }
  }
  if (kind !== 'none') return { title: texts.nameKinds[kind](withoutDot(zone)) }
  const isServiceZone = (explanation.aliasTarget ?? name).endsWith(`.${me.value?.zone}.`)
  return {
    title: isServiceZone ? texts.noService : texts.nameKinds.none(withoutDot(zone)),
    detail: hint,
  }
}

/** Returns the step for a name that exists but has no record of the queried type. */
function typeSteps({ name, type, answer, place }: DnsExplainResponse): readonly ExplanationStep[] {
  const isFound = type === 'CNAME' || answer.some((record) => record.type !== 'CNAME')
  if (isFound || place.types.length === 0) return []
  const texts = dnsTexts()
  const client = currentRoute.value.query.get('client') ?? undefined
  const links = place.types.map((type) => (
    <>
      {' '}
      <a href={linkTo(['dns'], { name: withoutDot(name), type, client })}>{type}</a>
    </>
  ))
  return [{ title: texts.otherType, detail: texts.hasTypes(links) }]
}

export function withoutDot(name: string): string {
  return name.replace(/(?<=.)\.$/, '')
}
