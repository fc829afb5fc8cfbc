import type { RegistryService, ServiceRef } from '../../../src/core/registry/state.ts'
import { internalGrant } from '../../../src/engine/auth/authorizer.ts'
import type { PushCallback, PushOutcome } from '../../../src/engine/push-delivery.ts'
import type { ServiceSubscriber } from '../../../src/engine/push/subscriptions.ts'
import type { EngineFixture } from '../../engine/build.ts'
import { Violation } from '../invariants.ts'
import type { SimRandom } from '../random.ts'

/** The state that the scenario shares with its subscribers. */
export interface PushWorld extends Pick<EngineFixture, 'clock' | 'member'> {
  readonly ref: ServiceRef
  /** The number of changes so far, which is also the weight of the service's only instance. */
  version: number
  /** While true, subscribers lose pushes and apply backpressure. */
  isFaulty: boolean
  /** The number of responses that have carried a list. */
  responses: number
  /** How often a push had another object than the previous push, and so needed an encoding. */
  encodings: number
  lastPushed: RegistryService | undefined
}

/** A client that subscribes and queries, and checks the order of the lists that it gets. */
export class SimSubscriber implements ServiceSubscriber {
  readonly client: ServiceSubscriber['client']
  readonly #world: PushWorld
  readonly #random: SimRandom
  readonly #ackMaxMs: number
  #subscription: Disposable | undefined
  /** The newest version in any response or push. */
  #seen = 0
  /** The version that the client's listeners have. They ignore the responses to queries. */
  #applied = 0

  constructor(world: PushWorld, random: SimRandom, id: string) {
    this.#world = world
    this.#random = random
    this.#ackMaxMs = random.pick([0, 5, 50, 1_500])
    this.client = { id, ip: '10.0.0.1', port: 1, agent: '', app: '' }
  }

  subscribe(): void {
    const { member, ref } = this.#world
    const previous = this.#subscription
    const grant = internalGrant({ action: 'read', service: ref })
    this.#subscription = member.subscriptions.resubscribe(grant, this, previous)
    if (previous !== this.#subscription) previous?.[Symbol.dispose]()
    this.#readResponse()
  }

  reconnect(): void {
    this.#subscription?.[Symbol.dispose]()
    this.#subscription = undefined
    this.subscribe()
  }

  query(): void {
    this.#world.member.subscriptions.recordResponse(this.#subscription)
    this.#readResponse()
  }

  push(service: RegistryService, end: PushCallback): void {
    const world = this.#world
    const version = service.instances.list[0]?.weight ?? 0
    if (version < this.#seen)
      throw new Violation(`${this.client.id} got version ${version} after version ${this.#seen}`)
    if (service !== world.lastPushed) world.encodings++
    world.lastPushed = service
    // Pushes take time, so that a round spans several ticks.
    world.clock.stall(this.#random.between(0, 3))
    const isFailing = world.isFaulty && this.#random.coin(0.1)
    const outcome = isFailing ? this.#random.pick<PushOutcome>(['lost', 'ready']) : 'taken'
    if (outcome !== 'ready') this.#seen = version
    if (outcome === 'taken') this.#applied = version
    world.clock.at(world.clock.now() + this.#random.between(0, this.#ackMaxMs), () => end(outcome))
  }

  checkCurrent(): void {
    const { version } = this.#world
    if (this.#applied !== version)
      throw new Violation(`${this.client.id} stays at version ${this.#applied} of ${version}`)
  }

  #readResponse(): void {
    this.#world.responses++
    this.#seen = this.#world.version
  }
}
