/** What one member tells another about the addresses that have left some services. */
import type { ServiceRef } from '../../core/registry/state.ts'
import { readServiceKey, serviceRecordKey } from '../../core/registry/storage-format.ts'
import {
  parseDepartures,
  shiftDeparture,
  type Departure,
  type RemoteOffer,
} from '../../core/routing/departure.ts'
import { asObject, asObjects, asString, asStrings } from '../../kernel/json.ts'
import { tryParse } from '../../kernel/try-parse.ts'

export interface ServiceReport {
  /** The `serviceRecordKey`. */
  readonly key: string
  readonly departures: readonly Departure[]
  /** Only the addresses that Cairn's own Nacos clients do not get. */
  readonly offers: readonly RemoteOffer[]
}

/** A peer message. Its times are those of the sender's monotonic clock, so clocks may differ. */
export interface DepartureReport {
  readonly now: number
  /** See `DepartureLog.startedAt`. */
  readonly startedAt: number
  readonly services: readonly ServiceReport[]
}

export function encodeServiceKeys(refs: readonly ServiceRef[]): readonly string[] {
  return refs.map((ref) => serviceRecordKey(ref))
}

export function parseServiceKeys(json: unknown): readonly ServiceRef[] {
  return asStrings(json).flatMap((key) => tryParse(() => readServiceKey(key)) ?? [])
}

/** Reads a report, and converts its times to this member's clock, which shows `now`. */
export function parseDepartureReport(json: unknown, now: number): DepartureReport {
  const report = asObject<DepartureReport>(json)
  const offsetMs = now - Number(report.now)
  const services = asObjects<ServiceReport>(report.services).map(({ key, departures, offers }) => ({
    key: asString(key),
    departures: parseDepartures(departures).map((one) => shiftDeparture(one, offsetMs)),
    offers: asObjects<RemoteOffer>(offers).map(({ ip, port, bridge }) => {
      return { ip: asString(ip), port: Number(port), bridge: asString(bridge) }
    }),
  }))
  return { now, startedAt: Number(report.startedAt) + offsetMs, services }
}
