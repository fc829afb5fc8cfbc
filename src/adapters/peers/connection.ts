import type { TLSSocket } from 'node:tls'
import { CairnError } from '../../kernel/errors.ts'
import { decodePeerInfo, encodePeerInfo, type PeerInfo } from './member-info.ts'
import { encodePeerFrame, encodePeerAck, PeerFrameReader, PEER_FRAME } from './frames.ts'
import { PeerSendQueue } from './send-queue.ts'

/**
 * A connection to another member is closed after it has received no data for 4 to 5 s. This is the
 * number of idle one-second ticks that are tolerated; the next tick closes the connection.
 */
const IDLE_TICKS_MAX = 4
/**
 * A flow-control acknowledgement is sent to a peer each time this many bytes of its low-priority
 * (medium or large) messages have arrived.
 */
const ACK_BYTES = 65_536

export type PeerCloseCause = 'closed' | 'silent' | 'broken' | 'replaced' | 'left'

export interface PeerConnectionListener {
  /** Called when the first byte arrives, which shows that the peer has accepted the connection. */
  onUp(): void
  onMessage(message: Uint8Array): void
  onInfo(onInfo: PeerInfo): void
  /** Called once, when the connection closes. */
  onDown(cause: PeerCloseCause): void
}

/** A TLS connection to another member whose certificate has been verified. */
export class PeerConnection {
  readonly #socket: TLSSocket
  readonly #listener: PeerConnectionListener
  readonly #queue = new PeerSendQueue()
  readonly #reader: PeerFrameReader
  #idleTicks = 0
  #unackedBytes = 0
  #isUp = false
  #closeCause: PeerCloseCause | undefined

  constructor(socket: TLSSocket, info: PeerInfo, listener: PeerConnectionListener) {
    this.#socket = socket
    this.#listener = listener
    this.#reader = new PeerFrameReader({
      onMessage: (bytes) => listener.onMessage(bytes),
      onBulkBytes: (bytes) => this.#acknowledge(bytes),
      onAck: (bytes) => this.#queue.acknowledge(bytes),
      onInfo: (bytes) => {
        const info = decodePeerInfo(bytes)
        if (info !== undefined) listener.onInfo(info)
      },
    })
    socket.on('data', (chunk: Buffer) => this.#read(chunk))
    socket.on('drain', () => this.#write())
    socket.on('error', () => this.close('closed'))
    socket.once('close', () => this.close('closed'))
    this.sendInfo(info)
  }

  get isUp(): boolean {
    return this.#isUp
  }

  get address(): string {
    return this.#socket.remoteAddress ?? ''
  }

  get waitingBytes(): number {
    return this.#queue.waitingBytes
  }

  get isFlushed(): boolean {
    return this.#queue.waitingBytes + this.#socket.writableLength === 0
  }

  send(message: Uint8Array): boolean {
    const isQueued = this.#queue.add(message)
    this.#write()
    return isQueued
  }

  /**
   * Sends this member's version and HTTP port. This is the first frame on a connection, so it also
   * tells the peer that the connection was accepted.
   */
  sendInfo(info: PeerInfo): void {
    this.#socket.write(encodePeerFrame(PEER_FRAME.card, 0, encodePeerInfo(info)))
  }

  /**
   * Sends a ping, or closes the connection if it has been idle too long. Called once a second.
   * Counts ticks instead of time, so that a stalled process does not drop its connections.
   */
  tick(): void {
    if (this.#idleTicks++ >= IDLE_TICKS_MAX) this.close('silent')
    else this.#socket.write(PING)
  }

  close(cause: PeerCloseCause): void {
    if (this.#closeCause !== undefined) return
    this.#closeCause = cause
    this.#socket.destroy()
    this.#listener.onDown(cause)
  }

  #read(chunk: Buffer): void {
    if (this.#closeCause !== undefined) return
    this.#idleTicks = 0
    if (!this.#isUp) {
      this.#isUp = true
      this.#listener.onUp()
    }
    try {
      this.#reader.push(chunk)
    } catch (error) {
      if (!(error instanceof CairnError)) throw error
      return this.close('broken')
    }
    this.#write()
  }

  #acknowledge(bytes: number): void {
    this.#unackedBytes += bytes
    if (this.#unackedBytes < ACK_BYTES) return
    this.#socket.write(encodePeerAck(this.#unackedBytes))
    this.#unackedBytes = 0
  }

  /**
   * Writes frames until the socket is full. The rest stays queued, where small messages can
   * overtake large ones.
   */
  #write(): void {
    if (this.#closeCause !== undefined) return
    this.#socket.cork()
    while (!this.#socket.writableNeedDrain) {
      const frame = this.#queue.next()
      if (frame === undefined) break
      this.#socket.write(frame)
    }
    this.#socket.uncork()
  }
}

const PING = encodePeerFrame(PEER_FRAME.ping, 0)
