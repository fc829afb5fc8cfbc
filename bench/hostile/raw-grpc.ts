import { once } from 'node:events'
import { connect, type Socket } from 'node:net'
import { encodeGrpcFrame } from '../../src/adapters/grpc/frame.ts'
import { decodePayload } from '../../src/core/nacos/grpc/payload.ts'
import { GrpcFrameDecoder } from '../../src/kernel/grpc-framing.ts'

const PREFACE = Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n')
/** Types and flags of frames (RFC 9113 §6). */
const DATA = 0
const HEADERS = 1
const RST_STREAM = 3
const SETTINGS = 4
const PING = 6
const WINDOW_UPDATE = 8
const END_STREAM = 1
const END_HEADERS = 4
const HEAD = 9
const CANCEL = Buffer.of(0, 0, 0, 8)
/** `:method: POST`, `:scheme: http` and `:authority: x`, as HPACK has them. */
const POST = Buffer.of(0x83, 0x86, 0x01, 1, 0x78)
/** `content-type: application/grpc` and `te: trailers`, which Nacos requires. */
const GRPC = Buffer.from('\x0f\x10\x10application/grpc\x00\x02te\x08trailers')
/** Nacos accepts instances only on a connection with these labels. */
const SETUP = '{"abilityTable":{},"labels":{"source":"sdk","module":"naming"}}'
/** Concurrent requests. */
const AT_ONCE = 50
/** Bytes of pushes after which the client reopens its windows, which hold about 1 GiB. */
const CREDIT_BYTES = 2 ** 28

function frame(type: number, flags: number, stream: number, payload: Uint8Array): Buffer {
  const bytes = Buffer.alloc(HEAD + payload.length)
  bytes.writeUIntBE(payload.length, 0, 3)
  bytes.set([type, flags], 3)
  bytes.writeUInt32BE(stream, 5)
  bytes.set(payload, HEAD)
  return bytes
}

function begin(stream: number, path: string): Buffer {
  const headers = Buffer.concat([POST, Buffer.of(0x04, path.length), Buffer.from(path), GRPC])
  return frame(HEADERS, END_HEADERS, stream, headers)
}

