import type { Socket } from 'node:dgram'
import type { Server } from 'node:net'

// Node has no public API for the descriptor of a socket or for pausing a UDP socket. These
// functions use the libuv handles of the pinned Node, and throw if their layout has changed.

/** Returns the file descriptor of a listening TCP server. */
export function tcpDescriptor(server: Server): number {
  return descriptorOf(propertyOf(server, '_handle'))
}

/** Returns the file descriptor of a bound UDP socket. */
export function udpDescriptor(socket: Socket): number {
  return descriptorOf(udpHandle(socket))
}

/** Stops reading from a UDP socket, which can still send. New datagrams wait in the kernel. */
export function pauseUdp(socket: Socket): void {
  const handle = udpHandle(socket)
  const stop = propertyOf(handle, 'recvStop')
  if (typeof stop !== 'function') throw new Error('the UDP handle has no recvStop')
  Reflect.apply(stop, handle, [])
}

function udpHandle(socket: Socket): unknown {
  const key = Object.getOwnPropertySymbols(socket).find((s) => s.description === 'state symbol')
  return key && propertyOf(propertyOf(socket, key), 'handle')
}

function descriptorOf(handle: unknown): number {
  const fd = propertyOf(handle, 'fd')
  if (typeof fd !== 'number' || fd < 0) throw new Error('the socket has no file descriptor')
  return fd
}

function propertyOf(owner: unknown, key: PropertyKey): unknown {
  return typeof owner === 'object' && owner !== null ? Reflect.get(owner, key) : undefined
}
