import { millis } from '../kernel/brand.ts'
import type { Rng } from '../kernel/rng.ts'
import type { EngineClock } from './ports.ts'
import { TimeSlicer } from './time/time-slicer.ts'

/**
 * The outcome of a push to a client: `taken` if the client acknowledged it, and `lost` if not.
 * `ready` means that backpressure prevented the push and has now cleared, so the push should be
 * tried again.
 */
export type PushOutcome = 'taken' | 'lost' | 'ready'

/**
 * Reports a push's outcome. Call it once. The subscription gets no further push until it is called.
 */
export type PushCallback = (outcome: PushOutcome) => void

/**
 * Pushes the current state. Returns false if there is nothing to send, and `refused` if there is
 * something that the client may not read.
 */
export type PushSender = (end: PushCallback) => boolean | 'refused'

/** Retry delay after the first lost push. It doubles with each further loss. */
const RETRY_MS = 1_000
/** After this many consecutive lost pushes (about 100 s), retries stop until the next change. */
const LOSSES_MAX = 7
/**
 * A repeated notice waits longer by a random part of its delay, at most by this fraction. The Go
 * client forgets the notices that arrive while it handles another one. If the notices of several
 * configs were repeated together, it would forget all but the first again.
 */
const REPEAT_JITTER = 0.5
/**
 * A repeated notice also waits this long for each client that got the same notice, up to a limit.
 * Those clients all fetch at once, and the queue that results is no sign that one has forgotten.
 */
const FETCH_MS = { each: 2, max: 30_000 } as const
/** Time budget for pushes per event-loop tick. A push takes about 10 µs, more for a long list. */
const TICK_BUDGET_MS = 2

/** The push state of one client's subscription, for example to a service or a config. */
export interface Delivery {
  readonly send: PushSender
  state: 'idle' | 'sent' | 'refused' | 'over'
  /**
   * True if the subscribed service or config changed while a push was in flight, so another push is
   * needed.
   */
  isBehind: boolean
  /** Number of consecutive lost pushes. A notice that led to no fetch counts as lost. */
  lostInRow: number
  /** Timer for resending a lost push. */
  retry: Disposable | undefined
  /**
   * Present if a push is only a notice, after which the client must fetch the state itself. Returns
   * true while the client has not fetched the current state.
   */
  isOutdated?(): boolean
  /** Present with `isOutdated`. Returns the number of clients that must fetch after each change. */
  countListeners?(): number
}

/** A `Set` of deliveries, or a `Map` keyed by them. */
interface DeliveryGroup {
  keys(): Iterator<Delivery, undefined>
}

export function createDelivery(send: PushSender): Delivery {
  return { send, state: 'idle', isBehind: false, lostInRow: 0, retry: undefined }
}

/**
 * Pushes the latest state to subscribers. Each subscription has at most one push in flight, and an
 * unacknowledged push is tried up to seven times. A slow client skips intermediate states, and
 * never receives an older state after a newer one. A push that is refused for lack of permission
 * stays pending, because a Nacos client never learns that it has missed one.
 *
 * An acknowledgement completes a push that carries the state, such as an instance list. It does not
 * complete a notice, such as that of a config: the Go and Python clients acknowledge a notice that
 * arrives during a refresh, and then forget it. A notice is therefore repeated until the client has
 * fetched the state, within the same seven tries.
 */
export class Deliveries {
  readonly #clock: Pick<EngineClock, 'now' | 'after'>
  readonly #rng: Rng
  /**
   * Subscriber sets that are waiting for a push, because the service or config that they subscribe
   * to has changed.
   */
  readonly #changed = new Set<DeliveryGroup>()
  /**
   * Iterates over the subscriptions in the current subscriber set that have not been pushed to yet.
   */
  #rest: Iterator<Delivery, undefined> = [].values()
  readonly #refused = new Set<Delivery>()
  readonly #counts = { taken: 0, lost: 0, ready: 0 }
  /**
   * Time spent on pushes in the current event-loop tick. It accumulates across `offer` calls,
   * because many services may change within one tick.
   */
  #spentMs = 0
  readonly #slices: TimeSlicer

