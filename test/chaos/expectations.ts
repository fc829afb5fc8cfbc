// Derives what the members must answer from what the clients and the checked hosts did.
import { PROPAGATION_MS, type Disturbances } from './disturbances.ts'
import type { Drain, History, Registration } from './history.ts'
import type { Fault, Period } from './schedule.ts'
import * as site from './site.ts'

/** An instance is certainly live this long after a heartbeat, and unhealthy after 15 s. */
const LEASE_MS = 11_000
/** From "Heartbeats" in docs/reference/nacos-clients.md. */
const CRASH_MS = {
  http: { absent: 15_000, removed: 30_000 },
  grpc: { absent: 0, removed: 60_000 },
} as const
/** From "How long instances stay" in docs/reference/cluster.md. */
const RECONNECT_MS = 320_000
const MEMBER_TROUBLE_MS = 120_000
/** From "A slow server" in docs/reference/health-checks.md. */
const HUNG_MEMBER_MS = 55_000
/** Such stalls count as overload. The limits allow for the timers of a busy test host. */
const OVERLOAD = { stallMs: 2_300, calmMs: 5_300 }

/** From `graceMs` after `start` until `end`, answers must show the address in this state. */
export interface Expectation extends Period {
  readonly service: string
  readonly address: string
  /** An `absent` address may still be listed as unhealthy. A `removed` one may not. */
  readonly state: 'present' | 'absent' | 'removed'
  readonly graceMs: number
  /** Whether the manual lets the grace period wait for the members to recover. */
  readonly isTimeout: boolean
  /** Whether only a check can tell the members about the state. */
  readonly needsCheck?: boolean
  readonly reason: string
}

export function expectationsOf(
  history: History,
  disturbances: Disturbances,
): readonly Expectation[] {
  const byAddress = Map.groupBy(history.registrations, (each) => `${each.service} ${each.address}`)
  return [
    ...[...byAddress.values()].flatMap((all) =>
      all.flatMap((each) => whileLive(each, all, disturbances)),
    ),
    ...[...byAddress.values()].flatMap((all) => whileDead(all, disturbances)),
    ...site.WEB_SERVICES.flatMap((service) => webExpectations(history, service)),
    ...history.drains.map(whileDrained),
    ...databaseExpectations(history),
  ]
}

/** An instance is live during each unbroken series of confirmations that all members can know. */
function whileLive(
  registration: Registration,
  holders: readonly Registration[],
  disturbances: Disturbances,
): readonly Expectation[] {
  const { service, address, client, confirmations, stop = Infinity } = registration
  const leases: { start: number; end: number }[] = []
  for (const { member, time } of confirmations) {
    const last = leases.at(-1)
    // A half-alive member may report a registration late, but must keep a known instance alive.
    const isReported = last && time <= last.end && disturbances.isOnlyHalfAlive(member, time)
    if (client !== 'persistent' && disturbances.isIsolated(member, time) && !isReported) continue
    // Only its own member knows a waiting registration over gRPC (docs/reference/cluster.md).
    const departures = (client === 'grpc' ? holders : []).flatMap(({ stop: start, end }) => {
      const leftAt = (end?.time ?? Infinity) + PROPAGATION_MS
      if (start === undefined || leftAt < time) return []
      return disturbances.isUnreachable(member, { start, end: leftAt }) ? start : []
    })
    if (client === 'grpc') {
      // A departure on a member that is cut off reaches the others when the cut heals.
      const delayed = holders
        .flatMap(({ end }) => (end?.member ? disturbances.healingsOf(end.member, end.time) : []))
        .filter((healedAt) => time <= healedAt + PROPAGATION_MS)
      departures.push(...delayed, disturbances.nextLonePause(time))
    }
    const end = Math.min(time + LEASE_MS, stop, ...departures)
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
      // After a handover, other members may count a crashed HTTP client's silence anew.
      const isRecounted =
        state === 'removed' &&
        registration.client === 'http' &&
        registration.end?.member === undefined
      const handovers = isRecounted ? others.map(({ end }) => end?.time ?? Infinity) : []
      const start = Math.max(own.start, ...handovers.filter((time) => time < due))
      return isOutlasted ? [] : { ...own, start, end: Math.min(...starts) }
    }),
  )
}

