// Derives what the members must answer from what the clients and the checked hosts did.
import type { History, Registration } from './history.ts'
import type { Fault, Period } from './schedule.ts'
import * as site from './site.ts'

/** A change normally reaches every member within 100 ms. The rest is for a busy test host. */
export const PROPAGATION_MS = 3_000
/** A failed member is noticed after 10 s, and a started one warms up for 15 s. */
const RECOVERY_MS = 20_000
/** Three checks, one second apart, that may each time out. */
const CHECK_MS = 3 * 2_000 + PROPAGATION_MS
/** An instance is certainly live this long after a heartbeat, and unhealthy after 15 s. */
const LEASE_MS = 11_000
/** From "Heartbeats" in docs/services/health-checks.md. */
const CRASH_MS = {
  http: { absent: 15_000, removed: 30_000 },
  grpc: { absent: 0, removed: 60_000 },
} as const
/** From "How long instances stay" in docs/reference/cluster.md. */
const [RECONNECT_MS, MEMBER_TROUBLE_MS] = [320_000, 120_000]

/** From `graceMs` after `start` until `end`, answers must show the address in this state. */
export interface Expectation extends Period {
  readonly service: string
  readonly address: string
  /** An `absent` address may still be listed as unhealthy. A `removed` one may not. */
  readonly state: 'present' | 'absent' | 'removed'
  readonly graceMs: number
  /** Whether the manual lets the grace period wait for the members to recover. */
  readonly isTimeout: boolean
  readonly reason: string
}

/** The periods in which the manual promises less, each with its time for recovery. */
export class Disturbances {
  readonly #history: History
  /** When the cluster as a whole may be late: checks move, clients reconnect, leases wait. */
  readonly #general: readonly Period[]
  /** When several members have faults, so that there may be no majority. */
  readonly #multiple: readonly Period[]
  readonly #isolations = new Map<site.MemberName, readonly Period[]>()

  constructor(history: History) {
    this.#history = history
    const faults = history.faults.filter(
      ({ kind, members }) => members.length > 0 && kind !== 'clock',
    )
    const overlaps = faults.flatMap((first) =>
      faults
        .filter((second) => new Set([...first.members, ...second.members]).size > 1)
        .map((second) => overlapOf(withRecovery(first), withRecovery(second))),
    )
    this.#multiple = [...overlaps, ...history.stalls.map(withRecovery)].filter(isNotEmpty)
    const general = history.faults.flatMap((fault): readonly Period[] => {
      if (fault.members.length === 0 || ['hosts-cut', 'full-disk'].includes(fault.kind)) return []
      // The others carry on while a member is plainly gone.
      const isSteady = ['kill', 'pause', 'freeze', 'clock'].includes(fault.kind)
      return isSteady ? [momentOf(fault.start), momentOf(fault.end)] : [fault]
    })
    const crashes = history.crashes.map(({ time }) => momentOf(time))
    this.#general = [...[...general, ...crashes].map(withRecovery), ...this.#multiple]
    for (const member of site.memberNames(history.schedule.isStandalone)) {
      const own = history.faults.filter((fault) => isolates(fault, member))
      this.#isolations.set(member, [...own.map(withRecovery), ...this.#multiple])
    }
  }

