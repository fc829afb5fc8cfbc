import { causeTexts } from './cause-texts.ts'
import type { ComponentChildren } from 'preact'
import type { DnsExplainResponse } from '../../../api/dns.ts'
import { namespaceLabel } from '../../api/me.ts'
import { describeInvalidMetadata, describeRoute } from '../../components/route-texts.ts'
import { currentRoute, linkTo } from '../../foundation/router.ts'
import { spareTexts } from './spare-texts.ts'
import { dnsTexts } from './texts.tsx'

export interface ExplanationStep {
  readonly title: string
  readonly detail?: ComponentChildren
}

/** Returns the human-readable steps that led to a DNS answer. */
export function explanationSteps(explanation: DnsExplainResponse): readonly ExplanationStep[] {
  const { service, decided, answer, truncated } = explanation
  const texts = dnsTexts()
  const [ttl] = answer.map((record) => record.ttl)
  return [
    ...addressSteps(explanation),
    ...aliasSteps(explanation),
    ...(service === undefined ? placeSteps(explanation) : [serviceStep(service)]),
    ...routingSteps(explanation),
    ...(decided === undefined ? [] : choiceSteps(explanation, decided)),
    ...causeSteps(explanation),
    ...suggestionSteps(explanation),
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
}: DnsExplainResponse): readonly ExplanationStep[] {
  const invalid = invalidMetadata.map((error) => ({ title: describeInvalidMetadata(error) }))
  if (route === undefined) return invalid
  const { title, detail } = describeRoute(route)
  return [...invalid, { title, detail: rcode === 'SERVFAIL' ? undefined : detail }]
}

function choiceSteps(
  { name, type, aliasTarget = name, in: answered, out }: DnsExplainResponse,
  {
    candidates,
    because,
    spare,
    area,
    local,
    isProtected,
  }: NonNullable<DnsExplainResponse['decided']>,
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
        {reason} {spare !== undefined && `${spareTexts()[spare]} `}
        {more !== undefined && texts.getsAll(more)}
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
  const { forwarded, hidden, place, sourceDetails } = explanation
  const texts = dnsTexts()
  if (hidden !== undefined) return [{ title: texts.hiddenDetail(hidden) }]
  if (forwarded !== undefined) return forwardedSteps(forwarded)
  if (place.kind !== 'records' && place.kind !== 'wildcard' && place.kind !== 'redirected')
    return []
  const zone = place.zone && withoutDot(place.zone)
  const detail = sourceDetails?.hidesRecord === true ? texts.hidesRecord : undefined
  return [{ title: texts.nameKinds[place.kind](zone), detail }]
}

/** Returns the steps for a forwarded name: the route, and whether an upstream responded. */
function forwardedSteps({
  suffix = '.',
  servers,
  by,
  ageSeconds,
  isStale,
  tookMs,
}: NonNullable<DnsExplainResponse['forwarded']>): readonly ExplanationStep[] {
  const texts = dnsTexts()
  if (servers.length === 0) return []
  const route = { title: texts.isForwarded(servers), detail: texts.route(withoutDot(suffix)) }
  if (by === undefined) return [route]
  const title = texts.responded(by)
  if (ageSeconds === undefined) return [route, { title, detail: texts.took(tookMs) }]
  return [route, { title, detail: isStale ? texts.stale : texts.fromCache(ageSeconds) }]
}

/** Shows the server's reasons, which are those of `cairn why`. */
function causeSteps(explanation: DnsExplainResponse): readonly ExplanationStep[] {
  const { causes = [], answer, type } = explanation
  const texts = dnsTexts()
  const isAnswered = answer.some((record) => record.type === type)
  return causes.map((cause, i) => ({
    title: i === 0 && !isAnswered ? texts.whyNot : texts.note,
    detail: (
      <>
        {causeTexts().describe(cause)}
        {cause.code === 'other_types' && <TypeLinks explanation={explanation} />}
      </>
    ),
  }))
}

function TypeLinks({ explanation: { name, place } }: { explanation: DnsExplainResponse }) {
  const client = currentRoute.value.query.get('client') ?? undefined
  const links = place.types.map((type) => (
    <>
      {' '}
      <a href={linkTo(['dns'], { name: withoutDot(name), type, client })}>{type}</a>
    </>
  ))
  return dnsTexts().queryTypes(links)
}

function suggestionSteps({
  meant,
  meantNamespace,
}: DnsExplainResponse): readonly ExplanationStep[] {
  if (meant === undefined) return []
  const texts = dnsTexts()
  const bareName = withoutDot(meant)
  const link = <a href={linkTo(['dns'], { name: bareName })}>{bareName}</a>
  const detail =
    meantNamespace === undefined ? texts.didYouMean(link) : texts.didYouMeanIn(link, meantNamespace)
  return [{ title: texts.similar, detail }]
}

export function withoutDot(name: string): string {
  return name.replace(/(?<=.)\.$/, '')
}
