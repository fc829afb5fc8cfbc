// Holds every member to the table "How long a dead instance stays" in the manual. The judge reads
// only what the members serve, and the true state of clients, hosts and links. Times are seconds.
import { decisionMs, type CheckedInstance } from './checked-instance.ts'
import type { ClusterClient } from './client.ts'
import type { SimHost } from './host.ts'
import type { ClusterSimulation } from './simulation.ts'
import { describe, instanceAt } from './view.ts'

/** The rows of the manual's table. */
const BOUND = {
  heartbeat: 15,
  /** The wait for an owner that cannot decide. */
  owner: 15,
  /** The extension for a client that changes members. */
  roaming: 55,
  /** A silent connection is closed after 25 s, and its client has 60 s to register again. */
  connection: 85,
  /** Each client that registers again holds the others for 45 s, and five minutes in all. */
  wave: { quiet: 45, total: 325 },
  /** The stall that makes an owner unfit, the takeover, and the new owner's first checks. */
  check: 90,
} as const
/** Allows for a status report, a late heartbeat and the judge's own period. */
const SLACK = 5
/** After a cut, the members need this long to load and compare their records. */
const REPAIR = 30
/** After a partition, a member gives its clients 40 s to return, and looks again every 10 s. */
const RECOVERY = 55
/** A client that has sent its heartbeats to one member for this long is bound to it. */
const SETTLED = 120
/** A member that has run in a majority for this long can tell a starting peer who is alive. */
const STEADY = 75
/** A change that preceded the end of a restart by less than this may not have been saved. */
const UNSAVED = 10
/** The judge's period. */
const STEP = 0.5

/** Whether each reason for a wrong answer applies, by its name. The README explains them. */
type Exemptions = Readonly<Record<string, boolean>>

interface Death {
  readonly at: number
  /** The client's last request, in ms. A retry or a very short life can follow its death. */
  readonly sentAt: number
  /** The members that may have read the client's last sign of life. */
  readonly readers: readonly SimHost[]
  readonly isRoaming: boolean
  /** For how long each member has run since the timeout last began. */
  readonly heard: Map<SimHost, number>
  countsFrom: number
  /** When each member was first seen without the instance. */
  readonly leftAt: Map<SimHost, number>
  /** When each member was last seen without the instance. */
  readonly absentAt: Map<SimHost, number>
  /** The members from which a cut has hidden the client's last sign of life. */
  readonly uninformed: readonly SimHost[]
  /** The members that have been ready since the instance became overdue. */
  readonly able: Set<SimHost>
}

/** A checked instance's last observation on one member. */
interface CheckedView {
  readonly isServed: boolean
  readonly changedAt: number
}

export class LivenessJudge {
  violation: string | undefined
  readonly counts: Map<string, number> = new Map()
  /** The number of wrong answers that each exemption has excused. */
  readonly excused: Map<string, number> = new Map()
  readonly #sim: ClusterSimulation
  readonly #hosts: readonly SimHost[]
  readonly #deaths = new Map<ClusterClient, Death>()
  readonly #pending: CheckedInstance[] = []
  readonly #views = new Map<string, CheckedView>()
  /** When two members last could not exchange reports, by both names. */
  readonly #cutAt = new Map<string, number>()
  /** When each member last could not exchange reports with a majority. */
  readonly #minorityAt = new Map<SimHost, number>()
  /** When each member was last absent. */
  readonly #downAt = new Map<SimHost, number>()
  /** When each member last had no process. */
  readonly #stoppedAt = new Map<SimHost, number>()
  /** When each member last missed the store's changes. */
  readonly #behindAt = new Map<SimHost, number>()
  /** When the link between two servers was cut. */
  #splitSince: number | undefined

  constructor(sim: ClusterSimulation) {
    this.#sim = sim
    this.#hosts = [...sim.hosts.values()]
  }

  start(): void {
    const { clock } = this.#sim
    const round = (): void => {
      this.#update()
      for (const host of this.#hosts) if (host.isReady) this.#judgeHost(host)
      clock.at(clock.now() + STEP * 1_000, round)
    }
    round()
  }

  watchPending(instance: CheckedInstance): void {
    this.#pending.push(instance)
  }

  get #now(): number {
    return this.#sim.clock.now() / 1_000
  }

