import { CairnError } from '../../../src/kernel/errors.ts'
import { millis, type Millis } from '../../../src/kernel/brand.ts'
import { SeededRng } from '../../../src/kernel/rng.ts'
import type { MemberName } from '../../../src/core/cluster/ids.ts'
import { connectionAddress, type ConnectionId } from '../../../src/core/registry/ids.ts'
import { NO_CREDENTIALS } from '../../../src/engine/auth/authenticator.ts'
import type { DisconnectReason } from '../../../src/engine/naming/connections.ts'
import type { StoreEvent } from '../../../src/core/store/events.ts'
import { createEngine, type Engine } from '../../../src/engine/engine.ts'
import type { EngineClock, DurableStore, PeerFeatures, Peers } from '../../../src/engine/ports.ts'
import { HEALTH, DEFAULT_NAMING_LIMITS, DEFAULT_CONFIG_LIMITS } from '../../engine/build.ts'
import { MemoryHistory } from '../../engine/memory-history.ts'
import type { SimRandom } from '../random.ts'
import type { MaybePromise } from '../../../src/engine/store/store-client.ts'
import type { SimClock } from '../clock.ts'
import type { SimEvent } from '../event-queue.ts'
import { SimEphemeralStore } from '../ephemeral-store.ts'
import type { Digest } from '../digest.ts'
import { SimTelemetry, SimZones } from '../ports.ts'
import { SimPasswords } from '../passwords.ts'
import { LOST, SimProber, SimTargets, type ProbeBehavior } from '../prober.ts'
import type { SimStore } from '../store.ts'
import type { SimNetwork } from './network.ts'
import { DEAD_MS, LEAVING_MS } from '../../../src/core/cluster/timing.ts'
import { knowsLiveness } from '../../../src/core/cluster/member-state.ts'

/** Idle time after which a connection is probed and then closed, in ms. */
const IDLE_MS = 20_000
const PROBE_TIMEOUT_MS = 5_000
/** Idle time after which a connection between members is closed. */
const PEER_IDLE_MS = 5_000
const PEER_DIAL_MS = 3_000
const STORE_TIMEOUT_MS = 5_000

/** Error codes on which a client retries. */
const RETRYABLE_CODES: ReadonlySet<string> = new Set(['unavailable', 'late'])

export interface SimHostDeps {
  readonly clock: SimClock
  readonly network: SimNetwork
  readonly store: Pick<SimStore, 'link' | 'latestRevision'>
  /** Whether the host runs a standalone server, which has no peers. */
  readonly isStandalone?: boolean
  readonly digest: Digest
  readonly targets: SimTargets
  readonly chance: SimRandom
  /** The members that its settings name, itself among them. */
  readonly names: () => readonly MemberName[]
  /** Whether there is a machine at this address. */
  readonly isUp: (address: string) => boolean
  /** Whether another member seems hung to this one. */
  readonly hasHungPeer: () => boolean
  /** Whether the client at the other end of a connection responds. */
  readonly isThere: (connection: ConnectionId, host: SimHost) => boolean
  readonly wallErrorMs: number
  /** The setting `naming.expire_instances`. By default, it is on. */
  readonly expiresInstances?: boolean
  /** Whether the member records history, which survives a kill. */
  readonly keepsHistory: boolean
  /** How long the login rule keeps a primary. */
  readonly keepPrimaryMs?: Millis
  /** Returns the feature level that a member sees in its peers. By default, it is the latest. */
  readonly peerLevelAt?: (member: MemberName) => number
  /** A new process begins. */
  readonly onStart: (host: SimHost, member: Engine) => void
  /** Called when the member starts accepting clients. */
  readonly onReady: (host: SimHost) => void
}

/** Health check targets as seen by one member. Partitioned or absent hosts time out. */
class SeenTargets extends SimTargets {
  readonly #all: SimTargets
  readonly #isLost: (ip: string) => boolean

  constructor(all: SimTargets, isLost: (ip: string) => boolean) {
    super()
    this.#all = all
    this.#isLost = isLost
  }

  override get(what: string): ProbeBehavior {
    return this.#isLost(what.slice(0, what.indexOf(':'))) ? LOST : this.#all.get(what)
  }
}

/** Without the store, every request to it fails. With a full disk, its changes stay unapplied. */
type StoreFault = 'no-store' | 'full-disk'

interface Connected {
  activeAt: number
  askedAt: number | undefined
}

