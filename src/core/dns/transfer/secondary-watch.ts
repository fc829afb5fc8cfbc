import type { SecondarySerial } from './secondary-serial.ts'
import { isNewerSerial } from './serial.ts'
import type { SoaFacts, SoaResult } from './soa-query.ts'

/** Covers five lost NOTIFY messages and a transfer. */
const GRACE_MS = 45_000
/** The pause between queries after a change of the zone, while serials differ, and otherwise. */
const PAUSE_MS = { changed: 2_000, differing: 5_000, settled: 60_000 } as const
/** BIND gives its built-in empty zones the serial 0. Other resolvers give them 1 (RFC 6303 §3). */
const EMPTY_ZONE_SERIAL_MAX = 1

export interface ServedZone extends SoaFacts {
  readonly zone: string
}

/** Decides when to ask a secondary for a zone's SOA, and judges the results. Times are in ms. */
export class SecondaryWatch {
  report: SecondarySerial
  #recordedAt = -Infinity
  /**
   * The serial that the secondary must reach, and since when it has failed to. A busy zone is
   * always a little ahead of that serial. Undefined while nothing is known to be wrong.
   */
  #goal: { readonly serial: number; readonly since: number } | undefined

  constructor({ zone, serial: ownSerial }: ServedZone, secondary: string) {
    this.report = {
      zone,
      secondary,
      state: 'unknown',
      serial: undefined,
      ownSerial,
      isLasting: false,
    }
  }

  isDue({ serial }: ServedZone, now: number): boolean {
    return now - this.#recordedAt >= this.#pauseMs(serial)
  }

  record(response: SoaResult, own: ServedZone, now: number): void {
    const result = isBuiltInZone(response, own) ? 'absent' : response
    const state = typeof result === 'string' ? result : compare(result, own)
    const serial = typeof result === 'string' ? this.#assumedSerial(result) : result.serial
    this.#updateGoal(state, serial, own, now)
    const isLasting = this.#goal !== undefined && now - this.#goal.since >= GRACE_MS
    this.report = { ...this.report, state, serial, ownSerial: own.serial, isLasting }
    this.#recordedAt = now
  }

  #pauseMs(ownSerial: number): number {
    if (ownSerial !== this.report.ownSerial) return PAUSE_MS.changed
    const isSettled = this.#goal === undefined && !isUnheard(this.report.state)
    return isSettled ? PAUSE_MS.settled : PAUSE_MS.differing
  }

  /**
   * Returns the serial of a secondary that has not stated one. It keeps its last serial, so that a
   * difference does not seem to end when its copy expires, or when a response is lost. A secondary
   * that signs the zone has serials of its own, which cannot be compared with Cairn's.
   */
  #assumedSerial(state: SecondarySerial['state']): number | undefined {
    return isUnheard(state) && this.report.state !== 'signing' ? this.report.serial : undefined
  }

  /**
   * A secondary that is right has no goal. One that is wrong gets the current serial as its goal,
   * and has `GRACE_MS` to reach it. If it does, but the zone has changed again, it gets a new goal
   * and a new grace. Otherwise, its goal stays, and its time runs out.
   */
  #updateGoal(
    state: SecondarySerial['state'],
    serial: number | undefined,
    own: ServedZone,
    now: number,
  ): void {
    if (!this.#isWrong(state, serial, own)) {
      this.#goal = undefined
    } else if (this.#goal === undefined || this.#hasReachedGoal(state, serial)) {
      this.#goal = { serial: own.serial, since: now }
    }
  }

  /**
   * Returns true if the secondary's clients are known to get other answers than Cairn's:
   *
   * - It serves another serial.
   * - It is set up for the zone, but its copy has expired or has never arrived. The two look the
   *   same to a member that has just started, and both make every lookup fail.
   * - It does not respond, and was wrong before or has missed a change since.
   */
  #isWrong(state: SecondarySerial['state'], serial: number | undefined, own: ServedZone): boolean {
    if (state !== 'silent') return state === 'behind' || state === 'ahead' || state === 'failing'
    return this.#goal !== undefined || (serial !== undefined && serial !== own.serial)
  }

  /** Returns true if the secondary follows a busy zone, and only lacks the latest changes. */
  #hasReachedGoal(state: SecondarySerial['state'], serial: number | undefined): boolean {
    if (state !== 'behind' || serial === undefined || this.#goal === undefined) return false
    return !isNewerSerial(this.#goal.serial, serial)
  }
}

/**
 * Returns true if a response is from the empty zone that a resolver has built in for a name such as
 * `168.192.in-addr.arpa`. Another mailbox alone does not show that, because a real copy keeps its
 * old mailbox if it misses the change.
 */
function isBuiltInZone(response: SoaResult, own: ServedZone): boolean {
  if (typeof response === 'string') return false
  return response.serial <= EMPTY_ZONE_SERIAL_MAX && response.mailbox !== own.mailbox
}

function isUnheard(state: SecondarySerial['state']): boolean {
  return state === 'silent' || state === 'failing'
}

function compare(other: SoaFacts, own: ServedZone): SecondarySerial['state'] {
  if (other.isSigned && !own.isSigned) return 'signing'
  if (other.serial === own.serial) return 'current'
  return isNewerSerial(own.serial, other.serial) ? 'behind' : 'ahead'
}
