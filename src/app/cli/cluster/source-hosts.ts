import type { MemberSetting } from '../../settings/sections/cluster.ts'
import { sourceAddressTo } from '../services/local-address.ts'

/** Returns the addresses from which this host connects to `others`. */
export async function sourceHosts(others: readonly MemberSetting[]): Promise<readonly string[]> {
  const addresses = new Set(await Promise.all(others.map(({ host }) => sourceTo(host))))
  return [...addresses].filter((address) => address !== undefined)
}

/** Returns the local source address used to reach `host`, or undefined if there is no route yet. */
function sourceTo(host: string): Promise<string | undefined> {
  return sourceAddressTo(host).catch(() => undefined)
}
