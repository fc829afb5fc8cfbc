import { because, reasonOfAlias, type Reason } from '../../../core/dns/explain/causes.ts'
import type { DnsWorkerPool } from '../../../adapters/dns/worker-pool.ts'
import { mayReadExplainedService } from '../../../adapters/http/cairn/dns-explain.ts'
import type { Explainer, Explanation, ExplainQuery } from '../../../core/dns/explain/explainer.ts'
import { explainUserInput } from '../../../core/dns/explain/explain-input.ts'
import { withForwardedAnswer, withReason } from '../../../core/dns/explain/forwarded-answer.ts'
import {
  explainTargetOf,
  findChainDefect,
  findPlainReason,
  followCnames,
} from '../../../core/dns/explain/follow-cnames.ts'
import { suggestName } from '../../../core/dns/explain/name-suggestion.ts'
import { TYPE } from '../../../core/dns/protocol.ts'
import { buildQueryPacket } from '../../../core/dns/explain/build-query.ts'
import { isSubdomain, lowerName, parseName } from '../../../core/dns/name.ts'
import { typeName } from '../../../core/dns/rdata/type-names.ts'
import type { ZoneState } from '../../../core/dns/zone-file/diagnostics.ts'
import type { Snapshot } from '../../../core/registry/state.ts'
import type { Grant } from '../../../engine/auth/authorizer.ts'
import type { ReadOwnAccount } from '../../../engine/auth/actions.ts'
import type { NamespaceAliases } from '../../../engine/namespaces/namespace-aliases.ts'
import type { Settings } from '../../settings/settings.ts'
import { describeSource } from './record-source.ts'
import type { RecordStore } from '../../../engine/records/record-store.ts'
import type { DnsForwarding } from './forwarding.ts'
import type { DnsVisibility } from './visibility.ts'
import { toNameText } from '../../../core/dns/stored/names.ts'

interface ExplainDeps {
  readonly explainer: Explainer
  readonly aliases: Pick<NamespaceAliases, 'labels' | 'nameOf'>
  /** Returns the display name of a namespace, or else its ID. */
  readonly titleOf: (namespace: string) => string
  readonly snapshot: () => Snapshot
  readonly records: RecordStore
  readonly zones: () => readonly ZoneState[]
  readonly settings: Pick<Settings, 'dns'>
  readonly forwarding: Pick<DnsForwarding, 'isEnabled'>
  readonly visibility: Pick<DnsVisibility, 'viewOf'>
  /** The DNS workers, which resolve forwarded names on behalf of a client. */
  readonly workers: Pick<DnsWorkerPool, 'resolveForwarded'>
}

type Explain<Outcome = Explanation> = (
  question: ExplainQuery,
  grant: Grant<ReadOwnAccount>,
) => Outcome

/**
 * Creates the HTTP handler that explains why DNS answers a name as it does. Any caller may see the
 * answers that DNS would give its own address. Names that only some clients see, because of a view
 * or because they are not nearby, are shown only to such callers or with read permission.
 */
export function createExplainHandler(
  deps: ExplainDeps,
): Explain<Explanation | Promise<Explanation>> {
  return (question, grant) => {
    const explanation = explainInput(deps, question, grant)
    const type = typeName(explanation.type)
    const explainTarget = (name: string): Explanation | undefined | Promise<Explanation> => {
      const query = { ...question, name, type, isTyped: false }
      const target = withSource(deps, explainLocal(deps, query, grant))
      return isReadable(target, grant) ? addForwarded(deps, target, query, grant) : undefined
    }
    if (explanation.cnameTarget !== undefined)
      return isReadable(explanation, grant) ? followCnames(explanation, explainTarget) : explanation
    const whole = addForwarded(deps, noteRejectedFile(deps, explanation), question, grant)
    return whole instanceof Promise
      ? whole.then((forwarded) => explainChainEnd(forwarded, explainTarget))
      : explainChainEnd(whole, explainTarget)
  }
}

/** Explains the name that the user's input most likely means, from the local zones. */
function explainInput(
  deps: ExplainDeps,
  question: ExplainQuery,
  grant: Grant<ReadOwnAccount>,
): Explanation {
  const zone = deps.settings.dns.zone[0] ?? ''
  const explain = (query: ExplainQuery): Explanation => explainLocal(deps, query, grant)
  const found = explainUserInput(question, zone, explain, deps.forwarding.isEnabled)
  // A typed name of one label means a service, or else the stored record of that name.
  const { tree } = deps.records
  const typed = `${question.name.toLowerCase()}.`
  const name = /^[\w-]+$/.test(question.name) ? tree.complete(typed) : typed
  const isRecord = found.service === undefined && tree.nodes.get(name)?.entry
  const record = isRecord && found.name !== name ? explain({ ...question, name }) : found
  // The completed name would reveal a record that is withheld from the caller.
  const isWithheld = record.withheld === 'record' && record.location.kind === 'elsewhere'
  return withSource(deps, isWithheld ? found : record)
}

