import { connect, type ClientHttp2Session, type ClientHttp2Stream } from 'node:http2'
import { GrpcFrameDecoder } from '../../../src/kernel/grpc-framing.ts'
import {
  decodePayload,
  encodePayloadFrame,
  type GrpcPayload,
} from '../../../src/core/nacos/grpc/payload.ts'

export interface ReceivedGrpcMessage {
  readonly type: string
  readonly json: Record<string, unknown>
}

const HEADERS = { ':method': 'POST', 'content-type': 'application/grpc', te: 'trailers' }
const ARRIVING = { messageBytesMax: 1 << 28, reserve: (): void => undefined }

/** A minimal wire-level Nacos gRPC client with one connection. */
export class GrpcClient implements Disposable {
  readonly session: ClientHttp2Session
  readonly pushes: ReceivedGrpcMessage[] = []
  /** Builds the acknowledgement for a push. If undefined, none is sent. */
  acknowledge: ((push: ReceivedGrpcMessage) => object | undefined) | undefined
  stream: ClientHttp2Stream | undefined
  /** The address that the client reports as its own. */
  clientIp = ''
  headers: Readonly<Record<string, string>> = {}
  readonly closed: Promise<void>
  #wake: () => void = () => undefined

  constructor(
    port: number,
    scheme: 'http' | 'https' = 'http',
    host: string = '127.0.0.1',
    localAddress?: string,
  ) {
    const options = { rejectUnauthorized: false, localAddress }
    this.session = connect(`${scheme}://${host}:${port}`, options)
    this.session.on('error', () => undefined)
    // Real clients also disable Nagle's algorithm. Otherwise each call waits 40 ms for a delayed
    // ACK.
    this.session.on('connect', (_session, socket) => socket.setNoDelay(true))
    this.closed = new Promise((done) => {
      this.session.once('close', () => done())
    })
    this.acknowledge = () => ({ resultCode: 200 })
  }

  [Symbol.dispose](): void {
    this.session.destroy()
  }

  /** Sends a unary request. Returns the response, or the `grpc-status` if it is not 0. */
  request(type: string, body: object | string = {}): Promise<ReceivedGrpcMessage> {
    return this.send(this.#encode(type, typeof body === 'string' ? body : JSON.stringify(body)))
  }

  send(bytes: Buffer, path: string = '/Request/request'): Promise<ReceivedGrpcMessage> {
    return new Promise((done, fail) => {
      const stream = this.session.request({ ...HEADERS, ':path': path })
      let response: ReceivedGrpcMessage | undefined
      let status: string | undefined
      const frames = new GrpcFrameDecoder(
        ARRIVING,
        (message) => (response = read(decodePayload(message))),
      )
      stream.on('response', (headers) => (status = headers['grpc-status']?.toString()))
      stream.on('trailers', (trailers) => (status = trailers['grpc-status']?.toString()))
      stream.on('data', (chunk: Buffer) => frames.push(chunk))
      stream.on('error', fail)
      stream.on('close', () => {
        if (response !== undefined && status === '0') done(response)
        else if (status === undefined) fail(new Error('closed without a response'))
        else done({ type: `status ${status}`, json: {} })
      })
      stream.end(bytes)
    })
  }

  /** Opens the bidirectional stream and sends the connection setup request. */
  setUp(more: object = {}): void {
    this.sendOnStream('ConnectionSetupRequest', {
      clientVersion: 'Nacos-Java-Client:v2.5.1',
      labels: { source: 'sdk', module: 'naming', AppName: 'test' },
      ...more,
    })
  }

  sendOnStream(type: string, body: object): void {
    this.stream ??= this.#open()
    this.stream.write(this.#encode(type, JSON.stringify(body)))
  }

  /** Waits for the next unread push. */
  async next(): Promise<ReceivedGrpcMessage> {
    for (;;) {
      const push = this.pushes.shift()
      if (push !== undefined) return push
      await new Promise<void>((done) => (this.#wake = done))
    }
  }

  #encode(type: string, body: string): Buffer {
    return encodePayloadFrame(Buffer, type, body, {
      clientIp: this.clientIp,
      headers: this.headers,
    })
  }

  #open(): ClientHttp2Stream {
    const path = '/BiRequestStream/requestBiStream'
    const stream = this.session.request({ ...HEADERS, ':path': path })
    stream.on('error', () => undefined)
    const frames = new GrpcFrameDecoder(ARRIVING, (bytes) =>
      this.#onPush(read(decodePayload(bytes))),
    )
    stream.on('data', (chunk: Buffer) => frames.push(chunk))
    return stream
  }

  #onPush(push: ReceivedGrpcMessage): void {
    this.pushes.push(push)
    const ack = this.acknowledge?.(push)
    const { requestId } = push.json
    if (ack !== undefined && requestId !== undefined) {
      this.sendOnStream(push.type.replace(/Request$/, 'Response'), { requestId, ...ack })
    }
    this.#wake()
  }
}

function read({ type, body }: GrpcPayload): ReceivedGrpcMessage {
  return { type, json: JSON.parse(body) as Record<string, unknown> }
}