function afterEnd(
  { service, address, client, end, wasExpectedToMove, lastAsked }: Registration,
  state: 'absent' | 'removed',
  disturbances: Disturbances,
): Expectation | undefined {
  if (end === undefined) return undefined
  const stalls = disturbances.stallsDuring({
    start: end.time,
    end: end.time + CRASH_MS.http.removed,
  })
  const own = stalls.filter(({ members }) =>
    members.some((name) => name === (end.member ?? lastAsked)),
  )
  const start = Math.max(end.time, ...own.map((fault) => heardAt(fault, end)))
  const common = { service, address, state, start, end: Infinity }
  const isTroubled = disturbances.isAnyAffected(end.time - MEMBER_TROUBLE_MS, end.time + 1)
  // A connection that a member has lost earlier may hold the instance too.
  const mayLinger = client === 'grpc' && (isTroubled || wasExpectedToMove === true)
  if (client === 'persistent' || (end.member !== undefined && !mayLinger)) {
    const reason = `its ${client} client had deregistered it through ${end.member}`
    return { ...common, graceMs: PROPAGATION_MS, isTimeout: client !== 'persistent', reason }
  }
  const graceMs = (mayLinger ? RECONNECT_MS : CRASH_MS[client][state]) + PROPAGATION_MS
  const mayWait =
    client === 'http' &&
    (stalls.length > 0 || disturbances.hasHungMember({ start: end.time, end: end.time + graceMs }))
  return {
    ...common,
    graceMs: graceMs + (mayWait ? HUNG_MEMBER_MS : 0),
    isTimeout: true,
    reason: `its ${client} client had ended`,
  }
}

/**
 * Returns the time from which the usual bound holds for a client that ended on a stalling member.
 * That member reports a deregistration after its next stall, and counts only its calm as silence.
 */
function heardAt(
  { stallMs, calmMs, end: healedAt }: Fault & { readonly kind: 'stalls' },
  { time, member }: NonNullable<Registration['end']>,
): number {
  const isOverloaded = stallMs >= OVERLOAD.stallMs && calmMs < OVERLOAD.calmMs
  const timeoutStalls = isOverloaded ? Infinity : Math.ceil(CRASH_MS.http.removed / calmMs)
  const stalls = member === undefined ? timeoutStalls + 1 : 1
  return Math.min(time + stalls * stallMs, healedAt + stallMs)
}

/** The regular hosts are returned while they work, and the standby while none of them does. */
function webExpectations(history: History, service: string): readonly Expectation[] {
  const graceMs = site.threeChecksMs(history.schedule.site, 'web') + PROPAGATION_MS
  const outages = history.faults.filter((fault) => 'hosts' in fault)
  const drains = history.drains.filter((drain) => drain.service === service)
  const times = [0, ...[...outages, ...drains].flatMap(({ start, end }) => [start, end])]
  times.sort((a, b) => a - b)
  const downAt = (time: number): readonly string[] =>
    activeAt(outages, time).flatMap(({ hosts }) => hosts)
  /** Returns undefined while a drain decides. */
  const stateAt = (address: string, time: number): Expectation['state'] | undefined => {
    if (address === site.STANDBY) {
      const states = new Set(site.WEB_HOSTS.map((host) => stateAt(host, time)))
      if (states.has('present')) return 'absent'
      return states.has(undefined) ? undefined : 'present'
    }
    if (activeAt(drains, time).some((drain) => drain.address === address)) return undefined
    return downAt(time).includes(address) ? 'absent' : 'present'
  }
  return [...site.WEB_HOSTS, site.STANDBY].flatMap((address) => {
    // One host may fall before another rises, so every change restarts the standby's grace period.
    const changes = times.filter((time, i) => {
      if (i === 0 || address === site.STANDBY) return true
      return stateAt(address, time) !== stateAt(address, times[i - 1] ?? 0)
    })
    return changes.flatMap((start, i) => {
      const state = stateAt(address, start)
      const end = changes[i + 1] ?? Infinity
      const reason = `the web hosts that were down: ${downAt(start).join(', ') || 'none'}`
      if (state === undefined) return []
      return {
        service,
        address,
        state,
        start,
        end,
        graceMs,
        isTimeout: false,
        needsCheck: true,
        reason,
      }
    })
  })
}

function activeAt<T extends Period>(periods: readonly T[], time: number): readonly T[] {
  return periods.filter(({ start, end }) => start <= time && time < end)
}

function whileDrained({ service, address, certain }: Drain): Expectation {
  const rule = { graceMs: PROPAGATION_MS, isTimeout: false, reason: 'it was drained' }
  return { service, address, state: 'absent', ...certain, ...rule }
}

function databaseExpectations({ primaries, schedule }: History): readonly Expectation[] {
  const graceMs = site.threeChecksMs(schedule.site, 'database') + PROPAGATION_MS
  return primaries.flatMap(({ address: primary, start, end = Infinity }) =>
    site.DATABASE_HOSTS.map((address): Expectation => {
      const state = address === primary ? 'present' : 'absent'
      const reason = `${primary} was the primary`
      const service = site.DATABASE_SERVICE
      return {
        service,
        address,
        state,
        start,
        end,
        graceMs,
        isTimeout: false,
        needsCheck: true,
        reason,
      }
    }),
  )
}
