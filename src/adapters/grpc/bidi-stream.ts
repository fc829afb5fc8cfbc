import { JsonBody } from '../../core/nacos/body.ts'
import { parseSetup, SETUP_ACK } from '../../core/nacos/grpc/setup.ts'
import { CairnError } from '../../kernel/errors.ts'
import type { GrpcClients } from './clients.ts'
import type { GrpcConnection } from './connection.ts'
import { GrpcFrameDecoder } from '../../kernel/grpc-framing.ts'
import type { StreamHandler, Http2Stream } from '../http2/transport.ts'
import type { GrpcDeps } from './dependencies.ts'
import { decodePayload, type GrpcPayload } from '../../core/nacos/grpc/payload.ts'
import { encodeGrpcFrame } from './frame.ts'

const OK = 200
/**
 * Maximum message size in bytes on the bidirectional stream. Its messages (connection setup and
 * push acknowledgements) are short and parsed immediately; parsing 10 MiB would block for 100 ms.
 */
const MESSAGE_BYTES_MAX = 65_536
const ACK_FRAME = encodeGrpcFrame('SetupAckRequest', SETUP_ACK)

/**
 * Serves the bidirectional gRPC stream, on which a client sends its setup and acknowledges pushes.
 */
export class BidiStreamHandler {
  readonly #deps: GrpcDeps
  readonly #clients: GrpcClients

  constructor(deps: GrpcDeps, clients: GrpcClients) {
    this.#deps = deps
    this.#clients = clients
  }

  serve(connection: GrpcConnection, stream: Http2Stream): StreamHandler | undefined {
    if (!connection.attachStream(stream)) {
      stream.decline()
      return undefined
    }
    const onMessage = (bytes: Uint8Array): void => this.#onMessage(connection, decodePayload(bytes))
    const arriving = { ...this.#clients.arriving, messageBytesMax: MESSAGE_BYTES_MAX }
    const frames = new GrpcFrameDecoder(arriving, onMessage)
    const push = (chunk: Buffer): void => {
      try {
        frames.push(chunk)
      } catch (error) {
        if (!(error instanceof CairnError)) throw error
        this.#clients.close(connection, 'broken')
      }
    }
    stream.sendHeaders()
    return {
      data: (bytes) => {
        this.#clients.recordArrival(
          connection,
          connection.sentAfter(Infinity),
          this.#deps.clock.now(),
        )
        // Apply backpressure until this chunk has been handled.
        stream.pause()
        connection.isStreamPaused = true
        let isDone = false
        let chunk = bytes
        this.#deps.scheduler.run(connection.client, () => {
          isDone = true
          connection.isStreamPaused = false
          if (stream.isClosed) return
          push(chunk)
          stream.resume()
        })
        if (!isDone) chunk = Buffer.from(bytes)
      },
      // The Java client shuts down by ending its half and waiting for the server's.
      end: () => stream.end(),
      // A client cannot work without this stream, so close the connection.
      close: () => {
        frames.end()
        this.#clients.onClientEnd(connection)
      },
      drain: () => connection.pushes?.drain(),
    }
  }

  #onMessage(connection: GrpcConnection, { type, body: text, clientIp }: GrpcPayload): void {
    this.#clients.recordActivity(connection, connection.sentAfter(Infinity))
    const body = JsonBody.parse(text)
    if (body === undefined) return
    if (type === 'ConnectionSetupRequest') this.#setUp(connection, body, clientIp)
    // Match acks by request ID only, because Go and Python use different types and flags than Java.
    else
      connection.pushes?.acknowledge(body.text('requestId'), body.integer('resultCode', OK) === OK)
  }

  /**
   * Handles a client's `ConnectionSetupRequest`: registers the connection, then acknowledges the
   * request if the client supports that. Repeated setup requests are ignored.
   */
  #setUp(connection: GrpcConnection, body: JsonBody, clientIp: string): void {
    if (connection.setup !== undefined) return
    connection.setup = parseSetup(body, clientIp)
    this.#deps.connections.open(connection.id, connection.clientInfo)
    const { hasAbilities } = connection.setup
    if (hasAbilities) connection.pushes?.write(ACK_FRAME, this.#deps.clock.now())
  }
}
