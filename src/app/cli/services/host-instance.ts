import type { HostAddressJson } from '../../../api/hosts.ts'
import { formatAddress } from '../../../kernel/address.ts'

export function nameOf({ name, ip, port, namespace }: HostAddressJson): string {
  const place = namespace === 'public' ? '' : ` in namespace ${namespace}`
  return `${name} ${formatAddress(ip, port)}${place}`
}
