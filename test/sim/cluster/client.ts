import { GONE } from '../../../src/core/distro/record.ts'
import type { MemberName } from '../../../src/core/cluster/ids.ts'
import {
  connectionId,
  instanceKey,
  parseWeight,
  type ConnectionId,
  type InstanceKey,
} from '../../../src/core/registry/ids.ts'
import { findService, type ServiceRef } from '../../../src/core/registry/state.ts'
import type { InstanceSpec } from '../../../src/engine/naming/instance-builder.ts'
import type { Engine } from '../../../src/engine/engine.ts'
import type { MaybePromise } from '../../../src/engine/store/store-client.ts'
import { toWrite } from '../../engine/grants.ts'
import type { SimRandom } from '../random.ts'
import type { SimHost } from './host.ts'
import { Requests, type SimResponse, type SimRequestDeps } from './requests.ts'
import { IDLE_MS } from '../../../src/core/health/heartbeat-sources.ts'

/**
 * HTTP clients send a heartbeat every 5 s: light, full, or to a random member. gRPC clients hold
 * one connection; slow ones re-register only on their own 30 s tick.
 */
export type ClientKind = 'http' | 'http-full' | 'http-random' | 'grpc' | 'grpc-slow'

interface Connection {
  readonly to: MemberName
  readonly id: ConnectionId
  readonly boot: number
}

export interface ClusterClientDeps extends SimRequestDeps {
  /** Members that a client may know. */
  readonly names: () => readonly MemberName[]
  /** The client's own address, if that is not the one that it registers. */
  readonly ip?: string
}

/** A simulated client. Its fields are the ground truth against which members are checked. */
export class ClusterClient {
  readonly kind: ClientKind
  readonly ref: ServiceRef
  readonly key: InstanceKey
  readonly id: string
  readonly isGrpc: boolean
  isAlive = false
  /** The client's machine is gone, too. */
  isGone = false
  /** The client wants to be registered. */
  wants = false
  /** Generation counter that distinguishes successive registrations. */
  life = 0
  registeredAt: number | undefined
  goneAt: number | undefined
  goneBy: MemberName | undefined
  /** Whether a heartbeat reached a member that had missed the deregistration. */
  hasStrayed = false
  /** Whether the last HTTP deregistration reached a member that lacked the registration. */
  hasOvertaken = false
  /** When a gRPC client last registered again after its connection had ended. */
  returnedAt: number | undefined
  /** When a connection of this address last ended without its member seeing that. */
  #closeLostAt = Number.NEGATIVE_INFINITY
  diedAt: number | undefined
  /** The member where a gRPC client was registered when it died. */
  diedOn: MemberName | undefined
  ackedAt: number | undefined
  ackedBy: MemberName | undefined
  ackedWeight: number | undefined
  /** When its connection ended; undefined: it has registered again since then. */
  brokeAt: number | undefined
  /** The member that answered its last beat. */
  heard: { readonly by: MemberName; readonly at: number } | undefined
  /** The share of its beats that come up to 2.5 s late. */
  lateBeats = 0
  /** Whether a heartbeat that waited through a stall renews the lease, as over real HTTP. */
  isHeardLate = false
  server: MemberName
  connection: Connection | undefined
  #spec: InstanceSpec
  readonly #deps: ClusterClientDeps
  readonly #phaseMs: number
  readonly #late: SimRandom
  readonly #requests: Requests
  #session = 0
  #inFlight = 0
  #beating: number | undefined
  #isLeaving = false
  #connections = 0
  #setAt = Number.NEGATIVE_INFINITY
  #breaks: number[] = []
  /** The member that had its last connection. */
  #left: MemberName | undefined

  constructor(kind: ClientKind, ref: ServiceRef, spec: InstanceSpec, deps: ClusterClientDeps) {
    this.kind = kind
    this.ref = ref
    this.#spec = spec
    this.#deps = deps
    this.key = instanceKey(spec.kind, spec.ip, spec.port, spec.cluster)
    this.id = `client-${deps.ip ?? spec.ip}`
    this.isGrpc = kind.startsWith('grpc')
    this.server = this.#pick()
    this.#phaseMs = deps.chance.between(0, 30_000)
    this.#late = deps.chance.fork('late')
    this.#requests = new Requests(this.id, deps)
  }