/** A simulated host with a disk and a drifting clock. It starts, kills and freezes a member. */
export class SimHost {
  readonly name: MemberName
  readonly history: MemoryHistory = new MemoryHistory()
  readonly #deps: SimHostDeps
  readonly #drift: number
  readonly #wallErrorMs: number
  readonly #connections = new Map<ConnectionId, Connected>()
  #disk = new Map<string, string>()
  #copy: SimEphemeralStore | undefined
  #waiting: (() => void)[] = []
  #pausedUntil = 0
  #pausedAt = 0
  readonly #pauses: (readonly [from: number, to: number])[] = []
  #storeFault: StoreFault | undefined
  /** The deliveries of the store's changes that wait for the end of `#storeFault`. */
  readonly #heldChanges: (() => void)[] = []
  #frozenUntil = 0
  /** Total time for which the host's clocks were frozen. */
  #frozenMs = 0
  #lastPause = 0
  #savedAt = Number.NEGATIVE_INFINITY
  /** Process generation, incremented at each start and kill. */
  boot = 0
  member: Engine | undefined
  zones: SimZones | undefined
  prober: SimProber | undefined
  /** Whether the member has finished starting. */
  isStarted = false
  /** Whether the member started with an empty or stale disk. */
  isBlank = false
  /** How long new connections wait to be read. Infinity stands for a full accept queue. */
  lagMs = 0
  /** Set before the start by a simulation that needs real DNS names. */
  createDnsTable: (() => SimZones['table']) | undefined

  constructor(name: MemberName, deps: SimHostDeps) {
    this.name = name
    this.#deps = deps
    const { chance, wallErrorMs } = deps
    this.#drift = 1 + chance.between(-500, 500) / 1_000_000
    this.#wallErrorMs = chance.between(-wallErrorMs, wallErrorMs)
  }

  get isAwake(): boolean {
    return this.member !== undefined && this.#deps.clock.now() >= this.#pausedUntil
  }

