import type { Scalar } from '../../../core/dns/counters.ts'
import {
  Resolution,
  type OutgoingQuery,
  type ResolutionAction,
  type ResolutionDeps,
  type ResolutionOutcome,
  type SentQuery,
} from '../../../core/dns/forward/resolution.ts'
import { EDE } from '../../../core/dns/protocol.ts'
import type { ExchangeEvents, UpstreamExchange, UpstreamIo } from './exchange.ts'

export interface ResolutionDriverDeps extends UpstreamIo, Pick<ResolutionDeps, 'settings' | 'rng'> {
  readonly now: () => number
  readonly count: (scalar: Scalar, by: number) => void
  /** Runs `work`, and reports an exception instead of throwing. Returns false if there was one. */
  readonly guard: (work: () => void) => boolean
}

/** A query that has been sent, and whose socket is still open. */
export interface OpenQuery extends SentQuery {
  /** Takes over the socket. */
  readonly attach: (events: ExchangeEvents) => UpstreamExchange
}

interface ResolutionTask extends Omit<ResolutionDeps, 'settings' | 'rng'> {
  readonly first?: OpenQuery | undefined
}

/** The outcome of a lookup that Cairn itself ended, because of a limit or a bug. */
export const ABORTED: ResolutionOutcome = { kind: 'failure', ede: EDE.NONE }

/**
 * Performs the I/O of a `Resolution`: sends its queries, runs its timer and feeds responses back to
 * it. An exception in any step fails only this resolution.
 */
export class ResolutionDriver {
  readonly resolution: Resolution
  readonly #deps: ResolutionDriverDeps
  readonly #onDone: (outcome: ResolutionOutcome) => void
  readonly #exchanges: UpstreamExchange[] = []
  readonly #first: OpenQuery | undefined
  #timer: NodeJS.Timeout | undefined
  #isDone = false

  constructor(
    { question, route, first, isProbe = false, onMiss }: ResolutionTask,
    deps: ResolutionDriverDeps,
    onDone: (outcome: ResolutionOutcome) => void,
  ) {
    const { settings, rng, now } = deps
    this.resolution = new Resolution(
      { question, route, first, isProbe, onMiss, settings, rng },
      now(),
    )
    this.#first = first
    this.#deps = deps
    this.#onDone = onDone
  }

  start(): void {
    this.#step((now) => {
      if (this.#first !== undefined) this.#exchanges[0] = this.#first.attach(this.#eventsFor(0))
      return this.resolution.start(now)
    })
  }

  /** Cancels the resolution without reporting an outcome. */
  close(): void {
    this.#isDone = true
    clearTimeout(this.#timer)
    for (const exchange of this.#exchanges) this.#deps.guard(() => exchange.close())
  }

  #step(advance: (now: number) => ResolutionAction): void {
    const { guard, now } = this.#deps
    if (!this.#isDone && !guard(() => this.#apply(advance(now())))) this.#finish(ABORTED)
  }

  #apply(action: ResolutionAction): void {
    if (action.kind === 'done') {
      this.#deps.count('forward_discarded', this.resolution.mismatches)
      return this.#finish(action.outcome)
    }
    for (const [id, exchange] of this.#exchanges.entries()) {
      if (!this.resolution.isOpen(id)) exchange.close()
    }
    if (action.kind === 'ask') this.#send(action.query)
    this.#arm()
  }

  #finish(outcome: ResolutionOutcome): void {
    this.close()
    this.#deps.guard(() => this.#onDone(outcome))
  }

  #send(query: OutgoingQuery): void {
    const { exchange, transport } = query
    this.#deps.count(transport === 'udp' ? 'forward_udp' : 'forward_tcp', 1)
    this.#exchanges[exchange] = this.#deps.send(query, this.#eventsFor(exchange))
  }

  #eventsFor(exchange: number): ExchangeEvents {
    return {
      onPacket: (bytes) => this.#step((now) => this.resolution.receive(exchange, bytes, now)),
      onError: () => this.#step((now) => this.resolution.fail(exchange, now)),
    }
  }

  #arm(): void {
    clearTimeout(this.#timer)
    const { wakeAt } = this.resolution
    const wake = (now: number): ResolutionAction => {
      if (!this.resolution.isPaused) this.#deps.count('forward_timeouts', 1)
      // Node's timers can fire slightly early.
      return this.resolution.wake(Math.max(now, wakeAt))
    }
    const waitMs = Math.max(0, Math.ceil(wakeAt - this.#deps.now()))
    this.#timer = setTimeout(() => this.#step(wake), waitMs)
  }
}
