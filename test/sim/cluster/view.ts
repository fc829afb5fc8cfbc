import type { InstanceKey } from '../../../src/core/registry/ids.ts'
import type { Instance } from '../../../src/core/registry/instance.ts'
import { findService, type ServiceRef } from '../../../src/core/registry/state.ts'
import type { ClusterClient } from './client.ts'
import type { SimHost } from './host.ts'

/** The invariant checker's state for one member. Counters are in seconds. */
export interface MemberCheckState {
  /** Recent seconds without links to all peers. */
  bad: number
  badAt: number
  /** Seconds for which the member has reached at most half of the members. */
  alone: number
  /** When the member last noticed that it lacked a majority. */
  aloneAt: number
  /** Whether the member was partitioned long enough to have dropped unreachable instances. */
  mayMiss: boolean
  /** Consecutive seconds of being connected and ready. */
  good: number
  goodSince: number | undefined
  /** Writes acknowledged before this time have reached the peers. */
  knownUntil: number
  readySince: number | undefined
  boot: number
  /** Clients that the member has listed, by generation and ID. */
  shown: Set<string>
  /** Time of each client's last heartbeat that could have reached the member, by ID. */
  readonly heard: Map<string, number>
  /** Deregistered clients that the member no longer lists, with generation and time, by ID. */
  readonly gone: Map<string, { readonly life: number; readonly since: number }>
  readonly unhealthy: Map<string, number>
  readonly ghosts: Map<string, Ghost>
}

/** The result of one invariant check on a member. */
export interface InvariantResult {
  /** Whether the check could have detected a violation. */
  readonly isReal: boolean
  readonly wrong?: string | undefined
}

export const NOT_CHECKED: InvariantResult = { isReal: false }

interface Ghost {
  life: number
  seconds: number
  isGone: boolean
  back: number
}

export function newView(now: number): MemberCheckState {
  return {
    bad: 0,
    badAt: Number.NEGATIVE_INFINITY,
    alone: 0,
    aloneAt: Number.NEGATIVE_INFINITY,
    mayMiss: false,
    good: 0,
    goodSince: now,
    knownUntil: now,
    readySince: undefined,
    boot: 0,
    shown: new Set(),
    heard: new Map(),
    gone: new Map(),
    unhealthy: new Map(),
    ghosts: new Map(),
  }
}

export function newGhost(life: number): Ghost {
  return { life, seconds: 0, isGone: false, back: 0 }
}

/** Seconds in which a client reached a member, reached none, and has been dead. */
export interface Reach {
  good: number
  bad: number
  dead: number
}

export function lifeOf({ life, id }: ClusterClient): string {
  return `${life} ${id}`
}

export function describe({ id, kind, connection, server }: ClusterClient): string {
  return `${id} (${kind}, at ${connection?.to ?? server})`
}

export function seconds(ms: number | undefined): number | undefined {
  return ms === undefined ? undefined : ms / 1_000
}

export function instanceAt(
  { member }: SimHost,
  ref: ServiceRef,
  key: InstanceKey,
): Instance | undefined {
  return member && findService(member.registry.snapshot, ref)?.instances.get(key)
}
