/**
 * Turns the risks that a comparison has found into the report that a user gets.
 *
 * The comparison knows neither who uses a name nor who is asking. So this file first drops the
 * deletions that harm nobody, and then hides the names that the user may not read.
 */
import { formatCaller, type NameUse, type UsedName } from '../../core/dns/callers/name-use.ts'
import type { ServiceRef } from '../../core/registry/state.ts'
import type { NameView } from '../../core/risks/name-view.ts'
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
}

export interface RiskReporterDeps {
  readonly clock: EngineClock
  readonly nameUses: Pick<NameUseReader, 'read'>
  /** Lists a service's subscribers on all members. */
  readonly listSubscribers: (ref: ServiceRef) => Promise<readonly Subscriber[]>
}

/** The risks of a change, with final dots, and the names as they are before and after it. */
export interface FoundRisks {
  readonly risks: readonly Risk[]
  readonly before: NameView
  readonly after: NameView
  /** Returns the service or the record to which a name's lookups and permissions belong. */
  readonly subjectOf: (name: string) => UsedName
}

type Report = Omit<RiskReport, 'uncheckedNames' | 'uncheckedZones'>

/** A risk, with the use of its name if the risk depends on that. */
type JudgedRisk = readonly [risk: Risk, use: NameUse | undefined]

export async function reportRisks(
  deps: RiskReporterDeps,
  grant: Grant<Action>,
  found: FoundRisks,
): Promise<Report> {
  const { clock, nameUses } = deps
  const deletions = found.risks.filter(dependsOnUse)
  const subjects = await runSliced(
    clock,
    mapInSteps(deletions, ({ name }) => found.subjectOf(name)),
  )
  const observed = subjects.length === 0 ? undefined : await nameUses.read(grant, subjects)
  const uses = (observed?.uses ?? []).values()
  const judged = found.risks.map((risk): JudgedRisk => [
    risk,
    dependsOnUse(risk) ? uses.next().value : undefined,
  ])
  const report = await runSliced(clock, listRisks(grant, found, judged, observed?.unknownReason))
  return { ...report, risks: await withSubscribers(deps, found, report.risks) }
}

/** Returns true for a deletion, which is a risk only if somebody uses what is deleted. */
function dependsOnUse({ kind }: Risk): boolean {
  return kind === 'name_in_use' || kind === 'has_subscribers'
}

/**
 * Sorts each risk into one of four groups: no risk, because nobody uses the name; a deletion of a
 * name whose use is unknown; a risk that is listed; and one that is only counted.
 */
function* listRisks(
  grant: Grant<Action>,
  found: FoundRisks,
  judged: readonly JudgedRisk[],
  unknownReason: string | undefined,
): Generator<undefined, Report> {
  const risks: Risk[] = []
  const unknownUses: UnknownUse[] = []
  const counts = { unlistedRisks: 0, unobservedNames: 0 }
  let temporary = 0
  const deletedServices = new Set(
    judged.flatMap(([{ kind, name }]) => (kind === 'has_subscribers' ? name : [])),
  )
  for (const [risk, use] of judged) {
    yield undefined
    if (risk.kind === 'has_subscribers' && use?.isSubscribed !== true) continue
    if (risk.kind === 'name_in_use' && use?.isAsked !== true) {
      // A deleted service with a subscriber is known to be in use, and has a risk that says so. A
      // service that only loses a name, as with its namespace's alias, has no such risk.
      const hasOtherRisk = use?.isSubscribed === true && deletedServices.has(risk.name)
      if (unknownReason === undefined || hasOtherRisk) continue
      counts.unobservedNames++
      if (unknownUses.length < LISTED_MAX && mayRead(grant, found, risk.name))
        unknownUses.push({ name: withoutDot(risk.name), reason: unknownReason })
      continue
    }
    // A command asks a question about each new zone, so those risks are always listed.
    const isFull = risks.length >= LISTED_MAX && risk.kind !== 'hides_domain'
    if (!isFull && mayRead(grant, found, risk.name)) risks.push(toListed(grant, found, risk, use))
    else {
      counts.unlistedRisks++
      if (risk.isTemporary) temporary++
    }
  }
  return {
    risks,
    ...counts,
    ...(unknownUses.length > 0 && { unknownUses }),
    unlistedTemporaryRisks: temporary || undefined,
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
    clients: lookups?.clientCount,
    lastClient: lookups?.latestClient && formatCaller(lookups.latestClient),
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
    const all = await listSubscribers(subject.ref)
    const texts = new Set(all.map(formatSubscriber))
    return { ...risk, clients: all.length, subscribers: [...texts].slice(0, NAMED_SUBSCRIBERS_MAX) }
  }
  return named.size === 0 ? risks : Promise.all(risks.map(describe))
}

/** Nacos clients call their application `unknown` unless it has a name. */
function formatSubscriber({ ip, app }: Subscriber): string {
  return app === '' || app === 'unknown' ? ip : `${ip} (${app})`
}

export function withoutDot(name: string): string {
  return name.slice(0, -1)
}
