// Draws the faults of a run from its seed.
import { SimRandom } from '../sim/random.ts'
import type { Program } from '../support/members.ts'
import { membersOf, OLD_MEMBER, serversOf, threeChecksMs, UPSTREAMS, uses } from './site.ts'
import { WEB_HOSTS, WITNESS, type MemberName, type Site } from './site.ts'
import { CALL_FAILURES, isFatal, SYSTEM_CALLS, type CallFailure } from './system-calls.ts'

/** Times are ms from the start of the workloads. */
export interface Period {
  readonly start: number
  readonly end: number
}

/** Which packets a cut drops: those that its member receives, those that it sends, or both. */
type Direction = 'in' | 'out' | 'both'
type Rejection = 'reject' | 'reset'
type Route = 'blackhole' | 'unreachable' | 'prohibit'
type Outage = 'silent' | 'refusing'

/** The README describes each kind. */
type FaultDetails =
  | { readonly kind: 'kill' | 'pause'; readonly programs: readonly Program[] }
  | { readonly kind: 'cut'; readonly peers: readonly MemberName[]; readonly direction: Direction }
  | { readonly kind: 'mtu' | 'loss'; readonly peers: readonly MemberName[] }
  | { readonly kind: 'hosts-cut'; readonly direction: Direction }
  | { readonly kind: 'reject'; readonly peers: readonly MemberName[]; readonly manner: Rejection }
  | { readonly kind: 'hosts-reject'; readonly manner: Rejection }
  | { readonly kind: 'hosts-no-route'; readonly route: Route }
  | { readonly kind: 'resolver-down'; readonly manner: Outage }
  | { readonly kind: 'upstream-down'; readonly servers: readonly string[]; readonly manner: Outage }
  | {
      readonly kind: 'upstream-no-route'
      readonly servers: readonly string[]
      readonly route: Route
    }
  | ({ readonly kind: 'call' } & CallFailure)
  | {
      readonly kind: 'hosts-slow' | 'database-slow' | 'dead-domain' | 'no-descriptors' | 'no-ports'
    }
  | { readonly kind: 'hosts-off' | 'hosts-fail' | 'hosts-gone'; readonly hosts: readonly string[] }
  | { readonly kind: 'slow-disk'; readonly syncMs: number }
  | { readonly kind: 'starve'; readonly cpuPercent: number }
  | { readonly kind: 'stalls'; readonly stallMs: number; readonly calmMs: number }
  | { readonly kind: 'no-store' }
  | {
      readonly kind: 'rescue'
      readonly survivor: MemberName
      readonly isOld: boolean
      readonly isEtcdBehind: boolean
    }
  | { readonly kind: 'clock'; readonly stepSeconds: number }
  | { readonly kind: 'freeze' | 'full-disk' | 'replace' | 'split' | 'restart-all' | 'failover' }

/** `members` are those that suffer the fault. A fault of a checked host has none. */
export type Fault = Period & FaultDetails & { readonly members: readonly MemberName[] }
export type FaultKind = Fault['kind']

export interface ScheduleOptions {
  readonly seed: number
  readonly minutes: number
  readonly site: Site
  /** Whether all members are short of CPU time during the whole run. */
  readonly isStarved: boolean
  /** The number of addresses that clients register. */
  readonly clients: number
}

/** Everything that a replay needs. */
export interface Schedule extends ScheduleOptions {
  readonly faults: readonly Fault[]
}

interface KindRule {
  /** The shortest and longest duration. */
  readonly seconds: readonly [number, number]
  readonly needs?: 'cluster' | 'names' | 'forwarding'
}

