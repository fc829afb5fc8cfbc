/**
 * Decides whether Cairn may hold the connection of a passed HTTP check. The kernel closes that
 * connection when the instance's process ends, so Cairn learns of a crash at once.
 *
 * But an idle connection takes a whole worker of some servers, and a server with one worker then
 * answers nobody else. No header tells such a server from others. So the server must first pass a
 * proof: it answers the check's request on several connections, while the earlier ones stay open.
 */
import { parseIpAddress } from '../../kernel/address.ts'
import type { HealthCheck } from './check.ts'

/** The connections of a proof. A held one thus takes at most a quarter of the server's workers. */
export const PROOF_CONNECTIONS = 4
/** How long a request may wait while Cairn has other connections to its server open. */
export const PATIENCE_MS = 250
/** Longer than the longest default interval, so only a check that has stopped reaches this age. */
export const HELD_AGE_MAX_MS = 8_000

/** A server that hangs up sooner than this after each check would only cause more checks. */
const USEFUL_AGE_MS = 1_500
const EARLY_HANG_UPS_MAX = 3
/** How long a server is left alone after its early hang-ups, or after its second failed proof. */
const PAUSE_MS = 600_000
const PAUSE_MAX_MS = 86_400_000

/** What Cairn knows about holding a connection to one address and port. */
export interface HoldState {
  /** True if the server has passed the proof, and every check since has passed quickly. */
  readonly isProven: boolean
  /** The number of consecutive failed proofs. */
  readonly failedProofs: number
  /** The earliest time of the next proof. */
  readonly proofAt: number
  /** The number of consecutive connections that the server has closed soon after their checks. */
  readonly earlyHangUps: number
  /** The end of the pause that those hang-ups have caused. */
  readonly pausedUntil: number
}

export const UNPROVEN: HoldState = {
  isProven: false,
  failedProofs: 0,
  proofAt: Number.NEGATIVE_INFINITY,
  earlyHangUps: 0,
  pausedUntil: Number.NEGATIVE_INFINITY,
}

export type HoldEvent =
  | { readonly kind: 'proof_passed' }
  /** The server has failed the proof, or has declined to keep a connection open. */
  | { readonly kind: 'proof_failed' }
  /** A check has failed or waited, perhaps because of the held connection. */
  | { readonly kind: 'doubt' }
  /** The port is closed. The next program that opens it may be a different one. */
  | { readonly kind: 'refused' }
  /** The connection of a newer check has replaced the held one. */
  | { readonly kind: 'renewed' }
  /** The server has closed the held connection, `ageMs` after its check. */
  | { readonly kind: 'hang_up'; readonly ageMs: number }

/**
 * Returns true for the checks whose connections Cairn holds. Whoever sets an `interval` wants no
 * further checks, and a host name may lead to another server at each check. The header
 * `Connection: close` turns holding off.
 */
export function isHoldable({ checker, ip, intervalMs }: HealthCheck): boolean {
  if (checker.type !== 'HTTP' || intervalMs !== undefined) return false
  const connection = checker.headers.findLast(([name]) => name.toLowerCase() === 'connection')
  const allowsKeepAlive = connection === undefined || /^\s*keep-alive\s*$/i.test(connection[1])
  return allowsKeepAlive && parseIpAddress(ip) !== undefined
}

/** Returns true if a check may ask the server to keep its connection open. */
export function mayKeepAlive({ proofAt, pausedUntil }: HoldState, now: number): boolean {
  return now >= proofAt && now >= pausedUntil
}

export function holdStateAfter(state: HoldState, event: HoldEvent, now: number): HoldState {
  switch (event.kind) {
    case 'proof_passed':
      return { ...state, isProven: true, failedProofs: 0 }
    case 'proof_failed':
      return afterFailedProof(state, now)
    case 'doubt':
      return { ...state, isProven: false }
    case 'refused':
      return { ...state, isProven: false, failedProofs: 0, proofAt: UNPROVEN.proofAt }
    case 'renewed':
      return withoutEarlyHangUps(state)
    case 'hang_up':
      return event.ageMs < USEFUL_AGE_MS ? afterEarlyHangUp(state, now) : withoutEarlyHangUps(state)
  }
}

/**
 * A proof that fails may have blocked the server for `PATIENCE_MS`. The first failure can be bad
 * luck, so the next check tries again. After that, the pause doubles with each failure.
 */
function afterFailedProof(state: HoldState, now: number): HoldState {
  const failedProofs = state.failedProofs + 1
  const pauseMs = failedProofs === 1 ? 0 : PAUSE_MS * 2 ** (failedProofs - 2)
  return { ...state, isProven: false, failedProofs, proofAt: now + Math.min(pauseMs, PAUSE_MAX_MS) }
}

function afterEarlyHangUp(state: HoldState, now: number): HoldState {
  const earlyHangUps = state.earlyHangUps + 1
  if (earlyHangUps < EARLY_HANG_UPS_MAX) return { ...state, earlyHangUps }
  return { ...state, isProven: false, earlyHangUps: 0, pausedUntil: now + PAUSE_MS }
}

/** Nearly every check leads here, so an unchanged state is not copied. */
function withoutEarlyHangUps(state: HoldState): HoldState {
  return state.earlyHangUps === 0 ? state : { ...state, earlyHangUps: 0 }
}
