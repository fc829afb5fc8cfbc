import type { DnsWorkerPool } from '../../../adapters/dns/worker-pool.ts'
import { mayReadExplainedService } from '../../../adapters/http/cairn/dns-explain.ts'
import type { Explainer, Explanation, ExplainQuery } from '../../../core/dns/explain/explainer.ts'
import { explainUserInput } from '../../../core/dns/explain/explain-input.ts'
import { joinHints, withForwardedAnswer } from '../../../core/dns/explain/forwarded-answer.ts'
import { followCnames } from '../../../core/dns/explain/follow-cnames.ts'
import {
  describeHiddenTarget,
  suggestName,
  type SuggestionDeps,
} from '../../../core/dns/explain/name-suggestion.ts'
import { EDE, TYPE } from '../../../core/dns/protocol.ts'
import { SERVFAIL_HINTS } from '../../../core/dns/explain/servfail-hints.ts'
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
  const { snapshot, settings, forwarding } = deps
  const { dns } = settings
  const explainOne: Explain = (question, grant) => {
    const explanation = explainVisible(deps, question, grant)
    if (explanation.aliasTarget !== undefined) return explainAlias(explanation, grant)
    const target = findMissingTarget(explanation)
    if (target !== undefined) {
      const hint = describeHiddenTarget(target, dns.zone, snapshot(), toSuggestionDeps(deps, grant))
      return { ...explanation, hint: hint ?? explanation.hint }
    }
    const isUnknownYet = explanation.location.kind === 'not_ready'
    if (!isUnexplained(explanation) && !isUnknownYet) return explanation
    const miss = suggestName(question.name, dns.zone, snapshot(), toSuggestionDeps(deps, grant))
    // The service may still appear, so a similar one is only mentioned.
    if (isUnknownYet) return { ...explanation, hint: joinHints(explanation.hint, miss ?? {}) }
    const isElsewhere = explanation.location.kind === 'elsewhere'
    return { ...explanation, ...(miss ?? (isElsewhere && { hint: NO_UPSTREAM_HINT })) }
  }
  return (question, grant) => {
    const zone = dns.zone[0] ?? ''
    const explain = (query: ExplainQuery): Explanation => explainOne(query, grant)
    const found = explainUserInput(question, zone, explain, forwarding.isEnabled)
    // A typed name of one label means a service, or else the stored record of that name.
    const { tree } = deps.records
    const typed = `${question.name.toLowerCase()}.`
    const name = /^[\w-]+$/.test(question.name) ? tree.complete(typed) : typed
    const isRecord = found.service === undefined && tree.nodes.get(name)?.entry
    const record = isRecord && found.name !== name ? explain({ ...question, name }) : found
    // The completed name would reveal a record that is withheld from the caller.
    const own =
      record.withheld === 'record' && record.location.kind === 'elsewhere' ? found : record
    const source = describeSource(deps.records, own)
    const isDangling =
      source?.kind === 'stored' && own.rcode === 'NXDOMAIN' && own.answers.length > 0
    const hint = own.hint ?? (isDangling ? "the alias's target does not exist" : undefined)
    const explanation = { ...own, source, hint }
    if (explanation.cnameTarget === undefined)
      return addForwarded(deps, noteRejectedFile(deps, explanation), question, grant)
    if (!isReadable(explanation, grant)) return explanation
    const type = typeName(explanation.type)
    return followCnames(explanation, (name) => {
      const target = explainVisible(deps, { ...question, name, type }, grant)
      if (!isReadable(target, grant)) return undefined
      const isSkipped = question.isOwnOnly === true && target.location.kind === 'elsewhere'
      if (isSkipped && forwarding.isEnabled) return { ...target, hint: OWN_ONLY_HINT }
      return addForwarded(deps, target, question, grant)
    })
  }
}

function toSuggestionDeps(
  { aliases, titleOf, visibility, explainer }: ExplainDeps,
  grant: Grant<ReadOwnAccount>,
): SuggestionDeps {
  return {
    aliases: aliases.labels,
    nameOf: (ref) => aliases.nameOf(ref),
    titleOf,
    mayRead: (namespace) => grant.may({ verb: 'read', subject: 'naming', namespace }),
    isHidden: (namespace) => {
      const view = visibility.viewOf(namespace)
      return view !== undefined && !explainer.views.includes(view)
    },
  }
}

