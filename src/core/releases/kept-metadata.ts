import type { Metadata } from '../registry/instance.ts'
import type { ServiceSettings } from '../registry/state.ts'

/** The prefix of the service metadata keys that configure DNS. */
export const DNS_PREFIX = 'dns.'

/**
 * Returns the metadata that a Nacos tool sends, plus the `dns.*` keys that it omits. Such a tool
 * replaces all metadata even to set one key, and no guard judges it. Without its route, a
 * database's name would return the replicas, and without its split, a rejected canary would get
 * traffic.
 */
export function withKeptMetadata(before: ServiceSettings, metadata: Metadata): Metadata {
  const kept = [...before.metadata].filter(
    ([key]) => key.startsWith(DNS_PREFIX) && !metadata.has(key),
  )
  return kept.length === 0 ? metadata : new Map([...metadata, ...kept])
}