/** Explains one name from the local zones. */
function explainLocal(
  deps: ExplainDeps,
  question: ExplainQuery,
  grant: Grant<ReadOwnAccount>,
): Explanation {
  const explanation = explainVisible(deps, question, grant)
  if (explanation.aliasTarget !== undefined) return explainAlias(deps, explanation, question, grant)
  const isUnknownYet = explanation.location.kind === 'not_ready'
  if (!isUnexplained(explanation) && !isUnknownYet) return explanation
  const miss = explainMiss(deps, question, grant)
  if (!isUnknownYet) return { ...explanation, ...(miss ?? findPlainReason(explanation)) }
  // The service may still appear, so a similar one is only mentioned.
  const hints = [explanation.hint, miss?.suggestion && miss.hint]
  return { ...explanation, hint: hints.filter(Boolean).join('; ') }
}

/** Says why a name matches no service. Call it right after the simulation of that client. */
function explainMiss(
  { aliases, titleOf, visibility, explainer, snapshot, settings }: ExplainDeps,
  question: ExplainQuery,
  grant: Grant<ReadOwnAccount>,
): ReturnType<typeof suggestName> {
  const views = new Set(explainer.views)
  return suggestName(question.name, settings.dns.zone, snapshot(), {
    aliases: aliases.labels,
    nameOf: (ref) => aliases.nameOf(ref),
    titleOf,
    mayRead: (namespace) => grant.may({ verb: 'read', subject: 'naming', namespace }),
    isHidden: (namespace) => {
      const view = visibility.viewOf(namespace)
      return view !== undefined && !views.has(view)
    },
    existsInView: () =>
      explainer.explain({ ...question, sight: 'everything' }).service !== undefined,
  })
}

/** Names the record or zone that has the name. A hidden record outranks other local causes. */
function withSource({ records }: ExplainDeps, explanation: Explanation): Explanation {
  const source = describeSource(records, explanation)
  const isMissing = MISSING_CAUSES.has(explanation.cause?.code) && !explanation.aliasTarget
  const isHidden = source?.hidesRecord === true && isMissing
  return { ...explanation, source, ...(isHidden && because('record_hidden', source.zone)) }
}

const MISSING_CAUSES: ReadonlySet<unknown> = new Set(['no_record', 'no_service', 'only_subdomains'])

/** Gives an answer that ends with a CNAME the reason that a query for its target gets. */
function explainChainEnd(
  explanation: Explanation,
  explainTarget: (name: string) => Explanation | undefined | Promise<Explanation>,
): Explanation | Promise<Explanation> {
  const { answers, type, selection, aliasTarget } = explanation
  const last = answers.at(-1)
  const isAnswered = last?.type !== TYPE.CNAME || type === TYPE.CNAME || type === TYPE.ANY
  if (isAnswered || selection !== undefined || aliasTarget !== undefined) return explanation
  const defect = findChainDefect(answers)
  if (defect !== undefined) return { ...explanation, ...defect }
  const target = explainTarget(last.data)
  if (target === undefined) return { ...explanation, ...because('service_unreadable', last.data) }
  const complete = (end: Explanation): Explanation => ({ ...explanation, ...explainTargetOf(end) })
  return target instanceof Promise ? target.then(complete) : complete(target)
}

/** DNS does not reveal an ALIAS's target, so only readers of the record or the service see it. */
function explainAlias(
  deps: ExplainDeps,
  explanation: Explanation,
  question: ExplainQuery,
  grant: Grant<ReadOwnAccount>,
): Explanation {
  const { name, service, answers, rcode, location } = explanation
  const owner = answers.findLast(({ type }) => type === TYPE.CNAME)?.data ?? name
  const isShown =
    grant.mayAccessRecords('read', toNameText(parseName(owner)), false) ||
    (service !== undefined && isReadable(explanation, grant))
  const aliasTarget = isShown ? explanation.aliasTarget : undefined
  const shown = { ...explanation, aliasTarget }
  if (service !== undefined || rcode === 'SERVFAIL' || location.kind === 'records') return shown
  const miss = aliasTarget && explainMiss(deps, { ...question, name: aliasTarget }, grant)
  const reason = miss ? reasonOfAlias(aliasTarget, miss) : because('alias_unserved')
  return { ...shown, ...reason, location: { ...location, kind: 'none' } }
}

