import type { Server, Socket } from 'node:net'
import { AcceptQueue } from '../../adapters/libc/accept-queue.ts'
import { descriptorOf, TcpInfoReader } from '../../adapters/libc/tcp-info.ts'
import { REQUEST_WAIT_MAX_MS } from '../../core/cluster/timing.ts'
import type { EngineClock, QueueReading, RequestQueues } from '../../engine/ports.ts'
import type { FairScheduler } from '../../kernel/fair-scheduler.ts'

/** The shortest time over which the CPU share is measured. */
const CPU_WINDOW_MS = 1_000
/** A thread that has work, and gets less than this share of a core, is held back by its host. */
const STARVED_SHARE = 0.4
/** Connections that have waited this long are accepted in batches. */
const BATCH_AGE_MS = 500
const FULL_BATCH = 200
/** Enough to reach the abandoned connections behind a few patient clients. */
const SLOW_BATCH = 10

type Protocol = 'http' | 'grpc'

/** Reads the queues in which requests wait: those of the listeners, and the scheduler's. */
export class ServerQueues implements RequestQueues {
  readonly #clock: Pick<EngineClock, 'now'>
  readonly #scheduler: FairScheduler
  readonly #kernel = TcpInfoReader.open()
  readonly #queues = { http: new Set<AcceptQueue>(), grpc: new Set<AcceptQueue>() }
  #cpu = { at: 0, usedMs: 0, share: 1 }

  constructor(clock: Pick<EngineClock, 'now'>, scheduler: FairScheduler) {
    this.#clock = clock
    this.#scheduler = scheduler
  }

  /** Watches a listener from the moment at which it listens until it stops. */
  watch(protocol: Protocol, listener: Server): void {
    if (this.#kernel) this.#queues[protocol].add(new AcceptQueue(listener, this.#kernel))
  }

  /** Returns how many ms ago a connection last received data, or 0 if that is unknown. */
  readDataAgeMs(socket: Socket): number {
    return this.#kernel?.read(descriptorOf(socket))?.dataAgeMs ?? 0
  }

  /** Whether any gRPC client waits to be accepted. */
  get hasConnectingClients(): boolean {
    return this.#queues.grpc.values().some(({ listener }) => {
      return (this.#kernel?.read(descriptorOf(listener))?.queueLength ?? 0) > 0
    })
  }

  /** Every HTTP client that connected before this time has been accepted. */
  get acceptedUntil(): number {
    let time = this.#queues.http.size > 0 ? Infinity : -Infinity
    for (const queue of this.#queues.http) time = Math.min(time, queue.acceptedUntil)
    return time
  }

  read(): QueueReading {
    const now = this.#clock.now()
    const cpuShare = this.#readCpuShare(now)
    const isStarved = cpuShare < STARVED_SHARE
    const { longestMs, secondMs } = this.#scheduler.readLeaseWaits()
    // With enough CPU time, the only client that waits long is one that floods the server.
    const scheduledMs = isStarved ? longestMs : secondMs
    return {
      heartbeatsMs: scheduledMs + this.#sample('http', now),
      reconnectsMs: scheduledMs + this.#sample('grpc', now),
      cpuShare,
      isStarved,
    }
  }

  relieve(isOverloaded: boolean): void {
    const now = this.#clock.now()
    for (const queue of [...this.#queues.http, ...this.#queues.grpc]) {
      // A slow server would otherwise spend all its time on clients that have left, while the
      // clients behind them time out and connect again.
      if (isOverloaded)
        queue.takeOld(now, { until: now - REQUEST_WAIT_MAX_MS, max: SLOW_BATCH, discards: true })
      // Node accepts one connection per iteration of the event loop, so a client that keeps the
      // loop busy could delay all others in a queue that knows no fairness.
      if (this.#cpu.share >= STARVED_SHARE)
        queue.takeOld(now, { until: now - BATCH_AGE_MS, max: FULL_BATCH, discards: false })
    }
  }

  #sample(protocol: Protocol, now: number): number {
    let ageMs = 0
    for (const queue of this.#queues[protocol]) {
      if (queue.listener.listening) ageMs = Math.max(ageMs, queue.sample(now))
      else this.#queues[protocol].delete(queue)
    }
    return ageMs
  }

  #readCpuShare(now: number): number {
    const before = this.#cpu
    if (now - before.at >= CPU_WINDOW_MS) {
      const { user, system } = process.threadCpuUsage()
      const usedMs = (user + system) / 1_000
      this.#cpu = { at: now, usedMs, share: (usedMs - before.usedMs) / (now - before.at) }
    }
    return this.#cpu.share
  }
}
