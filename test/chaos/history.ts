// What the clients of a run did and saw. The judges read nothing else.
import type { Operation } from '../support/linearizability.ts'
import type { Fault, Period, Schedule } from './schedule.ts'
import type { MemberName, Site } from './site.ts'

/** When a client gives a request up. */
export const TIMEOUT_MS = 3_000

interface MemberEvent {
  readonly member: MemberName
  readonly time: number
}

/** A write or a linearizable read of durable data. */
export interface RecordedOperation extends Operation {
  readonly member: MemberName
}

/** One client's registration of an address, from its first request to its end. */
export interface Registration {
  readonly service: string
  readonly address: string
  readonly client: 'http' | 'grpc' | 'persistent'
  readonly start: number
  /** The acknowledged registrations and heartbeats. */
  readonly confirmations: MemberEvent[]
  /** The member to which the client sent its last registration or heartbeat. */
  lastAsked?: MemberName
  /** When the client began to deregister, or crashed. */
  stop?: number
  /** When the client had sent its last request. `member` has acknowledged a deregistration. */
  end?: { readonly time: number; readonly member?: MemberName }
  /** Set if a gRPC client crashed after its member had redirected it or delayed its request. */
  wasExpectedToMove?: true
}

export interface Answer extends Period {
  readonly member: MemberName
  /** A service, a forwarded domain, or the floating address. */
  readonly service: string
  readonly via: 'A' | 'SRV' | 'list'
  /** The healthy addresses. Undefined after a timeout, SERVFAIL or an HTTP error. */
  readonly addresses: readonly string[] | undefined
  /** The unhealthy addresses in a Nacos instance list. */
  readonly unhealthy?: readonly string[]
}

/** A drain, from its first request until its end was acknowledged. */
export interface Drain extends Period {
  readonly service: string
  readonly address: string
  /** When the drain was certainly in effect. */
  readonly certain: Period
}

/** An acknowledged write, or a member's local read, of a config that only counts upwards. */
interface CounterEvent extends MemberEvent {
  readonly value: number
}

interface Problem {
  readonly code: string
  /** The services and members whose answers may be wrong because of the problem. */
  readonly subjects: readonly string[]
  /** Absent for the status of a name. */
  readonly message?: string
}

/** What an operator learns by asking one member. */
export interface Status extends MemberEvent {
  /** False also if the member did not respond. */
  readonly isReady: boolean
  /** Whether the request for the overview failed. */
  readonly hasFailed?: boolean
  readonly problems: readonly Problem[]
}

export interface History {
  readonly schedule: Schedule
  /** The faults with their real times. */
  readonly faults: Fault[]
  /** The periods in which this program itself did not run, so that its clients were late. */
  readonly stalls: Period[]
  /** The periods in which a database server accepted writes. */
  readonly primaries: { readonly address: string; readonly start: number; end?: number }[]
  /** The servers that ended by themselves. */
  readonly crashes: MemberEvent[]
  /** The pairs `CALL:ERROR` that a server really met. */
  readonly failedCalls: string[]
  /** The periods in which a server mostly waited for a core of the overloaded machine. */
  readonly overloads: Period[]
  readonly drains: Drain[]
  /** Threads that died, and what did not work again after its fault had ended. */
  readonly failures: { readonly time: number; readonly message: string }[]
  readonly operations: RecordedOperation[]
  readonly counterWrites: CounterEvent[]
  readonly counterReads: CounterEvent[]
  readonly registrations: Registration[]
  readonly answers: Answer[]
  readonly statuses: Status[]
}

export function emptyHistory(schedule: Schedule): History {
  return {
    schedule,
    faults: [],
    stalls: [],
    primaries: [],
    crashes: [],
    failedCalls: [],
    overloads: [],
    drains: [],
    failures: [],
    operations: [],
    counterWrites: [],
    counterReads: [],
    registrations: [],
    answers: [],
    statuses: [],
  }
}

/** What the faults and the workloads of a run share. */
export interface Run {
  readonly history: History
  readonly site: Site
  /** The members that run a server. */
  readonly members: readonly [MemberName, ...MemberName[]]
  readonly activeFaults: Set<Fault>
  /** Set once a site with authentication has its user. */
  credentials?: { readonly key: string; readonly accessToken: string }
  /** Returns the ms since the start of the workloads. */
  now(): number
  /** True once the clients are to stop. */
  isOver: boolean
}