  /** The weight that the client registers. */
  get weight(): number {
    return this.#spec.weight
  }

  get sentAt(): ReadonlyMap<MemberName, number> {
    return this.#requests.sentAt
  }

  /** Starts the client, or registers it again after it has left. */
  up(): void {
    if (this.wants || this.#isLeaving) return
    this.wants = this.isAlive = true
    this.isGone = false
    this.life++
    this.registeredAt = this.goneAt = this.diedAt = this.ackedAt = undefined
    this.hasStrayed = false
    const session = ++this.#session
    if (this.isGrpc && this.connection === undefined) this.#connect()
    else this.#register(session)
  }

  /** Deregisters the client, again and again until that is acknowledged. */
  down(): void {
    if (!this.wants) return
    // Serialize requests, far enough apart that clock skew cannot reorder them.
    if (this.#inFlight > 0 || this.#now() - (this.ackedAt ?? 0) < 200) {
      this.#later(100, () => this.down())
      return
    }
    this.wants = false
    this.#isLeaving = true
    this.#beating = undefined
    this.#deregister(++this.#session)
  }

  /** Kills the client. Its kernel closes the connection unless the host is gone too. */
  die(isSilent: boolean): void {
    if (!this.isAlive) return
    this.isAlive = this.wants = this.#isLeaving = false
    this.isGone = isSilent
    this.#session++
    this.#beating = undefined
    this.diedAt = this.#now()
    const { connection } = this
    this.connection = undefined
    this.diedOn = this.isGrpc ? this.ackedBy : undefined
    if (connection !== undefined) this.#leave(connection, isSilent)
  }

  /** Switches to another member. */
  move(): void {
    if (!this.isGrpc) this.server = this.#pick()
    else if (this.connection !== undefined) this.#connect(this.connection)
  }

  setWeight(weight: number): void {
    if (!this.wants || this.registeredAt === undefined || this.#now() - this.#setAt < 20_000) return
    this.#setAt = this.#now()
    this.#spec = { ...this.#spec, weight: parseWeight(weight) }
    this.#register(this.#session)
  }

  /** Changes the instance's metadata through a member, as an operator would. */
  amendAt({ member, isReady }: SimHost): void {
    const now = this.#now()
    const isBusy = this.#inFlight > 0 || now - Math.max(this.#setAt, this.ackedAt ?? now) < 200
    if (!this.wants || isBusy || !isReady || member === undefined) return
    const service = findService(member.registry.snapshot, this.ref)
    if (service?.instances.get(this.key)?.weight !== this.ackedWeight) return
    void member.naming.patchMany(toWrite(this.ref), [this.key], ({ metadata }) => ({
      metadata: new Map(metadata).set('amended', `${now}`),
    }))
    this.#setAt = now
  }

  /** Whether the client was disconnected for 30 s, or is slow and lost two connections in a row. */
  get isUnlucky(): boolean {
    const lately = this.#breaks.filter((at) => at > this.#now() - 90_000).length
    const isLate = this.#now() - (this.brokeAt ?? Infinity) > 30_000
    return isLate || (this.kind === 'grpc-slow' && lately > 1)
  }

  answers(connection: ConnectionId): boolean {
    return this.isAlive && this.connection?.id === connection
  }

  /**
   * Tries an HTTP request on each member once. An in-flight heartbeat continues even if the client
   * deregisters.
   */
  #tryAll(
    run: (member: Engine) => MaybePromise<SimResponse>,
    done: (answer: SimResponse) => void,
    session?: number,
    lateMs = 0,
    readStale?: (host: SimHost, waitedMs: number) => void,
  ): void {
    const names = this.#deps.names()
    const isRandom = this.kind === 'http-random'
    const first = isRandom
      ? this.#deps.chance.between(0, names.length - 1)
      : Math.max(0, names.indexOf(this.server))
    const ask = ({ member }: SimHost): MaybePromise<SimResponse> => member && run(member)
    const step = (i: number): void => {
      const to = names[(first + i) % names.length]
      const isOver = session !== undefined && session !== this.#session
      if (i >= names.length || to === undefined || isOver) {
        done(undefined)
        return
      }
      const take = (answer: SimResponse): void => {
        if (answer === undefined) step(i + 1)
        else {
          this.server = to
          done(answer)
        }
      }
      this.#requests.send(to, ask, take, lateMs, readStale)
    }
    step(0)
  }

  #register(session: number): void {
    if (session !== this.#session || !this.wants) return
    const spec = this.#spec
    const { connection } = this
    if (this.isGrpc) {
      if (connection === undefined) return
      this.#inFlight++
      const hold = async (host: SimHost): Promise<SimResponse> => {
        if (!host.isActive(connection.id)) return 'closed'
        await host.member?.connections.register(toWrite(this.ref, this.id), connection.id, [spec])
        return 'ok'
      }
      this.#requests.send(connection.to, hold, (answer) => {
        this.#inFlight--
        if (session !== this.#session || connection !== this.connection) return
        if (answer === 'ok') this.#acked(spec, connection.to)
        else this.#later(1_000, () => this.#register(session))
      })
      return
    }
    this.#inFlight++
    const register = async ({ naming }: Engine): Promise<SimResponse> => {
      await naming.register(toWrite(this.ref, this.id), spec)
      return 'ok'
    }
    const done = (answer: SimResponse): void => {
      this.#inFlight--
      if (session !== this.#session) return
      if (answer === 'ok') this.#acked(spec, this.server)
      else if (this.#beating !== undefined) this.#later(1_000, () => this.#register(session))
      if (this.#beating !== undefined) return
      this.#beating = session
      this.#later(answer === 'ok' ? 5_000 : 1_000, () => this.#beat(session))
    }
    this.#tryAll(register, done, session)
  }

  #beat(session: number): void {
    if (session !== this.#session || !this.wants) {
      if (this.#beating === session) this.#beating = undefined
      return
    }
    const beat = ({ naming, cluster }: Engine): SimResponse => {
      const grant = toWrite(this.ref, this.id)
      const isFull = this.kind === 'http-full'
      const known = cluster?.distro.records.find(this.ref, this.key)
      if (isFull && this.goneAt !== undefined && known?.stage !== GONE) this.hasStrayed = true
      const outcome = isFull
        ? naming.fullBeat(grant, this.#spec)
        : naming.lightBeat(grant, this.key)
      return !(outcome instanceof Promise) && outcome.kind === 'known' ? 'ok' : 'unknown'
    }
    const done = (answer: SimResponse): void => {
      if (session !== this.#session) return
      if (answer === 'unknown') this.#register(session)
      else if (answer === 'ok') {
        this.registeredAt ??= this.#now()
        this.heard = { by: this.server, at: this.#now() }
      }
      this.#later(answer === undefined ? 1_000 : 5_000, () => this.#beat(session))
    }
    const lateMs = this.#late.coin(this.lateBeats) ? this.#late.between(20, 2_500) : 0
    const readStale = ({ member }: SimHost, waitedMs: number): void => {
      const instance = member?.registry.find(this.ref, this.key)
      if (member === undefined || instance === undefined) return
      const at = member.health.situation.now - waitedMs
      member.health.recordLateHeartbeat(this.ref, instance, this.id, at)
    }
    this.#tryAll(beat, done, undefined, lateMs, this.isHeardLate ? readStale : undefined)
  }

  #acked({ weight }: InstanceSpec, by: MemberName): void {
    if (this.isUnlucky) {
      this.registeredAt = undefined
      this.life++
    }
    if (this.brokeAt !== undefined) this.returnedAt = this.#now()
    this.brokeAt = undefined
    this.registeredAt ??= this.#now()
    this.ackedAt = this.#now()
    this.ackedBy = by
    this.ackedWeight = weight
  }

  #deregister(session: number): void {
    if (session !== this.#session) return
    const again = (): void => this.#later(1_000, () => this.#deregister(session))
    const done = (answer: SimResponse, by: MemberName): void => {
      if (session !== this.#session) return
      if (answer !== 'ok') {
        again()
        return
      }
      this.#isLeaving = false
      // The old connection owns the instance until its member detects that it is dead.
      const isHeld =
        (this.brokeAt !== undefined && by === this.#left) ||
        this.#now() - this.#closeLostAt < IDLE_MS
      this.goneAt = this.#now() + (isHeld ? 90_000 : 0)
      this.goneBy = by
    }
    if (!this.isGrpc) {
      const leave = async ({ naming }: Engine): Promise<SimResponse> => {
        this.hasOvertaken = !(await naming.deregister(toWrite(this.ref, this.id), this.key))
        return 'ok'
      }
      this.#tryAll(leave, (answer) => done(answer, this.server))
      return
    }
    const { connection } = this
    if (connection === undefined) {
      again()
      return
    }
    const release = async (host: SimHost): Promise<SimResponse> => {
      if (!host.isActive(connection.id)) return 'closed'
      await host.member?.connections.deregister(toWrite(this.ref, this.id), connection.id, this.key)
      return 'ok'
    }
    this.#requests.send(connection.to, release, (answer) => done(answer, connection.to))
  }

  #connect(old?: Connection): void {
    // One connection at a time: an earlier attempt may have worked meanwhile.
    if (!this.isAlive || this.connection !== old) return
    const { hosts, chance } = this.#deps
    const to = this.#pick()
    const id = connectionId(`0_${this.id}_${++this.#connections}`)
    const connection = { to, id, boot: hosts.get(to)?.boot ?? 0 }
    const open = (host: SimHost): SimResponse => {
      host.open(id)
      return 'ok'
    }
    this.#requests.send(to, open, (answer) => {
      if (!this.isAlive || this.connection !== old) return
      if (answer !== 'ok') {
        this.#later(300, () => this.#connect(old))
        return
      }
      this.connection = connection
      if (old !== undefined) this.#leave(old)
      this.#ping(connection, 0)
      const tick = 30_000 - ((this.#now() + this.#phaseMs) % 30_000)
      const redo = this.kind === 'grpc-slow' ? tick : chance.between(0, 3_000)
      this.#later(this.registeredAt === undefined ? 0 : redo, () => {
        if (this.connection === connection) this.#register(this.#session)
      })
    })
  }

  #ping(connection: Connection, failed: number): void {
    if (this.connection !== connection) return
    const host = this.#deps.hosts.get(connection.to)
    const isReset = host?.member === undefined || host.boot !== connection.boot
    if (isReset && this.#deps.chance.coin(0.7)) {
      this.#reconnect(connection)
      return
    }
    const ping = (at: SimHost): SimResponse => (at.isActive(connection.id) ? 'ok' : 'closed')
    this.#requests.send(connection.to, ping, (answer) => {
      if (this.connection !== connection) return
      if (answer === 'ok') this.#later(5_000, () => this.#ping(connection, 0))
      else if (answer === undefined && failed < 2) this.#ping(connection, failed + 1)
      else this.#reconnect(connection)
    })
  }

  #reconnect(connection: Connection): void {
    this.connection = undefined
    this.#leave(connection)
    this.#later(this.#deps.chance.between(0, 10_000), () => {
      if (this.connection === undefined) this.#connect()
    })
  }

  #leave({ to, id, boot }: Connection, isSilent = false): void {
    const { hosts, network } = this.#deps
    this.#breaks = [...this.#breaks.slice(-3), this.#now()]
    this.brokeAt ??= this.#now()
    this.#left = to
    const host = hosts.get(to)
    const isCloseLost = isSilent || network.isCut(this.id, to)
    if (isCloseLost) this.#closeLostAt = this.#now()
    if (isCloseLost || host === undefined) return
    this.#later(10, () => host.whenAwake(boot, () => host.close(id)))
  }

  #pick(): MemberName {
    const names = this.#deps.names()
    const name = names[this.#deps.chance.between(0, names.length - 1)]
    if (name === undefined) throw new Error('the cluster has no members')
    return name
  }

  #now(): number {
    return this.#deps.clock.now()
  }

  #later(ms: number, run: () => void): void {
    this.#deps.clock.at(this.#now() + ms, run)
  }
}
