// Derives from the faults of a run when the manual promises less.
import type { History } from './history.ts'
import { HALF_ALIVE, UNFIT_MS, type Fault, type FaultKind, type Period } from './schedule.ts'
import * as site from './site.ts'
import { isFatal, SYSTEM_CALLS, type Work } from './system-calls.ts'

/** A change normally reaches every member within 100 ms. The rest is for a busy test host. */
export const PROPAGATION_MS = 3_000
/** A failed member is noticed after 10 s, and a started one warms up for 15 s. */
const RECOVERY_MS = 20_000
/** The warm-up of a server begins only when it has started and loaded its data. */
const RETURN_MS = RECOVERY_MS + 10_000
/** Cairn probes a failed upstream server every 30 s, and refreshes its problems every 10 s. */
const PROBLEM_MS = 40_000
/** A job that kept failing stays listed for a minute, which is this much longer. */
const FAILING_JOB_MS = 30_000
/** An unfit member takes its services back this long after its last fault. */
const FIT_MS = 60_000

/** Faults that keep a member from checking hosts, for which the other members make up. */
const BLINDING = new Set<FaultKind>([
  'hosts-cut',
  'hosts-reject',
  'hosts-no-route',
  'resolver-down',
])
/** Faults that may keep a running server from opening connections or files. */
const SHORTAGES = new Set<FaultKind>(['no-descriptors', 'no-ports', 'call'])
const RESTARTS = new Set<FaultKind>(['kill', 'restart-all', 'replace', 'rescue'])

/** Returns the periods in which a problem may be listed. */
export function unsettledPeriods({
  faults,
  stalls,
  crashes,
  schedule,
}: History): readonly Period[] {
  const checksMs = RECOVERY_MS + site.threeChecksMs(schedule.site, 'web')
  const settlingMs = Math.max(PROBLEM_MS, checksMs) + PROPAGATION_MS
  const shortages = faults.filter(({ kind }) => SHORTAGES.has(kind))
  const jobs = shortages.map(({ start, end }) => ({ start, end: end + FAILING_JOB_MS }))
  return [
    momentOf(0),
    ...faults,
    ...jobs,
    ...faults.filter(({ kind }) => HALF_ALIVE.has(kind)).map(returnOf),
    ...stalls,
    ...crashes.map(({ time }) => momentOf(time)),
  ].map(({ start, end }) => ({ start, end: end + settlingMs }))
}

/** The periods in which the manual promises less, each with its time for recovery. */
export class Disturbances {
  readonly #history: History
  /** Includes the harmless calls, which `#history` lacks, but which a start may need. */
  readonly #allFaults: readonly Fault[]
  readonly #unsettled: readonly Period[]
  /** When the cluster as a whole may be late: checks move, clients reconnect, leases wait. */
  readonly #general: readonly Period[]
  /** When several members have faults, so that there may be no majority. */
  readonly #multiple: readonly Period[]
  /** When no member may be able to check the hosts. */
  readonly #blind: readonly Period[]
  readonly #isolations = new Map<site.MemberName, readonly Period[]>()
  /** Those isolations in which the member still reports its clients to its peers. */
  readonly #halfAlive = new Set<Period>()

  constructor(recorded: History) {
    const history = { ...recorded, faults: recorded.faults.filter((each) => !isHarmless(each)) }
    this.#unsettled = unsettledPeriods(recorded)
    this.#allFaults = recorded.faults
    this.#history = history
    const drawn = history.schedule.site
    const faults = history.faults.filter(
      ({ kind, members }) => members.length > 0 && kind !== 'clock' && kind !== 'upstream-no-route',
    )
    const overlaps = faults.flatMap((first) =>
      faults
        .filter((second) => new Set([...first.members, ...second.members]).size > 1)
        .map((second) => overlapOf(withRecovery(first), withRecovery(second))),
    )
    this.#multiple = [...overlaps, ...history.stalls.map(withRecovery)].filter(isNotEmpty)
    const general = history.faults.flatMap((fault): readonly Period[] => {
      if (fault.members.length === 0 || BLINDING.has(fault.kind)) return []
      if (fault.kind === 'full-disk' || fault.kind === 'upstream-no-route') return []
      if (HALF_ALIVE.has(fault.kind))
        return [{ start: fault.start, end: fault.start + UNFIT_MS - RECOVERY_MS }, returnOf(fault)]
      // The others carry on while a member is plainly gone.
      const isSteady = ['kill', 'pause', 'freeze', 'clock'].includes(fault.kind)
      return isSteady ? [momentOf(fault.start), momentOf(fault.end)] : [fault]
    })
    const crashes = history.crashes.map(({ time }) => momentOf(time))
    this.#general = [...[...general, ...crashes].map(withRecovery), ...this.#multiple]
    const blinding = faults.filter(
      ({ kind }) => BLINDING.has(kind) || SHORTAGES.has(kind) || kind === 'starve',
    )
    this.#blind = [...this.#multiple, ...(drawn.layout === 'one' ? blinding : [])]
    for (const member of site.serversOf(drawn)) {
      const own = history.faults.filter((fault) => isolates(fault, member, drawn))
      const periods = own.map((fault) => {
        const period = withRecovery(fault)
        if (HALF_ALIVE.has(fault.kind)) this.#halfAlive.add(period)
        return period
      })
      this.#isolations.set(member, [...periods, ...this.#multiple])
    }
  }

