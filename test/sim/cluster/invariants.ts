import type { MemberName } from '../../../src/core/cluster/ids.ts'
import type { Instance } from '../../../src/core/registry/instance.ts'
import { ConvergenceChecker } from './agreement.ts'
import { CheckedHealth } from './checked-health.ts'
import type { ClusterClient } from './client.ts'
import { IsolationChecker } from './isolation-checker.ts'
import type { SimHost } from './host.ts'
import { DiskRecoveryChecker } from './disk-recovery-checker.ts'
import { IsolatedListChecker } from './isolated-list-checker.ts'
import { recordHeartbeats, recordLinks, PROPAGATION_SECONDS } from './link-history.ts'
import { SimOperator } from './operator.ts'
import { watchExpiries } from './expiry-checker.ts'
import {
  describe,
  instanceAt,
  lifeOf,
  newGhost,
  seconds,
  newView,
  type InvariantResult,
  type Reach,
  type MemberCheckState,
} from './view.ts'
import type { ClusterSimulation } from './simulation.ts'

/** The guaranteed time bounds, in seconds. */
const BOUND = {
  /** From a request to its effect on another member, nothing lost. */
  lag: 10,
  /** How long a live client may be marked unhealthy. */
  unhealthy: { http: 12, 'http-full': 12, 'http-random': 12, grpc: 45, 'grpc-slow': 60 },
  /** How long a dead client may stay listed. */
  ghost: 120,
  /** The same for a gRPC client while others register again, and how long each of them counts. */
  wave: { ghost: 320, quiet: 45 },
} as const

export interface CheckCounts {
  all: number
  /** Checks to which no exemption applied. */
  real: number
}

/**
 * Checks every member against the clients' ground truth once per simulated second. This directory's
 * README lists the exemptions and their reasons.
 */
export class ClusterInvariants {
  readonly violations: Map<string, string> = new Map()
  readonly checked: Map<string, CheckCounts> = new Map()
  readonly operator: SimOperator
  readonly #sim: ClusterSimulation
  readonly #isWallRight: boolean
  readonly #views = new Map<MemberName, MemberCheckState>()
  /** Per client: seconds in which it reached a member, and those in which it did not. */
  readonly #reach = new Map<ClusterClient, Reach>()
  /** Clients whose deregistration died with its member: by life. */
  readonly #lossy = new Map<ClusterClient, number>()
  readonly #outages: number[] = []
  /** When no member was last fully synchronized, and when one last had to start empty. */
  #noneAt = Number.NEGATIVE_INFINITY
  #blankAt = Number.NEGATIVE_INFINITY
  /** A link between members was cut. */
  #cutAt = Number.NEGATIVE_INFINITY
  /** When a member last seemed hung to another. */
  #hungAt = Number.NEGATIVE_INFINITY
  readonly #kept: IsolatedListChecker
  readonly #disks = new DiskRecoveryChecker()
  readonly #agreement: ConvergenceChecker
  readonly #doubts = new IsolationChecker()
  readonly #health = new CheckedHealth()
  #isLossy = false
  #lag: number = BOUND.lag

  constructor(sim: ClusterSimulation, quietAt: number, isWallRight: boolean) {
    this.#sim = sim
    this.operator = new SimOperator(sim)
    this.#kept = new IsolatedListChecker(sim)
    this.#agreement = new ConvergenceChecker(sim, quietAt, isWallRight)
    this.#isWallRight = isWallRight
  }

