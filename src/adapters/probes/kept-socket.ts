import type { Socket } from 'node:net'
import type { KeptConnection } from '../../engine/ports.ts'
import { ignore } from '../../kernel/errors.ts'

/** The idle socket of an HTTP check whose response is complete. */
export class KeptSocket implements KeptConnection {
  readonly #socket: Socket
  #onHangUp: (() => void) | undefined

  constructor(socket: Socket) {
    this.#socket = socket
    // These listeners would keep the whole check in memory. Node's own listener of `end` stays.
    for (const event of ['data', 'error', 'close']) socket.removeAllListeners(event)
    socket.on('error', ignore)
    // No request is open, so data can only announce the end, as `408 Request Timeout` does.
    socket.on('data', () => socket.destroy())
    socket.on('close', () => this.#onHangUp?.())
  }

  get isOpen(): boolean {
    return this.#socket.readable
  }

  onHangUp(listener: () => void): void {
    this.#onHangUp = listener
  }

  close(): void {
    this.#onHangUp = undefined
    this.#socket.destroy()
  }
}
