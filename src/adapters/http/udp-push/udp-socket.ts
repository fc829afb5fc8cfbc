import { ignore } from '../../../kernel/errors.ts'
import { createSocket, type Socket } from 'node:dgram'
import { parseAck } from '../../../core/nacos/push-packet.ts'
import type { PushPacket } from './packets.ts'

/**
 * Time allowed for a client to acknowledge a UDP push before it counts as lost. Shorter than the 10
 * s of Nacos, so that a lost instance list is resent sooner.
 */
const ACK_TIMEOUT_MS = 1_000
/** Maximum accepted size of a push acknowledgement. Real ones have at most about 60 bytes. */
const ACK_BYTES_MAX = 256

type Family = 'udp4' | 'udp6'

/** The UDP address on which a client receives pushes. */
export interface PushTarget {
  readonly ip: string
  readonly port: number
}

/** Called once per push, with true if the client acknowledged it. */
type AckCallback = (isAcked: boolean) => void

interface PendingPush {
  readonly onResult: AckCallback
  readonly deadline: number
}

/**
 * Sends push packets and matches their acknowledgements. The socket for each address family is
 * opened on first use.
 */
export class UdpPushSocket implements Disposable {
  readonly #addresses: readonly string[]
  readonly #sockets = new Map<Family, Socket>()
  /** Unacknowledged pushes in send order, which is also deadline order. */
  readonly #pending = new Map<string, PendingPush>()

  /**
   * Takes the server's listen addresses, which determine the local address from which pushes are
   * sent.
   */
  constructor(addresses: readonly string[]) {
    this.#addresses = addresses
  }

  send({ id, bytes }: PushPacket, target: PushTarget, now: number, onResult: AckCallback): void {
    this.#pending.set(keyOf(id, target), { onResult, deadline: now + ACK_TIMEOUT_MS })
    // A send error needs no handling, because the push then times out.
    this.#socketFor(target.ip).send(bytes, target.port, target.ip, ignore)
  }

  /** Fails the pushes that were not acknowledged in time. */
  tick(now: number): void {
    for (const [key, { deadline }] of this.#pending) {
      if (deadline > now) break
      this.#settle(key, false)
    }
  }

  [Symbol.dispose](): void {
    for (const socket of this.#sockets.values()) socket.close()
    this.#sockets.clear()
    this.#pending.clear()
  }

  #settle(key: string, isAcked: boolean): void {
    const push = this.#pending.get(key)
    this.#pending.delete(key)
    push?.onResult(isAcked)
  }

  /**
   * Returns the socket for the IP's address family. If the server has exactly one address in that
   * family, the socket binds to it.
   */
  #socketFor(ip: string): Socket {
    const family = familyOf(ip)
    const existing = this.#sockets.get(family)
    if (existing !== undefined) return existing
    const own = this.#addresses.filter((address) => familyOf(address) === family)
    const [address = ''] = own.length === 1 ? own : [family === 'udp4' ? '0.0.0.0' : '::']
    const socket = createSocket({ type: family, ipv6Only: family === 'udp6' })
    this.#sockets.set(family, socket)
    // After a failed bind, Node would bind the next push to all addresses. So start again.
    socket.on('error', () => {
      if (this.#sockets.get(family) !== socket) return
      this.#sockets.delete(family)
      socket.close()
    })
    socket.on('message', (bytes, { address: from, port }) => {
      const id = bytes.length > ACK_BYTES_MAX ? undefined : parseAck(bytes.toString('latin1'))
      if (id !== undefined) this.#settle(keyOf(id, { ip: from, port }), true)
    })
    return socket.bind({ address, port: 0 }).unref()
  }
}

function familyOf(ip: string): Family {
  return ip.includes(':') ? 'udp6' : 'udp4'
}

function keyOf(id: number, { ip, port }: PushTarget): string {
  return `${id} ${ip} ${port}`
}
