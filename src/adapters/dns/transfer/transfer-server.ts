import { CairnError, InvariantError } from '../../../kernel/errors.ts'
import { clientNetworkOf } from '../../../kernel/ip.ts'
import { RCODE } from '../../../core/dns/protocol.ts'
import { packError, packMessages, type PackOptions } from '../../../core/dns/transfer/messages.ts'
import { type TransferRequest, readTransferRequest } from '../../../core/dns/transfer/request.ts'
import { findTsigKey, TsigSigner, type TsigKey } from '../../../core/dns/transfer/tsig.ts'
import type { WallSeconds } from '../../../core/dns/transfer/tsig-guard.ts'
import type { Telemetry } from '../../../engine/ports.ts'
import { concat } from '../../../kernel/bytes.ts'
import {
  TRANSFER_RESULTS,
  type TransferMessage,
  type ToTransferProxy,
  type TransferKind,
  type TransferResult,
} from './worker-messages.ts'
import type { TransferPlan } from '../../../core/dns/transfer/plan.ts'

/** Maximum number of queued transfers. One client may use half of the queue. */
const WAITING_MAX = 128
/** Bytes generated per transfer per event-loop tick: about 1,500 records, or 1 to 2 ms. */
const CHUNK_BYTES = 64 * 1024
/** Maximum chunks per transfer that the client has not read yet. */
const WINDOW = 2

export interface TransferServerOptions {
  /** Returns undefined if the server does not have the zone. */
  readonly plan: (request: TransferRequest, client: string) => TransferPlan | undefined
  readonly keys: readonly TsigKey[]
  readonly now: WallSeconds
  readonly telemetry: Pick<Telemetry, 'event'>
  /**
   * Maximum concurrent transfers; further ones are queued. One client may use half of the slots.
   */
  readonly transfersMax: number
  /** Called when a transfer counter changes. */
  readonly onCount: () => void
}

type Reply = (message: ToTransferProxy, transferList?: readonly ArrayBuffer[]) => void

interface Transfer {
  readonly worker: number
  readonly id: number
  readonly reply: Reply
  readonly client: string
  /**
   * Identifies the client for per-client limits: its IPv4 address, or the /64 prefix of its IPv6
   * address.
   */
  readonly network: string
  readonly request: Uint8Array
  readonly startedAt: number
  messages: Generator<Uint8Array> | undefined
  kind: TransferKind
  result: TransferResult
  bytes: number
  isAborted: boolean
}

/** Generates zone transfer messages in chunks from immutable zone versions. */
export class TransferServer {
  readonly #options: TransferServerOptions
  readonly #running = new Map<string, Transfer>()
  readonly #waiting: Transfer[] = []
  readonly #counts = new Map<string, number>()
  #keys: readonly TsigKey[]
  #bytes = 0

  constructor(options: TransferServerOptions) {
    this.#options = options
    this.#keys = options.keys
  }

  /** The keys of the settings come first, because they win a clash of names. */
  setStoredKeys(keys: readonly TsigKey[]): void {
    this.#keys = [...this.#options.keys, ...keys]
  }

  get running(): number {
    return this.#running.size
  }

  /** Total bytes sent so far. */
  get bytes(): number {
    return this.#bytes
  }

  /**
   * Yields the number of finished transfers for each combination of kind (AXFR or IXFR) and result.
   */
  *counts(): Iterable<readonly [TransferKind, TransferResult, number]> {
    for (const kind of ['axfr', 'ixfr'] as const) {
      for (const result of TRANSFER_RESULTS)
        yield [kind, result, this.#counts.get(`${kind} ${result}`) ?? 0]
    }
  }

  /** Handles a DNS worker's message. `worker` and the message ID together identify a transfer. */
  handle(worker: number, message: TransferMessage, reply: Reply): void {
    const key = `${worker} ${message.id}`
    if (message.kind === 'transfer') {
      const { id, client, request } = message
      const startedAt = performance.now()
      const initial = { messages: undefined, bytes: 0, isAborted: false } as const
      const defaults = { kind: 'axfr', result: 'failed' } as const
      const network = clientNetworkOf(client)
      this.#admit({
        worker,
        id,
        client,
        network,
        request,
        startedAt,
        reply,
        ...initial,
        ...defaults,
      })
    } else if (message.kind === 'transfer_taken') {
      const transfer = this.#running.get(key)
      // Defer, because Node handles up to 1,000 port messages per tick, which could be all chunks.
      if (transfer !== undefined) setImmediate(() => this.#send(transfer))
    } else {
      this.#abort((other) => other.worker === worker && other.id === message.id)
    }
  }

  /** Aborts the transfers of a worker that died. */
  dropWorker(worker: number): void {
    this.#abort((other) => other.worker === worker)
  }

  #abort(matches: (other: Transfer) => boolean): void {
    const aborted = [...this.#running.values(), ...this.#waiting].filter(matches)
    for (const transfer of aborted) {
      transfer.isAborted = true
      transfer.result = 'aborted'
      this.#end(transfer)
    }
  }