  /** Whether the member is down, or has been paused for so long that its peers take it for dead. */
  get isAbsent(): boolean {
    return !this.isStarted || (!this.isAwake && this.#deps.clock.now() - this.#pausedAt >= DEAD_MS)
  }

  /** A frozen or cut-off host seems hung only until the peer's next attempt to connect fails. */
  seemsHungTo(peer: MemberName): boolean {
    const now = this.#deps.clock.now()
    const cutAt = this.#deps.network.cutSince(this.name, peer)
    const silentMs = now - Math.min(cutAt ?? now, now < this.#pausedUntil ? this.#pausedAt : now)
    const isAccepting = cutAt === undefined && now >= this.#frozenUntil
    return silentMs >= PEER_IDLE_MS && (isAccepting || silentMs < PEER_IDLE_MS + PEER_DIAL_MS)
  }

  /** Whether the member accepts clients. */
  get isReady(): boolean {
    return this.isAwake && this.isStarted && this.member?.connections.isReady === true
  }

  /** Whether the member is fully synchronized with its peers. */
  get isFull(): boolean {
    if (!this.isReady || this.member?.cluster === undefined) return false
    return knowsLiveness(this.member.cluster.state.current, this.member.health.situation.now)
  }

  async start(): Promise<void> {
    const boot = ++this.boot
    const { clock, digest, targets, network } = this.#deps
    this.isBlank = clock.now() - this.#savedAt > 5_000
    const own = this.#clock(boot)
    this.#copy = new SimEphemeralStore(clock, this.#disk)
    this.zones = new SimZones(digest, own, this.createDnsTable?.())
    const isLost = (ip: string): boolean => {
      const isCut = network.isCut(this.name, ip) || network.isCut(ip, this.name)
      return isCut || !this.#deps.isUp(ip)
    }
    this.prober = new SimProber(own, new SeenTargets(targets, isLost))
    this.member = createEngine(
      {
        clock: own,
        queues: {
          relieve: () => undefined,
          read: () => ({
            heartbeatsMs: this.lagMs,
            reconnectsMs: this.lagMs,
            cpuShare: 1,
            isStarved: false,
          }),
        },
        zones: this.zones,
        zoneTable: this.zones.table,
        telemetry: new SimTelemetry(digest, own),
        store: this.#storeLink(boot),
        copy: this.#copy,
        rng: new SeededRng(this.#deps.chance.between(0, 1e9)),
        prober: this.prober,
        passwords: new SimPasswords(),
        ...(this.#deps.isStandalone === true ? {} : { peers: this.#peers(boot) }),
        ...this.#features(),
        hangs: this.#deps,
        history: this.#deps.keepsHistory ? this.history : undefined,
      },
      {
        limits: DEFAULT_NAMING_LIMITS,
        configs: DEFAULT_CONFIG_LIMITS,
        health: { ...HEALTH, expireInstances: this.#deps.expiresInstances ?? true },
        ...(this.#deps.keepPrimaryMs && { keepPrimaryMs: this.#deps.keepPrimaryMs }),
      },
    )
    own.every(millis(1_000), () => this.#probeIdle())
    this.#deps.onStart(this, this.member)
    await this.member.start()
    if (this.boot !== boot) return
    this.isStarted = true
    this.#deps.onReady(this)
  }

  /** Simulates `kill -9`, optionally losing the disk. */
  kill(losesDisk: boolean): void {
    this.#savedAt = this.isStarted ? this.#deps.clock.now() : this.#savedAt
    this.boot++
    this.#copy?.crash()
    this.member?.[Symbol.dispose]()
    this.member = undefined
    this.isStarted = false
    this.#waiting = []
    this.#pausedUntil = this.#lastPause = 0
    this.#connections.clear()
    if (!losesDisk) return
    this.#disk = new Map()
    this.#savedAt = Number.NEGATIVE_INFINITY
  }

  /** Pauses the process. Its timers and messages arrive in a burst afterwards. */
  pause(forMs: number): void {
    const { clock, chance } = this.#deps
    const until = clock.now() + forMs
    this.#pausedUntil = until
    this.#pausedAt = clock.now()
    this.#pauses.push([clock.now(), until])
    clock.at(until, () => {
      if (this.#pausedUntil !== until) return
      const waiting = this.#waiting
      this.#waiting = []
      for (let i = waiting.length - 1; i > 0; i--) {
        if (!chance.coin(0.3)) continue
        const j = chance.between(0, i)
        const one = waiting[i]
        const other = waiting[j]
        if (one === undefined || other === undefined) continue
        waiting[i] = other
        waiting[j] = one
      }
      for (const run of waiting) run()
    })
  }

  hasStalledWithin(ms: number): boolean {
    return this.#deps.clock.now() - this.#pausedUntil < ms
  }

  /** Whether the host has just resumed from the second of two long stalls in close succession. */
  get isLosingRequests(): boolean {
    const long = this.#pauses.slice(-10).filter(([from, to]) => to - from > 2_300)
    const [[, firstEnd] = [0, -Infinity], [secondStart, secondEnd] = [Infinity, 0]] = long.slice(-2)
    return secondStart - firstEnd < 5_200 && this.#deps.clock.now() < secondEnd + 1_000
  }

  awakeMsSince(time: number): number {
    const now = this.#deps.clock.now()
    const overlaps = this.#pauses.map(([from, to]) => Math.min(to, now) - Math.max(from, time))
    return overlaps.reduce((left, ms) => left - Math.max(0, ms), now - time)
  }

  get storeFault(): StoreFault | undefined {
    return this.#storeFault
  }

  setStoreFault(fault: StoreFault | undefined): void {
    this.#storeFault = fault
    if (fault === undefined) for (const deliver of this.#heldChanges.splice(0)) deliver()
  }

  /** Freezes the host including its clocks, so they do not show the gap. */
  freeze(forMs: number): void {
    const { clock } = this.#deps
    clock.at(clock.now() + forMs, () => (this.#frozenMs += forMs))
    this.pause(forMs)
    this.#frozenUntil = this.#pausedUntil
  }

  /** Runs the callback in the given process generation as soon as it is not paused. */
  whenAwake(boot: number, run: () => void): void {
    if (this.boot !== boot) return
    if (this.#deps.clock.now() >= this.#pausedUntil) run()
    else this.#waiting.push(() => (this.boot === boot ? run() : undefined))
  }

  /** The last pause that had ended when the process was last running. */
  get lastPause(): number {
    if (this.isAwake) this.#lastPause = this.member?.stalls.lastStall() ?? 0
    return this.#lastPause
  }

  /**
   * Handles a write sent after the given pause, as a protocol server would. Returns undefined if
   * the member is not ready or the request is stale, so the client retries.
   */
  async answer<Answer>(
    run: (host: SimHost) => MaybePromise<Answer>,
    sentAfter: number,
  ): Promise<Answer | undefined> {
    if (!this.isStarted) return undefined
    try {
      void this.member?.access.authorize({ action: 'admin' }, '', NO_CREDENTIALS, sentAfter)
      return await run(this)
    } catch (error) {
      if (error instanceof CairnError && RETRYABLE_CODES.has(error.code)) return undefined
      throw error
    }
  }

  // Connection handling, as in a protocol server.

  open(id: ConnectionId): void {
    const client = { id, ip: connectionAddress(id) ?? '', port: 1, agent: '', app: '' }
    this.member?.connections.open(id, client)
    this.#connections.set(id, { activeAt: this.#deps.clock.now(), askedAt: undefined })
  }

  /** Records activity on a connection. Returns false if it is closed. */
  isActive(id: ConnectionId): boolean {
    const known = this.#connections.get(id)
    if (known === undefined) return false
    known.activeAt = this.#deps.clock.now()
    known.askedAt = undefined
    this.member?.connections.recordActivity(id)
    return true
  }

  close(id: ConnectionId, reason: DisconnectReason = 'disconnected'): void {
    // The gRPC server knows that a stall has delayed the client. A cluster's engine knows it too.
    const hasMoved =
      reason === 'disconnected' &&
      this.#deps.isStandalone === true &&
      this.hasStalledWithin(LEAVING_MS)
    if (this.#connections.delete(id))
      this.member?.connections.close(id, hasMoved ? 'moved' : reason)
  }

  #probeIdle(): void {
    const now = this.#deps.clock.now()
    for (const [id, known] of this.#connections) {
      if (now - known.activeAt < IDLE_MS) continue
      if (known.askedAt !== undefined) {
        if (now - known.askedAt > PROBE_TIMEOUT_MS) this.close(id, 'unheard')
        continue
      }
      known.askedAt = now
      if (this.#deps.isThere(id, this)) this.isActive(id)
    }
  }

  #features(): { readonly features?: PeerFeatures } {
    const { peerLevelAt, names, isStandalone } = this.#deps
    if (peerLevelAt === undefined || isStandalone === true) return {}
    const others = names().filter((name) => name !== this.name)
    const featureLevelOf = (): number => peerLevelAt(this.name)
    return { features: { others, isConnected: () => true, featureLevelOf } }
  }

  #peers(boot: number): Peers {
    const { network, names } = this.#deps
    const others = (): readonly MemberName[] => names().filter((name) => name !== this.name)
    const peers = network.peersOf(this.name, others)
    return {
      self: this.name,
      get others() {
        return others()
      },
      get members() {
        return peers.members
      },
      send: (to, message) => boot === this.boot && peers.send(to, message),
      listen: (take) => {
        return peers.listen((from, message) => this.whenAwake(boot, () => take(from, message)))
      },
    }
  }

  #storeLink(boot: number): DurableStore {
    const link = this.#deps.store.link()
    const request = <Result>(send: () => Promise<Result>): Promise<Result> => {
      if (this.#storeFault !== 'no-store') return send()
      const { clock } = this.#deps
      const error = new CairnError('unavailable', 'the store does not respond')
      return new Promise((_, reject) =>
        clock.at(clock.now() + STORE_TIMEOUT_MS, () => reject(error)),
      )
    }
    return {
      isShared: true,
      commit: (write) => request(() => link.commit(write)),
      read: (range) => request(() => link.read(range)),
      latestRevision: () => request(() => this.#deps.store.latestRevision()),
      watch: (from, take, scope) => {
        // Events are shuffled after a pause, but the store delivers its changes in order.
        const backlog: (() => void)[] = []
        const takeAwake = (news: StoreEvent): void | Promise<void> => {
          const isHeld = this.#storeFault !== undefined
          if (this.isAwake && !isHeld && backlog.length === 0) return take(news)
          const { promise, resolve } = Promise.withResolvers<void>()
          backlog.push(() => resolve(take(news)))
          const deliver = (): void => this.whenAwake(boot, () => backlog.shift()?.())
          if (isHeld) this.#heldChanges.push(deliver)
          else deliver()
          return promise
        }
        return link.watch(from, takeAwake, scope)
      },
    }
  }

  #clock(boot: number): EngineClock {
    const { clock } = this.#deps
    const drift = this.#drift
    const now = (): Millis => millis((clock.now() - this.#frozenMs) * drift)
    const after = (delayMs: number, run: () => void): Disposable => {
      let isOver = false
      const dueAt = now() + delayMs
      const arm = (ms: number): SimEvent =>
        clock.at(clock.now() + Math.max(0, ms) / drift, () => {
          this.whenAwake(boot, () => {
            if (isOver) return
            // The clock was frozen in the meantime.
            if (dueAt - now() > 1) event = arm(dueAt - now())
            else run()
          })
        })
      let event = arm(delayMs)
      return {
        [Symbol.dispose]: () => {
          isOver = true
          event.isCancelled = true
        },
      }
    }
    // Most events are ticks, so their closures are created once.
    const every = (periodMs: number, run: () => void): Disposable => {
      const start = now()
      let isStopped = false
      const round = (): void => {
        if (isStopped) return
        run()
        arm()
      }
      const due = (): void => this.whenAwake(boot, round)
      const arm = (): void => {
        const elapsed = now() - start
        const rounds = Math.floor(elapsed / periodMs + 1e-6) + 1
        clock.at(clock.now() + (rounds * periodMs - elapsed) / drift, due)
      }
      arm()
      return {
        [Symbol.dispose]: () => {
          isStopped = true
        },
      }
    }
    return {
      now,
      wall: () => millis(clock.wall() + this.#wallErrorMs - this.#frozenMs),
      after,
      every,
    }
  }
}
