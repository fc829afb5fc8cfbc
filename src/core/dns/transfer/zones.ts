import { InvariantError } from '../../../kernel/errors.ts'
import { formatName, latin1, nameKey } from '../name.ts'
import { TYPE } from '../protocol.ts'
import type { ZoneRecord } from '../zone/diagnostics.ts'
import type { ZoneVersion } from './plan.ts'
import { isNewerSerial, soaSerial } from './serial.ts'

/**
 * Result of reloading a zone file. `stuck` means that the records changed but the serial did not
 * increase, so secondaries will not fetch them.
 */
type ZoneFileChange = 'same' | 'newer' | 'stuck'

/** A zone whose current records the secondaries will not fetch. */
export interface StuckZone {
  readonly zone: string
  /** The serial that the next version must exceed. */
  readonly serial: number
}

interface FileZone {
  readonly current: ZoneVersion
  /** The first version with the highest serial, which secondaries may have. */
  readonly announced: ZoneVersion
}

/** The file-backed zones available to secondaries. */
export class TransferZones {
  /** Zones by the `nameKey` of their apex. */
  readonly #zones = new Map<string, FileZone>()

  get stuck(): readonly StuckZone[] {
    return [...this.#zones.values()]
      .filter(({ current, announced }) => current !== announced)
      .map(({ announced: { soa } }) => ({
        zone: formatName(soa.owner),
        serial: soaSerial(soa.rdata),
      }))
  }

  /** Returns the current version of a zone, given the `nameKey` of its apex. */
  find(zone: string): ZoneVersion | undefined {
    return this.#zones.get(zone)?.current
  }

  /** Adds a zone or updates its records, which must include an SOA. */
  load(apex: Uint8Array, records: readonly ZoneRecord[]): ZoneFileChange {
    const soa = records.find(({ type }) => type === TYPE.SOA)
    if (soa === undefined) throw new InvariantError('a loaded zone has no SOA')
    const current = { soa, records: records.filter(({ type }) => type !== TYPE.SOA) }
    const before = this.#zones.get(nameKey(apex))
    const isStuck =
      before !== undefined &&
      !isNewer(current, before.announced) &&
      !isSame(current, before.announced)
    this.#zones.set(nameKey(apex), { current, announced: isStuck ? before.announced : current })
    if (before === undefined || isNewer(current, before.current)) return 'newer'
    return isStuck && !isSame(current, before.current) ? 'stuck' : 'same'
  }

  unload(apex: Uint8Array): void {
    this.#zones.delete(nameKey(apex))
  }
}

function isNewer(version: ZoneVersion, than: ZoneVersion): boolean {
  return isNewerSerial(soaSerial(version.soa.rdata), soaSerial(than.soa.rdata))
}

function isSame(a: ZoneVersion, b: ZoneVersion): boolean {
  if (a.records.length !== b.records.length || keyOf(a.soa) !== keyOf(b.soa)) return false
  const keys = new Set(a.records.map(keyOf))
  return b.records.every((record) => keys.has(keyOf(record)))
}

function keyOf({ owner, type, ttl, rdata }: ZoneRecord): string {
  return `${nameKey(owner)} ${type} ${ttl} ${latin1(rdata)}`
}
