/** Time budget for queued work per event-loop tick, in ms. A single task may exceed it. */
const TICK_BUDGET_MS = 5
/**
 * If the rest of the event loop has taken longer than this while tasks waited, the next tick may
 * take as long, up to the maximum. A slow thread would otherwise read requests and answer none.
 */
const SLOW_LOOP_MS = 50
const SLOW_BUDGET_MAX_MS = 500
/**
 * Minimum time spent on tasks, in ms, before a callback is scheduled to reset the tick budget. Less
 * time is carried over to the next tick, which saves the cost of the callback.
 */
const CARRY_OVER_MS = 1
/** Half-life of a client's recorded CPU usage. */
const HALF_LIFE_MS = 1_000
const LEASE_SUFFIX = ' leases'

/**
 * Returns the scheduler key for a client's heartbeats (lease renewals). A separate key keeps
 * heartbeats from queueing behind other requests from the same address.
 */
export function leaseQueueKey(client: string): string {
  return client + LEASE_SUFFIX
}

interface ClientQueue {
  /** CPU time that the client used recently, with exponential decay. */
  usedMs: number
  readonly isForLeases: boolean
  /** The waiting tasks, with the times at which they were queued. */
  readonly waiting: Map<() => void, number>
  /** The priority level that holds this queue while it has waiting tasks. */
  level?: Set<ClientQueue> | undefined
}

/**
 * Shares a thread's time fairly among clients. When work exceeds the budget of one event-loop tick,
 * the client with the least recent CPU usage runs first, so a heavy client delays only itself.
 */
export class FairScheduler {
  readonly #now: () => number
  readonly #defer: (run: () => void) => unknown
  readonly #queues = new Map<string, ClientQueue>()
  /**
   * Queues with waiting tasks, grouped by recent CPU usage. Set `n` holds the clients that used
   * less than 2ⁿ ms. Lower sets run first, each in FIFO order.
   */
  readonly #levels: Set<ClientQueue>[] = [new Set()]
  #spentMs = 0
  #decayedAt = 0
  /** When the last tick ended, if it left tasks waiting. */
  #yieldedAt = Infinity
  #isScheduled = false

  /** `now` returns the time in ms. `defer` runs a callback in the next event-loop tick. */
  constructor(now: () => number, defer: (run: () => void) => unknown) {
    this.#now = now
    this.#defer = defer
  }

  /**
   * Runs `work` immediately if this tick has budget left and no task is waiting. Otherwise queues
   * it.
   */
  run(client: string, work: () => void): void {
    if (this.#next() !== undefined || this.#spentMs >= TICK_BUDGET_MS) this.enqueue(client, work)
    else {
      this.#execute(this.#queueOf(client), work)
      if (this.#spentMs >= CARRY_OVER_MS) this.#schedule()
    }
  }

  /** Queues `work` for a later tick, behind the client's other waiting tasks. */
  enqueue(client: string, work: () => void): void {
    const queue = this.#queueOf(client)
    queue.waiting.getOrInsert(work, this.#now())
    if (queue.waiting.size === 1) this.#prioritize(queue)
    this.#schedule()
  }

  /** Returns the current waits of the two clients whose heartbeats have waited longest. */
  readLeaseWaits(): { readonly longestMs: number; readonly secondMs: number } {
    const now = this.#now()
    let longestMs = 0
    let secondMs = 0
    for (const level of this.#levels) {
      for (const { isForLeases, waiting } of level) {
        const waitMs = isForLeases ? now - (waiting.values().next().value ?? now) : 0
        secondMs = Math.max(secondMs, Math.min(longestMs, waitMs))
        longestMs = Math.max(longestMs, waitMs)
      }
    }
    return { longestMs, secondMs }
  }

  #queueOf(client: string): ClientQueue {
    let queue = this.#queues.get(client)
    if (queue === undefined) {
      queue = { usedMs: 0, isForLeases: client.endsWith(LEASE_SUFFIX), waiting: new Map() }
      this.#queues.set(client, queue)
    }
    return queue
  }

  /**
   * Moves a client's queue to the priority level that matches its CPU usage. The queue may already
   * be in a level, if its running task enqueued more work, so it is removed from that level first.
   */
  #prioritize(queue: ClientQueue): void {
    queue.level?.delete(queue)
    const at = 32 - Math.clz32(queue.usedMs)
    while (this.#levels.length <= at) this.#levels.push(new Set())
    queue.level = this.#levels[at]?.add(queue)
  }

  #next(): Set<ClientQueue> | undefined {
    return this.#levels.find((level) => level.size > 0)
  }

  #schedule(): void {
    if (this.#isScheduled) return
    this.#isScheduled = true
    this.#defer(() => this.#runTick())
  }

  #runTick(): void {
    this.#isScheduled = false
    this.#spentMs = 0
    const now = this.#now()
    if (now - this.#decayedAt >= HALF_LIFE_MS) this.#decay(now)
    const awayMs = now - this.#yieldedAt
    const budgetMs = awayMs > SLOW_LOOP_MS ? Math.min(awayMs, SLOW_BUDGET_MAX_MS) : TICK_BUDGET_MS
    let level = this.#next()
    for (; level !== undefined && this.#spentMs < budgetMs; level = this.#next()) {
      const [queue] = level
      const [work] = queue?.waiting.keys() ?? []
      if (queue === undefined || work === undefined) break
      level.delete(queue)
      queue.waiting.delete(work)
      this.#execute(queue, work)
      if (queue.waiting.size > 0) this.#prioritize(queue)
    }
    this.#yieldedAt = level === undefined ? Infinity : this.#now()
    if (level !== undefined) this.#schedule()
  }

  #execute(queue: ClientQueue, work: () => void): void {
    const began = this.#now()
    work()
    const tookMs = this.#now() - began
    queue.usedMs += tookMs
    this.#spentMs += tookMs
  }

  /** Decays each client's recorded usage. Waiting clients move up in priority, so none starves. */
  #decay(now: number): void {
    const factor = 0.5 ** ((now - this.#decayedAt) / HALF_LIFE_MS)
    this.#decayedAt = now
    for (const [client, queue] of this.#queues) {
      queue.usedMs *= factor
      if (queue.waiting.size === 0 && queue.usedMs < 1) this.#queues.delete(client)
    }
    const waiting = this.#levels.flatMap((level) => [...level])
    for (const level of this.#levels) level.clear()
    for (const queue of waiting) this.#prioritize(queue)
  }
}
