/** What the members know of the lookups of names. All times are Unix ms. */
import type { ServiceRef } from '../../registry/state.ts'

/** A name is in use if it was asked for within this time. */
export const IN_USE_MS = 86_400_000

/** A service, its extra name `label`, or the name of a record in lower case with a final dot. */
export type UsedName = string | { readonly ref: ServiceRef; readonly label?: string | undefined }

/** An address that has asked for a name. */
export interface Caller {
  readonly address: string
  readonly lastAskedAt: number
  readonly hostName: string | undefined
  /** Some of the services that have an instance at the address. */
  readonly services: readonly ServiceRef[]
  /** Set if the address has further services. */
  readonly hasMoreServices?: true | undefined
}

/**
 * The evidence that somebody uses a name. There are two kinds: a lookup within some period, and a
 * Nacos client that subscribes to the service now. Such a client needs no lookup. A request to
 * Prometheus' discovery that names a service is recorded as a lookup.
 */
export interface UseEvidence {
  readonly isAsked: boolean
  readonly isSubscribed: boolean
}

/** The use of a name within `IN_USE_MS`. */
export interface NameUse extends UseEvidence {
  /** May be older than `IN_USE_MS`. */
  readonly lastAskedAt: number | undefined
  readonly clientCount: number
  /** Undefined unless the user who reads this may see addresses. */
  readonly latestClient: Caller | undefined
  /** The services that run on the latest clients. Empty unless the user may see addresses. */
  readonly callingServices: readonly string[]
  /** The least number of services on the clients that `callingServices` leaves out. */
  readonly unlistedServices: number
  /** Since when `clientCount` counts. Undefined if a member keeps no addresses. */
  readonly clientsSince: number | undefined
}

/** Why a name may be in use although the members have observed no lookup of it. */
export interface BlindSpots {
  /** When the name began to exist, if that is within the period. Earlier lookups are unknown. */
  readonly addedAt: number | undefined
  /** True if a secondary serves the name's zone. Cairn does not see the lookups that go there. */
  readonly hasSecondaries: boolean
}

/** A time in which a server was down, or whose lookups it has lost in a crash. */
export interface ObservationGap {
  readonly from: number
  readonly to: number
  readonly member?: string | undefined
}

/**
 * The time in which one member has recorded lookups: from `since` until now, except for the gaps.
 * Peer messages and the saved file hold this type.
 */
export interface MemberObservation {
  readonly since: number
  readonly gaps: readonly ObservationGap[]
  /** The time since which addresses are known. Undefined if none are kept. */
  readonly clientsSince: number | undefined
}

/**
 * The time in which every member has recorded lookups. Only for this time does the absence of a
 * lookup prove that nobody asked.
 */
export interface Observation extends MemberObservation {
  /** The members that did not respond, so that their lookups are unknown. */
  readonly silent: readonly string[]
}

/** Returns why lookups since `from` may have gone unnoticed, or undefined if all are known. */
export function explainUnknown(observation: Observation, from: number): string | undefined {
  const { since, gaps, silent } = observation
  if (silent.length > 0) return `member ${silent[0]} did not answer`
  if (since > from) return 'lookups have not been observed for long enough'
  const gap = gaps.find(({ to }) => to > from)
  const server = gap?.member === undefined ? 'the server' : `member ${gap.member}`
  return gap && `${server} was down, or has lost lookups in a crash`
}

/** Returns text such as `10.0.0.41 (app1.lan: billing, cart)`. */
export function formatCaller({ address, hostName, services, hasMoreServices }: Caller): string {
  const names = [...services.map(({ name }) => name), ...(hasMoreServices ? ['...'] : [])]
  const label = [hostName, names.join(', ')].filter(Boolean).join(': ')
  return label === '' ? address : `${address} (${label})`
}
