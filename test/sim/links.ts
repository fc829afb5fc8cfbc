import {
  instanceKey,
  parseGroupName,
  parseNamespaceId,
  parseServiceName,
  type ConnectionId,
  type InstanceKey,
} from '../../src/core/registry/ids.ts'
import {
  findService,
  type RegistryService,
  type ServiceRef,
} from '../../src/core/registry/state.ts'
import type { InstanceSpec } from '../../src/engine/naming/instance-builder.ts'
import type { Engine } from '../../src/engine/engine.ts'
import { toWrite } from '../engine/grants.ts'
import { LATE_MS } from './ephemeral-store.ts'
import { mayStillExist, Violation } from './invariants.ts'
import { elapsedBounds, type SimTime } from './model.ts'
import type { SimTargets } from './prober.ts'

/** The service used only by connection-bound clients. */
export const LINKED: ServiceRef = {
  namespace: parseNamespaceId('links'),
  group: parseGroupName(''),
  name: parseServiceName('linked'),
}

/**
 * Grace periods for a client to reconnect: after a restart or timeout, and after a closed
 * connection.
 */
const LOST_MS = 60_000
const CLOSED_MS = 30_000

/** The expected state of one connection-bound instance. */
interface Linked {
  /** The open connection that owns the instance. */
  connection: ConnectionId | undefined
  /** When it got or lost its connection. */
  changed: SimTime
  /** The connection was closed, and the client has not come back. */
  isDown: boolean
  /** Time after which a disconnected instance is removed. */
  waitMs: number
}

interface LinkRules {
  readonly expireInstances: boolean
  readonly isCalm: boolean
}

interface LinkContext {
  readonly isUp: boolean
  readonly member: Engine
  readonly targets: SimTargets
  moment(): SimTime
}

/** Simulates connection-bound clients and checks the member's state for them. */
export class ConnectedClients {
  readonly #sim: LinkContext
  readonly #rules: LinkRules
  readonly #open = new Set<ConnectionId>()
  readonly #instances = new Map<InstanceKey, Linked>()

  constructor(sim: LinkContext, rules: LinkRules) {
    this.#sim = sim
    this.#rules = rules
  }

  /** Number of instances owned by an open connection, which have no lease. */
  get held(): number {
    return [...this.#instances.values()].filter(({ connection }) => connection !== undefined).length
  }

  /** Connects and registers a client. Returns false if the member is down. */
  connect(connection: ConnectionId, spec: InstanceSpec): boolean {
    const { isUp, member } = this.#sim
    if (!isUp) return false
    const { ip, port, cluster } = spec
    member.connections.open(connection, { id: connection, ip, port, agent: '', app: '' })
    void member.connections.register(toWrite(LINKED), connection, [spec])
    this.#open.add(connection)
    const key = instanceKey('ephemeral', ip, port, cluster)
    this.#instances.set(key, {
      connection,
      changed: this.#sim.moment(),
      isDown: false,
      waitMs: LOST_MS,
    })
    return true
  }

  /** Reports a closed connection to the member. Another connection may own its instance by now. */
  end(connection: ConnectionId, reason: 'disconnected' | 'unheard'): void {
    const { isUp, member } = this.#sim
    if (!isUp || !this.#open.delete(connection)) return
    member.connections.close(connection, reason)
    const changed = this.#sim.moment()
    const waitMs = reason === 'disconnected' ? CLOSED_MS : LOST_MS
    for (const [key, entry] of this.#instances) {
      if (entry.connection !== connection) continue
      // Another open connection may hold the address. `cluster/shared.ts` judges which one must.
      const listed = serviceOf(member)?.instances.get(key)?.connection
      if (listed !== undefined && this.#open.has(listed)) entry.connection = listed
      else Object.assign(entry, { connection: undefined, changed, isDown: true, waitMs })
    }
  }

  /** Checks that a restarted member restored the instances of its former connections. */
  restart(killedAt: SimTime): void {
    this.#open.clear()
    const instances = serviceOf(this.#sim.member)?.instances
    for (const [key, { changed }] of this.#instances) {
      const isKnown = elapsedBounds(changed, killedAt).leastMs > LATE_MS
      demand(!isKnown || instances?.get(key) !== undefined, `${key} was lost in a restart`)
    }
    this.#instances.clear()
    const changed = this.#sim.moment()
    for (const { key } of instances?.list ?? []) {
      this.#instances.set(key, { connection: undefined, changed, isDown: false, waitMs: LOST_MS })
    }
  }

  check(): void {
    if (!this.#sim.isUp) return
    const now = this.#sim.moment()
    const instances = serviceOf(this.#sim.member)?.instances
    for (const [key, entry] of this.#instances) {
      const found = instances?.get(key)
      if (entry.connection !== undefined) {
        demand(found?.healthy === true, `${key} is unhealthy although it is connected`)
      } else if (found === undefined) this.#checkGone(key, entry, now)
      else this.#checkLost(key, entry, found.healthy, now)
    }
    const size = instances?.size ?? 0
    demand(
      size === this.#instances.size,
      `${size} of ${this.#instances.size} instances are bound to a connection`,
    )
  }

  #checkGone(key: InstanceKey, { changed, waitMs }: Linked, now: SimTime): void {
    const { mostMs } = elapsedBounds(changed, now)
    const isRight = this.#rules.expireInstances && mostMs >= waitMs
    demand(isRight, `${key} was removed at most ${mostMs} ms after its connection closed`)
    this.#instances.delete(key)
  }

  #checkLost(key: InstanceKey, entry: Linked, isUp: boolean, now: SimTime): void {
    const { changed, isDown, waitMs } = entry
    const { targets } = this.#sim
    const { leastMs } = elapsedBounds(changed, now)
    demand(!isDown || !isUp, `${key} is healthy although its connection closed`)
    const isInTime = mayStillExist({ ...this.#rules, targets }, leastMs - waitMs, now)
    demand(isInTime, `${key} still exists ${leastMs} ms after its connection closed`)
  }
}

function serviceOf({ registry }: Engine): RegistryService | undefined {
  return findService(registry.snapshot, LINKED)
}

function demand(condition: boolean, what: string): void {
  if (!condition) throw new Violation(what)
}