const KINDS: Readonly<Record<FaultKind, KindRule>> = {
  kill: { seconds: [1, 80] },
  pause: { seconds: [3, 70] },
  freeze: { seconds: [10, 70] },
  cut: { seconds: [5, 70], needs: 'cluster' },
  reject: { seconds: [5, 70], needs: 'cluster' },
  mtu: { seconds: [20, 70], needs: 'cluster' },
  loss: { seconds: [10, 70], needs: 'cluster' },
  split: { seconds: [5, 45], needs: 'cluster' },
  'hosts-cut': { seconds: [10, 40], needs: 'cluster' },
  'hosts-reject': { seconds: [10, 40], needs: 'cluster' },
  'hosts-no-route': { seconds: [10, 40], needs: 'cluster' },
  'hosts-off': { seconds: [15, 50] },
  'hosts-fail': { seconds: [5, 40] },
  'hosts-gone': { seconds: [15, 50], needs: 'names' },
  'hosts-slow': { seconds: [5, 20] },
  'resolver-down': { seconds: [20, 50], needs: 'names' },
  'upstream-down': { seconds: [10, 40], needs: 'forwarding' },
  'upstream-no-route': { seconds: [10, 40], needs: 'forwarding' },
  'dead-domain': { seconds: [15, 30], needs: 'forwarding' },
  failover: { seconds: [5, 30] },
  'database-slow': { seconds: [10, 30] },
  'full-disk': { seconds: [30, 70] },
  'slow-disk': { seconds: [10, 40] },
  starve: { seconds: [20, 60] },
  stalls: { seconds: [170, 200], needs: 'cluster' },
  'no-store': { seconds: [170, 200], needs: 'cluster' },
  'no-descriptors': { seconds: [15, 60] },
  'no-ports': { seconds: [15, 60] },
  call: { seconds: [12, 30] },
  clock: { seconds: [5, 40] },
  'restart-all': { seconds: [1, 10], needs: 'cluster' },
  rescue: { seconds: [1, 5], needs: 'cluster' },
  replace: { seconds: [1, 20], needs: 'cluster' },
}
export const FAULT_KINDS: readonly FaultKind[] = Object.keys(KINDS) as FaultKind[]
const HOST_OUTAGES = new Set<FaultKind>(['hosts-off', 'hosts-fail', 'hosts-gone'])
/** Faults under which a member keeps running, but must hand its services over. */
export const HALF_ALIVE: ReadonlySet<FaultKind> = new Set(['stalls', 'no-store'])
/** From "How long a dead instance stays" in docs/reference/health-checks.md. */
export const UNFIT_MS = 90_000
const ABSENCES = new Set<FaultKind>(['kill', 'pause', 'freeze', 'cut'])
const WITNESS_KINDS = new Set<FaultKind>(['kill', 'pause', 'freeze', 'cut', 'reject', 'slow-disk'])
/** Faults of the whole site that the previous release is known to mishandle. */
const UNFIT_FOR_PREVIOUS = new Set<FaultKind>(['rescue'])
const FIRST_FAULT_MS = 15_000
/** A failing call lasts longer than the 10 s between two runs of most background jobs. */
const CALL_MS = 12_000
const CALL_PAUSE_MS = 4_000
const RESTART_MS = 20_000
/** A call that users need fails for longer than the status may stay silent. */
const FELT_CALL_MS = 20_000

/** Returns the kinds of faults that the site can have. */
export function faultKinds(site: Site): readonly FaultKind[] {
  return FAULT_KINDS.filter((kind) => {
    const { needs } = KINDS[kind]
    if (uses(site, 'previous') && UNFIT_FOR_PREVIOUS.has(kind)) return false
    return needs === 'cluster' ? site.layout !== 'one' : needs === undefined || uses(site, needs)
  })
}

/**
 * Draws the kinds of one run, as in swarm testing: one outage of web hosts, one absence of a
 * member, and some others. Kinds that only some sites allow are more likely in those sites.
 */
export function drawKinds(seed: number, site: Site): readonly FaultKind[] {
  const random = new SimRandom(seed).fork('kinds')
  const all = faultKinds(site)
  const rare = all.filter((kind) => (KINDS[kind].needs ?? 'cluster') !== 'cluster')
  const order = [...new Set(shuffle(random, [...all, ...rare]))]
  const others = order.filter((kind) => !HOST_OUTAGES.has(kind)).slice(0, random.between(2, 6))
  const common = [HOST_OUTAGES, ABSENCES].flatMap(
    (set) => order.find((kind) => set.has(kind)) ?? [],
  )
  return [...new Set([...common, ...others])]
}

/**
 * Draws episodes of one to three faults of different kinds, with a calm period after each episode.
 * Every kind occurs once before any kind repeats. In most episodes some web hosts fail as well,
 * because a member that has stopped noticing changes is wrong only after a change.
 */
export function drawSchedule(options: ScheduleOptions, kinds: readonly FaultKind[]): Schedule {
  const { seed, site, minutes } = options
  const random = new SimRandom(seed)
  const members = membersOf(site)
  const end = minutes * 60_000
  const faults: Fault[] = []
  const add = (kind: FaultKind, victim: MemberName, start: number): number => {
    const [least, most] = KINDS[kind].seconds
    const noticeMs = /^(?:hosts|resolver)-/.test(kind) ? threeChecksMs(site, 'web') : 0
    const duration = noticeMs + random.between(least * 1_000, most * 1_000)
    const fitting = members.filter((member) => canSuffer(site, member, kind))
    // Troubles gather on one host.
    const member = random.coin(0.7) && fitting.includes(victim) ? victim : random.pick(fitting)
    const period = { start, end: Math.min(start + duration, end) }
    if (start < end) faults.push({ ...drawFault(random, kind, member, site), ...period })
    return duration
  }
  const outages = kinds.filter((kind) => HOST_OUTAGES.has(kind))
  const others = kinds.filter((kind) => !HOST_OUTAGES.has(kind))
  let [unused, unusedOutages]: [FaultKind[], FaultKind[]] = [[], []]
  let start = FIRST_FAULT_MS
  while (kinds.length > 0 && start < end) {
    if (unused.length === 0) unused = shuffle(random, others)
    if (unusedOutages.length === 0) unusedOutages = shuffle(random, outages)
    const victim = random.pick(members)
    const outage = others.length === 0 || random.coin(0.7) ? unusedOutages.pop() : undefined
    if (outage !== undefined) add(outage, victim, start + random.between(-5_000, 15_000))
    for (const kind of unused.splice(0, random.between(1, 3))) {
      const duration = add(kind, victim, start)
      // Only an outage after the handover shows that the other members check the hosts.
      if (HALF_ALIVE.has(kind) && outages.length > 0)
        add(random.pick(outages), victim, start + UNFIT_MS)
      // The next fault often begins when the last is about to end.
      start += random.coin(0.5) ? random.between(0, duration) : Math.max(0, duration - 2_000)
    }
    start = Math.max(start, ...faults.map((fault) => fault.end)) + random.between(10_000, 40_000)
  }
  if (options.isStarved) faults.unshift({ kind: 'starve', cpuPercent: 20, members, start: 0, end })
  return { ...options, faults }
}

