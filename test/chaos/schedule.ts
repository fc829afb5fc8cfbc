// Draws the faults of a run from its seed.
import { SimRandom } from '../sim/random.ts'
import type { Program } from '../support/members.ts'
import { memberNames, WEB_HOSTS, type MemberName } from './site.ts'

/** Times are ms from the start of the workloads. */
export interface Period {
  readonly start: number
  readonly end: number
}

/** Which packets a cut drops: those that its member receives, those that it sends, or both. */
type Direction = 'in' | 'out' | 'both'

/** The README describes each kind. */
type FaultDetails =
  | { readonly kind: 'kill' | 'pause'; readonly programs: readonly Program[] }
  | { readonly kind: 'cut'; readonly peers: readonly MemberName[]; readonly direction: Direction }
  | { readonly kind: 'hosts-cut'; readonly direction: Direction }
  | { readonly kind: 'hosts-off' | 'hosts-fail'; readonly hosts: readonly string[] }
  | { readonly kind: 'slow-disk'; readonly syncMs: number }
  | { readonly kind: 'starve'; readonly cpuPercent: number }
  | { readonly kind: 'clock'; readonly stepSeconds: number }
  | { readonly kind: 'freeze' | 'full-disk' | 'replace' | 'split' | 'restart-all' | 'failover' }

/** `members` are those that suffer the fault. A fault of a checked host has none. */
export type Fault = Period & FaultDetails & { readonly members: readonly MemberName[] }
export type FaultKind = Fault['kind']

export interface ScheduleOptions {
  readonly seed: number
  readonly minutes: number
  readonly isStandalone: boolean
  /** Whether all members are short of CPU time during the whole run. */
  readonly isStarved: boolean
  /** The number of addresses that clients register. */
  readonly clients: number
}

/** Everything that a replay needs. */
export interface Schedule extends ScheduleOptions {
  readonly faults: readonly Fault[]
}

/** The shortest and longest duration of each kind, in seconds. */
const SECONDS: Readonly<Record<FaultKind, readonly [number, number]>> = {
  kill: [1, 60],
  pause: [3, 50],
  freeze: [10, 50],
  cut: [5, 50],
  split: [5, 45],
  'hosts-cut': [20, 50],
  'hosts-off': [25, 60],
  'hosts-fail': [15, 40],
  failover: [5, 30],
  'full-disk': [30, 70],
  'slow-disk': [10, 40],
  starve: [20, 60],
  clock: [5, 40],
  'restart-all': [1, 10],
  replace: [1, 20],
}
const CLUSTER_KINDS = new Set<FaultKind>(['cut', 'split', 'hosts-cut', 'restart-all', 'replace'])
const FIRST_FAULT_MS = 15_000

export function faultKinds(isStandalone: boolean): readonly FaultKind[] {
  const all = Object.keys(SECONDS) as FaultKind[]
  return all.filter((kind) => !isStandalone || !CLUSTER_KINDS.has(kind))
}

/**
 * Draws episodes of one to three faults of different kinds, with a calm period after each episode.
 * Every kind occurs once before any kind repeats.
 */
export function drawSchedule(options: ScheduleOptions, kinds: readonly FaultKind[]): Schedule {
  const random = new SimRandom(options.seed)
  const members = memberNames(options.isStandalone)
  const end = options.minutes * 60_000
  const faults: Fault[] = []
  let unused: FaultKind[] = []
  let start = FIRST_FAULT_MS
  while (kinds.length > 0 && start < end) {
    if (unused.length === 0) unused = shuffle(random, kinds)
    const victim = random.pick(members)
    for (const kind of unused.splice(0, random.between(1, 3))) {
      const [least, most] = SECONDS[kind]
      const duration = random.between(least * 1_000, most * 1_000)
      // Troubles gather on one host, and the next often begins when the last is about to end.
      const member = random.coin(0.7) ? victim : random.pick(members)
      const period = { start, end: Math.min(start + duration, end) }
      if (start < end) faults.push({ ...drawFault(random, kind, member, members), ...period })
      start += random.coin(0.5) ? random.between(0, duration) : Math.max(0, duration - 2_000)
    }
    start = Math.max(...faults.map((fault) => fault.end)) + random.between(10_000, 40_000)
  }
  if (options.isStarved) faults.unshift({ kind: 'starve', cpuPercent: 20, members, start: 0, end })
  return { ...options, faults }
}

function drawFault(
  random: SimRandom,
  kind: FaultKind,
  member: MemberName,
  all: readonly MemberName[],
): FaultDetails & Pick<Fault, 'members'> {
  const members = [member]
  const direction = random.pick<Direction>(['in', 'out', 'both'])
  const someOf = <T>(items: readonly T[]): readonly T[] =>
    random.coin(0.6) ? items : shuffle(random, items).slice(0, random.between(1, items.length - 1))
  switch (kind) {
    case 'kill':
    case 'pause':
      return { kind, members, programs: all.length > 1 ? someOf(['server', 'etcd']) : ['server'] }
    case 'cut':
      return { kind, members, direction, peers: someOf(all.filter((name) => name !== member)) }
    case 'hosts-cut':
      return { kind, members, direction }
    case 'hosts-off':
    case 'hosts-fail':
      return { kind, members: [], hosts: someOf(WEB_HOSTS) }
    case 'slow-disk':
      return { kind, members, syncMs: random.pick([50, 300, 1_500]) }
    case 'starve':
      return { kind, members: random.coin(0.3) ? all : members, cpuPercent: random.between(2, 10) }
    case 'clock':
      return { kind, members, stepSeconds: random.pick([-1, 1]) * random.pick([2, 30, 3_600]) }
    case 'split':
    case 'restart-all':
      return { kind, members: all }
    case 'failover':
      return { kind, members: [] }
    default:
      return { kind, members }
  }
}

function shuffle<T>(random: SimRandom, items: readonly T[]): T[] {
  const ranked = items.map((item) => ({ item, rank: random.between(0, 1e9) }))
  return ranked.sort((a, b) => a.rank - b.rank).map(({ item }) => item)
}
