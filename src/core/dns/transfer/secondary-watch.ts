import type { SecondarySerial } from './secondary-serial.ts'
import { isNewerSerial } from './serial.ts'
import type { SoaResult } from './soa-query.ts'

/** Covers five lost NOTIFY messages and a transfer. */
const GRACE_MS = 45_000
/** The pause between queries after a change of the zone, while serials differ, and otherwise. */
const PAUSE_MS = { changed: 2_000, differing: 5_000, settled: 60_000 } as const

export interface ServedZone {
  readonly zone: string
  readonly serial: number
  readonly isSigned: boolean
}

/** Decides when to ask a secondary for a zone's SOA, and judges the results. Times are in ms. */
export class SecondaryWatch {
  report: SecondarySerial
  #recordedAt = -Infinity
  /** The serial that the secondary must reach. A busy zone is always a little ahead of it. */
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
    const { ownSerial, state } = this.report
    const isOpen = this.#goal !== undefined || state === 'failing' || state === 'silent'
    const phase = serial === ownSerial ? (isOpen ? 'differing' : 'settled') : 'changed'
    return now - this.#recordedAt >= PAUSE_MS[phase]
  }

  record(result: SoaResult, own: ServedZone, now: number): void {
    const state = typeof result === 'string' ? result : compare(result, own)
    // A difference does not end when the secondary's copy expires, or with a lost response.
    const isUnheard = state === 'silent' || state === 'failing'
    const last = isUnheard && this.report.state !== 'signing' ? this.report.serial : undefined
    const serial = typeof result === 'string' ? last : result.serial
    if (serial === undefined || serial === own.serial || state === 'signing') this.#goal = undefined
    else if (
      this.#goal === undefined ||
      (state === 'behind' && !isNewerSerial(this.#goal.serial, serial))
    )
      this.#goal = { serial: own.serial, since: now }
    const isLasting = now - (this.#goal?.since ?? now) >= GRACE_MS
    this.report = { ...this.report, state, serial, ownSerial: own.serial, isLasting }
    this.#recordedAt = now
  }
}

function compare(other: Omit<ServedZone, 'zone'>, own: ServedZone): SecondarySerial['state'] {
  if (other.isSigned && !own.isSigned) return 'signing'
  if (other.serial === own.serial) return 'current'
  return isNewerSerial(own.serial, other.serial) ? 'behind' : 'ahead'
}
