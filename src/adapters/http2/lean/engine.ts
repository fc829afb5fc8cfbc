import type { Socket } from 'node:net'
import { createServer, type Server } from 'node:tls'
import { detectTls } from '../../tls/tls-sniffer.ts'
import { disableTlsRenegotiation } from '../../tls/server-options.ts'
import { secureOptions, type Certificate } from '../certificate.ts'
import { CloseQueue } from '../close-queue.ts'
import type { Http2Transport, Http2Options } from '../transport.ts'
import { LeanConnection, type LeanContext } from './connection.ts'
import { Http2WriteBuffer } from './write-buffer.ts'
import { readEvents, readRaw } from './socket-reader.ts'
import { SocketWriter } from './socket-writer.ts'

/**
 * Cairn's own HTTP/2 server, which implements only the features that gRPC needs. Compared with
 * `node:http2`, an empty call takes a quarter of the CPU time, and an idle connection a third of
 * the memory.
 */
export class LeanHttp2 implements Http2Transport {
  readonly #context: LeanContext
  #secure: Server | undefined

  constructor(options: Http2Options) {
    this.#context = {
      options,
      outbox: new Http2WriteBuffer(setImmediate),
      closeQueue: new CloseQueue(),
    }
  }

  setCertificate(certificate: Certificate): void {
    const identity = secureOptions(certificate)
    if (this.#secure !== undefined) return this.#secure.setSecureContext(identity)
    const { handshakeMs: handshakeTimeout } = this.#context.options
    this.#secure = createServer({ ...identity, handshakeTimeout, ALPNProtocols: ['h2'] })
    this.#secure.on('tlsClientError', (_error, socket) => socket.destroy())
    this.#secure.on('secureConnection', (socket) => {
      disableTlsRenegotiation(socket)
      socket.on('error', () => socket.destroy())
      this.#serve(socket, true)
    })
  }

  accept(socket: Socket, admitPlain?: () => boolean): void {
    const secure = this.#secure
    if (secure === undefined) {
      this.#serve(socket, false)
      return
    }
    detectTls(socket, this.#context.options.handshakeMs, (isTls) => {
      if (isTls) secure.emit('connection', socket)
      else if (admitPlain?.() === false) socket.destroy()
      else this.#serve(socket, false)
    })
  }

  #serve(socket: Socket, isTls: boolean): void {
    const { options, closeQueue } = this.#context
    const writer = new SocketWriter(socket, isTls, options.unread, () => connection.drain())
    const connection = new LeanConnection(writer, this.#context)
    const handler = options.onConnection(connection)
    if (handler === undefined) return
    connection.serve(handler)
    const read = isTls ? readEvents : readRaw
    let isEnded = false
    read(socket, {
      onData: (bytes) => connection.receive(bytes),
      onEnd: () => {
        if (isEnded) return
        isEnded = true
        closeQueue.notifyEnd(() => {
          handler.end()
          closeQueue.add(() => {
            connection.end()
            socket.destroy()
          })
        })
      },
    })
  }
}
