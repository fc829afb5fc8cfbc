import { asObject, asString } from '../../kernel/json.ts'
import type { StatusReason } from './status-reasons.ts'

/** How a service can lose its last instance, from the most to the least alarming. */
const LOSSES = ['expired', 'deregistered', 'retired', 'deleted'] as const

/** Members' records with times that differ by less than this describe the same loss. */
export const SAME_LOSS_MS = 5_000

/**
 * The record of a service that has lost its last instance, apart from drained and disabled ones. It
 * is stored and sent to other members.
 */
export interface Vacancy {
  /** Wall-clock time of the loss, or of the deletion. */
  readonly at: number
  /**
   * `deregistered` includes a closed gRPC connection, because a client that crashed closes its
   * connection just as one that was stopped. A `retired` instance was drained or disabled first.
   */
  readonly loss: (typeof LOSSES)[number]
  /** The address of the last instance. */
  readonly last?: { readonly ip: string; readonly port: number } | undefined
  /** True if a `deregistered` instance lost its connection without a request to deregister. */
  readonly isDisconnected?: true | undefined
  /** True if a client has queried or subscribed to the service since the loss, on any member. */
  readonly isInDemand?: true | undefined
  /** Wall-clock time of the latest demand, to the minute. Releases before 0.8.0 omit it. */
  readonly demandedAt?: number | undefined
  /**
   * True if the recording member may have been away at the time of the loss. It then knows neither
   * when and how the instance left, nor whether the service was deleted afterwards.
   */
  readonly isUnwitnessed?: true | undefined
}

/** Returns the reason for the status of a service without instances. */
export function reasonOfVacancy(vacancy: Vacancy | undefined): StatusReason {
  if (vacancy === undefined) return 'no_instances'
  return vacancy.loss === 'deregistered' && vacancy.isInDemand ? 'in_demand' : vacancy.loss
}

export function isOutage(vacancy: Vacancy): boolean {
  const reason = reasonOfVacancy(vacancy)
  return reason === 'expired' || reason === 'in_demand'
}

/** Returns the wall-clock time of the latest demand, or else of the loss. */
export function lastUseOf({ at, demandedAt = at }: Vacancy): number {
  return Math.max(at, demandedAt)
}

/** Returns the more alarming of two losses that happened together. */
export function worseLoss(a: Vacancy, b: Vacancy): Vacancy {
  return LOSSES.indexOf(b.loss) < LOSSES.indexOf(a.loss) ? b : a
}

/**
 * Merges another member's record into this member's. A witness wins, and then the later loss. For
 * the same loss, a deletion wins, and then an outage, which keeps the later demand. Returns `own`
 * if nothing changes.
 */
export function mergeVacancies(own: Vacancy | undefined, other: Vacancy): Vacancy {
  if (own === undefined) return other
  if (own.isUnwitnessed !== other.isUnwitnessed) return own.isUnwitnessed ? other : own
  if (Math.abs(own.at - other.at) >= SAME_LOSS_MS) return other.at > own.at ? other : own
  if (own.loss === 'deleted') return own
  if (other.loss === 'deleted' || (isOutage(other) && !isOutage(own))) return other
  const { demandedAt = 0 } = other
  return demandedAt > lastUseOf(own) ? { ...own, demandedAt } : own
}

/** Reads a record that any release may have written. Returns undefined if it is not understood. */
export function readVacancy(json: unknown): Vacancy | undefined {
  const {
    at,
    loss: text,
    last,
    isDisconnected,
    isInDemand,
    demandedAt,
    isUnwitnessed,
  } = asObject(json)
  const loss = LOSSES.find((known) => known === text)
  if (loss === undefined || typeof at !== 'number') return undefined
  const { ip, port } = asObject(last)
  const address = ip === undefined ? undefined : { ip: asString(ip), port: Number(port) }
  return {
    at,
    loss,
    last: address,
    isDisconnected: isDisconnected === true || undefined,
    isInDemand: isInDemand === true || undefined,
    demandedAt: typeof demandedAt === 'number' ? demandedAt : undefined,
    isUnwitnessed: isUnwitnessed === true || undefined,
  }
}
