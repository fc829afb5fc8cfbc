import type { Instance } from '../registry/instance.ts'
import { canonicalHost } from '../../kernel/address.ts'

/**
 * Returns an instance's IP and port as a key. It omits the cluster, so it is comparable across
 * registries.
 */
export function instanceAddress({ ip, port }: Pick<Instance, 'ip' | 'port'>): string {
  return `${canonicalHost(ip)} ${port}`
}
