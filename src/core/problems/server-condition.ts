/**
 * Decides what follows from a server's own state. `/readyz`, the problems, the floating address and
 * the moving of clients all read this one result.
 */
import type { ServerFacts } from './facts.ts'
import { floatingPriority } from './floating-address.ts'
import { serverFault, type ServerFault } from './server-faults.ts'

export type ServerPhase = 'starting' | 'serving' | 'stopping'

export interface KnownMember extends Pick<ServerFacts, 'name' | 'state'> {
  readonly address: string
  readonly lastSeenAt: number
}

export interface ConditionFacts {
  readonly phase: ServerPhase
  readonly dataDir: string
  readonly isDnsStalled: boolean
  /** Why the server's queries to its own listeners fail, if they do. */
  readonly dnsFailure: string | undefined
  /** True if this member lastingly cannot forward, while another member can. */
  readonly forwardsWorse: boolean
  readonly isLoading: boolean
  readonly isCatchingUp: boolean
  readonly isOutdated: boolean
  readonly hasMajority: boolean
  /** True if the member is `partial` or `unfit`, or has just begun to hear no majority. */
  readonly mayMissChanges: boolean
  readonly canWrite: boolean
  /** The error that registrations get while the DNS table is full. */
  readonly tableError: string | undefined
  /** The database files whose last write failed for lack of space. */
  readonly fullFiles: readonly string[]
  /** `records` counts the records that are served, and `errors` the errors in the file. */
  readonly zones: readonly {
    readonly zone: string
    readonly records: number
    readonly errors: number
  }[]
  readonly isOpenToNetwork: boolean
  /** All servers of the cluster, including this one. */
  readonly members: readonly KnownMember[]
  /** The other members that are not outdated. */
  readonly currentPeers: readonly string[]
}

/** A row of the overview's released field `needs`. New problems belong in `assessCluster`. */
export interface ServerProblem {
  readonly code: 'no_majority' | 'member_silent' | 'broken_zone' | 'disk_full' | 'open'
  /** The affected member, zone or file. Undefined if the whole server is affected. */
  readonly name?: string
  /** The name of an unreachable member, whose address is in `name`. */
  readonly member?: string
  /**
   * Number of affected items, such as unreachable members. The field `of` holds the total number of
   * such items.
   */
  readonly count: number
  readonly of: number
  /** Wall-clock time at which the problem began, if known. */
  readonly since?: number
}

export interface ServerCondition {
  /** Why the server is not ready, in the words of `/readyz`. Empty if the server is ready. */
  readonly reasons: readonly string[]
  /** Each of the `reasons` comes with the fault that explains it. */
  readonly faults: readonly ServerFault[]
  readonly needs: readonly ServerProblem[]
  readonly isOutdated: boolean
  /** True if another server may have newer data. DNS answers then have the mark "Stale Answer". */
  readonly isStale: boolean
  /** True if a known problem makes the server refuse requests. */
  readonly explainsRefusals: boolean
  /** True if the server may be given the clients of others. */
  readonly takesClients: boolean
  readonly floatingPriority: number
  /**
   * Where the clients of a stopping or outdated server should go. Empty if no member is better off.
   */
  readonly clientTargets: readonly string[]
  /** The addresses that clients should try, because those members may be a majority elsewhere. */
  readonly lostMajority: readonly string[]
}

const STALLED = 'a DNS thread is not responding'
const LOADING = 'the saved instances are being loaded'
const CATCHING_UP = 'this member is loading data from the cluster'
const OUTDATED = 'this member cannot follow the cluster until its disk has space'