/** A minimal gRPC client that uses almost no CPU, because its frames are prebuilt. */
export class RawGrpc {
  readonly #socket: Socket
  #bytes = Buffer.alloc(0)
  #stream = 1
  #isSetUp = false
  #ended = 0
  #uncreditedBytes = 0
  /** Whether the client acknowledges pushes, as real clients do. */
  acknowledgesPushes = false
  /** Called for each push that the client has acknowledged. */
  onPush: ((type: string, body: string) => void) | undefined
  onClose: (() => void) | undefined
  /** The callbacks of `request`, by stream. */
  readonly #requests = new Map<number, (response: Buffer | undefined) => void>()
  /** A DATA frame can hold several pushes, or a part of one. */
  readonly #pushes = new GrpcFrameDecoder(
    { messageBytesMax: Number.POSITIVE_INFINITY, reserve: () => undefined },
    (push) => this.#acknowledge(push),
  )
  #wake: () => void = () => undefined

  private constructor(socket: Socket) {
    this.#socket = socket
    socket.on('data', (chunk: Buffer) => this.#read(chunk))
    socket.once('close', () => {
      this.#wake()
      for (const finish of this.#requests.values()) finish(undefined)
      this.onClose?.()
    })
  }

  /** Connects and completes the Nacos connection setup. */
  static async open(
    port: number,
    localAddress: string = '127.0.0.1',
    host: string = '127.0.0.1',
    timeoutMs: number = 0,
  ): Promise<RawGrpc> {
    const client = RawGrpc.connect(port, localAddress, host)
    client.#socket.setTimeout(timeoutMs, () => client.#socket.destroy())
    await client.#until(() => client.#isSetUp)
    client.#socket.setTimeout(0)
    return client
  }

  /** Sends the setup without waiting for its acknowledgement, which r-nacos does not send. */
  static connect(port: number, localAddress: string, host: string | undefined): RawGrpc {
    const socket = connect({ host, port, localAddress, noDelay: true })
    socket.on('error', () => undefined)
    const client = new RawGrpc(socket)
    const window = Buffer.of(0x3f, 0xff, 0, 0)
    const setup = encodeGrpcFrame('ConnectionSetupRequest', SETUP)
    socket.write(
      Buffer.concat([
        PREFACE,
        frame(SETTINGS, 0, 0, Buffer.concat([Buffer.of(0, 4), window])),
        frame(WINDOW_UPDATE, 0, 0, window),
        begin(1, '/BiRequestStream/requestBiStream'),
        frame(DATA, 0, 1, setup),
      ]),
    )
    return client
  }

  /** Returns a short response. Returns undefined if the call times out or the connection ends. */
  request(message: Buffer, timeoutMs: number): Promise<Buffer | undefined> {
    if (this.isClosed) return Promise.resolve(undefined)
    this.#socket.write(this.#write(message))
    const stream = this.#stream
    return new Promise((resolve) => {
      const finish = (response: Buffer | undefined): void => {
        clearTimeout(timer)
        this.#requests.delete(stream)
        resolve(response)
      }
      const timer = setTimeout(() => {
        this.#socket.write(frame(RST_STREAM, 0, stream, CANCEL))
        finish(undefined)
      }, timeoutMs)
      this.#requests.set(stream, finish)
    })
  }

  /** Sends the message `count` times and resolves when all calls have completed. */
  async call(message: Buffer, count: number): Promise<void> {
    for (let left = count; left > 0; left -= AT_ONCE) {
      const calls = Array.from({ length: Math.min(left, AT_ONCE) }, () => this.#write(message))
      const end = this.#ended + calls.length
      this.#socket.write(Buffer.concat(calls))
      await this.#until(() => this.#ended >= end)
    }
  }

  /** The server has closed the connection. */
  get isClosed(): boolean {
    return this.#socket.destroyed
  }

  get received(): number {
    return this.#socket.bytesRead
  }

  async close(): Promise<void> {
    if (this.#socket.closed) return
    this.#socket.destroy()
    await once(this.#socket, 'close')
  }

  #write(message: Buffer): Buffer {
    this.#stream += 2
    return Buffer.concat([
      begin(this.#stream, '/Request/request'),
      frame(DATA, END_STREAM, this.#stream, message),
    ])
  }

  async #until(isTrue: () => boolean): Promise<void> {
    while (!isTrue()) {
      if (this.#socket.destroyed) throw new Error('the server closed the connection')
      await new Promise<void>((done) => (this.#wake = done))
    }
  }

  #read(chunk: Buffer): void {
    this.#bytes = Buffer.concat([this.#bytes, chunk])
    let at = 0
    while (this.#bytes.length - at >= HEAD) {
      const end = at + HEAD + this.#bytes.readUIntBE(at, 3)
      if (end > this.#bytes.length) break
      const [type = 0, flags = 0] = this.#bytes.subarray(at + 3)
      const isAck = type === SETTINGS && (flags & 1) === 0
      if (isAck) this.#socket.write(frame(SETTINGS, 1, 0, Buffer.alloc(0)))
      // The server pings after a pause and distrusts the connection's requests until it gets a
      // reply.
      if (type === PING) this.#socket.write(frame(PING, 1, 0, this.#bytes.subarray(at + HEAD, end)))
      if (type === DATA && this.#bytes.readUInt32BE(at + 5) === 1) {
        this.#isSetUp = true
        this.#creditPushes(end - at - HEAD)
        if (this.acknowledgesPushes) this.#pushes.push(this.#bytes.subarray(at + HEAD, end))
      }
      if (type === DATA && this.#requests.size > 0) {
        this.#requests.get(this.#bytes.readUInt32BE(at + 5))?.(this.#bytes.subarray(at + HEAD, end))
      }
      if (type === RST_STREAM || (type === HEADERS && (flags & END_STREAM) !== 0)) this.#ended++
      at = end
    }
    this.#bytes = this.#bytes.subarray(at)
    this.#wake()
  }

  #creditPushes(bytes: number): void {
    this.#uncreditedBytes += bytes
    if (this.#uncreditedBytes < CREDIT_BYTES) return
    const increment = Buffer.alloc(4)
    increment.writeUInt32BE(this.#uncreditedBytes)
    this.#uncreditedBytes = 0
    for (const stream of [0, 1]) this.#socket.write(frame(WINDOW_UPDATE, 0, stream, increment))
  }

  #acknowledge(push: Uint8Array): void {
    const { type, body } = decodePayload(push)
    // Parsing a long instance list would take longer than the server needs to send it.
    const requestId = /"requestId":"([^"]*)"/.exec(body)?.[1]
    const answer = JSON.stringify({ requestId, resultCode: 200 })
    this.#socket.write(
      frame(DATA, 0, 1, encodeGrpcFrame(type.replace(/Request$/, 'Response'), answer)),
    )
    this.onPush?.(type, body)
  }
}