  #update(): void {
    const now = this.#now
    for (const host of this.#hosts) {
      if (host.isAbsent) this.#downAt.set(host, now)
      if (!host.isStarted) this.#stoppedAt.set(host, now)
      if (host.storeFault !== undefined) this.#behindAt.set(host, now)
      const lost = this.#hosts.filter((to) => !this.#reaches(host, to) || !this.#reaches(to, host))
      for (const { name } of lost) this.#cutAt.set(`${host.name} ${name}`, now)
      const isUnlinked = this.#hosts.length > 1 && this.#peersLinkedTo(host).length === 0
      if (2 * lost.length >= this.#hosts.length || isUnlinked) this.#minorityAt.set(host, now)
      if (isUnlinked && this.#hosts.length === 2) this.#splitSince ??= now
    }
    for (const client of this.#sim.clients) {
      const isOutdated = this.#deaths.get(client)?.sentAt !== Math.max(...client.sentAt.values())
      if (isOutdated || client.diedAt === undefined) this.#deaths.delete(client)
      if (client.diedAt === undefined) continue
      const death = this.#deaths.getOrInsertComputed(client, () => this.#deathOf(client))
      this.#advance(death, client)
    }
  }

  /** Returns true if status reports get through, directly or relayed by a sound member. */
  #reaches(from: SimHost, to: SimHost): boolean {
    return (
      this.#isOpen(from, to) ||
      this.#hosts.some((by) => isSound(by) && this.#isOpen(from, by) && this.#isOpen(by, to))
    )
  }

