import {
  FailureDetector,
  type MemberView,
  type Sighting,
  type UnreachableProcess,
} from '../../core/cluster/members.ts'
import type { HeartbeatSource } from '../../core/health/heartbeat-sources.ts'
import type { MemberName, MemberProcess } from '../../core/cluster/ids.ts'
import { ownerOf } from '../../core/cluster/owner-of.ts'
import { groupedName, type ServiceRef } from '../../core/registry/state.ts'
import type { EngineClock, Peers, Telemetry } from '../ports.ts'
import { DEAD_MS, REPORT_INTERVAL_MS } from '../../core/cluster/timing.ts'
import type { MemberStateMachine } from './member-state-machine.ts'
import type { TieBreaker } from './tie-breaker.ts'

/** Number of this member's recent status reports whose send times are kept. */
const REPORTS_MAX = 64

export interface MembershipPorts {
  readonly clock: EngineClock
  readonly peers: Peers
  readonly telemetry: Telemetry
  readonly state: MemberStateMachine
  readonly ties: Pick<TieBreaker, 'presenceOf' | 'winsAgainst' | 'update'>
}

/** Tracks which members are alive and which member owns each service. */
export class Membership {
  readonly #ports: MembershipPorts
  readonly #members: FailureDetector
  #living: readonly MemberName[]
  #owners: readonly MemberName[]
  /** The `start` of each member's process that has announced its stop. */
  readonly #leaving = new Map<MemberName, number>()
  readonly #unfit = new Set<MemberName>()
  #hasMajority = true
  /**
   * Send times of this member's recent status reports, by sequence number. Key 0 holds the time at
   * which this member started.
   */
  readonly #reportTimes = new Map<number, number>()
  readonly #listeners: ((member: MemberName, isAlive: boolean) => void)[] = []

  constructor(ports: MembershipPorts) {
    this.#ports = ports
    this.#reportTimes.set(0, ports.clock.now())
    const { self, others } = ports.peers
    this.#members = new FailureDetector(self)
    this.#members.setPeers(others, ports.clock.now())
    this.#living = this.#owners = [self, ...others]
  }

  /** All members, including unreachable ones. */
  get members(): readonly MemberView[] {
    return this.#members.view(this.#ports.clock.now())
  }

