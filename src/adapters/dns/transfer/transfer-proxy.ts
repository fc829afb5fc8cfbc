import type { SecondaryRequest } from '../../../core/dns/transfer/secondary-requests.ts'
import type { FromTransferProxy, ToTransferProxy } from './worker-messages.ts'

/** Bounds the main thread's work, because anyone can forge a secondary's address over UDP. */
const REPORTS_PER_SECOND = 1_000

/** A TCP connection that can request zone transfers. */
export interface TransferConnection {
  readonly address: string
  /** Writes a chunk of a zone transfer. Calls `onFlushed` when the client has consumed it. */
  writeTransfer(bytes: Uint8Array, isLast: boolean, onFlushed: () => void): void
  abortTransfer(): void
}

/**
 * A DNS worker's side of zone transfers. Relays requests to the main thread and writes the returned
 * chunks no faster than the client reads them.
 */
export class TransferProxy {
  readonly #send: (message: FromTransferProxy) => void
  readonly #clients = new Map<number, TransferConnection>()
  #lastId = 0
  #reports = { second: 0, count: 0 }

  constructor(send: (message: FromTransferProxy) => void) {
    this.#send = send
  }

  /**
   * Requests a zone transfer for a connection. `request` must be a copy of the DNS message, not a
   * view of a reused buffer.
   */
  start(client: TransferConnection, request: Uint8Array): void {
    const id = ++this.#lastId
    this.#clients.set(id, client)
    this.#send({ kind: 'transfer', id, request, client: client.address })
  }

  /** Tells the main thread whether a listed secondary was accepted. */
  report(request: SecondaryRequest): void {
    const second = Math.floor(performance.now() / 1_000)
    if (second !== this.#reports.second) this.#reports = { second, count: 0 }
    if (this.#reports.count++ < REPORTS_PER_SECOND)
      this.#send({ kind: 'secondary_request', request })
  }

  handle(message: ToTransferProxy): void {
    const { id } = message
    const client = this.#clients.get(id)
    if (client === undefined) return
    if (message.kind === 'transfer_cut') {
      this.#clients.delete(id)
      client.abortTransfer()
      return
    }
    if (message.isLast) this.#clients.delete(id)
    client.writeTransfer(message.bytes, message.isLast, () => {
      // Free the chunk now. A DNS worker makes little garbage, so it would otherwise keep the
      // chunks of several whole transfers until its next collection.
      message.bytes.buffer.transfer(0)
      if (!message.isLast) this.#send({ kind: 'transfer_taken', id })
    })
  }

  /** Cancels all transfers of a connection that has closed. */
  cancel(client: TransferConnection): void {
    for (const [id, owner] of this.#clients) {
      if (owner !== client) continue
      this.#clients.delete(id)
      this.#send({ kind: 'transfer_gone', id })
    }
  }
}
