import { SOCKADDR, SYS, type Libc } from '../../../../src/adapters/libc/libc.ts'
import {
  BATCH_DATAGRAMS,
  ReceiveTable,
  STRIDE,
} from '../../../../src/adapters/dns/udp-batch/receive-table.ts'
import { SendTable } from '../../../../src/adapters/dns/udp-batch/send-table.ts'
import { NativeSockets } from '../../../../src/adapters/dns/udp-batch/socket.ts'
import type { BatchSocket } from '../../../../src/adapters/dns/worker-data.ts'

const BUFFER_BYTES = 1 << 22

/** Loopback UDP clients of one address family. Sends are delivered before the call returns. */
export class Clients implements Disposable {
  readonly open: readonly BatchSocket[]
  readonly #isV6: boolean
  readonly #libc: Libc
  readonly sockets: NativeSockets
  readonly #table: ReceiveTable
  readonly #send: SendTable

  /** Opens one socket per address. */
  constructor(libc: Libc, addresses: readonly string[]) {
    this.#libc = libc
    this.sockets = new NativeSockets(libc)
    this.#isV6 = addresses[0]?.includes(':') ?? false
    this.#table = new ReceiveTable(libc, this.#isV6)
    this.#send = new SendTable(libc, false)
    this.open = addresses.map((address) => this.sockets.open(address, 0, BUFFER_BYTES, false))
  }

  /** Sends one datagram from a client to a port on 127.0.0.1 or ::1. */
  send(client: number, message: Uint8Array, port: number): void {
    this.#table.slots.bytes.set(message)
    this.#putAddress(port)
    this.#send.begin()
    this.#send.add(this.#table, 0, message.length, true)
    this.#send.seal(this.#table)
    const lost = this.#send.flush(this.#fdOf(client), this.#table, this.sockets)
    if (lost > 0) throw new Error('a query was not sent')
  }

  /** Drains a client's socket. Each datagram's bytes are valid only until the callback returns. */
  receive(client: number, port: number, onDatagram: (bytes: Uint8Array) => void): void {
    const table = this.#table
    const fd = this.#fdOf(client)
    for (let count = BATCH_DATAGRAMS; count === BATCH_DATAGRAMS;) {
      count = receiveBatch(this.#libc, fd, table)
      for (let i = 0; i < count; i++) {
        if (table.isTruncated(i)) throw new Error('a datagram exceeded the maximum response size')
        if (table.portOf(i) !== port) throw new Error('the response came from another address')
        onDatagram(table.slots.bytes.subarray(i * STRIDE, i * STRIDE + table.lengthOf(i)))
      }
    }
  }

  [Symbol.dispose](): void {
    for (const { fd } of this.open) this.sockets.close(fd)
  }

  #fdOf(client: number): number {
    return this.open[client]?.fd ?? -1
  }

  #putAddress(port: number): void {
    const { view, bytes } = this.#table.names
    bytes.fill(0, 0, SOCKADDR.V6_SIZE)
    view.setUint16(SOCKADDR.FAMILY, this.#isV6 ? SYS.AF_INET6 : SYS.AF_INET, true)
    view.setUint16(SOCKADDR.PORT, port)
    if (this.#isV6) bytes[SOCKADDR.V6_ADDRESS + 15] = 1
    else view.setUint32(SOCKADDR.V4_ADDRESS, 0x7f00_0001)
  }
}

export interface Family {
  readonly isV6: boolean
  /** Whether the server socket receives each datagram's destination address. */
  readonly hasInfo: boolean
}

/** A server socket and its clients, without an engine. */
export class Wire implements Disposable {
  readonly server: BatchSocket
  readonly clients: Clients
  readonly #libc: Libc
  readonly sockets: NativeSockets

  constructor(libc: Libc, clients: number, { isV6, hasInfo }: Family) {
    this.#libc = libc
    this.sockets = new NativeSockets(libc)
    const address = isV6 ? '::1' : '127.0.0.1'
    this.server = this.sockets.open(address, 0, BUFFER_BYTES, hasInfo)
    this.clients = new Clients(libc, Array<string>(clients).fill(address))
  }

  send(client: number, message: Uint8Array): void {
    this.clients.send(client, message, this.server.port)
  }

  /** Receives at most one batch on the server socket. */
  receive(table: ReceiveTable): number {
    table.expectInfo(this.server.hasInfo)
    return receiveBatch(this.#libc, this.server.fd, table)
  }

  /** Drains a client's socket and returns each datagram as a Latin-1 string. */
  drain(client: number): string[] {
    const datagrams: string[] = []
    const take = (bytes: Uint8Array): void => {
      datagrams.push(Buffer.from(bytes).toString('latin1'))
    }
    this.clients.receive(client, this.server.port, take)
    return datagrams
  }

  [Symbol.dispose](): void {
    this.sockets.close(this.server.fd)
    this.clients[Symbol.dispose]()
  }
}

function receiveBatch(libc: Libc, fd: number, table: ReceiveTable): number {
  const count = libc.functions.recvmmsg(fd, table.address, BATCH_DATAGRAMS, SYS.MSG_DONTWAIT, 0n)
  return Math.max(0, count)
}
