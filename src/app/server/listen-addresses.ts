import { isLoopback } from '../../kernel/address.ts'
import { probeTcpPort } from '../../adapters/dns/port-check.ts'
import { systemErrorCode } from '../../kernel/errors.ts'
import { PortError } from '../../kernel/port-error.ts'

/**
 * Rejects with a `PortError` if the host lacks a listen address. A server that is restarted until
 * its address arrives thus neither loads its data each time nor checks instances without a network.
 */
export async function requireListenAddresses(listen: readonly string[]): Promise<void> {
  for (const address of withoutCovered(listen).filter((each) => !isLoopbackOnly([each]))) {
    try {
      await probeTcpPort(address, 0)
    } catch (error) {
      if (systemErrorCode(error) === 'EADDRNOTAVAIL')
        throw new PortError('server.listen', address, 0, error)
    }
  }
}

/**
 * Removes the listen addresses that a wildcard of the same family already covers, since binding
 * both would fail.
 */
export function withoutCovered(listen: readonly string[]): readonly string[] {
  return listen.filter((address) => {
    const wildcard = address.includes(':') ? '::' : '0.0.0.0'
    return address === wildcard || !listen.includes(wildcard)
  })
}

/**
 * Returns true if binding `::1` failed because the host has no IPv6, in which case the address can
 * be skipped.
 */
export function isAbsentLoopback(address: string, error: unknown): boolean {
  return address === '::1' && ['EADDRNOTAVAIL', 'EAFNOSUPPORT'].includes(systemErrorCode(error))
}

/** Returns true if all listen addresses are loopback addresses. */
export function isLoopbackOnly(listen: readonly string[]): boolean {
  return listen.every(isLoopback)
}
