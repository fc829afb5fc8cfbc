/**
 * The rule of the guard:
 *
 *   A change that would break a name that works is refused, unless its arguments ask for exactly
 *   that.
 *
 * So every risk refuses, apart from the exceptions in the table below, which only warn. A guard
 * that refused ordinary work would be switched off everywhere. `risk-facts.ts` finds the facts that
 * the table needs, and the manual's table in `docs/reference/cli.md` lists the same exceptions.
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
  /** True if the name gives its clients an answer now. */
  readonly works: boolean
  /** True if the name has an address after the change, or is no host name and so needs none. */
  readonly isAnsweredAfter: boolean
  /** True if the name leads to a service whose only instance the change takes out of service. */
  readonly losesOnlyInstance: boolean
  /** True if the name leads to a service whose primary the change takes out of service. */
  readonly losesPrimary: boolean
  /** True if the name leads to a service that loses only instances with a share of 0%. */
  readonly losesZeroShare: boolean
  /** True if the name leads to a service that begins to route by role, with a check for that. */
  readonly awaitsRoles: boolean
  /** True for a PTR record that goes together with the address that it stands for. */
  readonly isPtrOfRemovedAddress: boolean
}

export type Exception =
  | 'way_out'
  | 'named_deletion'
  | 'override'
  | 'only_instance'
  | 'switchover'
  | 'no_release'
  | 'retirement'
  | 'ended_canary'
  | 'unknown_role'
  | 'unknown_filter'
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
  // There is no other way to maintain it.
  ['only_instance', (_risk, _change, facts) => facts.losesOnlyInstance],
  // A planned switchover begins that way.
  ['switchover', (_, change, facts) => change === 'drain_instance' && facts.losesPrimary],
  // The instances that take over have been serving, and their host's maintenance must be possible.
  [
    'no_release',
    (risk, change) =>
      risk === 'check_target_shared' && (change === 'drain_instance' || change === 'drain_host'),
  ],
  // That is the orderly way to retire an address.
  ['retirement', (risk, _, facts) => isDeletion(risk) && facts.isPtrOfRemovedAddress],
  // A promotion or a rollback ends that way.
  ['ended_canary', (risk, _, facts) => risk === 'no_healthy_instance' && facts.losesZeroShare],
  // Cairn learns the roles only with the first checks after the change.
  ['unknown_role', (risk, _, facts) => risk === 'no_healthy_instance' && facts.awaitsRoles],
  // Cairn cannot see whether a subscriber filters by cluster, and most do not.
  ['unknown_filter', (risk) => risk === 'cluster_excluded'],
  // Nothing gets worse. That includes pruning a service whose instances are all drained.
  // Writes to a replica are worse than a database's name without an answer, though.
  ['not_working', (risk, _change, facts) => !facts.works && risk !== 'writes_to_replica'],
]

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
