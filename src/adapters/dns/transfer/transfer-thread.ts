import { Worker } from 'node:worker_threads'
import {
  RejectedSecondaries,
  type SecondaryRequest,
} from '../../../core/dns/transfer/secondary-requests.ts'
import { packEntry } from '../../../core/dns/stored/packed-entries.ts'
import type { DnsEntry } from '../../../core/dns/stored/storage-format.ts'
import type { TsigKey } from '../../../core/dns/transfer/tsig.ts'
import type { StuckZone } from '../../../core/dns/transfer/zones.ts'
import type { Telemetry } from '../../../engine/ports.ts'
import type {
  FromTransferProxy,
  FromTransferThread,
  ToTransferProxy,
  ToTransferThread,
  TransferCounts,
  TransferData,
} from './worker-messages.ts'
import type { SecondarySerial } from '../../../core/dns/transfer/secondary-serial.ts'

export interface TransferThreadOptions {
  readonly data: TransferData
  readonly telemetry: Pick<Telemetry, 'event'>
}

export type ReplyToDnsWorker = (
  message: ToTransferProxy,
  transferList?: readonly ArrayBuffer[],
) => void

const NO_COUNTS: TransferCounts = {
  transfers: [],
  notifies: [],
  running: 0,
  bytes: 0,
}
/** The least time between two log events about one rejected secondary. */
const LOG_PAUSE_MS = 60_000
/**
 * A transfer makes short-lived objects for every record. V8 would answer that by growing the heap
 * for new objects to many times this size, which a small server cannot spare.
 */
const YOUNG_HEAP_MB = 6

/**
 * The main thread's handle for the zone transfer thread. Relays transfer requests from the DNS
 * workers to that thread, and the zone data back in 64 KiB chunks. An uncaught error in that thread
 * ends the process.
 */
export class TransferThread {
  readonly #options: TransferThreadOptions
  readonly #worker: Worker
  /**
   * Maps a DNS worker's index to the ID that routes the transfer thread's replies back to it. A
   * replacement worker gets a new ID, so it receives no replies meant for its predecessor.
   */
  readonly #channels = new Map<number, number>()
  readonly #replies = new Map<number, ReplyToDnsWorker>()
  readonly #rejected = new RejectedSecondaries()
  readonly #loggedAt = new Map<string, number>()
  readonly #serials = new Map<string, readonly SecondarySerial[]>()
  #stuckZones: readonly StuckZone[] = []
  #lastChannel = 0
  #counts = NO_COUNTS

  constructor(options: TransferThreadOptions) {
    this.#options = options
    this.#worker = new Worker(new URL('./transfer-worker.ts', import.meta.url), {
      name: 'transfers',
      workerData: options.data,
      resourceLimits: { maxYoungGenerationSizeMb: YOUNG_HEAP_MB },
    })
    this.#worker.on('message', (message: FromTransferThread) => this.#receive(message))
    this.#worker.unref()
  }

  get counts(): TransferCounts {
    return this.#counts
  }

  get stuckZones(): readonly StuckZone[] {
    return this.#stuckZones
  }

  get secondaries(): readonly SecondarySerial[] {
    return [...this.#serials.values()].flat()
  }

  get rejections(): readonly SecondaryRequest[] {
    return this.#rejected.list(performance.now())
  }

  /** Relays a message from the DNS worker with the given index. */
  handle(worker: number, message: FromTransferProxy, reply: ReplyToDnsWorker): void {
    if (message.kind === 'secondary_request') return this.#recordRequest(message.request)
    const channel = this.#channels.get(worker) ?? ++this.#lastChannel
    this.#channels.set(worker, channel)
    this.#replies.set(channel, reply)
    this.#send({ kind: 'ask', line: channel, message })
  }

  /** Aborts the transfers of a DNS worker that died. */
  dropWorker(worker: number): void {
    const channel = this.#channels.get(worker)
    if (channel === undefined) return
    this.#channels.delete(worker)
    this.#replies.delete(channel)
    this.#send({ kind: 'forget', line: channel })
  }

  /**
   * Passes a zone's records to the transfer thread, or unloads the zone if `records` is undefined.
   * The buffer is moved to that thread, so the caller cannot use it afterwards.
   */
  changeZone(apex: Uint8Array, records: Uint8Array<ArrayBuffer> | undefined): void {
    if (records === undefined) this.#send({ kind: 'unload', apex })
    else this.#send({ kind: 'load', apex, records }, [records.buffer])
  }

  changeStored(entries: readonly DnsEntry[]): void {
    this.#send({ kind: 'stored', entries: entries.map(packEntry) })
  }

  setStoredKeys(keys: readonly TsigKey[]): void {
    this.#send({ kind: 'stored_keys', keys })
  }

  /** Starts notifying secondaries, including for zones that were loaded earlier. */
  start(): void {
    this.#send({ kind: 'start' })
  }

  async stop(): Promise<void> {
    await this.#worker.terminate()
  }

  #recordRequest(request: SecondaryRequest): void {
    const { secondary, zone, rejection: reason } = request
    const now = performance.now()
    this.#rejected.record(request, now)
    const loggedAt = this.#loggedAt.get(secondary) ?? -Infinity
    if (reason === undefined || now - loggedAt < LOG_PAUSE_MS) return
    this.#loggedAt.set(secondary, now)
    this.#options.telemetry.event('warn', 'secondary_rejected', { secondary, zone, reason })
  }

  #send(message: ToTransferThread, transferList: readonly ArrayBuffer[] = []): void {
    this.#worker.postMessage(message, transferList)
  }

  #receive(message: FromTransferThread): void {
    if (message.kind === 'reply') {
      const { line: channel, message: reply } = message
      const transferList = reply.kind === 'transfer_data' ? [reply.bytes.buffer] : []
      this.#replies.get(channel)?.(reply, transferList)
    } else if (message.kind === 'event') {
      this.#options.telemetry.event(message.level, message.name, message.facts)
    } else if (message.kind === 'stuck') {
      this.#stuckZones = message.zones
    } else if (message.kind === 'serials') {
      this.#serials.set(message.secondary, message.serials)
    } else {
      this.#counts = message.counts
    }
  }
}