/** Says so if the answer comes from an earlier version of a zone than its file holds. */
function noteRejectedFile({ zones, settings }: ExplainDeps, explanation: Explanation): Explanation {
  const broken = zones().filter(({ errors, records }) => errors > 0 && records > 0)
  if (broken.length === 0 || explanation.location.kind === 'elsewhere') return explanation
  const name = lowerName(parseName(explanation.name))
  const [closest] = [...settings.dns.zone, ...zones().map(({ zone }) => zone)]
    .filter((apex) => apex.endsWith('.') && isSubdomain(name, parseName(apex)))
    .toSorted((a, b) => b.length - a.length)
  if (!broken.some(({ zone }) => zone === closest)) return explanation
  const notes = [...(explanation.notes ?? []), because('zone_outdated', closest)]
  return { ...explanation, notes }
}

function isUnexplained({ service, answers, hint }: Explanation): boolean {
  return service === undefined && answers.length === 0 && hint === undefined
}

function isReadable({ service }: Explanation, grant: Grant<ReadOwnAccount>): boolean {
  return service === undefined || mayReadExplainedService(grant, service)
}

/**
 * Explains a query from the local zones. The caller learns what DNS tells its own address. It
 * learns more only about a service or a record that it may read, in two cases:
 *
 * - It asks for another client, and gets that client's answer.
 * - It names no client. It then wants to know about the name, wherever it happens to sit, and gets
 *   the answer of a client that sees the name, with a note.
 */
function explainVisible(
  deps: ExplainDeps,
  question: ExplainQuery,
  grant: Grant<ReadOwnAccount>,
): Explanation {
  const { explainer } = deps
  const isForOther = question.client !== grant.address && !grant.isAdmin
  const limited = explainer.isNearby(grant.address) ? 'without_views' : 'only_zones'
  const plain = explainer.explain({ ...question, sight: isForOther ? limited : 'own' })
  const isImplied = question.isClientImplied === true
  if (plain.service !== undefined || !(isForOther || isImplied))
    return explainRefusal(plain, question, grant)
  const wider = explainer.explain({ ...question, sight: isImplied ? 'everything' : 'own' })
  const isShown =
    wider.service === undefined
      ? plain.withheld !== undefined && wider.withheld === undefined && mayReadName(plain, grant)
      : isReadable(wider, grant)
  if (!isShown) return explainRefusal(plain, question, grant)
  return isImplied ? { ...wider, notes: [describeHiding(deps, wider, question.client)] } : wider
}

function mayReadName({ name }: Explanation, grant: Grant<ReadOwnAccount>): boolean {
  return grant.mayAccessRecords('read', toNameText(parseName(name)), false)
}

/** Says why a client that is not nearby is refused, unless that would reveal a record. */
function explainRefusal(
  explanation: Explanation,
  { client }: ExplainQuery,
  grant: Grant<ReadOwnAccount>,
): Explanation {
  const { withheld, location } = explanation
  if (withheld === undefined) return explanation
  if (withheld === 'record' && !mayReadName(explanation, grant)) return explanation
  const reason = because('not_nearby', client)
  return { ...explanation, ...reason, location: { ...location, kind: 'none' } }
}

function describeHiding({ visibility }: ExplainDeps, shown: Explanation, client: string): Reason {
  const namespace = shown.service?.namespace
  const hasView = namespace !== undefined && visibility.viewOf(namespace) !== undefined
  const { cause } = because(hasView ? 'caller_outside_view' : 'caller_not_nearby', client)
  return { cause, hint: `${cause.text}; to see a client's answer, add --client ADDRESS` }
}

/** Adds the upstream answer if the name is forwarded and the caller may see that answer. */
function addForwarded(
  { settings, workers, forwarding }: ExplainDeps,
  explanation: Explanation,
  question: ExplainQuery,
  grant: Grant<ReadOwnAccount>,
): Explanation | Promise<Explanation> {
  const isElsewhere = explanation.location.kind === 'elsewhere'
  if (!isElsewhere || !forwarding.isEnabled) return explanation
  if (question.isOwnOnly === true) return withReason(explanation, because('not_forwarded'))
  // Behind a proxy that is not configured, an unauthenticated client appears to be local.
  if (grant.isUnprivileged) return withReason(explanation, because('login_needed'))
  // A query on behalf of another client could reveal data from that client's upstream servers.
  if (question.client !== grant.address && !grant.isAdmin) {
    return withReason(explanation, because('admin_needed'))
  }
  const { buffer } = buildQueryPacket(parseName(explanation.name), explanation.type)
  return workers.resolveForwarded(new Uint8Array(buffer), question.client).then((forwarded) => {
    const merged =
      forwarded === undefined ? explanation : withForwardedAnswer(explanation, forwarded)
    // An upstream CNAME may point to a local service that the caller is not permitted to read.
    const isLocal = merged.answers.some(({ name }) =>
      settings.dns.zone.some((apex) => isBelow(name, apex)),
    )
    if (!isLocal || grant.isAdmin) return merged
    return { ...merged, answers: [], ...because('upstream_to_service') }
  })
}

function isBelow(name: string, zone: string): boolean {
  return name.toLowerCase().endsWith(`.${zone}`)
}