  /** Returns whether the member's copy may be outdated, or its news may not reach the others. */
  isIsolated(member: site.MemberName, time: number): boolean {
    return this.#isolations.get(member)?.some((period) => contains(period, time)) ?? false
  }

  /** Returns whether the member may be isolated, but only by faults that let its reports pass. */
  isOnlyHalfAlive(member: site.MemberName, time: number): boolean {
    const causes = this.#isolations.get(member)?.filter((period) => contains(period, time)) ?? []
    return causes.every((period) => this.#halfAlive.has(period))
  }

  /** Returns whether every member may have been unable to check within `ms` before `time`. */
  wasBlind(time: number, ms: number): boolean {
    return this.#blind.some(({ start, end }) => start <= time && time <= end + ms)
  }

  /** Returns whether the member is stopped, or has only just returned. */
  isAway(member: site.MemberName, time: number): boolean {
    return this.#history.faults.some(
      (fault) => stopsServer(fault, member) && contains(withRecovery(fault), time),
    )
  }

  /** Returns whether the member may have left a peer's query unanswered during the period. */
  isUnreachable(member: site.MemberName, period: Period): boolean {
    const stops = this.#history.faults.filter((fault) => stopsServer(fault, member))
    const absences = [...stops, ...(this.#isolations.get(member) ?? [])]
    return absences.some((absence) => isNotEmpty(overlapOf(absence, period)))
  }

  /** Returns the ends of the cuts that isolate the member at `time`. */
  healingsOf(member: site.MemberName, time: number): readonly number[] {
    const { faults, schedule } = this.#history
    const cuts = faults.filter((each) => 'peers' in each && isolates(each, member, schedule.site))
    return cuts.filter((cut) => contains(cut, time)).map(({ end }) => end)
  }

  /**
   * Returns when a standalone server next stands still, or Infinity. Its gRPC clients then close
   * their connections, and only a cluster keeps the instances of such clients healthy.
   */
  nextLonePause(time: number): number {
    const { faults, schedule } = this.#history
    if (schedule.site.layout !== 'one') return Infinity
    const pauses = faults.filter(
      ({ kind, end }) => (kind === 'pause' || kind === 'freeze') && end > time,
    )
    return Math.min(...pauses.map(({ start }) => start))
  }

  /** Returns the stalls of a member that a client may have waited for during the period. */
  stallsDuring(period: Period): readonly (Fault & { readonly kind: 'stalls' })[] {
    const stalls = this.#history.faults.filter((fault) => fault.kind === 'stalls')
    return stalls.filter((fault) => isNotEmpty(overlapOf(withRecovery(fault), period)))
  }

  /** Returns whether a member's server was paused during the period, while its host ran. */
  hasHungMember(period: Period): boolean {
    if (this.#history.schedule.site.layout === 'one') return false
    return this.#history.faults.some(
      (fault) =>
        fault.kind === 'pause' &&
        fault.members.some((member) => stopsServer(fault, member)) &&
        isNotEmpty(overlapOf(fault, period)),
    )
  }

  /** Returns whether every fault and stall is so long ago that no problem may remain. */
  isSettled(time: number): boolean {
    return !this.#unsettled.some((period) => contains(period, time))
  }

  /** Returns whether a member may still be listed as unfit, which outlasts other problems. */
  mayBeUnfit(time: number): boolean {
    return this.#unsettled.some(({ start, end }) => contains({ start, end: end + FIT_MS }, time))
  }

  /** Returns whether a question may get no answer. `subject` is that of an `Answer`, or `http`. */
  mayFail(member: site.MemberName, subject: string, asked: Period): boolean {
    const { faults, stalls, crashes } = this.#history
    const meets = ({ start, end }: Period): boolean => start <= asked.end && asked.start <= end
    if (subject === site.FLOATING_ADDRESS) return this.#general.some(meets)
    const restarts = crashes
      .filter((each) => each.member === member)
      .map(({ time }) => momentOf(time))
    if ([momentOf(0), ...stalls, ...restarts].map(withRecovery).some(meets)) return true
    const work = workOf(subject)
    // Such an answer may need a majority, or complete data.
    if (work === undefined && this.#general.some(meets)) return true
    const own = faults.filter(({ members }) => members.length === 0 || members.includes(member))
    const recent = own.filter(({ start, end }) => meets({ start, end: end + PROPAGATION_MS }))
    const lost = new Set(recent.flatMap((fault) => ('servers' in fault ? fault.servers : [])))
    return (
      site.UPSTREAMS[subject]?.every((server) => lost.has(server)) === true ||
      recent.some((fault) => work !== undefined && workNeeding(fault).includes(work)) ||
      own.some((fault) => maySilence(fault) && meets({ ...fault, end: fault.end + RETURN_MS }))
    )
  }

  /** Returns whether the server may end: by the rule for the store, or because it cannot start. */
  mayCrash(member: site.MemberName, time: number): boolean {
    const own = this.#allFaults.filter(({ members }) => members.includes(member))
    return own.some((fault) => {
      if (time < fault.start || time > fault.end + PROPAGATION_MS) return false
      if (fault.kind === 'call' && isFatal(fault)) return true
      const starts = own.filter(({ kind }) => RESTARTS.has(kind)).map(withRecovery)
      const mayFailStart = SHORTAGES.has(fault.kind) || fault.kind === 'full-disk'
      return mayFailStart && starts.some((each) => isNotEmpty(overlapOf(each, fault)))
    })
  }

  /** Returns whether any member had a fault between the two times, or was recovering from one. */
  isAnyAffected(start: number, end: number): boolean {
    const faults = this.#history.faults.filter(({ members }) => members.length > 0)
    const periods = [...faults.map(withRecovery), ...this.#general]
    return periods.some((period) => isNotEmpty(overlapOf(period, { start, end })))
  }

  /** Returns the end of the first undisturbed period of `ms` from `start` on. */
  deadline(member: site.MemberName, start: number, ms: number): number {
    const absences = this.#history.faults.filter((fault) => stopsServer(fault, member))
    return endOfCalm([...this.#general, ...absences], start, ms)
  }

  /** Returns the end of the first period of `ms` from `start` on in which writes must work. */
  writeDeadline(start: number, ms: number): number {
    const { faults, schedule } = this.#history
    // The slow or badly connected member may be etcd's leader.
    const fatal = faults.filter(({ kind, members }) =>
      schedule.site.layout === 'one'
        ? members.length > 0
        : ['starve', 'slow-disk', 'mtu', 'loss'].includes(kind),
    )
    return endOfCalm([...this.#multiple, ...fatal], start, ms)
  }
}

function isHarmless(fault: Fault): boolean {
  return fault.kind === 'call' && SYSTEM_CALLS[fault.call]?.isHarmless === true
}

function endOfCalm(disturbed: readonly Period[], start: number, ms: number): number {
  let from = start
  for (const period of disturbed.toSorted((a, b) => a.start - b.start)) {
    if (period.start < from + ms) from = Math.max(from, period.end)
  }
  return from + ms
}

function isolates(fault: Fault, member: site.MemberName, drawn: site.Site): boolean {
  // The member may remain etcd's leader, whose changes then reach any follower late.
  if (fault.kind === 'mtu' || fault.kind === 'loss') return true
  if ('peers' in fault) {
    // A cut between some members affects both ends.
    const isPartial = fault.peers.length < site.membersOf(drawn).length - 1
    return fault.members.includes(member) || (isPartial && fault.peers.includes(member))
  }
  const isSlow = fault.kind === 'starve' || fault.kind === 'slow-disk' || HALF_ALIVE.has(fault.kind)
  return (isSlow || SHORTAGES.has(fault.kind)) && fault.members.includes(member)
}

/** Returns the work behind an answer, or undefined unless a member can give that answer alone. */
function workOf(subject: string): Work | undefined {
  if (subject === 'http') return subject
  if (subject in site.UPSTREAMS) return 'forwarding'
  return site.WEB_SERVICES.includes(subject) ? 'dns' : undefined
}

/** Returns the work that needs the resource or call that the fault takes away. */
function workNeeding(fault: Fault): readonly Work[] {
  if (fault.kind === 'call') return SYSTEM_CALLS[fault.call]?.neededBy ?? []
  if (fault.kind === 'no-descriptors') return ['forwarding', 'http']
  return fault.kind === 'no-ports' ? ['forwarding'] : []
}

function maySilence({ kind }: Fault): boolean {
  return (
    RESTARTS.has(kind) ||
    ['pause', 'freeze', 'starve', 'stalls', 'slow-disk', 'full-disk'].includes(kind)
  )
}

/** A paused etcd counts, because a member may be connected to it. */
function stopsServer({ kind, members }: Fault, member: site.MemberName): boolean {
  return ['kill', 'pause', 'freeze'].includes(kind) && members.includes(member)
}

/** Returns the time from the end of a half-alive member's fault until it owns services again. */
function returnOf({ end }: Period): Period {
  return { start: end, end: end + FIT_MS }
}

function withRecovery({ start, end }: Period): Period {
  return { start, end: end + RECOVERY_MS }
}

function momentOf(time: number): Period {
  return { start: time, end: time }
}

function overlapOf(a: Period, b: Period): Period {
  return { start: Math.max(a.start, b.start), end: Math.min(a.end, b.end) }
}

function isNotEmpty({ start, end }: Period): boolean {
  return start < end
}

function contains({ start, end }: Period, time: number): boolean {
  return start <= time && time <= end
}
