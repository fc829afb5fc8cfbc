import type { Scalar } from '../../../core/dns/counters.ts'
import type { ClientKey } from '../../../core/dns/forward/admission.ts'
import type { ForwardCache } from '../../../core/dns/forward/cache.ts'
import type { CacheEntry } from '../../../core/dns/forward/cache-entry.ts'
import {
  acceptFirstResponse,
  planFirstAttempt,
  type FirstAttempt,
} from '../../../core/dns/forward/first-attempt-rules.ts'
import type {
  ForwardedNames,
  PendingQuestion,
  ResolvedQuestion,
} from '../../../core/dns/forward/forwarded-names.ts'
import type { ForwardQuestion } from '../../../core/dns/forward/question.ts'
import { QuestionTable, type QuestionRow } from '../../../core/dns/forward/question-table.ts'
import type { ResolutionSettings } from '../../../core/dns/forward/resolution.ts'
import type { Rng } from '../../../kernel/rng.ts'
import type { ExchangeEvents, PolledSockets, UpstreamExchange } from './exchange.ts'
import type { Forwarder, LookupCallback, UnadoptedLookups } from './forwarder.ts'

/** Maximum number of client queries that wait for first attempts. Others go to the `Forwarder`. */
const WAITERS_MAX = 2_048

export interface FirstAttemptsDeps {
  readonly names: Pick<ForwardedNames, 'pending' | 'prefetch'>
  readonly cache: ForwardCache
  readonly forwarder: Forwarder
  readonly settings: ResolutionSettings
  readonly rng: Rng
  readonly count: (scalar: Scalar, by: number) => void
  readonly onBug: (error: unknown) => void
}

/** What the UDP engine does for its waiting queries. */
export interface WaiterHandler<Waiter> {
  /** Answers a query at once. The entry in `results` is valid only during the call. */
  answerFetched(waiter: Waiter, results: readonly ResolvedQuestion[], now: number): void
  /** Returns the callback with which the `Forwarder` ends the wait. */
  toCallback(waiter: Waiter): LookupCallback
}

interface RunningAttempt<Waiter> extends QuestionRow<RunningAttempt<Waiter>> {
  /** Orders the attempts by their start. */
  readonly serial: number
  readonly pending: PendingQuestion
  readonly client: ClientKey
  readonly sent: FirstAttempt
  readonly fd: number
  readonly waiters: Waiter[]
}

/**
 * Makes the first attempt at a cache miss within the UDP engine's loop, without a timer, a promise
 * or a turn of Node's event loop. At a timeout, an error, a limit or any unusual response, the
 * `Forwarder` adopts the open socket, and continues as if it had sent the query itself.
 *
 * An attempt owns its socket, its waiters and a reservation in the `Forwarder`'s limits. It ends in
 * one of two ways: `#finish` answers the waiters and releases the socket, or `#handOver` gives both
 * to the `Forwarder`, which never gives them back.
 */
export class FirstAttempts<Waiter> implements UnadoptedLookups {
  /** The engine must call `expire` at this time. No attempt times out earlier. */
  dueAt: number = Infinity
  readonly #deps: FirstAttemptsDeps
  readonly #sockets: PolledSockets
  readonly #handler: WaiterHandler<Waiter>
  readonly #table = new QuestionTable<RunningAttempt<Waiter>>()
  readonly #byFd: (RunningAttempt<Waiter> | undefined)[] = []
  #nextSerial = 0
  #waiterCount = 0

  constructor(deps: FirstAttemptsDeps, sockets: PolledSockets, handler: WaiterHandler<Waiter>) {
    this.#deps = deps
    this.#sockets = sockets
    this.#handler = handler
  }

  get isIdle(): boolean {
    return this.#table.size === 0
  }

