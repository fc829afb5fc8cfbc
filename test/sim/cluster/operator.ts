import { parseWeight, splitInstanceKey } from '../../../src/core/registry/ids.ts'
import type { Instance } from '../../../src/core/registry/instance.ts'
import { withoutOverride } from '../../../src/core/registry/override.ts'
import { drainsOf, overridesOf } from '../../../src/core/registry/rules/apply-rules.ts'
import { internalGrant } from '../../../src/engine/auth/authorizer.ts'
import type { Engine } from '../../../src/engine/engine.ts'
import type { InstanceOverrideRequest } from '../../../src/engine/rules/overrides.ts'
import { CairnError } from '../../../src/kernel/errors.ts'
import { toWrite } from '../../engine/grants.ts'
import { drain, OWN, undrain } from '../../engine/rules/operator.ts'
import type { SimRandom } from '../random.ts'
import type { ClusterClient } from './client.ts'
import type { SimHost } from './host.ts'
import type { ClusterSimulation } from './simulation.ts'
import { describe, instanceAt, type InvariantResult } from './view.ts'

const DECISIONS = ['host', 'instance', 'weight', 'enabled'] as const
const NONE = 'none'
const ADMIN = internalGrant({ action: 'drain_hosts' })

type Decision = (typeof DECISIONS)[number]

/** A request, and the value that it gives to one decision. */
interface Order {
  readonly client: ClusterClient
  readonly decision: Decision
  readonly value: string
  /** The registration that the request saw. An overridden weight ends with it. */
  readonly registeredAt: number | undefined
  readonly at: number
  /** Absent if the request has failed or never ended. It may have been stored all the same. */
  acknowledgedAt?: number
}

/** Drains and overrides instances through any member, and checks that each decision holds. */
export class SimOperator {
  readonly #sim: ClusterSimulation
  readonly #orders: Order[] = []

  constructor(sim: ClusterSimulation) {
    this.#sim = sim
  }

  /** Sends a random request for a client's instance to a member. */
  act(client: ClusterClient, host: SimHost, random: SimRandom): void {
    const { member } = host
    // Running code in a paused member would split its pause into several stalls.
    if (host.isAwake) member?.stalls.detect()
    const instance = host.isReady ? instanceAt(host, client.ref, client.key) : undefined
    if (member === undefined || instance === undefined) return
    const decision = random.pick(DECISIONS)
    const weight = random.between(10, 9_999)
    const begins = random.coin(0.6)
    const value = begins ? describeValue(decision, weight) : NONE
    const { registeredAt } = instance
    const order: Order = { client, decision, value, registeredAt, at: this.#sim.clock.now() }
    this.#orders.push(order)
    this.#sim.onTrace(`operator ${client.id} through ${host.name}: ${decision} ${value}`)
    void this.#await(order, sendRequest(member, client, decision, begins ? weight : undefined))
  }

  /** Compares the members with the requests. Call it when things have been quiet for a while. */
  *check(): Iterable<InvariantResult> {
    for (const [client, orders] of Map.groupBy(this.#orders, (order) => order.client)) {
      const copies = [...this.#sim.hosts.values()].flatMap(
        (host) => instanceAt(host, client.ref, client.key) ?? [],
      )
      if (copies[0] === undefined) continue
      for (const decision of DECISIONS) {
        const relevant = orders.filter((order) => order.decision === decision)
        const allowed = listAllowed(relevant, copies[0])
        const seen = copies.map((copy) => valueOf(copy, decision))
        const isRight = seen.every((value) => value === seen[0] && allowed.has(value))
        const text = `${decision} of ${describe(client)} is ${seen.join(', ')}`
        const wrong = isRight ? undefined : `${text} instead of ${[...allowed].join(' or ')}`
        yield { isReal: relevant.length > 0 && allowed.size === 1, wrong }
      }
    }
  }

  async #await(order: Order, request: Promise<unknown>): Promise<void> {
    try {
      const changed = await request
      // An override of an instance that has left meanwhile changes nothing.
      if (!Array.isArray(changed) || changed.length > 0)
        order.acknowledgedAt = this.#sim.clock.now()
    } catch (error) {
      if (!(error instanceof CairnError)) throw error
    }
  }
}

/** An order counts unless another was sent after its acknowledgement, and acknowledged too. */
function listAllowed(orders: readonly Order[], instance: Instance): ReadonlySet<string> {
  const last = orders.findLast(({ acknowledgedAt }) => acknowledgedAt !== undefined)
  const rivals = orders.filter(({ acknowledgedAt = Infinity }) => acknowledgedAt >= (last?.at ?? 0))
  const allowed = new Set(rivals.map(({ value }) => value))
  const mayHaveEnded = rivals.some(
    ({ decision, registeredAt }) => decision === 'weight' && registeredAt !== instance.registeredAt,
  )
  return last === undefined || mayHaveEnded ? allowed.add(NONE) : allowed
}

function describeValue(decision: Decision, weight: number): string {
  if (decision === 'weight') return `${weight}`
  return decision === 'enabled' ? 'false' : 'drained'
}

/** Begins a decision, or ends it if `weight` is undefined. */
function sendRequest(
  member: Engine,
  { ref, key }: ClusterClient,
  decision: Decision,
  weight: number | undefined,
): Promise<unknown> {
  const begins = weight !== undefined
  const { ip: host } = splitInstanceKey(key)
  const set = (makePatch: InstanceOverrideRequest['makePatch']): Promise<unknown> =>
    member.overrides.set(toWrite(ref), [key], { makePatch })
  switch (decision) {
    case 'host':
      return begins
        ? member.hostDrains.begin(ADMIN, { host, keeps: true, allowsEmpty: true })
        : member.hostDrains.end(ADMIN, host, OWN)
    case 'instance':
      return begins ? drain(member, ref, key, { coversNacos: true }) : undrain(member, ref, key)
    case 'weight':
      return set((own) => ({ weight: begins ? parseWeight(weight) : withoutOverride(own).weight }))
    case 'enabled':
      return set(() => ({ enabled: !begins }))
  }
}

function valueOf(instance: Instance, decision: Decision): string {
  if (decision === 'weight' || decision === 'enabled')
    return `${overridesOf(instance).find(({ effect }) => effect === decision)?.value ?? NONE}`
  if (!drainsOf(instance).some(({ host }) => (host ? 'host' : 'instance') === decision)) return NONE
  return instance.enabled ? 'served' : 'drained'
}