/** Returns the target of the answer's last CNAME, if the client is told that it does not exist. */
function findMissingTarget({ rcode, service, answers }: Explanation): string | undefined {
  const last = answers.at(-1)
  const isMissing = rcode === 'NXDOMAIN' && service === undefined && last?.type === TYPE.CNAME
  return isMissing ? last.data : undefined
}

/** DNS does not reveal an ALIAS's target, so only readers of the record or the service see it. */
function explainAlias(explanation: Explanation, grant: Grant<ReadOwnAccount>): Explanation {
  const { name, service, answers, rcode, location } = explanation
  const owner = answers.findLast(({ type }) => type === TYPE.CNAME)?.data ?? name
  const isShown =
    grant.mayAccessRecords('read', toNameText(parseName(owner)), false) ||
    (service !== undefined && isReadable(explanation, grant))
  const shown = { ...explanation, aliasTarget: isShown ? explanation.aliasTarget : undefined }
  if (service !== undefined || rcode === 'SERVFAIL' || location.kind === 'records') return shown
  const hint = "the ALIAS's service does not exist, or a view hides it from this client"
  return { ...shown, hint, location: { ...location, kind: 'none' } }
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
  const note =
    `the zone file of ${closest} has errors, so its last valid version answers; ` +
    'see cairn server --check-config'
  return { ...explanation, hint: [explanation.hint, note].filter(Boolean).join('; ') }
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
  return isImplied ? { ...wider, note: describeHiding(deps, wider, question.client) } : wider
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
  const hint =
    `${client} is not nearby, so it sees only zones and its views; ` +
    'to admit it, add its network to dns.recursion_allow or to a view (dns.namespace_networks)'
  return { ...explanation, hint, location: { ...location, kind: 'none' } }
}

function describeHiding({ visibility }: ExplainDeps, shown: Explanation, client: string): string {
  const namespace = shown.service?.namespace
  const cause =
    namespace !== undefined && visibility.viewOf(namespace) !== undefined
      ? `a view (dns.namespace_networks) hides this name from ${client}`
      : `DNS refuses this name to ${client}, which is not nearby (dns.recursion_allow)`
  return `${cause}; to see a client's answer, add --client ADDRESS`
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
  if (question.isOwnOnly === true) return explanation
  // Behind a proxy that is not configured, an unauthenticated client appears to be local.
  if (grant.isUnprivileged) return { ...explanation, hint: joinHints(LOGIN_HINT, explanation) }
  // A query on behalf of another client could reveal data from that client's upstream servers.
  if (question.client !== grant.address && !grant.isAdmin) {
    return { ...explanation, hint: joinHints(ADMIN_ONLY_HINT, explanation) }
  }
  const { buffer } = buildQueryPacket(parseName(explanation.name), explanation.type)
  return workers.resolveForwarded(new Uint8Array(buffer), question.client).then((forwarded) => {
    const merged =
      forwarded === undefined ? explanation : withForwardedAnswer(explanation, forwarded)
    // An upstream CNAME may point to a local service that the caller is not permitted to read.
    const isLocal = merged.answers.some(({ name }) =>
      settings.dns.zone.some((apex) => isBelow(name, apex)),
    )
    return isLocal && !grant.isAdmin ? { ...merged, answers: [], hint: LOCAL_TARGET_HINT } : merged
  })
}

function isBelow(name: string, zone: string): boolean {
  return name.toLowerCase().endsWith(`.${zone}`)
}

const LOCAL_TARGET_HINT = 'the upstream answer points to a local service: query that name directly'
const OWN_ONLY_HINT = 'this name is forwarded, and the request has forward=false'
const LOGIN_HINT = 'this name is forwarded: authenticate to see the upstream answer'
const ADMIN_ONLY_HINT =
  'this name is forwarded: only an administrator can query on behalf of another client'
const NO_UPSTREAM_HINT = SERVFAIL_HINTS.get(EDE.NOT_AUTHORITATIVE) ?? ''