  /**
   * Makes the most recently processed query wait for its pending question. Returns false if the
   * query must go to the `Forwarder` instead.
   */
  add(waiter: Waiter, client: ClientKey, now: number): boolean {
    const { names, cache, forwarder, onBug } = this.#deps
    const { pending, prefetch } = names
    if (pending === undefined || this.#waiterCount >= WAITERS_MAX) return false
    try {
      if (prefetch !== undefined) forwarder.refresh(prefetch)
      const hash = cache.hashOf(pending.question)
      const running = this.#table.find(pending.question, hash)
      if (running !== undefined) running.waiters.push(waiter)
      else if (!this.#start(pending, hash, client, waiter, now)) return false
      this.#waiterCount++
      return true
    } catch (error) {
      onBug(error)
      return false
    }
  }

  /** Reads a socket that is ready. Returns false if it belongs to no attempt. */
  receive(fd: number, now: number): boolean {
    const attempt = this.#byFd[fd]
    if (attempt === undefined) return false
    const packet = this.#sockets.read(fd)
    if (packet === 'empty') return true
    if (packet === 'error') {
      this.#handOver(attempt)?.onError()
      return true
    }
    const entry = this.#accept(attempt, packet, now)
    if (entry === undefined) this.#handOver(attempt)?.onPacket(packet)
    else this.#finish(attempt, entry, now)
    return true
  }

  /** Hands over the attempts that have timed out. */
  expire(now: number): void {
    const attempts = this.#table.list()
    this.dueAt = Infinity
    for (const { sent } of attempts)
      if (sent.dueAt > now) this.dueAt = Math.min(this.dueAt, sent.dueAt)
    this.#handOverInOrder(attempts.filter(({ sent }) => sent.dueAt <= now))
  }

  handOverQuestion(question: ForwardQuestion): void {
    const attempt = this.#table.find(question, this.#deps.cache.hashOf(question))
    if (attempt !== undefined) this.#handOver(attempt)
  }

  handOverAll(client?: ClientKey): void {
    if (this.isIdle) return
    const attempts = this.#table.list()
    this.#handOverInOrder(attempts.filter((each) => client === undefined || each.client === client))
  }

  #start(
    pending: PendingQuestion,
    hash: number,
    client: ClientKey,
    waiter: Waiter,
    now: number,
  ): boolean {
    const { forwarder, settings, rng, count } = this.#deps
    const { question } = pending
    const sent = planFirstAttempt(pending, settings, rng, now)
    if (sent === undefined || !forwarder.makeRoom(question, client)) return false
    const fd = this.#sockets.open(sent.upstream, sent.request.packet)
    if (fd < 0) return false
    const serial = this.#nextSerial++
    const waiters = [waiter]
    const attempt = { question, hash, next: undefined, serial, pending, client, sent, fd, waiters }
    forwarder.reserve(client)
    this.#table.add(attempt)
    while (this.#byFd.length <= fd) this.#byFd.push(undefined)
    this.#byFd[fd] = attempt
    this.dueAt = Math.min(this.dueAt, sent.dueAt)
    count('forward_udp', 1)
    return true
  }

  /** Caches and returns the answer in a plain response. */
  #accept(
    { pending, sent }: RunningAttempt<Waiter>,
    packet: Uint8Array,
    now: number,
  ): CacheEntry | undefined {
    const { forwarder, settings, onBug } = this.#deps
    try {
      const entry = acceptFirstResponse(pending, sent, packet, settings, now)
      if (entry !== undefined) forwarder.recordFirstAnswer(pending, entry, sent.sentAt, now)
      return entry
    } catch (error) {
      onBug(error)
      return undefined
    }
  }

  #finish(attempt: RunningAttempt<Waiter>, entry: CacheEntry, now: number): void {
    this.#remove(attempt)
    this.#sockets.release(attempt.fd, attempt.sent.upstream)
    const results = [{ question: attempt.question, outcome: { kind: 'answer', entry } } as const]
    for (const waiter of attempt.waiters) {
      try {
        this.#handler.answerFetched(waiter, results, now)
      } catch (error) {
        this.#deps.onBug(error)
      }
    }
  }

  /**
   * Gives an attempt, its socket and its waiters to the `Forwarder`. Returns the receiver of the
   * socket's events, or undefined if the `Forwarder` has failed the lookup.
   */
  #handOver(attempt: RunningAttempt<Waiter>): ExchangeEvents | undefined {
    const { pending, client, sent, fd, waiters } = attempt
    this.#remove(attempt)
    let receiver: ExchangeEvents | undefined
    const attach = (events: ExchangeEvents): UpstreamExchange => {
      receiver = events
      return this.#sockets.attach(fd, events)
    }
    const callbacks = waiters.map((waiter) => this.#handler.toCallback(waiter))
    this.#deps.forwarder.adopt(pending, client, { ...sent, attach }, callbacks)
    // `adopt` calls `attach` before it returns, unless the lookup fails and needs no socket.
    if (receiver === undefined) this.#sockets.release(fd, sent.upstream)
    return receiver
  }

  /** Hands over the oldest first, because the `Forwarder` ranks lookups by their arrival. */
  #handOverInOrder(attempts: readonly RunningAttempt<Waiter>[]): void {
    for (const attempt of attempts.toSorted((a, b) => a.serial - b.serial)) this.#handOver(attempt)
  }

  #remove(attempt: RunningAttempt<Waiter>): void {
    const { fd, client, waiters } = attempt
    this.#table.delete(attempt)
    this.#byFd[fd] = undefined
    this.#waiterCount -= waiters.length
    this.#deps.forwarder.unreserve(client)
    if (this.isIdle) this.dueAt = Infinity
  }
}

/** Returns a result that outlives the call of `answerFetched`. */
export function copyResult({ question, outcome }: ResolvedQuestion): ResolvedQuestion {
  if (outcome.kind === 'failure') return { question, outcome }
  return { question, outcome: { kind: 'answer', entry: outcome.entry.copy() } }
}
