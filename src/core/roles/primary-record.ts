import { formatIPv6, parseIPv6 } from '../../kernel/ip.ts'
import { asString, asStrings, parseRecordJson, requireNumber } from '../../kernel/json.ts'
import type { Instance } from '../registry/instance.ts'
import { SERVICE_PREFIX, serviceRecordKey } from '../registry/records.ts'
import type { ServiceRef } from '../registry/state.ts'
import { formatAddress } from '../../kernel/address.ts'

/** Key prefix of primary records in the durable store. Releases without roles ignore it. */
export const PRIMARY_PREFIX = 'primary/'

/**
 * The stored primary of a service and its superseded predecessors. It holds addresses instead of
 * instance keys, so registering a database again, in any cluster, does not remove its mark.
 */
export interface PrimaryRecord {
  /** The address of the last accepted primary. It stays while that instance is down or absent. */
  readonly primary: string
  /** Increases by one whenever `primary` changes. */
  readonly term: number
  /** Former primaries that no check has seen as a replica since, oldest first. */
  readonly superseded: readonly string[]
}

/** Returns `host:port` in canonical spelling, with an IPv6 address in brackets. */
export function addressOf({ ip, port }: Pick<Instance, 'ip' | 'port'>): string {
  const v6 = ip.includes(':') ? parseIPv6(ip) : undefined
  const host = v6 === undefined ? ip.toLowerCase().replace(/\.$/, '') : formatIPv6(v6)
  return formatAddress(host, port)
}

export function primaryRecordKey(ref: ServiceRef): string {
  return PRIMARY_PREFIX + serviceRecordKey(ref).slice(SERVICE_PREFIX.length)
}

/** Returns the key of the service record that a primary record belongs to. */
export function serviceKeyOf(primaryKey: string): string {
  return SERVICE_PREFIX + primaryKey.slice(PRIMARY_PREFIX.length)
}

/** Decodes a record, keeping the fields of newer versions. */
export function readPrimaryRecord(value: string): PrimaryRecord {
  const json = parseRecordJson(value)
  return {
    ...json,
    primary: asString(json['primary']),
    term: requireNumber(json['term']),
    superseded: asStrings(json['superseded']),
  }
}
