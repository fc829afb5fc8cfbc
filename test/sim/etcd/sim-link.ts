import type { Etcd, EtcdWatchCallbacks } from '../../../src/adapters/etcd/client.ts'
import type { WatchHandle } from '../../../src/adapters/etcd/channel.ts'
import { etcdTimeoutError } from '../../../src/adapters/etcd/errors.ts'
import type { EtcdStatus } from '../../../src/core/cluster/raft-status.ts'
import type { WatchRequest } from '../../../src/adapters/etcd/proto/watch.ts'
import type { EtcdMethod } from '../../../src/adapters/etcd/proto/wire.ts'
import { CairnError } from '../../../src/kernel/errors.ts'
import { millis } from '../../../src/kernel/brand.ts'
import type { SimRandom } from '../random.ts'
import type { SimClock } from '../clock.ts'
import type { SimEtcd } from './sim-etcd.ts'

/** Fault probabilities per call or watch event. They may be changed during a run. */
export interface LinkFaults {
  /** The response is lost. Half of these calls are applied, now or later. */
  lost: number
  /** The connection ends. */
  cut: number
  /** The member reads slowly, so a compaction can overtake its watch. */
  slow: number
  /** A watch event is lost without cause. */
  forgotten: number
}

const LATE_MS = 3_000
/** Minimum delay before a lagging watch is served again. */
const SYNC_MS = 100

/** One member's connection to the simulated etcd. */
export class SimLink implements Etcd {
  readonly faults: LinkFaults = { lost: 0, cut: 0, slow: 0, forgotten: 0 }
  readonly url = 'sim'
  readonly #etcd: SimEtcd
  readonly #clock: SimClock
  readonly #random: SimRandom
  readonly #watches = new Set<SimWatch>()
  #isClosed = false

  constructor(etcd: SimEtcd, clock: SimClock, random: SimRandom) {
    this.#etcd = etcd
    this.#clock = clock
    this.#random = random
  }

  get status(): EtcdStatus {
    const { revision, isFull } = this.#etcd
    const raft = { leader: '1', term: 1, index: revision, applied: revision }
    return { ...raft, version: '3.4.23', fileBytes: 0, usedBytes: 0, isFull }
  }

  async call<Request, Answer>(
    method: EtcdMethod<Request, Answer>,
    request: Request,
  ): Promise<Answer> {
    await this.#pass(this.#random.between(0, 3))
    if (this.#isClosed) throw new CairnError('unavailable', 'closed')
    if (this.#random.coin(this.faults.lost)) return this.#lose(method, request)
    const answer = this.#etcd.answer(method, request) as Answer
    await this.#pass(this.#random.between(0, 3))
    return answer
  }

  async watch(request: WatchRequest, ends: EtcdWatchCallbacks): Promise<WatchHandle> {
    await this.#pass(1)
    if (this.#isClosed || this.#random.coin(this.faults.cut))
      throw new CairnError('unavailable', 'no connection')
    const watch = new SimWatch(this.#etcd, request, ends)
    this.#watches.add(watch)
    this.#wake(watch)
    const close = (): void => void this.#watches.delete(watch)
    return { pause: () => undefined, resume: () => undefined, close }
  }

  /** Notifies all watches of new events. */
  wake(): void {
    for (const watch of this.#watches) this.#wake(watch)
  }

  [Symbol.dispose](): void {
    this.#isClosed = true
    this.#watches.clear()
  }

  #wake(watch: SimWatch): void {
    const isSlow = this.#random.coin(this.faults.slow)
    if (isSlow) watch.isSlow = true
    const waitMs = isSlow ? this.#random.between(SYNC_MS, LATE_MS) : this.#random.between(0, 3)
    this.#clock.after(millis(waitMs), () => {
      if (!this.#watches.has(watch)) return
      if (this.#random.coin(this.faults.cut)) {
        this.#watches.delete(watch)
        watch.ends.onEnd(etcdTimeoutError(this.url))
      } else watch.send(this.#random.coin(this.faults.forgotten))
    })
  }

  async #lose<Request, Answer>(
    method: EtcdMethod<Request, Answer>,
    request: Request,
  ): Promise<never> {
    if (this.#random.coin(0.5)) {
      this.#clock.after(millis(this.#random.between(0, LATE_MS)), () => {
        try {
          this.#etcd.answer(method, request)
        } catch {
          // The caller has already timed out.
        }
      })
    }
    await this.#pass(1_000)
    throw etcdTimeoutError(this.url)
  }

  async #pass(ms: number): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>()
    this.#clock.after(millis(ms), resolve)
    await promise
  }
}

/** A watch that, as in etcd 3.4.23, may silently miss compacted events when it is slow. */
class SimWatch {
  readonly ends: EtcdWatchCallbacks
  readonly #etcd: SimEtcd
  #next: number
  isSlow = false

  constructor(etcd: SimEtcd, request: WatchRequest, ends: EtcdWatchCallbacks) {
    this.#etcd = etcd
    this.#next = request.revision
    this.ends = ends
  }

  send(isForgotten: boolean): void {
    const { revision, compacted } = this.#etcd
    const answer = { revision, isCreated: false, ended: undefined, isFragment: false }
    const isBehind = this.#next < compacted
    if (isBehind && !this.isSlow) {
      return this.ends.onResponse({
        ...answer,
        compactRevision: compacted,
        events: [],
        ended: 'compacted',
      })
    }
    const events = isBehind || isForgotten ? [] : this.#etcd.eventsFrom(this.#next)
    this.isSlow = false
    this.#next = revision + 1
    if (events.length > 0) this.ends.onResponse({ ...answer, compactRevision: 0, events })
  }
}
