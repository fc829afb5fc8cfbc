/** What a listed secondary serves of one zone, according to its last response. */
export interface SecondarySerial {
  readonly zone: string
  /** The address, with the port unless that is 53. */
  readonly secondary: string
  /**
   * `signing` means that the secondary signs the zone, and so has its own serials. `absent` means
   * that it responds without authority or from a built-in empty zone, and `failing` that it has no
   * usable copy.
   */
  readonly state:
    | 'current'
    | 'behind'
    | 'ahead'
    | 'signing'
    | 'refused'
    | 'absent'
    | 'failing'
    | 'silent'
    | 'unknown'
  /** The last serial that the secondary has served. */
  readonly serial: number | undefined
  readonly ownSerial: number
  /** True if the secondary has had ample time to take this server's version, and has not. */
  readonly isLasting: boolean
}

/** Returns true if one of the listed secondaries has the zone, or may have it. */
export function hasSecondary(secondaries: readonly SecondarySerial[], zone: string): boolean {
  return secondaries.some((secondary) => secondary.zone === zone && secondary.state !== 'absent')
}