  /** Returns whether the member's copy may be outdated, or its news may not reach the others. */
  isIsolated(member: site.MemberName, time: number): boolean {
    return this.#isolations.get(member)?.some((period) => contains(period, time)) ?? false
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
    // The slow member may be etcd's leader.
    const fatal = faults.filter(({ kind, members }) =>
      schedule.isStandalone ? members.length > 0 : kind === 'starve' || kind === 'slow-disk',
    )
    return endOfCalm([...this.#multiple, ...fatal], start, ms)
  }
}

function endOfCalm(disturbed: readonly Period[], start: number, ms: number): number {
  let from = start
  for (const period of disturbed.toSorted((a, b) => a.start - b.start)) {
    if (period.start < from + ms) from = Math.max(from, period.end)
  }
  return from + ms
}

function isolates(fault: Fault, member: site.MemberName): boolean {
  // A cut between two members affects both.
  if (fault.kind === 'cut' && fault.peers.length === 1 && fault.peers[0] === member) return true
  return ['cut', 'starve', 'slow-disk'].includes(fault.kind) && fault.members.includes(member)
}

/** A paused etcd counts, because a member may be connected to it. */
function stopsServer({ kind, members }: Fault, member: site.MemberName): boolean {
  return ['kill', 'pause', 'freeze'].includes(kind) && members.includes(member)
}

export function expectationsOf(
  history: History,
  disturbances: Disturbances,
): readonly Expectation[] {
  const byAddress = Map.groupBy(history.registrations, (each) => `${each.service} ${each.address}`)
  return [
    ...history.registrations.flatMap((each) => whileLive(each, disturbances)),
    ...[...byAddress.values()].flatMap((all) => whileDead(all, disturbances)),
    ...webExpectations(history.faults),
    ...databaseExpectations(history),
  ]
}

/** An instance is live during each unbroken series of confirmations that all members can know. */
function whileLive(registration: Registration, disturbances: Disturbances): readonly Expectation[] {
  const { service, address, client, confirmations, stop = Infinity } = registration
  const leases: { start: number; end: number }[] = []
  for (const { member, time } of confirmations) {
    if (client !== 'persistent' && disturbances.isIsolated(member, time)) continue
    const [last, end] = [leases.at(-1), Math.min(time + LEASE_MS, stop)]
    if (last !== undefined && time <= last.end) last.end = end
    else leases.push({ start: time, end })
  }
  const reason = `its ${client} client was registered`
  const [state, graceMs] = ['present', PROPAGATION_MS] as const
  return leases.map(({ start, end }) => {
    return { service, address, state, start, end, graceMs, isTimeout: false, reason }
  })
}

/** An address is dead from when all its registrations have run out until the next one begins. */
function whileDead(
  all: readonly Registration[],
  disturbances: Disturbances,
): readonly Expectation[] {
  return (['absent', 'removed'] as const).flatMap((state) =>
    all.flatMap((registration) => {
      const own = afterEnd(registration, state, disturbances)
      if (own === undefined) return []
      const due = own.start + own.graceMs
      const others = all.filter((other) => other !== registration)
      const isOutlasted = others.some((other) => {
        const expectation = afterEnd(other, state, disturbances)
        if (other.start > own.start) return false
        return expectation === undefined || expectation.start + expectation.graceMs > due
      })
      const starts = others.map(({ start }) => start).filter((start) => start > own.start)
      return isOutlasted ? [] : { ...own, end: Math.min(...starts) }
    }),
  )
}

function afterEnd(
  { service, address, client, end, wasExpectedToMove }: Registration,
  state: 'absent' | 'removed',
  disturbances: Disturbances,
): Expectation | undefined {
  if (end === undefined) return undefined
  const common = { service, address, state, start: end.time, end: Infinity }
  const isTroubled = disturbances.isAnyAffected(end.time - MEMBER_TROUBLE_MS, end.time + 1)
  // A connection that a member has lost earlier may hold the instance too.
  const mayLinger = client === 'grpc' && (isTroubled || wasExpectedToMove === true)
  if (client === 'persistent' || (end.member !== undefined && !mayLinger)) {
    const reason = `its ${client} client had deregistered it through ${end.member}`
    return { ...common, graceMs: PROPAGATION_MS, isTimeout: client !== 'persistent', reason }
  }
  const graceMs = (mayLinger ? RECONNECT_MS : CRASH_MS[client][state]) + PROPAGATION_MS
  return { ...common, graceMs, isTimeout: true, reason: `its ${client} client had ended` }
}

/** The regular hosts are returned while they work, and the standby while none of them does. */
function webExpectations(faults: readonly Fault[]): readonly Expectation[] {
  const outages = faults.filter((fault) => 'hosts' in fault)
  const times = [0, ...outages.flatMap(({ start, end }) => [start, end])].sort((a, b) => a - b)
  const downAt = (time: number): readonly string[] =>
    outages.flatMap((fault) => (fault.start <= time && time < fault.end ? fault.hosts : []))
  return [...site.WEB_HOSTS, site.STANDBY].flatMap((address) => {
    const isWanted = (time: number): boolean =>
      address === site.STANDBY
        ? site.WEB_HOSTS.every((host) => downAt(time).includes(host))
        : !downAt(time).includes(address)
    const changes = times.filter(
      (time, i) => i === 0 || isWanted(time) !== isWanted(times[i - 1] ?? 0),
    )
    return changes.flatMap((start, i) => {
      const state = isWanted(start) ? 'present' : 'absent'
      const reason = `the web hosts that were down: ${downAt(start).join(', ') || 'none'}`
      const period = { start, end: changes[i + 1] ?? Infinity }
      const expected = { ...period, address, graceMs: CHECK_MS, isTimeout: false, reason }
      return site.WEB_SERVICES.map((service): Expectation => ({ ...expected, service, state }))
    })
  })
}

function databaseExpectations({ primaries }: History): readonly Expectation[] {
  return primaries.flatMap(({ address: primary, start, end = Infinity }) =>
    site.DATABASE_HOSTS.map((address): Expectation => {
      const state = address === primary ? 'present' : 'absent'
      const reason = `${primary} was the primary`
      const service = site.DATABASE_SERVICE
      return { service, address, state, start, end, graceMs: CHECK_MS, isTimeout: false, reason }
    }),
  )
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
