import type { Metadata } from '../registry/instance.ts'
import { routingOf } from '../registry/routing.ts'
import type { ServiceSettings } from '../registry/state.ts'
import { metadataPolicyKey } from './policy.ts'

/** The prefix of the service metadata keys that configure DNS. */
export const DNS_PREFIX = 'dns.'

/**
 * Returns the metadata that a Nacos tool sends, plus the `dns.*` keys that it omits and that have
 * an owner or route by role. Such a tool replaces all metadata even to set one key, and without its
 * route a database's name would return the replicas.
 */
export function withKeptMetadata(before: ServiceSettings, metadata: Metadata): Metadata {
  const claimed = new Set(before.owners?.flatMap(({ claims }) => claims.map(([key]) => key)))
  const kept = [...before.metadata].filter(([key, value]) => {
    if (!key.startsWith(DNS_PREFIX) || metadata.has(key)) return false
    if (claimed.has(metadataPolicyKey(key))) return true
    return routingOf({ metadata: new Map([[key, value]]) }).usesRoles
  })
  return kept.length === 0 ? metadata : new Map([...metadata, ...kept])
}
