import { addressOf, INSTANCES, nameService, STATIC_ZONE } from './packets.ts'
import type { DnsServerSetup } from './subject-types.ts'

/** The benchmark data as zones, for servers without a registry. */

/** The same TTL as the registry's answers. */
const TTL = 5
/** Longer than any run: nothing leaves a cache meanwhile. */
const LONG_TTL = 3_600

export interface Zone {
  readonly apex: string
  /** Owner, type and data; owners are absolute. */
  readonly records: readonly string[]
  readonly ttl: number
}

/** Returns the zones that every server of a testbed serves. */
export function zonesOf({ names, instances, hasStatic }: DnsServerSetup): readonly Zone[] {
  const zone = registryZone(names, instances)
  return hasStatic ? [zone, plainZone(STATIC_ZONE, names)] : [zone]
}

/** The registry's names, as an authoritative server is given them. */
function registryZone(names: number, instances: number): Zone {
  const records: string[] = []
  for (let service = 1; service <= names; service++) {
    const owner = `${nameService(service).dns}.`
    for (const address of addressesOf(service, instances)) {
      const target = `${address.replaceAll('.', '-')}.nacos.`
      records.push(`${owner} A ${address}`, `${owner} SRV 0 1 8080 ${target}`)
      records.push(`${target} A ${address}`)
    }
  }
  return { apex: 'nacos.', records, ttl: TTL }
}

/** Returns a file zone with the same number of names and addresses as the registry. */
export function plainZone(zone: string, names: number): Zone {
  const records: string[] = []
  for (let service = 1; service <= names; service++) {
    const owner = `${nameService(service, 'svc', zone).dns}.`
    for (const address of addressesOf(service, INSTANCES)) records.push(`${owner} A ${address}`)
  }
  return { apex: `${zone}.`, records, ttl: LONG_TTL }
}

export function writeZone({ apex, records, ttl }: Zone): string {
  const head = [
    `$ORIGIN ${apex}`,
    `$TTL ${ttl}`,
    `@ SOA ns.${apex} hostmaster.${apex} 1 3600 600 86400 5`,
    `@ NS ns.${apex}`,
    'ns A 127.0.0.1',
  ]
  return `${[...head, ...records].join('\n')}\n`
}

/** Formats a zone as Unbound local data, which is served without the cache. */
export function writeLocalData({ apex, records, ttl }: Zone): string {
  const soa = `${apex} ${ttl} SOA ns.${apex} hostmaster.${apex} 1 3600 600 86400 5`
  // The TTL goes between owner and type. `static` makes other names in the zone NXDOMAIN.
  const data = records.map((record) => record.replace(' ', ` ${ttl} `))
  return [
    `  local-zone: "${apex}" static`,
    ...[soa, ...data].map((record) => `  local-data: "${record}"`),
    '',
  ].join('\n')
}

function addressesOf(service: number, instances: number): string[] {
  return Array.from({ length: instances }, (_, instance) => addressOf(service, instance))
}
