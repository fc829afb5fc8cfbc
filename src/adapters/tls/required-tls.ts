import type { Socket } from 'node:net'
import { networkInterfaces } from 'node:os'

/** The suites with forward secrecy and authenticated encryption (RFC 9325 §4.2). */
export const MODERN_CIPHERS: string = [
  'TLS_AES_256_GCM_SHA384',
  'TLS_CHACHA20_POLY1305_SHA256',
  'TLS_AES_128_GCM_SHA256',
  'ECDHE+AESGCM',
  'ECDHE+CHACHA20',
].join(':')

/**
 * Returns true if a connection never leaves this host, and so needs no TLS. If the server does not
 * listen on loopback, local commands connect from and to its own address.
 */
export function isLocalConnection({
  remoteAddress = '',
  localAddress,
}: Pick<Socket, 'remoteAddress' | 'localAddress'>): boolean {
  if (isLoopback(remoteAddress)) return isLoopback(localAddress)
  return remoteAddress === localAddress || isOwnAddress(remoteAddress)
}

/** Linux connects to a secondary address from the primary address of its interface. */
function isOwnAddress(address: string): boolean {
  try {
    return Object.values(networkInterfaces()).some((all = []) =>
      all.some((own) => own.address === address),
    )
  } catch {
    // Listing the interfaces needs a free file descriptor.
    return false
  }
}

function isLoopback(address = ''): boolean {
  return address === '::1' || address.startsWith('127.')
}
