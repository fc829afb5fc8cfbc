import { InvariantError } from '../../../kernel/errors.ts'
import { formatName, latin1, nameKey } from '../name.ts'
import { TYPE } from '../protocol.ts'
import type { ZoneRecord } from '../zone-file/diagnostics.ts'
import type { ZoneVersion } from './plan.ts'
import { isNewerSerial, soaSerial } from './serial.ts'
import { readSoaMailbox } from './soa-query.ts'
import { md5 } from '../../../kernel/hash.ts'
import type { ServedZone } from './secondary-watch.ts'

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

/** Identifies the contents of a zone. It is stored, so the digest's formula must not change. */
export interface ZoneFingerprint {
  /** The zone's name, in lower case. */
  readonly zone: string
  readonly serial: number
  readonly digest: number
}

interface FileZone {
  readonly current: ZoneVersion
  readonly fingerprint: ZoneFingerprint
  readonly mailbox: string
  readonly isSigned: boolean
}

/** The file-backed zones available to secondaries. */
export class TransferZones {
  /** Zones by the `nameKey` of their apex. */
  readonly #zones = new Map<string, FileZone>()
  /**
   * By name, each zone's first version with the highest serial, which secondaries may have. That of
   * a zone that has not loaded since the start is kept, because its file may only have an error.
   */
  readonly #announced: Map<string, ZoneFingerprint>

  /** `saved` is the value of `announced` in the previous process. */
  constructor(saved: readonly ZoneFingerprint[] = []) {
    this.#announced = new Map(saved.map((each) => [each.zone, each]))
  }

  get announced(): readonly ZoneFingerprint[] {
    return [...this.#announced.values()]
  }

  get served(): readonly ServedZone[] {
    return Array.from(this.#zones.values(), ({ fingerprint, mailbox, isSigned }) => ({
      ...fingerprint,
      mailbox,
      isSigned,
    }))
  }

  get stuck(): readonly StuckZone[] {
    return [...this.#zones.values()].flatMap(({ fingerprint }) => {
      const { zone, serial, digest } = this.#announced.get(fingerprint.zone) ?? fingerprint
      return digest === fingerprint.digest ? [] : { zone, serial }
    })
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
    const zone = formatName(apex).toLowerCase()
    const serial = soaSerial(soa.rdata)
    const fingerprint = { zone, serial, digest: digestRecords(records) }
    const before = this.#zones.get(nameKey(apex))?.fingerprint
    const announced = this.#announced.get(zone) ?? fingerprint
    // A restart is how an operator confirms a serial that was lowered on purpose.
    const isNewSerial = before
      ? isNewerSerial(serial, announced.serial)
      : serial !== announced.serial
    const isStuck = !isNewSerial && fingerprint.digest !== announced.digest
    const isSigned = records.some(({ type }) => type === TYPE.RRSIG)
    const mailbox = readSoaMailbox(soa.rdata, 0) ?? ''
    this.#zones.set(nameKey(apex), { current, fingerprint, mailbox, isSigned })
    if (!isStuck) this.#announced.set(zone, fingerprint)
    if (before === undefined || isNewerSerial(serial, before.serial)) return 'newer'
    return isStuck && fingerprint.digest !== before.digest ? 'stuck' : 'same'
  }

  unload(apex: Uint8Array): void {
    if (this.#zones.delete(nameKey(apex))) this.#announced.delete(formatName(apex).toLowerCase())
  }
}

/** Returns a sum of 48-bit hashes, which does not depend on the order of the records. */
function digestRecords(records: readonly ZoneRecord[]): number {
  let sum = 0
  for (const record of records)
    sum = (sum + Number.parseInt(md5(keyOf(record)).slice(0, 12), 16)) % 2 ** 48
  return sum
}

function keyOf({ owner, type, ttl, rdata }: ZoneRecord): string {
  return `${nameKey(owner)} ${type} ${ttl} ${latin1(rdata)}`
}
