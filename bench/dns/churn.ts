import { RawHttpConnection, registerPath } from './raw-http.ts'
import { type Block, type Libc, MSG_DONTWAIT, openUdp } from './libc.ts'
import { addressOf, encodeQuery, nameService, type ServiceName } from './packets.ts'
import { Histogram, type Latency } from './query-counts.ts'

/**
 * Options for registry changes during a DNS measurement. The generator's loop makes them, because a
 * separate process would share its core and add latency. The changes are weight updates at a given
 * rate, and probes that time how soon a change shows in a UDP answer.
 */

export interface ChurnOptions {
  readonly httpPort: number
  readonly perSecond: number
}

export interface ChurnResult {
  readonly changesPerSecond: number
  /** Changes not sent on time because their connection was still busy. */
  readonly skipped: number
  readonly httpErrors: number
  /** From sending the HTTP request to the first UDP answer that shows it, microseconds. */
  readonly registerVisible: Latency
  readonly updateVisible: Latency
  readonly probes: number
  /** Changes that no answer showed within some seconds. Any fails the run. */
  readonly unseen: number
}

const CONNECTIONS = 16
const PROBE_EVERY_MS = 25
/** Interval between probe queries: finer than the reported latencies, but too rare to add load. */
const POLL_EVERY_MS = 0.1
const UNSEEN_AFTER_MS = 5_000

export class Churn {
  readonly #connections: readonly RawHttpConnection[]
  readonly #names: number
  readonly #intervalMs: number
  readonly #probe: VisibilityProbe
  #changes = 0
  #skipped = 0
  #nextAt = 0
  #turn = 0

  constructor(libc: Libc, load: { port: number; names: number }, options: ChurnOptions) {
    this.#connections = Array.from(
      { length: CONNECTIONS },
      () => new RawHttpConnection(libc, options.httpPort),
    )
    this.#names = load.names
    this.#intervalMs = 1_000 / options.perSecond
    this.#probe = new VisibilityProbe(libc, load.port, options.httpPort)
  }

  turn(now: number): void {
    for (const line of this.#connections) if (line.isBusy) line.receive()
    this.#probe.turn(now)
    if (this.#nextAt === 0) this.#nextAt = now
    if (now < this.#nextAt) return
    this.#nextAt += this.#intervalMs
    const line = this.#connections[this.#turn % CONNECTIONS]
    if (line === undefined || line.isBusy) {
      this.#skipped++
      this.#turn++
      return
    }
    // A prime stride avoids consecutive services and eventually covers all.
    const service = 1 + ((this.#turn * 7_919) % this.#names)
    const weight = 1 + (this.#turn % 9)
    line.send(
      'PUT',
      `${registerPath(nameService(service), addressOf(service, 0))}&weight=${weight}`,
    )
    this.#turn++
    this.#changes++
  }

  startOver(): void {
    this.#changes = 0
    this.#skipped = 0
    this.#probe.startOver()
  }

  read(seconds: number): ChurnResult {
    const lines = [...this.#connections, this.#probe.line]
    return {
      changesPerSecond: Math.round(this.#changes / seconds),
      skipped: this.#skipped,
      httpErrors: lines.reduce((sum, line) => sum + line.errors, 0),
      registerVisible: this.#probe.registered.read(),
      updateVisible: this.#probe.updated.read(),
      probes: this.#probe.registered.count,
      unseen: this.#probe.unseen,
    }
  }

  close(): void {
    for (const line of this.#connections) line.close()
    this.#probe.close()
  }
}

type Phase = 'idle' | 'registering' | 'updating'

/** Registers a new service and polls DNS until it appears, then disables it until it disappears. */
class VisibilityProbe {
  readonly line: RawHttpConnection
  registered: Histogram = new Histogram()
  updated: Histogram = new Histogram()
  unseen = 0
  readonly #poller: NamePoller
  #phase: Phase = 'idle'
  #startedAt = 0
  #nextAt = 0
  #turn = 0

  constructor(libc: Libc, dnsPort: number, httpPort: number) {
    this.line = new RawHttpConnection(libc, httpPort)
    this.#poller = new NamePoller(libc, dnsPort)
  }

  startOver(): void {
    this.registered = new Histogram()
    this.updated = new Histogram()
  }

  close(): void {
    this.line.close()
    this.#poller.close()
  }

  turn(now: number): void {
    if (this.line.isBusy) this.line.receive()
    if (this.#phase === 'idle') return this.#begin(now)
    const hasRecords = this.#poller.hasRecords(now)
    if (now - this.#startedAt > UNSEEN_AFTER_MS) {
      this.unseen++
      this.#rest(now)
      return
    }
    if (hasRecords !== (this.#phase === 'registering')) return
    if (this.#phase === 'registering') {
      this.registered.addMs(performance.now() - this.#startedAt)
      this.#begin(now)
      return
    }
    this.updated.addMs(performance.now() - this.#startedAt)
    this.#rest(now)
  }

  /** Sends the next change once it is due and the previous request has completed. */
  #begin(now: number): void {
    if (this.line.isBusy || (this.#phase === 'idle' && now < this.#nextAt)) return
    const isNew = this.#phase === 'idle'
    if (isNew) this.#turn++
    const service = nameService(this.#turn, 'look')
    if (isNew) this.#poller.at(service)
    const path = `${registerPath(service, '10.250.0.1')}&enabled=${isNew}`
    this.#startedAt = performance.now()
    this.line.send(isNew ? 'POST' : 'PUT', path)
    this.#phase = isNew ? 'registering' : 'updating'
  }

  #rest(now: number): void {
    this.#phase = 'idle'
    this.#nextAt = now + PROBE_EVERY_MS
  }
}

const BUFFER_BYTES = 1280
const QUERY_BYTES = 128
const SRV = 33

/** Polls the SRV records of one name. */
class NamePoller {
  readonly #libc: Libc
  readonly #fd: number
  readonly #query: Block
  readonly #answer: Block
  #length = 0
  #id = 0
  #askedAt = 0

  constructor(libc: Libc, port: number) {
    this.#libc = libc
    this.#fd = openUdp(libc, port)
    this.#query = libc.allocate(QUERY_BYTES)
    this.#answer = libc.allocate(BUFFER_BYTES)
  }

  close(): void {
    this.#libc.functions.close(this.#fd)
  }

  at(service: ServiceName): void {
    const question = { name: service.dns, type: SRV, rcode: 0, answers: 1, hasEdns: false }
    const packet = encodeQuery(question)
    this.#query.bytes.set(packet)
    this.#length = packet.length
  }

  /** Returns whether the next answer has records, or undefined if none has arrived. */
  hasRecords(now: number): boolean | undefined {
    if (now - this.#askedAt >= POLL_EVERY_MS) this.#sendQuery(now)
    const { recv } = this.#libc.functions
    const size = Number(recv(this.#fd, this.#answer.address, BigInt(BUFFER_BYTES), MSG_DONTWAIT))
    if (size < this.#length || !this.#matchesQuery()) return undefined
    return this.#answer.view.getUint16(6) > 0
  }

  /** Returns whether the answer is for the polled name, even if to an earlier query. */
  #matchesQuery(): boolean {
    return this.#answer.bytes.compare(this.#query.bytes, 12, this.#length, 12, this.#length) === 0
  }

  #sendQuery(now: number): void {
    this.#askedAt = now
    this.#id = (this.#id + 1) & 0xffff
    this.#query.view.setUint16(0, this.#id)
    const { send } = this.#libc.functions
    send(this.#fd, this.#query.address, BigInt(this.#length), MSG_DONTWAIT)
  }
}