  /** Returns the peers whose link to a member works in both directions, as TCP needs. */
  #peersLinkedTo(host: SimHost): readonly SimHost[] {
    return this.#hosts.filter(
      (by) => by !== host && this.#isOpen(by, host) && this.#isOpen(host, by),
    )
  }

  #isOpen(from: SimHost, to: SimHost): boolean {
    return !this.#sim.network.isCut(from.name, to.name)
  }

  #deathOf({ sentAt, registeredAt = Infinity, diedOn }: ClusterClient): Death {
    const lastAt = Math.max(...sentAt.values())
    const usedWithin = (seconds: number): readonly SimHost[] =>
      this.#hosts.filter(({ name }) => lastAt - (sentAt.get(name) ?? NaN) <= seconds * 1_000)
    return {
      at: this.#now,
      sentAt: lastAt,
      readers: this.#hosts.filter(
        (host) =>
          usedWithin(BOUND.heartbeat).includes(host) ||
          // A gRPC client may die between a move and its next registration.
          host.name === diedOn ||
          // A member that was cut off does not know that its client has moved.
          this.#cutAtOf(host, this.#hosts) * 1_000 > (sentAt.get(host.name) ?? Infinity),
      ),
      isRoaming:
        usedWithin(lastAt - registeredAt < SETTLED * 1_000 ? Infinity : SETTLED).length > 1,
      heard: new Map(),
      countsFrom: this.#now,
      leftAt: new Map(),
      absentAt: new Map(),
      uninformed: this.#hosts.filter(
        (host) => this.#isCutOff(host) || this.#isCutFrom(host, usedWithin(BOUND.heartbeat)),
      ),
      able: new Set(),
    }
  }

  #advance(death: Death, { isGrpc }: ClusterClient): void {
    // A timeout begins anew when the client's member starts, or another that finds no sound peer.
    const isSteady = (host: SimHost): boolean =>
      !host.hasStalledWithin(STEADY * 1_000) &&
      this.#now - Math.max(this.#downAt.get(host) ?? 0, this.#minorityAt.get(host) ?? 0) > STEADY
    const restartsCount = (host: SimHost): boolean =>
      host.isAbsent && (death.readers.includes(host) || !this.#peersLinkedTo(host).some(isSteady))
    const absentCount = this.#hosts.filter(({ isAbsent }) => isAbsent).length
    const lacksMajority = absentCount > 1 && 2 * absentCount >= this.#hosts.length
    if (lacksMajority || this.#hosts.some(restartsCount)) {
      death.countsFrom = this.#now
      death.heard.clear()
    }
    for (const host of this.#hosts) {
      // A loading member reads heartbeats, but refuses a gRPC client that registers again.
      const isListening = host.isAwake && (!isGrpc || host.isReady)
      if (host.isLosingRequests) death.heard.delete(host)
      else if (isListening) death.heard.set(host, (death.heard.get(host) ?? 0) + STEP)
    }
  }

  /** Returns true if a member has lately been without a majority. */
  #isCutOff(host: SimHost): boolean {
    return this.#now - (this.#minorityAt.get(host) ?? -Infinity) < RECOVERY
  }

  /** Returns true if a member has lately been cut from one of some others. */
  #isCutFrom(host: SimHost, others: readonly SimHost[]): boolean {
    return this.#now - this.#cutAtOf(host, others) < REPAIR
  }

  #cutAtOf({ name }: SimHost, others: readonly SimHost[]): number {
    return Math.max(...others.map((other) => this.#cutAt.get(`${name} ${other.name}`) ?? -Infinity))
  }

  #judgeHost(host: SimHost): void {
    for (const client of this.#sim.clients) {
      const isServed = instanceAt(host, client.ref, client.key)?.healthy === true
      const death = this.#deaths.get(client)
      if (death === undefined) this.#judgeLive(host, client, isServed)
      else this.#judgeDead(host, client, death, isServed)
    }
    for (const target of this.#sim.checked) this.#judgeChecked(host, target)
    for (const target of this.#pending) this.#judgePending(host, target)
  }

  /** Returns true if two servers knew a client before their cut, and have had no other fault. */
  #isOnlySplit({ registeredAt = Infinity }: ClusterClient): boolean {
    const since = (this.#splitSince ?? -Infinity) - REPAIR
    const isUndisturbed = (host: SimHost): boolean =>
      !host.hasStalledWithin((this.#now - since) * 1_000) &&
      Math.max(this.#downAt.get(host) ?? 0, this.#behindAt.get(host) ?? 0) < since
    return registeredAt / 1_000 < since && this.#hosts.every(isUndisturbed)
  }

  #judgeLive(host: SimHost, client: ClusterClient, isServed: boolean): void {
    if (this.#now - (client.registeredAt ?? Infinity) / 1_000 < REPAIR) return
    const sinceAck = (this.#stoppedAt.get(host) ?? 0) - (client.ackedAt ?? 0) / 1_000
    const from = (this.#now - 2 * REPAIR) * 1_000
    const used = this.#hosts.filter(({ name }) => (client.sentAt.get(name) ?? -Infinity) > from)
    const isCut = this.#isCutOff(host) || this.#isCutFrom(host, used)
    this.#judge('live', isServed, () => `${describe(client)} lives, but left ${host.name}`, {
      cut: isCut && !this.#isOnlySplit(client),
      'slow-client': client.isUnlucky,
      unsaved: this.#hosts.length === 1 && sinceAck > 0 && sinceAck < UNSAVED,
    })
  }

  #judgeDead(host: SimHost, client: ClusterClient, death: Death, isServed: boolean): void {
    const now = this.#now
    const text = `${describe(client)} died at ${death.at} s`
    if (death.leftAt.has(host)) {
      const exemptions = isServed ? this.#exemptionsOfReturn(host, client, death) : {}
      this.#judge('returned', !isServed, () => `${text}, but returned to ${host.name}`, exemptions)
    }
    if (isServed) death.leftAt.delete(host)
    // A member may lack a registration that is still on its way.
    else if (now - death.at > SLACK) {
      death.leftAt.getOrInsert(host, now)
      death.absentAt.set(host, now)
    }
    if (!this.#isOverdue(client, death)) return
    // A member gives its first verdict 0.1 s after a load.
    if (!death.able.has(host)) return void death.able.add(host)
    const isOwn = !client.isGrpc && client.sentAt.size === 1 && client.sentAt.has(host.name)
    this.#judge('dead', !isServed, () => `${text}, but ${host.name} still serves it`, {
      cut: this.#isCutOff(host) && !(isOwn && this.#isOnlySplit(client)),
    })
  }

  #exemptionsOfReturn(host: SimHost, client: ClusterClient, death: Death): Exemptions {
    const { isGrpc } = client
    const now = this.#now
    const downAt = this.#downAt.get(host) ?? 0
    const stoppedAt = this.#stoppedAt.get(host) ?? 0
    const missingAt = death.absentAt.get(host) ?? 0
    const keptUntil = (one: SimHost): number => death.leftAt.get(one) ?? Infinity
    const isKept = this.#hosts.some((one) => keptUntil(one) > now && !this.#isCutOff(one))
    const isValid = isGrpc ? now - death.at < BOUND.connection : !this.#isOverdue(client, death)
    return {
      'newer-evidence': death.uninformed.includes(host) && isValid,
      'kept-by-wave': isGrpc && this.#hasWave && isKept,
      'kept-by-peer': missingAt < downAt && this.#hosts.some((one) => keptUntil(one) > downAt),
      unsaved: missingAt < stoppedAt && stoppedAt - keptUntil(host) < UNSAVED,
      'lost-holder': isGrpc && this.#hasLostHolder(client),
    }
  }

  /** Returns true if a client's member has restarted before a cut-off peer could compare records. */
  #hasLostHolder({ sentAt }: ClusterClient): boolean {
    return this.#hosts.some((holder) => {
      const downAt = this.#stoppedAt.get(holder) ?? 0
      const isRecent = sentAt.has(holder.name) && this.#now - downAt < BOUND.connection
      return isRecent && this.#minorityAt.values().some((at) => at > downAt - REPAIR)
    })
  }

  get #hasWave(): boolean {
    const since = (this.#now - BOUND.wave.quiet - SLACK) * 1_000
    return this.#sim.clients.some(({ returnedAt = -Infinity }) => returnedAt > since)
  }

  #isOverdue({ isGrpc }: ClusterClient, death: Death): boolean {
    const elapsed = this.#now - death.countsFrom
    const heardBy = (hosts: readonly SimHost[]): number =>
      Math.min(...hosts.map((host) => death.heard.get(host) ?? 0))
    // Nobody knows the member of a client that was last heard before a start or behind a cut.
    const isLost =
      death.countsFrom > death.at || death.readers.some((one) => this.#isCutFrom(one, this.#hosts))
    const heard = heardBy(isLost ? this.#hosts : death.readers)
    if (isGrpc) return heard > (this.#hasWave ? BOUND.wave.total : BOUND.connection) + SLACK
    const silence = death.isRoaming ? Math.min(heard, elapsed - BOUND.roaming) : heard
    return silence > BOUND.heartbeat + (this.#hosts.length > 1 ? BOUND.owner : 0) + SLACK
  }

  #judgeChecked(host: SimHost, { ref, instance, isWell, since, check }: CheckedInstance): void {
    const now = this.#now
    const isServed = instanceAt(host, ref, instance.key)?.healthy === true
    const id = `${host.name} ${host.boot} ${instance.ip}`
    const before = this.#views.get(id)
    if (before?.isServed !== isServed) this.#views.set(id, { isServed, changedAt: now })
    if (before === undefined) return
    const text = `${instance.ip} has been ${isWell ? 'up' : 'down'} since ${since.toFixed(1)} s`
    const countsFrom = Math.max(since, ...this.#downAt.values())
    // A server checks only while it runs, and there may be no other to take over.
    const awake =
      Math.max(...this.#hosts.map((one) => one.awakeMsSince(countsFrom * 1_000))) / 1_000
    const bound = BOUND.check + decisionMs(check) / 1_000
    // The result of an earlier check may still be on its way.
    const wasRight = before.isServed === isWell && before.changedAt > since + BOUND.heartbeat
    if (now - countsFrom > bound || wasRight)
      this.#judge('checked', isServed === isWell, () => `${text}, but not on ${host.name}`, {
        cut: this.#isCutOff(host),
        'all-paused': !wasRight && awake <= bound,
      })
  }

  #judgePending(host: SimHost, { ref, instance, isWell, since }: CheckedInstance): void {
    const isServed = instanceAt(host, ref, instance.key)?.healthy === true
    const text = `${instance.ip} was added at ${since.toFixed(1)} s`
    if (!isWell)
      return this.#judge(
        'pending',
        !isServed,
        () => `${text}, and ${host.name} serves it unchecked`,
      )
    const behindAt = this.#behindAt.get(host) ?? 0
    const countsFrom = Math.max(since, behindAt, ...this.#downAt.values())
    const isCurrent = this.#hosts.some((one) => (this.#behindAt.get(one) ?? 0) < since)
    if (this.#now - countsFrom < BOUND.check) return
    this.#judge('passed', isServed, () => `${text}, but is still pending on ${host.name}`, {
      cut: this.#isCutOff(host),
      'all-behind': !isCurrent,
    })
  }

  #judge(
    kind: string,
    isRight: boolean,
    describeWrong: () => string,
    exemptions: Exemptions = {},
  ): void {
    const exemption = Object.keys(exemptions).find((name) => exemptions[name])
    if (exemption !== undefined) {
      const name = `${kind}/${exemption}`
      if (!isRight) this.excused.set(name, (this.excused.get(name) ?? 0) + 1)
      return
    }
    this.counts.set(kind, (this.counts.get(kind) ?? 0) + 1)
    if (isRight || this.violation !== undefined) return
    this.violation = `${this.#now} s: ${kind}: ${describeWrong()}`
    this.#sim.onTrace(`!! ${this.violation}`)
  }
}

function isSound(host: SimHost): boolean {
  return host.isStarted && !host.hasStalledWithin(20_000)
}
