import { formatAddress } from '../../kernel/address.ts'
import type { Settings } from '../settings/settings.ts'

/** Returns the URL of the server on this host, derived from its settings. */
export function localServerUrl({ server, http }: Settings): string {
  const [address = ''] = server.listen
  const host = { '0.0.0.0': '127.0.0.1', '::': '::1' }[address] ?? address
  return `http://${formatAddress(host, http.port)}`
}
