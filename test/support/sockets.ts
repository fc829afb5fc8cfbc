import { networkInterfaces } from 'node:os'
import type { Duplex } from 'node:stream'
import { ignore } from '../../src/kernel/errors.ts'

/** Whether the host has the address ::1. */
export const HAS_IPV6: boolean = Object.values(networkInterfaces()).some((addresses) =>
  addresses?.some(({ address }) => address === '::1'),
)

/**
 * Resolves when a connection has closed. Unlike `events.once`, it accepts a reset, which the kernel
 * sends whenever the peer closes with a byte unread.
 */
export async function whenClosed(socket: Duplex): Promise<void> {
  if (socket.closed) return
  await new Promise((resolve) => socket.on('error', ignore).once('close', resolve))
}

/** Resolves when the peer has stopped sending, or the connection has closed. */
export async function whenEnded(socket: Duplex): Promise<void> {
  if (socket.readableEnded) return
  await Promise.race([whenClosed(socket), new Promise((resolve) => socket.once('end', resolve))])
}
