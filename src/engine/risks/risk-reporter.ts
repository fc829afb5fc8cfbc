/**
 * Turns the risks that a comparison has found into the report that a user gets.
 *
 * The comparison knows neither who uses a name nor who is asking. So this file first drops the
 * deletions that harm nobody. It then decides which risks refuse the change, and finally hides the
 * names that the user may not read. A hidden risk refuses like any other.
 */
import { formatCaller, type NameUse, type UsedName } from '../../core/dns/callers/name-use.ts'
import type { ClusterName } from '../../core/registry/ids.ts'
import type { ServiceRef } from '../../core/registry/state.ts'
import type { NameViews } from '../../core/risks/compare-name.ts'
import { findException, isDeletion, type GuardRequest } from '../../core/risks/exceptions.ts'
import { findRiskFacts, leadsToExtraName } from '../../core/risks/risk-facts.ts'
import type { Place } from '../../core/routing/min-healthy.ts'
import type { Risk, RiskReport, UnknownUse } from '../../core/risks/risk.ts'
import type { Action } from '../auth/actions.ts'
import type { Grant } from '../auth/authorizer.ts'
import type { NameUseReader } from '../callers/name-use-reader.ts'
import type { EngineClock } from '../ports.ts'
import { mapInSteps, runSliced } from '../time/run-sliced.ts'

const LISTED_MAX = 1_000
/** Naming the subscribers of a service takes a query of all members, so only so many get one. */
const NAMED_SERVICES_MAX = 20
const NAMED_SUBSCRIBERS_MAX = 3

interface Subscriber {
  readonly ip: string
  readonly app: string
  readonly agent: string
  /** The clusters for which it has asked. Absent if it has sent no filter. */
  readonly clusters?: readonly ClusterName[] | undefined
}

export interface RiskReporterDeps {
  readonly clock: EngineClock
  readonly nameUses: Pick<NameUseReader, 'read'>
  /** Lists a service's subscribers on all members. */
  readonly listSubscribers: (ref: ServiceRef) => Promise<readonly Subscriber[]>
}

/** The risks of a change, with final dots, and the names as they are before and after it. */
export interface FoundRisks extends NameViews {
  readonly risks: readonly Risk[]
  /** Returns the service or the record to which a name's lookups and permissions belong. */
  readonly subjectOf: (name: string) => UsedName
  /** See `Rules.listRemembered`. */
  readonly listRemembered: (ref: ServiceRef) => readonly Place[]
}

type Report = Omit<RiskReport, 'uncheckedNames' | 'uncheckedZones'>

export async function reportRisks(
  deps: RiskReporterDeps,
  grant: Grant<Action>,
  request: GuardRequest,
  found: FoundRisks,
): Promise<Report> {
  const { clock, nameUses } = deps
  const byUse = found.risks.filter(
    ({ kind, name }) => isDeletion(kind) || leadsToExtraName(name, found),
  )
  const subjects = await runSliced(
    clock,
    mapInSteps(byUse, ({ name }) => found.subjectOf(name)),
  )
  const observed = subjects.length === 0 ? undefined : await nameUses.read(grant, subjects)
  const uses = new Map(byUse.map((risk, i) => [risk, observed?.uses[i]]))
  const builder = new ReportBuilder(grant, request, found)
  await runSliced(clock, sortRisks(builder, found, uses, observed?.unknownReason))
  const report = builder.finish()
  return { ...report, risks: await withSubscribers(deps, found, report.risks) }
}

/**
 * Sorts each risk into one of three groups: no risk, because nobody uses the name; a deletion of a
 * name whose use is unknown; and a real risk.
 */
function* sortRisks(
  builder: ReportBuilder,
  { risks }: FoundRisks,
  uses: ReadonlyMap<Risk, NameUse | undefined>,
  unknownReason: string | undefined,
): Generator<undefined, void> {
  const deletedServices = new Set(
    risks.flatMap(({ kind, name }) => (kind === 'has_subscribers' ? name : [])),
  )
  for (const risk of risks) {
    yield undefined
    const use = uses.get(risk)
    if (risk.kind === 'has_subscribers' && use?.isSubscribed !== true) continue
    if (risk.kind !== 'name_in_use' || use?.isAsked === true) {
      builder.addRisk(risk, use)
      continue
    }
    // A deleted service with a subscriber is known to be in use, and has a risk that says so. A
    // service that only loses a name, as with its namespace's alias, has no such risk.
    const hasOtherRisk = use?.isSubscribed === true && deletedServices.has(risk.name)
    if (unknownReason !== undefined && !hasOtherRisk)
      builder.addUnknownUse(risk.name, unknownReason)
  }
}

/**
 * Collects a report. It lists what the user may read, as far as there is room, and counts the rest.
 */
class ReportBuilder {
  readonly #grant: Grant<Action>
  readonly #request: GuardRequest
  readonly #found: FoundRisks
  /** Kept apart, so that a thousand warnings cannot crowd out the reason for a refusal. */
  readonly #refusing: Risk[] = []
  readonly #warnings: Risk[] = []
  readonly #unknownUses: UnknownUse[] = []
  readonly #unusedAccepts: Set<string>
  readonly #counts = { risks: 0, unknownUses: 0, refusals: 0 }

