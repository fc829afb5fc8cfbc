import { formatIPv4, formatIPv6 } from '../../../kernel/ip.ts'
import type { UpdateResult } from '../counters.ts'
import type { DnsClient } from '../message/client.ts'
import type { DnsQuery } from '../message/query.ts'
import { formatName, latin1, nameKey } from '../name.ts'
import { CLASS, RCODE } from '../protocol.ts'
import type { TsigGuard } from '../transfer/tsig-guard.ts'
import { isStoredKey, TSIG_ERROR, type StoredTsigKey } from '../transfer/tsig.ts'
import {
  TRY_AGAIN,
  type SignedUpdate,
  type UpdateAccess,
  type UpdateOutcome,
  type UpdateRejection,
} from './outcome.ts'
import { DEFAULT_HASH, formatTsigSecret } from '../transfer/tsig-secret.ts'

/** Bounds the main thread's work for senders without a key. Stored keys get as many again. */
const REPORTS_PER_SECOND = 10
/** The copies of one message that may wait for its outcome. Anyone can repeat a captured one. */
const COPIES_MAX = 4

export interface UpdateGateDeps {
  /** The number of updates that may wait for the main thread. One key may use half. */
  readonly waitingMax: number
  /** `receivedAt` is in Unix ms. The outcome must be passed to `finish`. */
  readonly submit: (update: SignedUpdate, receivedAt: number) => void
  readonly report: (rejection: UpdateRejection) => void
  readonly count: (result: UpdateResult) => void
}

/** The request that a responder is answering. */
interface CurrentRequest {
  readonly query: DnsQuery
  readonly client: DnsClient
  readonly tsig: TsigGuard
}

interface WaitingUpdate {
  readonly key: string
  readonly copies: ((rcode: number) => void)[]
}

/** Decides in a DNS thread which dynamic updates reach the main thread. One per thread. */
export class UpdateGate {
  readonly #deps: UpdateGateDeps
  #zones: ReadonlySet<string> = new Set()
  #keys = new Map<string, StoredTsigKey>()
  /** By signature. */
  readonly #waiting = new Map<string, WaitingUpdate>()
  readonly #countByKey = new Map<string, number>()
  #admitted: WaitingUpdate | undefined
  #reports = { second: 0, subjects: new Set<string>() }

  constructor(deps: UpdateGateDeps) {
    this.#deps = deps
  }

  get waiting(): number {
    return this.#waiting.size
  }

  setAccess({ zones, keys }: UpdateAccess): void {
    this.#zones = zones
    this.#keys = new Map(keys.map((key) => [nameKey(key.name), key]))
  }

  findKey(name: Uint8Array): StoredTsigKey | undefined {
    return this.#keys.get(nameKey(name))
  }

  /** Returns true if the zone section of a parsed update names a stored zone. */
  hasZone(query: DnsQuery): boolean {
    const zone = latin1(query.key.subarray(0, query.nameLength))
    return query.class === CLASS.IN && this.#zones.has(zone)
  }

  /**
   * Passes a signed update to the main thread and returns undefined; the caller must then call
   * `wait`. Returns the response code of an update that goes no further.
   */
  admit(request: CurrentRequest, message: Uint8Array): number | undefined {
    const { key, request: record } = request.tsig
    if (key === undefined || record === undefined || !isStoredKey(key)) {
      this.#deps.count('unauthenticated')
      this.reject(request)
      return request.tsig.error === TSIG_ERROR.NONE ? RCODE.REFUSED : RCODE.NOTAUTH
    }
    if (!this.hasZone(request.query)) {
      this.#deps.count('refused')
      this.reject(request, 'the update names a zone that is not stored')
      return RCODE.NOTIMP
    }
    const sender = describeSender(request)
    const signature = record.mac.toBase64()
    const { waitingMax, submit } = this.#deps
    const own = this.#countByKey.get(sender.key) ?? 0
    const same = this.#waiting.get(signature)
    const isFull = this.#waiting.size >= waitingMax || own >= waitingMax / 2
    if (same === undefined ? isFull : same.copies.length >= COPIES_MAX) {
      this.#deps.count('limited')
      this.reject(request, 'too many updates are waiting (dns.updates_waiting_max)')
      return TRY_AGAIN
    }
    this.#admitted = same ?? { key: sender.key, copies: [] }
    if (same !== undefined) return undefined
    this.#waiting.set(signature, this.#admitted)
    this.#countByKey.set(sender.key, own + 1)
    const proof = { signature, secret: formatTsigSecret(key), isUdp: !request.client.isTcp }
    const validUntil = record.seconds + record.fudge
    submit({ ...sender, ...proof, validUntil, message: message.slice() }, request.client.nowMs)
    return undefined
  }

  /** Calls `respond` with the response code of the update that `admit` has just accepted. */
  wait(respond: (rcode: number) => void): void {
    this.#admitted?.copies.push(respond)
  }

  finish(signature: string, { rcode, result }: UpdateOutcome): void {
    const update = this.#waiting.get(signature)
    if (update === undefined) return
    this.#waiting.delete(signature)
    const own = (this.#countByKey.get(update.key) ?? 0) - 1
    if (own > 0) this.#countByKey.set(update.key, own)
    else this.#countByKey.delete(update.key)
    for (const [i, respond] of update.copies.entries()) {
      this.#deps.count(i === 0 ? result : 'repeated')
      respond(rcode)
    }
  }

  /** Reports a sample of the rejected requests. Without `cause`, the signature is the reason. */
  reject(request: CurrentRequest, cause?: string): void {
    const { tsig, client } = request
    const second = Math.floor(client.nowMs / 1_000)
    if (second !== this.#reports.second) this.#reports = { second, subjects: new Set() }
    const { subjects } = this.#reports
    const name = nameKey(tsig.request?.keyName ?? new Uint8Array())
    if (subjects.size >= REPORTS_PER_SECOND * (this.#keys.has(name) ? 2 : 1)) return
    const subject = `${name} ${cause ?? tsig.error}`
    if (subjects.has(subject)) return
    subjects.add(subject)
    this.#deps.report({ ...describeSender(request), reason: cause ?? describeSignature(tsig) })
  }
}

function describeSender({ query, client, tsig }: CurrentRequest): Omit<UpdateRejection, 'reason'> {
  return {
    key: tsig.request === undefined ? '' : formatName(tsig.request.keyName).slice(0, -1),
    client: client.isV6 ? formatIPv6(client.v6) : formatIPv4(client.v4),
    zone: formatName(query.key.subarray(0, query.nameLength)),
  }
}

function describeSignature({ request, error, namedKey, seconds }: TsigGuard): string {
  if (request === undefined) return 'the update is not signed'
  if (namedKey === undefined) return 'the key does not exist'
  if (!isStoredKey(namedKey)) return 'the key is in dns.tsig_keys, which allows only transfers'
  if (error === TSIG_ERROR.BADKEY)
    return `the algorithm is not hmac-${namedKey.hash ?? DEFAULT_HASH}`
  if (error === TSIG_ERROR.BADTRUNC) return 'the signature is truncated'
  if (error !== TSIG_ERROR.BADTIME) return 'the secret is wrong'
  const minutes = Math.round(Math.abs(request.seconds - seconds) / 60)
  return `the client's clock is ${minutes} min ${request.seconds > seconds ? 'ahead' : 'behind'}`
}
