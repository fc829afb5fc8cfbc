import { parseArgs } from 'node:util'

import { isStream, type Mix, MIXES } from './packets.ts'
import { type ThreadPlacement, PLACEMENTS } from './placement.ts'
import { type SubjectName, SUBJECTS } from './subjects.ts'

/** Usage text of the DNS benchmark. */

const HELP = `node bench/dns.bench.ts [options]
  --rounds 5        each round measures every subject in every cell (mix, flight, churn, place)
  --seconds 3       duration of each measurement, after a 1 s warm-up
  --minutes 30      time limit; repetitions and rounds that would exceed it are skipped
  --names 10000     number of services, or a list (100,10000,1000000); each size gets new servers
  --instances 4     instances per service (1 for 400,000 services or more)
  --workers 1       worker threads, or a list; without enough cores they share the generator's
  --mix a,srv,nx,mixed,edns,tcp   any of ${MIXES.join(', ')}; or all
  --flight spread,inflight   UDP queries in flight per client: one (spread) or several (inflight)
  --subjects cairn,cairn-dgram,knot,nsd,unbound,dnsmasq,echo   any of ${SUBJECTS.join(', ')}
                    the first is compared with the others; missing servers are reported and skipped
  --window 16       queries in flight per socket (closed loop; a power of two up to 256)
  --sockets 16      number of sockets
  --rate 0          open loop at this many queries per second, reporting latencies (UDP); a
                    percentage (30%) of the first subject's closed-loop rate applies to all
  --churn 0         concurrent registry changes per second, or a list: 0,1000,10000
                    (requires --rate; applies to Cairn only, other servers are measured unchanged);
                    blocked: block Cairn's main thread during the measurement (requires --inside)
  --inside          apply changes directly to the registry, in process, instead of over HTTP
  --place shared    shared: all of Cairn's threads run on the server's core; apart: only DNS workers
                    do, and the rest share the generator's (requires --rate and CAP_SYS_NICE)
  --slow            use the TypeScript load generator even if a C compiler is available
  --verify          compare the generator's counts with the server's counters
`

/** One query in flight per client, or several, which lets servers batch their answers. */
const FLIGHTS = ['spread', 'inflight'] as const
type Flight = (typeof FLIGHTS)[number]

export interface DnsBenchPlan {
  readonly rounds: number
  readonly mixes: readonly Mix[]
  readonly flights: readonly Flight[]
  readonly subjects: readonly SubjectName[]
  readonly names: readonly number[]
  readonly instances: number | undefined
  readonly workers: readonly number[]
  readonly churns: readonly Churning[]
  /** Changes are made inside the process. */
  readonly isInside: boolean
  readonly places: readonly ThreadPlacement[]
  readonly seconds: number
  readonly sockets: number
  /** Queries in flight per socket in a closed loop. */
  readonly window: number
  /** Queries per second; absent: a closed loop. */
  readonly rate?: number
  /** Open loop at this share of what the first subject answers. */
  readonly rateShare?: number
  /** Since the start of the process. */
  readonly limitMs: number
  readonly isSlow: boolean
  readonly isVerified: boolean
}

export const WARMUP_SECONDS = 1
/** Window of an open loop. It is larger so that sending stays on schedule while a server stalls. */
export const OPEN_WINDOW = 256

/** Registry changes per second, or `blocked` for a blocked main thread. */
export type Churning = number | 'blocked'

/** One combination of load parameters, measured once per round for every server. */
export interface Cell {
  readonly mix: Mix
  /** Connections have several queries in flight each. */
  readonly flight: Flight
  readonly churn: Churning
  readonly place: ThreadPlacement
}

export function isOpen({ rate, rateShare }: DnsBenchPlan): boolean {
  return rate !== undefined || rateShare !== undefined
}

