import type { Instance } from '../registry/instance.ts'
import { canonicalHost, formatAddress } from '../../kernel/address.ts'

/**
 * Returns an instance's IP and port as a key. It omits the cluster, so it is comparable across
 * registries.
 */
export function instanceAddress({ ip, port }: Pick<Instance, 'ip' | 'port'>): string {
  return `${canonicalHost(ip)} ${port}`
}

/** Names the first instance and counts the others, as in `10.0.0.7:80 and 2 more`. */
export function summarizeAddresses(instances: readonly Pick<Instance, 'ip' | 'port'>[]): string {
  const [first] = instances
  const more = instances.length > 1 ? ` and ${instances.length - 1} more` : ''
  return first === undefined ? '' : formatAddress(first.ip, first.port) + more
}