  start(): void {
    this.#isLossy = this.#sim.network.faults.loss > 0
    // Repairs through a third member take longer when messages are lost.
    this.#lag = BOUND.lag + (this.#isLossy ? 25 : 3)
    this.#sim.clock.at(this.#sim.clock.now() + 1_000, () => this.#round())
    watchExpiries(
      this.#sim,
      (host, client) => this.#checkPresent(host, this.#viewOf(host), client, undefined),
      ({ name }, client) =>
        this.#fail(
          'false expiry',
          `${name} reports ${describe(client)} as timed out although it receives its heartbeats`,
        ),
    )
    this.#sim.onReady = (host) => this.#onReady(host)
  }

  /**
   * Exempts writes that the member acknowledged but could not replicate before it died or froze.
   */
  forget(host: SimHost): void {
    const isUnsent = (at: number | undefined): boolean => this.#isUnsent(host, at)
    for (const client of this.#sim.clients) {
      if (client.ackedBy === host.name && isUnsent(seconds(client.ackedAt))) {
        client.ackedAt = undefined
        if (isUnsent(seconds(client.registeredAt))) client.registeredAt = undefined
      }
      if (client.goneBy === host.name && isUnsent(seconds(client.goneAt))) {
        this.#lossy.set(client, client.life)
      }
    }
  }

  #isUnsent({ name }: SimHost, at: number | undefined): boolean {
    const now = this.#now()
    const knownUntil = this.#views.get(name)?.knownUntil ?? now
    if (at === undefined) return false
    return at > now - 4 || (knownUntil < now - PROPAGATION_SECONDS - 1 && at > knownUntil)
  }

  /** Records a kill, and a full outage if no member is left. */
  recordKill(host: SimHost, losesDisk: boolean): void {
    this.forget(host)
    this.#disks.killed(host, losesDisk, this.#now())
    const isAnyUp = [...this.#sim.hosts.values()].some(({ member }) => member !== undefined)
    if (!isAnyUp) this.#outages.push(this.#now())
  }

  /** Checks the drains and overrides at the end of the quiet phase. */
  finish(): void {
    for (const result of this.operator.check()) this.#record('decision', result)
  }

  #round(): void {
    const { clock } = this.#sim
    this.#check()
    clock.at(clock.now() + 1_000, () => this.#round())
  }

  #check(): void {
    const now = this.#now()
    const hosts = [...this.#sim.hosts.values()]
    const ready = hosts.filter(({ isReady }) => isReady)
    // At the very first start nobody can know everything.
    if (now > 75 && !ready.some(({ isFull }) => isFull)) this.#noneAt = now
    const { hasCuts } = this.#sim.network
    const isCut =
      hasCuts && hosts.some((one) => hosts.some((two) => this.#sim.isCut(one.name, two.name)))
    if (isCut) this.#cutAt = now
    if (hosts.some((one) => ready.some((two) => one.seemsHungTo(two.name)))) this.#hungAt = now
    for (const host of hosts) {
      this.#updateView(host, ready)
      // A response may arrive after its sender has died.
      if (host.member === undefined) this.forget(host)
    }
    for (const client of this.#sim.clients) this.#updateReach(client, ready)
    this.#doubts.update(this.#sim, (client) => this.#reachOf(client), now)
    const linked = hosts.map((host) => this.#viewOf(host).good)
    for (const host of ready) {
      const view = this.#viewOf(host)
      for (const client of this.#sim.clients) this.#checkClient(host, view, client)
      this.#record('doubt', this.#doubts.check(host, view.good, now))
      const { clients } = this.#sim
      const outage = this.#outages.at(-1) ?? Number.NEGATIVE_INFINITY
      this.#record('disk', this.#disks.check(host, { clients, outage, view, now }))
      this.#record('emptied', this.#kept.check(host, view.good))
      for (const one of this.#sim.checked) {
        this.#record('checked', this.#health.check(host, one, now, Math.min(...linked)))
      }
    }
    const { at: doubtedAt } = this.#doubts
    const isLost = (at: number): boolean => this.#isLost(at)
    const wrong = this.#agreement.check(ready, { now, doubtedAt, isLost, hasWave: this.#hasWave() })
    if (wrong !== undefined) this.#count('rest', true)
    for (const [kind, what] of wrong ?? []) this.#fail(kind, what)
  }

  #updateView(host: SimHost, ready: readonly SimHost[]): void {
    const view = this.#viewOf(host)
    recordLinks(this.#sim, host, view, this.#lag)
    if (host.member === undefined || view.boot === host.boot || !host.isReady) return
    this.#expect(host, view, ready)
  }

  /** Checks that a member has all live instances at the moment it becomes ready. */
  #onReady(host: SimHost): void {
    if (!host.isReady) return
    const view = this.#viewOf(host)
    const ready = [...this.#sim.hosts.values()].filter(({ isReady }) => isReady)
    this.#expect(host, view, ready)
    for (const client of this.#sim.clients) this.#checkClient(host, view, client)
  }

  /** A member that is back must show what others show. */
  #expect(host: SimHost, view: MemberCheckState, ready: readonly SimHost[]): void {
    const now = this.#now()
    const canTell = ready.some((one) => {
      const isNear = !this.#sim.isCut(one.name, host.name)
      return one !== host && one.isFull && isNear && !this.#viewOf(one).mayMiss
    })
    if (host.isBlank && !canTell) this.#blankAt = now
    view.boot = host.boot
    view.shown = new Set()
    for (const client of this.#sim.clients) {
      const isShown = ready.some((other) => {
        const theirs = this.#viewOf(other)
        const isNear = other !== host && !this.#sim.isCut(other.name, host.name)
        return isNear && theirs.good >= 10 && theirs.shown.has(lifeOf(client))
      })
      if (isShown) view.shown.add(lifeOf(client))
    }
  }

  /** A client that reached nobody for long may be missing. */
  #updateReach(client: ClusterClient, ready: readonly SimHost[]): void {
    const reach = this.#reachOf(client)
    // Only the member that has its connection can find that it is dead.
    const holder = client.diedOn && this.#sim.hosts.get(client.diedOn)
    const isStill = holder?.member !== undefined && !holder.isAwake
    if (client.diedAt === undefined) reach.dead = 0
    else if (!isStill) reach.dead++
    if (ready.some(({ name }) => !this.#sim.isCut(client.id, name))) {
      if (++reach.good >= (client.isGrpc ? 45 : 25)) reach.bad = 0
    } else {
      reach.good = 0
      reach.bad++
    }
  }

  #checkClient(host: SimHost, view: MemberCheckState, client: ClusterClient): void {
    const seen = instanceAt(host, client.ref, client.key)
    if (client.wants && client.registeredAt !== undefined) {
      this.#checkPresent(host, view, client, seen)
    } else if (!client.wants && client.goneAt !== undefined && client.diedAt === undefined) {
      this.#checkDeregistered(host, view, client, seen)
    } else if (client.diedAt !== undefined) this.#checkDead(host, view, client, seen)
  }

  /** Checks that a registered client with heartbeats is listed and healthy. */
  #checkPresent(
    host: SimHost,
    view: MemberCheckState,
    client: ClusterClient,
    seen: Instance | undefined,
  ): void {
    const { name } = host
    const now = this.#now()
    recordHeartbeats(this.#sim, host, view, client)
    const { bad } = this.#reachOf(client)
    const registeredAt = seconds(client.registeredAt) ?? now
    view.gone.delete(client.id)
    view.ghosts.delete(client.id)
    // The member was partitioned from peers and client, and dropped a write that only it had.
    const isDropped = seen === undefined && client.ackedBy === name && view.good === 0
    if (isDropped && this.#isUnsent(host, seconds(client.ackedAt))) client.ackedAt = undefined
    const { faults } = this.#sim.network
    const isLateHere =
      faults.loss + faults.tail > 0 && !(now - (view.readySince ?? now) > this.#lag)
    const isDue =
      view.shown.has(lifeOf(client)) ||
      (view.goodSince !== undefined && now - Math.max(registeredAt, view.goodSince) > this.#lag)
    const isExcused =
      isLateHere ||
      (client.brokeAt !== undefined && now - view.badAt < 60) ||
      view.mayMiss ||
      bad >= 15 ||
      client.isUnlucky ||
      (!this.#isWallRight && now - this.#cutAt < 75) ||
      now - this.#blankAt <= 45
    this.#count('present', isDue && !isExcused)
    if (seen !== undefined) {
      if (now - registeredAt > BOUND.lag && view.goodSince !== undefined) {
        view.shown.add(lifeOf(client))
      }
    } else if (isDue && !isExcused) {
      this.#fail('absent', `${describe(client)} is missing on ${name}`)
    }
    const isUnhealthy = seen?.healthy === false && view.bad < 8 && bad < 5 && !client.isUnlucky
    const before = view.unhealthy.get(client.id) ?? 0
    const unhealthy = isUnhealthy ? before + Number(this.#canTell(client)) : 0
    view.unhealthy.set(client.id, unhealthy)
    if (unhealthy > BOUND.unhealthy[client.kind]) {
      this.#fail(
        'unhealthy',
        `${describe(client)} has been unhealthy for ${unhealthy} s on ${name}`,
      )
    }
  }

  /** Returns false if the member that got the last heartbeat is paused and so cannot report it. */
  #canTell({ heard }: ClusterClient): boolean {
    return heard === undefined || this.#sim.hosts.get(heard.by)?.isAwake !== false
  }

  /** A client that has deregistered is gone, and stays gone. */
  #checkDeregistered(
    { name }: SimHost,
    view: MemberCheckState,
    client: ClusterClient,
    seen: Instance | undefined,
  ): void {
    const now = this.#now()
    const goneAt = seconds(client.goneAt) ?? now
    const isExcused =
      now - this.#noneAt < 15 ||
      this.#isLost(goneAt) ||
      (this.#isLossy && client.hasStrayed) ||
      this.#isOrderUnknown(client, goneAt) ||
      this.#lossy.get(client) === client.life
    this.#count('deregistered', !isExcused)
    if (seen === undefined) {
      if (view.gone.get(client.id)?.life !== client.life) {
        view.gone.set(client.id, { life: client.life, since: now })
      }
      return
    }
    const isDue = view.goodSince !== undefined && now - Math.max(goneAt, view.goodSince) > this.#lag
    if (isExcused || !isDue) return
    const text = `${describe(client)} was deregistered at ${goneAt.toFixed(1)} s`
    if (view.gone.get(client.id)?.life === client.life) {
      this.#fail('resurrected', `${text}, but reappeared on ${name}`)
      return
    }
    const by = client.goneBy === undefined ? undefined : this.#sim.hosts.get(client.goneBy)
    const theirs = by && this.#viewOf(by)
    const gone = theirs?.gone.get(client.id)
    const isKept =
      by?.isAwake === true &&
      theirs !== undefined &&
      theirs.good > 10 &&
      gone?.life === client.life &&
      now - gone.since > this.#lag
    if (isKept || (now - goneAt > BOUND.ghost && !view.mayMiss)) {
      this.#fail('lingers', `${text} through ${client.goneBy}, but is still listed on ${name}`)
    }
  }

  /** Checks that a client that died without deregistering is removed and stays removed. */
  #checkDead(
    host: SimHost,
    view: MemberCheckState,
    client: ClusterClient,
    seen: Instance | undefined,
  ): void {
    const now = this.#now()
    const diedAt = seconds(client.diedAt) ?? now
    const isKnown = now - Math.max(this.#noneAt, this.#doubts.at) > 70
    this.#count('dead', host.isFull && isKnown)
    const ghost = view.ghosts.get(client.id) ?? newGhost(client.life)
    if (ghost.life !== client.life) Object.assign(ghost, newGhost(client.life))
    view.ghosts.set(client.id, ghost)
    if (!host.isFull) {
      ghost.seconds = ghost.back = 0
      return
    }
    if (seen === undefined) {
      ghost.isGone = now - diedAt > 1 && ghost.seconds > 0 && !this.#viewOf(host).mayMiss
      ghost.back = 0
      return
    }
    const { dead } = this.#reachOf(client)
    if (!isKnown) {
      ghost.seconds = 0
      return
    }
    // Missed heartbeats count from the end of a cut between two servers (`count_restarted`).
    const isSplit = this.#sim.hosts.size === 2 && this.#cutAt === now && !client.isGrpc
    ghost.seconds = isSplit ? 1 : ghost.seconds + 1
    const text = `${describe(client)} died at ${diedAt.toFixed(1)} s`
    const isInWave = client.isGrpc && this.#hasWave()
    const timeout = client.isGrpc ? 95 : 35 + Math.max(0, Math.min(this.#hungAt - diedAt, 55))
    // A member that was cut off has missed the wave, and gets the instance back from the others.
    if (ghost.isGone && !isInWave && ++ghost.back > this.#lag && dead > timeout) {
      this.#fail('returns', `${text}, but reappeared on ${host.name}`)
    }
    if (Math.min(dead, ghost.seconds) > (isInWave ? BOUND.wave : BOUND).ghost)
      this.#fail('ghost', `${text}, but is still listed on ${host.name}`)
  }

  /** Returns whether gRPC clients are still registering again. */
  #hasWave(): boolean {
    const since = this.#now() - BOUND.wave.quiet - this.#lag
    return this.#sim.clients.some(({ returnedAt }) => (seconds(returnedAt) ?? -Infinity) >= since)
  }

  /** Returns whether a write acknowledged at that time may have been lost in a full outage. */
  #isLost(at: number): boolean {
    return this.#outages.some((outage) => at < outage && at > outage - 3)
  }

  /** Returns whether only skewed clocks order a deregistration and the registration before it. */
  #isOrderUnknown({ hasOvertaken }: ClusterClient, at: number): boolean {
    const now = this.#now()
    const wasCut = this.#cutAt > at - 10 && now - this.#cutAt < 100
    return !this.#isWallRight && (wasCut || (hasOvertaken && now - at < 100))
  }

  #viewOf({ name }: SimHost): MemberCheckState {
    const known = this.#views.get(name)
    if (known !== undefined) return known
    const view = newView(this.#now())
    this.#views.set(name, view)
    return view
  }

  #reachOf(client: ClusterClient): Reach {
    const known = this.#reach.get(client) ?? { good: 0, bad: 0, dead: 0 }
    this.#reach.set(client, known)
    return known
  }

  #count(what: string, isReal: boolean): void {
    const counted = this.checked.get(what) ?? { all: 0, real: 0 }
    counted.all++
    if (isReal) counted.real++
    this.checked.set(what, counted)
  }

  #record(kind: string, { isReal, wrong }: InvariantResult): void {
    this.#count(kind, isReal)
    if (wrong !== undefined) this.#fail(kind, wrong)
  }

  #fail(kind: string, what: string): void {
    if (this.violations.has(kind)) return
    const text = `${this.#now().toFixed(1)} s: ${kind}: ${what}`
    this.violations.set(kind, text)
    this.#sim.digest.add(text)
    this.#sim.onTrace(`!! ${text}`)
  }

  #now(): number {
    return this.#sim.clock.now() / 1_000
  }
}