  constructor(clock: Pick<EngineClock, 'now' | 'after'>, rng: Rng) {
    this.#clock = clock
    this.#rng = rng
    this.#slices = new TimeSlicer(clock, () => {
      this.#spentMs = 0
      return this.#runTick()
    })
  }

  /** Number of pushes by outcome. */
  get counts(): Readonly<Record<PushOutcome, number>> {
    return this.#counts
  }

  /**
   * Queues a push to each subscription in `changed`. If the same group is offered again while it is
   * still queued, it is pushed only once.
   */
  offer(changed: DeliveryGroup): void {
    this.#changed.add(changed)
    if (!this.#slices.isScheduled && this.#runTick()) this.#slices.schedule()
  }

  /** Offers the refused pushes again, after a change that may have given their clients access. */
  retryRefused(): void {
    if (this.#refused.size === 0) return
    this.#changed.add(this.#refused)
    this.#slices.schedule()
  }

  /**
   * Decides whether a subscription needs its notice again. Call it whenever the client has shown
   * which state it holds. The cases, in the order in which they are tested:
   *
   * 1. A push is in flight or refused. Its outcome decides.
   * 2. The client is current. Nothing is repeated, and the count of tries starts again.
   * 3. The client has ignored all tries. It has probably stopped listening without saying so.
   * 4. Otherwise the client gets some time to fetch the state, and then the notice again.
   */
  review(delivery: Delivery): void {
    if (delivery.state !== 'idle') return
    cancelRetry(delivery)
    if (delivery.isOutdated?.() !== true) {
      delivery.lostInRow = 0
      return
    }
    const losses = delivery.lostInRow + 1
    if (losses >= LOSSES_MAX) return
    const queueMs = Math.min(FETCH_MS.each * (delivery.countListeners?.() ?? 0), FETCH_MS.max)
    const pause = millis(queueMs + retryDelayMs(losses) * (1 + REPEAT_JITTER * this.#rng.f64()))
    delivery.retry = this.#clock.after(pause, () => {
      delivery.lostInRow = losses
      this.offer(new Set([delivery]))
    })
  }

  /** Drops whatever is pending for a subscription that has ended. */
  end(delivery: Delivery): void {
    delivery.state = 'over'
    cancelRetry(delivery)
    this.#refused.delete(delivery)
  }

  /**
   * Sends pushes until this tick's budget is spent, so that requests are served in between. Returns
   * true if more may remain.
   */
  #runTick(): boolean {
    let last = this.#clock.now()
    while (this.#spentMs < TICK_BUDGET_MS) {
      const delivery = this.#next()
      if (delivery === undefined) return false
      if (delivery.state === 'sent') delivery.isBehind = true
      else if (delivery.state !== 'over') this.#send(delivery)
      const now = this.#clock.now()
      this.#spentMs += now - last
      last = now
    }
    return true
  }

  #next(): Delivery | undefined {
    for (;;) {
      const delivery = this.#rest.next().value
      const [group] = this.#changed
      if (delivery !== undefined || group === undefined) return delivery
      this.#changed.delete(group)
      this.#rest = group.keys()
    }
  }

  #send(delivery: Delivery): void {
    delivery.state = 'sent'
    delivery.isBehind = false
    cancelRetry(delivery)
    let isOver = false
    const result = delivery.send((outcome) => {
      if (!isOver) this.#onOutcome(delivery, outcome)
      isOver = true
    })
    // A delivery that left the set and joined it again would keep an iteration from ending.
    if (result === 'refused') this.#refused.add(delivery)
    else this.#refused.delete(delivery)
    if (result !== true) delivery.state = result === 'refused' ? 'refused' : 'idle'
  }

  #onOutcome(delivery: Delivery, outcome: PushOutcome): void {
    if (delivery.state !== 'sent') return
    delivery.state = 'idle'
    this.#counts[outcome]++
    if (outcome === 'taken') this.review(delivery)
    if (outcome === 'lost') delivery.lostInRow++
    if (outcome === 'lost' && !delivery.isBehind) this.#scheduleRetry(delivery)
    else if (outcome === 'ready' || delivery.isBehind) {
      this.#changed.add(new Set([delivery]))
      this.#slices.schedule()
    }
  }

  #scheduleRetry(delivery: Delivery): void {
    if (delivery.lostInRow >= LOSSES_MAX) return
    const pause = millis(retryDelayMs(delivery.lostInRow))
    delivery.retry = this.#clock.after(pause, () => this.offer(new Set([delivery])))
  }
}

function retryDelayMs(lostInRow: number): number {
  return RETRY_MS * 2 ** (lostInRow - 1)
}

function cancelRetry(delivery: Delivery): void {
  delivery.retry?.[Symbol.dispose]()
  delivery.retry = undefined
}