export function cellsOf({ mixes, flights, churns, places }: DnsBenchPlan): readonly Cell[] {
  return mixes.flatMap((mix) => {
    if (isStream(mix)) return [{ mix, flight: 'inflight', churn: 0, place: 'shared' }]
    return flights.flatMap((flight) =>
      churns.flatMap((churn) => places.map((place): Cell => ({ mix, flight, churn, place }))),
    )
  })
}

/** Returns whether any cell has registry changes or a blocked main thread. */
export function hasChurn({ churns }: DnsBenchPlan): boolean {
  return churns.some((churn) => churn !== 0)
}

const TEXT = (preset: string) => ({ type: 'string', default: preset }) as const
const FLAG = { type: 'boolean', default: false } as const

const OPTIONS = {
  help: FLAG,
  rounds: TEXT('5'),
  seconds: TEXT('3'),
  minutes: TEXT('30'),
  names: TEXT('10000'),
  instances: TEXT('0'),
  workers: TEXT('1'),
  mix: TEXT('a,srv,nx,mixed,edns,tcp'),
  flight: TEXT(FLIGHTS.join(',')),
  subjects: TEXT('cairn,cairn-dgram,knot,nsd,unbound,dnsmasq,echo'),
  sockets: TEXT('16'),
  window: TEXT('16'),
  rate: TEXT('0'),
  churn: TEXT('0'),
  inside: FLAG,
  place: TEXT('shared'),
  slow: FLAG,
  verify: FLAG,
} as const

/** Parses the command line. Returns undefined after printing the help. */
export function readPlan(): DnsBenchPlan | undefined {
  const { values } = parseArgs({ options: OPTIONS })
  if (values.help) {
    console.log(HELP)
    return undefined
  }
  const mixes = values.mix === 'all' ? MIXES : readNames(values.mix, MIXES)
  const rate = readRate(values.rate)
  const churns = values.churn.split(',').map((one) => (one === 'blocked' ? one : readNumber(one)))
  const places = readNames(values.place, PLACEMENTS)
  const instances = readNumber(values.instances)
  const isByClock = rate.rate !== undefined || rate.rateShare !== undefined
  const isPlain = churns.every((churn) => churn === 0) && !places.includes('apart')
  if (!isByClock && !isPlain) throw new Error('--churn and --place require --rate')
  if (churns.includes('blocked') && !values.inside) throw new Error('blocked requires --inside')
  if (values.slow && places.includes('apart'))
    throw new Error('--place apart cannot be combined with --slow')
  return {
    ...rate,
    rounds: readNumber(values.rounds),
    mixes: isByClock ? mixes.filter((mix) => !isStream(mix)) : mixes,
    flights: readNames(values.flight, FLIGHTS),
    subjects: readNames(values.subjects, SUBJECTS),
    names: readNumbers(values.names),
    instances: instances === 0 ? undefined : instances,
    workers: readNumbers(values.workers),
    churns,
    isInside: values.inside,
    places,
    seconds: readNumber(values.seconds),
    sockets: readNumber(values.sockets),
    window: readNumber(values.window),
    limitMs: readNumber(values.minutes) * 60_000,
    isSlow: values.slow,
    isVerified: values.verify,
  }
}

/** Parses a comma-separated list of names and returns them in the order of `all`. */
function readNames<T extends string>(text: string, all: readonly T[]): readonly T[] {
  const names = text.split(',')
  const unknown = names.filter((name) => !all.some((one) => one === name))
  if (unknown.length > 0) throw new Error(`unknown value: ${unknown.join(', ')}\n${HELP}`)
  return all.filter((one) => names.includes(one))
}

function readRate(text: string): { rate?: number; rateShare?: number } {
  if (text.endsWith('%')) return { rateShare: readNumber(text.slice(0, -1)) / 100 }
  const rate = readNumber(text)
  return rate === 0 ? {} : { rate }
}

function readNumbers(text: string): readonly number[] {
  return text.split(',').map((one) => readNumber(one))
}

function readNumber(text: string): number {
  const value = Number(text)
  if (!Number.isFinite(value) || value < 0) throw new Error(`not a number: ${text}`)
  return value
}