  #admit(transfer: Transfer): void {
    const queuedByClient = countSameClient(this.#waiting, transfer)
    if (this.#hasSlot(transfer)) this.#start(transfer)
    else if (this.#waiting.length < WAITING_MAX && queuedByClient < WAITING_MAX / 2) {
      this.#waiting.push(transfer)
    } else this.#refuse(transfer, RCODE.SERVFAIL, 'failed')
  }

  #hasSlot(transfer: Transfer): boolean {
    const { transfersMax } = this.#options
    if (this.#running.size >= transfersMax) return false
    return countSameClient([...this.#running.values()], transfer) < Math.ceil(transfersMax / 2)
  }

  #start(transfer: Transfer): void {
    this.#running.set(keyOf(transfer), transfer)
    this.#options.onCount()
    try {
      this.#begin(transfer)
    } catch (error) {
      this.#fail(transfer, error)
    }
  }

  #begin(transfer: Transfer): void {
    const { plan, now } = this.#options
    const request = readTransferRequest(transfer.request)
    // The DNS worker has already validated the request, so this should not happen.
    if (request === undefined) return this.#refuse(transfer, RCODE.FORMERR, 'failed')
    transfer.kind = request.kind
    const signer = signerFor(request.tsig, this.#keys)
    // The key was deleted while the transfer waited.
    if (request.tsig && !signer) return this.#refuse(transfer, RCODE.NOTAUTH, 'failed')
    const planned = plan(request, transfer.client)
    if (planned === undefined) return this.#refuse(transfer, RCODE.NOTAUTH, 'not_authoritative')
    transfer.result = planned.result
    transfer.messages = packMessages(planned.records, { request, signer, now })
    for (let i = 0; i < WINDOW; i++) this.#send(transfer)
  }

  /** Sends the next chunk of a transfer. */
  #send(transfer: Transfer): void {
    const { messages, reply, id } = transfer
    if (messages === undefined || transfer.isAborted) return
    try {
      const { bytes, isLast } = nextChunk(messages)
      transfer.bytes += bytes.length
      this.#bytes += bytes.length
      reply({ kind: 'transfer_data', id, bytes, isLast }, [bytes.buffer])
      if (isLast) this.#end(transfer)
    } catch (error) {
      this.#fail(transfer, error)
    }
  }

  /**
   * Fails one transfer, because of an oversized record or an internal error. Other transfers
   * continue.
   */
  #fail(transfer: Transfer, error: unknown): void {
    if (error instanceof InvariantError) throw error
    if (!(error instanceof CairnError)) {
      const message = error instanceof Error ? (error.stack ?? error.message) : String(error)
      this.#options.telemetry.event('error', 'zone_transfer_failed', { message })
    }
    // The transfer was already aborted or completed.
    if (this.#running.get(keyOf(transfer)) !== transfer) return
    transfer.result = 'failed'
    transfer.reply({ kind: 'transfer_cut', id: transfer.id })
    this.#end(transfer)
  }

  #refuse(transfer: Transfer, rcode: number, result: TransferResult): void {
    const { now } = this.#options
    const request = readTransferRequest(transfer.request)
    transfer.result = result
    if (request === undefined) {
      transfer.reply({ kind: 'transfer_cut', id: transfer.id })
    } else {
      transfer.kind = request.kind
      const options: PackOptions = { request, signer: signerFor(request.tsig, this.#keys), now }
      const bytes = new Uint8Array(packError(rcode, options))
      transfer.reply({ kind: 'transfer_data', id: transfer.id, bytes, isLast: true })
    }
    this.#end(transfer)
  }

  #end(transfer: Transfer): void {
    transfer.messages = undefined
    const { kind, result, client, bytes } = transfer
    this.#running.delete(keyOf(transfer))
    const at = this.#waiting.indexOf(transfer)
    if (at >= 0) this.#waiting.splice(at, 1)
    const key = `${kind} ${result}`
    this.#counts.set(key, (this.#counts.get(key) ?? 0) + 1)
    const ms = Math.round(performance.now() - transfer.startedAt)
    this.#options.telemetry.event('info', 'zone_transfer', { kind, result, client, bytes, ms })
    this.#options.onCount()
    const next = this.#waiting.findIndex((other) => this.#hasSlot(other))
    for (const other of next < 0 ? [] : this.#waiting.splice(next, 1)) this.#start(other)
  }
}

/** Counts the transfers that belong to the same client as the given one. */
function countSameClient(transfers: readonly Transfer[], { network }: Transfer): number {
  return transfers.filter((other) => other.network === network).length
}

function keyOf({ worker, id }: Transfer): string {
  return `${worker} ${id}`
}

/**
 * Returns a TSIG signer for the responses, using the key that signed the request (RFC 8945 §5.3).
 * Returns undefined if the request is unsigned or the key is unknown.
 */
function signerFor(
  tsig: { readonly keyName: Uint8Array; readonly mac: Uint8Array } | undefined,
  keys: readonly TsigKey[],
): TsigSigner | undefined {
  const key = tsig === undefined ? undefined : findTsigKey(keys, tsig.keyName)
  return key === undefined || tsig === undefined ? undefined : new TsigSigner(key, tsig.mac)
}

interface Chunk {
  readonly bytes: Uint8Array<ArrayBuffer>
  readonly isLast: boolean
}

function nextChunk(messages: Generator<Uint8Array>): Chunk {
  const parts: Uint8Array[] = []
  let length = 0
  let isLast = false
  while (length < CHUNK_BYTES && !isLast) {
    const next = messages.next()
    if (next.done === true) {
      isLast = true
    } else {
      parts.push(next.value)
      length += next.value.length
    }
  }
  return { bytes: concat(parts), isLast }
}