  constructor(grant: Grant<Action>, request: GuardRequest, found: FoundRisks) {
    this.#grant = grant
    this.#request = request
    this.#found = found
    this.#unusedAccepts = new Set(request.accepted)
  }

  addRisk(risk: Risk, use: NameUse | undefined): void {
    const isReadable = mayRead(this.#grant, this.#found, risk.name)
    const refuses = !this.#accepts(risk.name, isReadable) && !this.#isExcepted(risk, use)
    this.#counts.risks++
    if (refuses) this.#counts.refusals++
    const list = refuses ? this.#refusing : this.#warnings
    if (!isReadable || list.length === LISTED_MAX) return
    list.push({ ...toListed(this.#grant, this.#found, risk, use), refuses: refuses || undefined })
  }

  addUnknownUse(name: string, reason: string): void {
    const isReadable = mayRead(this.#grant, this.#found, name)
    const refuses = !this.#accepts(name, isReadable) && this.#request.isStrict
    this.#counts.unknownUses++
    if (refuses) this.#counts.refusals++
    if (!isReadable || this.#unknownUses.length === LISTED_MAX) return
    this.#unknownUses.push({ name: withoutDot(name), reason, refuses: refuses || undefined })
  }

  finish(): Report {
    const counts = this.#counts
    const risks = [...this.#refusing, ...this.#warnings].slice(0, LISTED_MAX)
    const listedRefusals = [...risks, ...this.#unknownUses].filter(({ refuses }) => refuses).length
    return {
      isRefused: counts.refusals > 0,
      risks,
      unlistedRisks: counts.risks - risks.length,
      unobservedNames: counts.unknownUses,
      unknownUses: this.#unknownUses.length > 0 ? this.#unknownUses : undefined,
      unlistedRefusals: counts.refusals - listedRefusals || undefined,
      unusedAccepts: this.#unusedAccepts.size > 0 ? [...this.#unusedAccepts] : undefined,
    }
  }

  /** Nobody can accept a name that they may not read, or they could probe for such names. */
  #accepts(name: string, isReadable: boolean): boolean {
    const spelling = withoutDot(name).toLowerCase()
    const isNamed = isReadable && this.#request.accepted.has(spelling)
    if (isNamed) this.#unusedAccepts.delete(spelling)
    return isNamed || this.#request.acceptsAll
  }

  #isExcepted(risk: Risk, use: NameUse | undefined): boolean {
    const { kind, isStrict } = this.#request
    if (isStrict) return false
    const { listRemembered } = this.#found
    const context = { change: kind, isAsked: use?.isAsked === true, listRemembered }
    const facts = findRiskFacts(risk, this.#found, context)
    return findException(risk.kind, kind, facts) !== undefined
  }
}

function toListed(
  grant: Grant<Action>,
  found: FoundRisks,
  { name, target, ...risk }: Risk,
  use: NameUse | undefined,
): Risk {
  // Whoever may read an alias can read where it points.
  const isShown =
    target && (mayRead(grant, found, target) || found.after.trace(name)[1]?.name === target)
  const lookups = risk.kind === 'name_in_use' ? use : undefined
  return {
    ...risk,
    name: withoutDot(name),
    target: isShown ? withoutDot(target) : undefined,
    lastAskedAt: lookups?.lastAskedAt,
    clients: lookups?.clientCount ?? risk.clients,
    clientsSince: lookups?.clientsSince,
    lastClient: lookups?.latestClient && formatCaller(lookups.latestClient),
    callingServices: lookups?.callingServices.length ? lookups.callingServices : undefined,
    unlistedServices: lookups?.unlistedServices || undefined,
  }
}

function mayRead(grant: Grant<Action>, found: FoundRisks, name: string): boolean {
  const subject = found.subjectOf(name)
  return typeof subject === 'string'
    ? grant.mayAccessRecords('read', subject, false)
    : grant.may({ verb: 'read', subject: 'naming', ...subject.ref })
}

/**
 * Says who subscribes to each deleted service. A gateway often subscribes to every service, and the
 * operator must be able to tell it from an application that needs this one. The risks are those
 * that the user may read, and whoever may read a service may list its subscribers.
 */
async function withSubscribers(
  { listSubscribers }: RiskReporterDeps,
  found: FoundRisks,
  risks: readonly Risk[],
): Promise<readonly Risk[]> {
  const named = new Set(
    risks.filter(({ kind }) => kind === 'has_subscribers').slice(0, NAMED_SERVICES_MAX),
  )
  const describe = async (risk: Risk): Promise<Risk> => {
    const subject = named.has(risk) ? found.subjectOf(`${risk.name}.`) : ''
    if (typeof subject === 'string') return risk
    return { ...risk, ...describeSubscribers(await listSubscribers(subject.ref)) }
  }
  return named.size === 0 ? risks : Promise.all(risks.map(describe))
}

export function describeSubscribers(
  all: readonly Subscriber[],
): Pick<Risk, 'clients' | 'subscribers'> {
  const texts = new Set(all.map(formatSubscriber))
  return { clients: all.length, subscribers: [...texts].slice(0, NAMED_SUBSCRIBERS_MAX) }
}

/** Nacos clients call their application `unknown` unless it has a name. */
function formatSubscriber({ ip, app }: Subscriber): string {
  return app === '' || app === 'unknown' ? ip : `${ip} (${app})`
}

export function withoutDot(name: string): string {
  return name.slice(0, -1)
}
