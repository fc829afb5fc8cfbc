/**
 * The rule of the guard:
 *
 *   A change is refused if a caller would lose its last working address, or get a wrong one, unless
 *   its arguments ask for exactly that.
 *
 * So every risk refuses, apart from the exceptions in the table below, which only warn. A guard
 * that refused ordinary work would be switched off everywhere. `risk-facts.ts` finds the facts that
 * the table needs, and the manual's table in `docs/reference/cli.md` lists the same exceptions.
 *
 * Each exception describes what the change does, and not the state that it leaves. A state may be
 * the work of an earlier exception, which would then excuse every later change too.
 *
 * One more exception needs no row. A risk that Cairn cannot establish, such as the deletion of a
 * name whose use is unknown, is no `Risk` at all. Only the strict mode refuses it.
 */
import type { Risk } from './risk.ts'

/**
 * What the arguments of a request ask for, as far as an exception depends on it.
 *
 * - `delete_service`, `delete_records`: the request names what it deletes. A prune does not.
 * - `drain_instance`, `drain_host`: a drain of one address, or of all instances on a host.
 * - `way_out`: a rollback or an undrain, or a request with which a process reports its own state.
 */
export type ChangeKind =
  | 'delete_service'
  | 'delete_records'
  | 'drain_instance'
  | 'drain_host'
  | 'way_out'
  | 'other'

/** What the caller has said about risks. */
export interface GuardOptions {
  /** The names whose risks the caller accepts, in lower case and without a final dot. */
  readonly accepted: ReadonlySet<string>
  /** True to accept every risk, also those of names that the caller may not read. */
  readonly acceptsAll: boolean
  /** True if no exception applies, and an unknown use refuses too. */
  readonly isStrict: boolean
}

export const DEFAULT_GUARD: GuardOptions = {
  accepted: new Set(),
  acceptsAll: false,
  isStrict: false,
}

/** A change as the guard sees it. */
export interface GuardRequest extends GuardOptions {
  readonly kind: ChangeKind
}

/** What is known about the name of one risk. */
export interface RiskFacts {
  /** True if the name gives its clients an answer now, even if only by failing open. */
  readonly works: boolean
  /** True if the name has an address after the change, or is no host name and so needs none. */
  readonly isAnsweredAfter: boolean
  /** True for an extra name, or an alias of one, of which Cairn knows no recent lookup. */
  readonly isUnusedExtraName: boolean
  /** True if the name leads to a service whose only instance the change takes out of service. */
  readonly losesOnlyInstance: boolean
  /** True if the name is meant for a primary that the change takes out of service. */
  readonly losesPrimary: boolean
  /** True if the name leads to a service that loses only instances with a share of 0%. */
  readonly losesZeroShare: boolean
  /** True if the name leads to a service whose stable version still answers after the change. */
  readonly keepsStableVersion: boolean
  /** True if the name leads to a service that begins to route by role, with a check for that. */
  readonly awaitsRoles: boolean
  /** True if the name leads to a service that the change gives `fail_open = false`. */
  readonly stopsFailingOpen: boolean
  /** True for a PTR record that goes together with the address that it stands for. */
  readonly isPtrOfRemovedAddress: boolean
}

export type Exception =
  | 'way_out'
  | 'named_deletion'
  | 'override'
  | 'fails_closed'
  | 'only_instance'
  | 'switchover'
  | 'maintenance'
  | 'retirement'
  | 'ended_canary'
  | 'unknown_role'
  | 'unknown_use'
  | 'not_working'

type Applies = (risk: Risk['kind'], change: ChangeKind, facts: RiskFacts) => boolean

const EXCEPTIONS: readonly (readonly [Exception, Applies])[] = [
  // These are the ways out of trouble, or only report what a process has done anyway.
  ['way_out', (_, change) => change === 'way_out'],
  // The arguments ask for it. What else would break, such as an alias, still refuses.
  [
    'named_deletion',
    (risk, change) =>
      isDeletion(risk) && (change === 'delete_service' || change === 'delete_records'),
  ],
  ['override', (risk, _, facts) => risk === 'hides_answer' && facts.isAnsweredAfter],
  ['fails_closed', (risk, _, facts) => risk === 'no_address' && facts.stopsFailingOpen],
  // There is no other way to maintain it.
  ['only_instance', (risk, _, facts) => isOutage(risk) && facts.losesOnlyInstance],
  // A planned switchover begins that way.
  [
    'switchover',
    (risk, change, facts) => isOutage(risk) && change === 'drain_instance' && facts.losesPrimary,
  ],
  ['maintenance', (risk, change, facts) => isDrain(change) && leavesEveryCaller(risk, facts)],
  // That is the orderly way to retire an address.
  ['retirement', (risk, _, facts) => isDeletion(risk) && facts.isPtrOfRemovedAddress],
  // A promotion or a rollback ends that way.
  ['ended_canary', (risk, _, facts) => isOutage(risk) && facts.losesZeroShare],
  // Cairn learns the roles only with the first checks after the change.
  ['unknown_role', (risk, _, facts) => isOutage(risk) && facts.awaitsRoles],
  // Cairn cannot see who asks for a cluster or a protocol in these ways, and few do.
  ['unknown_use', (risk) => risk === 'cluster_excluded' || risk === 'part_unserved'],
  ['not_working', (risk, _, facts) => takesNothing(risk, facts)],
]

/**
 * Returns true if every caller still gets an address that has been serving it. The share of a
 * canary goes to the stable version, and instances that share a check's target are no new version.
 */
function leavesEveryCaller(risk: Risk['kind'], facts: RiskFacts): boolean {
  if (risk === 'empty_share') return facts.keepsStableVersion
  return risk === 'check_target_shared' || facts.isUnusedExtraName
}

/**
 * Returns true if a name has nothing to lose, as when a service whose instances are all drained is
 * pruned, or an idle colour that has stopped is removed. Writes to a replica are worse than a
 * database's name without an answer, though.
 */
function takesNothing(risk: Risk['kind'], facts: RiskFacts): boolean {
  if (risk === 'no_address') return facts.isUnusedExtraName
  return !facts.works && risk !== 'writes_to_replica'
}

function isDrain(change: ChangeKind): boolean {
  return change === 'drain_instance' || change === 'drain_host'
}

/** Returns true if the risk is that some or all callers of a name get nothing that works. */
function isOutage(risk: Risk['kind']): boolean {
  return ['no_healthy_instance', 'no_address', 'address_lost', 'site_unserved'].includes(risk)
}

/** Returns the first exception that lets a change proceed despite a risk, if there is one. */
export function findException(
  risk: Risk['kind'],
  change: ChangeKind,
  facts: RiskFacts,
): Exception | undefined {
  return EXCEPTIONS.find(([, applies]) => applies(risk, change, facts))?.[0]
}

/** Returns false if the guard lets a change through whatever its risks are. */
export function mayBeRefused({ kind, acceptsAll, isStrict }: GuardRequest): boolean {
  return !acceptsAll && (isStrict || kind !== 'way_out')
}

/** Returns true for a deletion, which is a risk only if somebody uses what is deleted. */
export function isDeletion(risk: Risk['kind']): boolean {
  return risk === 'name_in_use' || risk === 'has_subscribers'
}