/** Returns a schedule that fails the calls on one server, one after the other. */
export function scheduleCalls(options: ScheduleOptions, calls: readonly CallFailure[]): Schedule {
  const members = serversOf(options.site).slice(-1)
  let next = FIRST_FAULT_MS
  const faults = calls.map(({ call, error }): Fault => {
    const start = next
    const end = next + (SYSTEM_CALLS[call]?.neededBy.length ? FELT_CALL_MS : CALL_MS)
    next = end + (isFatal({ call, error }) ? RESTART_MS : CALL_PAUSE_MS)
    return { kind: 'call', call, error, members, start, end }
  })
  return { ...options, minutes: next / 60_000, faults }
}

/** The previous release is only restarted, because its own faults cannot be fixed any more. */
function canSuffer(site: Site, member: MemberName, kind: FaultKind): boolean {
  if (member === WITNESS) return WITNESS_KINDS.has(kind)
  return member !== OLD_MEMBER || !uses(site, 'previous') || kind === 'kill'
}

function drawFault(
  random: SimRandom,
  kind: FaultKind,
  member: MemberName,
  site: Site,
): FaultDetails & Pick<Fault, 'members'> {
  const members = [member]
  const all = membersOf(site)
  const peers = all.filter((name) => name !== member)
  const rejection = random.pick<Rejection>(['reject', 'reset'])
  const route = random.pick<Route>(['blackhole', 'unreachable', 'prohibit'])
  const outage = random.pick<Outage>(['silent', 'refusing'])
  const servers = shuffle(random, Object.values(UPSTREAMS).flat()).slice(random.between(0, 2))
  const direction = random.pick<Direction>(['in', 'out', 'both'])
  const someOf = <T>(items: readonly T[]): readonly T[] =>
    random.coin(0.6) ? items : shuffle(random, items).slice(0, random.between(1, items.length - 1))
  switch (kind) {
    case 'kill':
    case 'pause':
      if (member === WITNESS) return { kind, members, programs: ['etcd'] }
      return { kind, members, programs: all.length > 1 ? someOf(['server', 'etcd']) : ['server'] }
    case 'cut':
      return { kind, members, direction, peers: someOf(peers) }
    case 'reject':
      return { kind, members, manner: rejection, peers: someOf(peers) }
    case 'mtu':
    case 'loss':
      return { kind, members, peers }
    case 'hosts-reject':
      return { kind, members, manner: rejection }
    case 'hosts-no-route':
      return { kind, members, route }
    case 'resolver-down':
      return { kind, members, manner: outage }
    case 'upstream-down':
      return { kind, members: [], servers, manner: outage }
    case 'upstream-no-route':
      return { kind, members, servers, route }
    case 'call':
      return { kind, members, ...random.pick(CALL_FAILURES) }
    case 'hosts-cut':
      return { kind, members, direction }
    case 'hosts-off':
    case 'hosts-fail':
    case 'hosts-gone':
      return { kind, members: [], hosts: someOf(WEB_HOSTS) }
    case 'slow-disk':
      return { kind, members, syncMs: random.pick([50, 300, 1_500]) }
    case 'starve':
      return { kind, members: random.coin(0.3) ? all : members, cpuPercent: random.between(2, 10) }
    case 'stalls':
      return {
        kind,
        members,
        stallMs: random.between(500, 9_500),
        calmMs: random.between(200, 10_000),
      }
    case 'clock':
      return { kind, members, stepSeconds: random.pick([-1, 1]) * random.pick([2, 30, 3_600]) }
    case 'rescue':
      return {
        kind,
        members: all,
        survivor: member,
        isOld: random.coin(0.5),
        isEtcdBehind: random.coin(0.5),
      }
    case 'split':
    case 'restart-all':
      return { kind, members: all }
    case 'failover':
    case 'hosts-slow':
    case 'database-slow':
    case 'dead-domain':
      return { kind, members: [] }
    default:
      return { kind, members }
  }
}

function shuffle<T>(random: SimRandom, items: readonly T[]): T[] {
  const ranked = items.map((item) => ({ item, rank: random.between(0, 1e9) }))
  return ranked.sort((a, b) => a.rank - b.rank).map(({ item }) => item)
}