  get contacts(): readonly HeartbeatSource[] {
    const idleByName = new Map(this.members.map(({ name, silentMs }) => [name, silentMs]))
    // A witness that accepts writes shows that the network works, as a third server would.
    const hasWitness = this.#ports.ties.presenceOf(this.#ports.peers.self) !== undefined
    return this.#ports.peers.members.map(({ name, host: address, port }) => {
      const silentMs = idleByName.get(name) ?? 0
      return { address, port, silentMs, isOnTime: silentMs < DEAD_MS || hasWitness }
    })
  }

  /** The members that were alive at the last refresh. */
  get living(): readonly MemberName[] {
    return this.#living
  }

  /** The living members that are not stopping. */
  get staying(): readonly MemberName[] {
    return this.#living.filter((name) => !this.#leaving.has(name))
  }

  /** The members that own services: the staying ones that are fit, or all if none is. */
  get owners(): readonly MemberName[] {
    return this.#owners
  }

  /** The living members whose last status report showed that they are unfit. See `Fitness`. */
  get unfit(): readonly MemberName[] {
    return this.#living.filter((name) => this.#unfit.has(name))
  }

  /** The cluster size, including this member and unreachable ones. */
  get size(): number {
    return 1 + this.#ports.peers.others.length
  }

  /** Returns the member responsible for a service's heartbeat expiry and health checks. */
  ownerOf(ref: ServiceRef, owners: readonly MemberName[] = this.#owners): MemberName {
    return ownerOf(`${ref.namespace}\n${groupedName(ref)}`, owners)
  }

  isOwner(ref: ServiceRef): boolean {
    return this.ownerOf(ref) === this.#ports.peers.self
  }

  /**
   * The milliseconds since this member last heard a majority, itself included. One of two servers
   * is a majority if it wins the tie.
   */
  get majoritySilentMs(): number {
    const { peers, ties } = this.#ports
    if (this.size === 2 && ties.winsAgainst(peers.others)) return 0
    const silences = this.members.map(({ silentMs }) => silentMs).toSorted((a, b) => a - b)
    return silences[Math.floor(silences.length / 2)] ?? 0
  }

  /** The silent processes that have written to the store since their next report was due. */
  get splitOff(): readonly Sighting[] {
    return this.members.flatMap(({ name: member, state, silentMs }) => {
      const presence = state === 'alive' ? undefined : this.#ports.ties.presenceOf(member)
      if (presence === undefined) return []
      const ageMs = this.#ports.clock.now() - presence.at
      if (silentMs - ageMs <= REPORT_INTERVAL_MS) return []
      return { member, start: presence.start, silentMs: ageMs }
    })
  }

  /** Records a status report from a member. Returns false if it is a duplicate or outdated. */
  acceptReport(name: MemberName, start: number, sequence: number): boolean {
    const isNew = this.#members.recordReport(name, start, sequence, this.#ports.clock.now())
    if (isNew && start !== this.#leaving.get(name) && this.#leaving.delete(name)) {
      this.#assignOwners()
    }
    return isNew
  }

  /** Takes a stopping process out of the owners, until the member's next process reports. */
  markLeaving({ member, start }: MemberProcess): void {
    this.#leaving.set(member, start)
    this.#assignOwners()
  }

  /** Records whether a member has handed over its services. See `Fitness`. */
  setUnfit(name: MemberName, isUnfit: boolean): void {
    if (isUnfit === this.#unfit.has(name)) return
    if (isUnfit) this.#unfit.add(name)
    else this.#unfit.delete(name)
    const { telemetry } = this.#ports
    if (isUnfit) telemetry.event('warn', 'member_unfit', { member: name })
    else telemetry.event('info', 'member_fit', { member: name })
    this.#assignOwners()
  }

  /** Records the send time of one of this member's status reports. */
  recordSentReport(sequence: number): void {
    this.#reportTimes.set(sequence, this.#ports.clock.now())
    this.#reportTimes.delete(sequence - REPORTS_MAX)
  }

  /** Returns when this member sent a report, or undefined if it is too old or was never sent. */
  reportedAt(sequence: number): number | undefined {
    return this.#reportTimes.get(sequence)
  }

  /** Returns the peer processes that no member has had contact with for `forMs`. */
  unreachable(forMs: number): readonly UnreachableProcess[] {
    return this.#members.unreachableFor(forMs, this.#ports.clock.now())
  }

  /** Records contact with a peer process that has just replied to a request. */
  recordContact(name: MemberName, start: number): void {
    this.#members.recordReply(name, start, this.#ports.clock.now())
  }

  /** Merges a peer's report of when it last had direct contact with each other member. */
  mergeSightings(sightings: readonly Sighting[]): void {
    const now = this.#ports.clock.now()
    for (const member of sightings) this.#members.recordSighting(member, now)
  }

  get sightings(): readonly Sighting[] {
    return this.#members.sightings(this.#ports.clock.now())
  }

  /**
   * Returns the milliseconds since any member last had contact with member `name`. `start`
   * identifies one run of that member's process; the result is Infinity if that run has ended.
   */
  timeSinceContact(name: MemberName, start: number): number {
    return this.#members.timeSinceSeen(name, start, this.#ports.clock.now())
  }

  /** Returns true if a peer's process has ended or is unreachable, so its clients must move. */
  isLost({ member, start }: MemberProcess): boolean {
    return this.#members.isLost(member, start, this.#ports.clock.now())
  }

  /** Returns the milliseconds since this member last heard a peer. */
  silentMsOf(name: MemberName): number {
    return this.members.find((member) => member.name === name)?.silentMs ?? 0
  }

  /** Registers a callback for when a member dies or comes back. */
  onLivenessChange(listener: (member: MemberName, isAlive: boolean) => void): void {
    this.#listeners.push(listener)
  }

  /** Recomputes the set of live members and notifies listeners of changes. */
  refresh(): void {
    const now = this.#ports.clock.now()
    const { others } = this.#ports.peers
    this.#members.setPeers(others, now)
    const living = this.members.filter(({ silentMs }) => silentMs < DEAD_MS).map(({ name }) => name)
    // The first write precedes the peer's death, so that a survivor never loses its majority.
    this.#ports.ties.update(this.size === 2 && this.members.some(({ state }) => state !== 'alive'))
    this.mergeSightings(this.splitOff)
    const hadMajority = this.#hasMajority
    const hasMajority = (this.#hasMajority = this.majoritySilentMs < DEAD_MS)
    this.#ports.state.apply({ kind: 'peers_counted', hasMajority })
    const isChanged = living.join() !== this.#living.join()
    if (!hadMajority && (isChanged || hasMajority))
      this.#ports.state.apply({ kind: 'minority_changed' })
    if (!isChanged) return
    this.#notifyChanges(living)
    this.#living = living
    this.#assignOwners()
  }

  #assignOwners(): void {
    const { staying } = this
    const fit = staying.filter((name) => !this.#unfit.has(name))
    const owners = [fit, staying].find(({ length }) => length > 0) ?? this.#living
    if (owners.join() === this.#owners.join()) return
    this.#owners = owners
    this.#ports.state.apply({ kind: 'owners_changed' })
  }

  #notifyChanges(living: readonly MemberName[]): void {
    const { telemetry } = this.#ports
    for (const member of this.#living) {
      if (living.includes(member)) continue
      telemetry.event('error', 'member_dead', { member })
      for (const listener of this.#listeners) listener(member, false)
    }
    for (const member of living) {
      if (this.#living.includes(member)) continue
      telemetry.event('info', 'member_alive', { member })
      for (const listener of this.#listeners) listener(member, true)
    }
  }
}