export function assessCondition(facts: ConditionFacts): ServerCondition {
  const { phase, isOutdated, members, currentPeers } = facts
  const { reasons, faults } = assessReadiness(facts)
  const isStopping = phase === 'stopping'
  const lost = members.filter(({ state }) => state === 'DOWN')
  const fit = members.filter(({ name, state }) => state === 'UP' && currentPeers.includes(name))
  // A loading member has not heard its peers yet. In an even split, neither side is better.
  const isOutnumbered = !facts.isCatchingUp && 2 * lost.length > members.length
  const needs = [...listNeeds(facts, lost)]
  return {
    reasons,
    faults: [...faults, ...findZoneFileFaults(facts.zones)],
    needs,
    isOutdated,
    isStale: isStale(facts),
    explainsRefusals: reasons.length + facts.fullFiles.length > 0 || !facts.canWrite,
    takesClients: phase === 'serving' && !isOutdated,
    floatingPriority: floatingPriority({
      isStopping,
      answersDns: facts.dnsFailure === undefined,
      isReady: reasons.length === 0,
      hasMajority: facts.hasMajority,
      reachesEtcd: facts.canWrite,
      forwardsWorse: facts.forwardsWorse,
    }),
    clientTargets: isStopping || isOutdated ? fit.map(({ address }) => address) : [],
    lostMajority: isOutnumbered ? lost.map(({ address }) => address) : [],
  }
}

/** Follows a change on its way: from the peers or from etcd, into the registry, and into DNS. */
function isStale(facts: ConditionFacts): boolean {
  const missesPeers = !facts.hasMajority || facts.isCatchingUp || facts.mayMissChanges
  const missesStore = !facts.canWrite || facts.isOutdated
  return missesPeers || missesStore || facts.tableError !== undefined
}

function assessReadiness(facts: ConditionFacts): Pick<ServerCondition, 'reasons' | 'faults'> {
  const { phase, tableError, dnsFailure } = facts
  const reasons: string[] = []
  const faults = new Map<string, ServerFault>()
  const add = (reason: string, fault = serverFault('not_ready', '', reason)): void => {
    reasons.push(reason)
    faults.getOrInsert(fault.code, fault)
  }
  // A firewall rule on all members could cause this, so it leaves the server ready.
  if (dnsFailure !== undefined)
    faults.set('dns_failing', serverFault('dns_failing', '', dnsFailure))
  if (phase !== 'serving')
    add('the server is starting or stopping', serverFault('not_ready', '', `it is ${phase}`))
  if (facts.isDnsStalled)
    add(STALLED, phase === 'serving' ? serverFault('dns_failing', '', STALLED) : undefined)
  if (facts.isLoading) add(LOADING)
  if (facts.isCatchingUp) add(CATCHING_UP)
  if (facts.isOutdated) add(OUTDATED, serverFault('member_outdated', facts.dataDir))
  if (tableError !== undefined) add(tableError, serverFault('registry_full', 'dns.table_bytes'))
  // The list of members shows a start, which becomes the problem `member_starting`.
  if (phase === 'starting') faults.delete('not_ready')
  return { reasons, faults: [...faults.values()] }
}

/** An unserved zone has both faults, because alerts on `zone_broken` must cover it too. */
function* findZoneFileFaults(zones: ConditionFacts['zones']): Iterable<ServerFault> {
  for (const { zone, records } of zones.filter(({ errors }) => errors > 0)) {
    // A file that defines no zone of its own is listed under its file name, without a final dot.
    if (records === 0 && zone.endsWith('.')) yield serverFault('zone_unserved', zone)
    yield serverFault('zone_broken', zone)
  }
}

/** Lists the most severe rows first. */
function* listNeeds(facts: ConditionFacts, lost: readonly KnownMember[]): Iterable<ServerProblem> {
  const of = facts.members.length
  if (!facts.canWrite) yield { code: 'no_majority', count: lost.length, of }
  for (const name of facts.fullFiles) yield { code: 'disk_full', name, count: 1, of: 1 }
  for (const { address: name, name: member, lastSeenAt: since } of lost)
    yield { code: 'member_silent', name, member, count: 1, of, since }
  for (const { zone, errors } of facts.zones)
    if (errors > 0) yield { code: 'broken_zone', name: zone, count: errors, of: errors }
  if (facts.isOpenToNetwork) yield { code: 'open', count: 1, of: 1 }
}
