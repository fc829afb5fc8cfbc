/** What the server and the supervisor of keepalived share. */
import { join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { readInterfaceAddresses } from '../../adapters/dns/local-addresses.ts'
import type { MemberSettings } from './member-paths.ts'

/** Twice the time that VRRP needs to replace a holder that has lowered its priority. */
const RELEASE_MS = 1_500
const RELEASE_POLL_MS = 25

/** The server sends this as a line of JSON on `floatingSocketPath` whenever it changes. */
export interface FloatingState {
  /** The floating address that the server has bound. */
  readonly address: string
  readonly priority: number
  /** Where the server answers DNS while it does not hold the address. */
  readonly host: string
  readonly port: number
  readonly zone: string
}

/** Returns the floating address, or undefined if there is none. A standalone server has none. */
export function floatingAddressOf({ cluster }: MemberSettings): string | undefined {
  return cluster.floatingAddress === '' || cluster.etcd.length === 0
    ? undefined
    : cluster.floatingAddress
}

export function floatingSocketPath({ server }: MemberSettings): string {
  return join(server.dataDir, 'floating.sock')
}

export function holdsAddress(address: string): boolean {
  return readInterfaceAddresses().some((info) => info.address === address)
}

/** Waits until another member has taken the address. Gives up if none does. */
export async function awaitRelease(address: string): Promise<void> {
  const deadline = performance.now() + RELEASE_MS
  while (holdsAddress(address) && performance.now() < deadline) await setTimeout(RELEASE_POLL_MS)
}
