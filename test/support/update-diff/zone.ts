import assert from 'node:assert/strict'
import { CLASS, formatRecord, TYPE, type ResourceRecord, type Update } from './messages.ts'

export const APEX = 'corp.test.'
export const ZONE_SECTION: Update['zones'] = [{ name: APEX, type: TYPE.SOA, class: CLASS.IN }]
export const ZONE_FILE: string = `$ORIGIN ${APEX}
$TTL 300
@ SOA ns admin 1 3600 600 86400 60
@ NS ns
@ NS ns1.outside.test.
ns A 10.0.0.1
`

/** The records of a transfer, without the final SOA. */
export type Zone = readonly ResourceRecord[]

export function isSameName(a: string, b: string): boolean {
  return a.toLowerCase() === b.toLowerCase()
}

export function isApexNs({ name, type }: ResourceRecord): boolean {
  return type === TYPE.NS && isSameName(name, APEX)
}

export function soaOf(zone: Zone): ResourceRecord {
  const soa = zone.find(({ type }) => type === TYPE.SOA)
  assert(soa !== undefined)
  return soa
}

export function serialOf({ data: [, , numbers] }: ResourceRecord): number {
  assert(Buffer.isBuffer(numbers))
  return numbers.readUInt32BE(0)
}

export function withZoneSerial(zone: Zone, serial: number): Zone {
  const soa = soaOf(zone)
  const numbers = Buffer.from(soa.data[2] ?? '')
  numbers.writeUInt32BE(serial >>> 0)
  return zone.with(zone.indexOf(soa), { ...soa, data: soa.data.with(2, numbers) })
}

/** Returns the records that `other` lacks. Names match in any case. */
export function subtract(zone: Zone, other: Zone): Zone {
  const known = new Set(other.map((record) => formatRecord(record).toLowerCase()))
  return zone.filter((record) => !known.has(formatRecord(record).toLowerCase()))
}

export function isSameZone(a: Zone, b: Zone): boolean {
  return a.length === b.length && subtract(a, b).length + subtract(b, a).length === 0
}

export function deletionOf(record: ResourceRecord): ResourceRecord {
  return { ...record, class: CLASS.NONE, ttl: 0 }
}

/** Returns the update that makes a zone equal to `target`, whose serial must be higher. */
export function planRepair(zone: Zone, target: Zone): Update {
  const deletions = subtract(zone, target)
    .filter(({ type }) => type !== TYPE.SOA)
    .map(deletionOf)
  // The last NS record of the apex cannot be deleted, so another stands in meanwhile.
  const standIn = { name: APEX, type: TYPE.NS, class: CLASS.IN, data: ['stand-in.test.'] }
  const changes = [
    { ...standIn, ttl: target.find(isApexNs)?.ttl ?? 0 },
    ...deletions,
    ...subtract(target, zone),
    { ...standIn, class: CLASS.NONE, ttl: 0 },
  ]
  return { zones: ZONE_SECTION, prerequisites: [], changes }
}
