import assert from 'node:assert/strict'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { connect, type Socket } from 'node:net'
import { HANG_MS } from '../eventually.ts'
import {
  decodeResponse,
  encodeTransferRequest,
  encodeUpdate,
  formatRecord,
  sign,
  TYPE,
  u16,
  type DnsResponse,
  type Key,
  type ResourceRecord,
  type Update,
} from './messages.ts'
import { APEX, type Zone } from './zone.ts'

const UDP_BYTES_MAX = 512

/** Updates and transfers the zone of a server on the loopback interface. */
export class PrimaryClient implements Disposable {
  readonly #port: number
  readonly #key: Key
  readonly #udp = createSocket('udp4')
  #tcp: Socket | undefined
  #received = Buffer.alloc(0)
  #id = 0

  constructor(port: number, key: Key) {
    this.#port = port
    this.#key = key
  }

  /** Uses TCP, unless UDP is preferred and the update fits. */
  async update(update: Update, prefersUdp: boolean = false): Promise<DnsResponse> {
    const message = sign(encodeUpdate(this.#nextId(), update), this.#key)
    if (!prefersUdp || message.length > UDP_BYTES_MAX) {
      this.#write(message)
      return await this.#read()
    }
    this.#udp.send(message, this.#port, '127.0.0.1')
    const [bytes] = await once(this.#udp, 'message', { signal: AbortSignal.timeout(HANG_MS) })
    return decodeResponse(bytes as Buffer)
  }

  /** Returns the zone in an order that does not depend on the server. */
  async transfer(): Promise<Zone> {
    this.#write(sign(encodeTransferRequest(this.#nextId(), APEX), this.#key))
    const records: ResourceRecord[] = []
    while (records.length < 2 || records.at(-1)?.type !== TYPE.SOA) {
      const { rcode, answers } = await this.#read()
      assert.equal(rcode, 'NOERROR', 'the transfer failed')
      records.push(...answers)
    }
    const keyed = records.slice(1).map((it) => [formatRecord(it).toLowerCase(), it] as const)
    return keyed.toSorted(([a], [b]) => (a < b ? -1 : 1)).map(([, record]) => record)
  }

  [Symbol.dispose](): void {
    this.#udp.close()
    this.#tcp?.destroy()
  }

  #nextId(): number {
    return (this.#id = (this.#id + 1) & 0xffff)
  }

  #write(message: Buffer): void {
    if (this.#tcp?.writable !== true) {
      this.#tcp = connect({ port: this.#port, host: '127.0.0.1', noDelay: true })
      this.#tcp.on('data', (chunk: Buffer) => {
        this.#received = Buffer.concat([this.#received, chunk])
      })
      this.#tcp.on('end', () => this.#tcp?.destroy(new Error('the server closed the connection')))
      this.#tcp.on('error', () => undefined)
    }
    this.#tcp.write(Buffer.concat([u16(message.length), message]))
  }

  async #read(): Promise<DnsResponse> {
    assert(this.#tcp !== undefined)
    while (this.#received.length < 2 || this.#received.length < 2 + this.#received.readUInt16BE()) {
      await once(this.#tcp, 'data')
    }
    const end = 2 + this.#received.readUInt16BE()
    const bytes = this.#received.subarray(2, end)
    this.#received = this.#received.subarray(end)
    return decodeResponse(bytes)
  }
}
