import { ANONYMOUS, type AccountName } from '../../../src/core/auth/ids.ts'
import type { ConfigRef } from '../../../src/core/config/state.ts'
import type { ServiceRef } from '../../../src/core/registry/state.ts'
import type { Action, ListenConfigs } from '../../../src/engine/auth/actions.ts'
import { NO_CREDENTIALS } from '../../../src/engine/auth/authenticator.ts'
import type { Grant } from '../../../src/engine/auth/authorizer.ts'
import type { PushCallback, PushOutcome } from '../../../src/engine/push-delivery.ts'
import { ref } from '../../core/registry/build.ts'
import type { EngineFixture } from '../../engine/build.ts'
import { ANYONE, refOf } from '../../engine/configs.ts'
import { Violation } from '../invariants.ts'
import type { SimRandom } from '../random.ts'

export const SERVICE: ServiceRef = ref('orders')
export const CONFIG: ConfigRef = refOf('app')
export const PASSWORD = 'a long secret'

/** The weight of the service's only instance, the config's MD5, and the names of other configs. */
export interface WatchedState {
  weight: number
  md5: string
  readonly names: Set<string>
}

export interface AccessWorld extends Pick<EngineFixture, 'clock' | 'member'> {
  readonly state: WatchedState
  /** While true, applications lose acknowledgements and apply backpressure. */
  isFaulty: boolean
}

/** A connection with all three kinds of subscription, which never asks unless it gets a push. */
export class SimApplication {
  readonly name: AccountName
  hasRole = true
  /** False from the deletion of its user until its next login. */
  isKnown = true
  pushes = 0
  readonly #world: AccessWorld
  readonly #random: SimRandom
  readonly #identity = { account: ANONYMOUS }
  readonly #state: WatchedState = { weight: 0, md5: '', names: new Set() }
  #listener: Disposable | undefined

  constructor(world: AccessWorld, random: SimRandom, name: AccountName) {
    this.#world = world
    this.#random = random
    this.name = name
  }

  async subscribe(): Promise<void> {
    const { subscriptions, configNames } = this.#world.member
    const state = this.#state
    subscriptions.subscribe(await this.#authorize({ action: 'read', service: SERVICE }), {
      client: { id: this.name, ip: '10.0.0.1', port: 1, agent: '', app: '' },
      push: ({ instances }, end) => {
        if (this.#receive(end)) state.weight = instances.list[0]?.weight ?? 0
      },
    })
    this.#listen(await this.#authorize({ action: 'listen_configs', configs: [CONFIG] }))
    const { namespace } = CONFIG
    configNames.watch(await this.#authorize({ action: 'list_configs', namespace }), {
      pattern: { text: 'others', matches: (_, name) => name !== CONFIG.dataId },
      received: new Set(),
      isInitializing: true,
      push: ({ changes }, end) => {
        if (!this.#receive(end)) return
        for (const [key, exists] of changes) state.names[exists ? 'add' : 'delete'](key)
      },
    })
  }

  async logIn(): Promise<void> {
    this.isKnown = true
    await this.#authorize({ action: 'know_oneself' })
  }

  checkCurrent(): void {
    if (!this.hasRole || !this.isKnown) return
    const [own, current] = [this.#state, this.#world.state].map(({ weight, md5, names }) =>
      JSON.stringify([weight, md5, [...names].toSorted()]),
    )
    if (own !== current) throw new Violation(`${this.name} stays at ${own} instead of ${current}`)
  }

  /**
   * After a notice, the application may report its old MD5, as Python does, or the new one. Cairn
   * sees the fetch itself only if it uses the listener's connection. During faults, the application
   * also forgets some notices that it has acknowledged.
   */
  #listen(grant: Grant<ListenConfigs>): void {
    const { member, state } = this.#world
    const previous = this.#listener
    const watched = { ref: CONFIG, md5: this.#state.md5 }
    const notify = (end: PushCallback): void => {
      if (!this.#receive(end)) return
      if (this.#world.isFaulty && this.#random.coin(0.2)) return
      const report = this.#random.pick(['old', 'new', 'none'])
      if (report === 'old') this.#listen(grant)
      this.#state.md5 = state.md5
      if (report === 'new') this.#listen(grant)
      if (report === 'none') member.watches.recordFetch(this.#listener, ANYONE, state.md5)
    }
    this.#listener = member.watches.watch(grant, ANYONE, watched, notify, previous)
    previous?.[Symbol.dispose]()
  }

  /** Judges and answers a push. Returns true if it arrives, as some unacknowledged pushes do. */
  #receive(end: PushCallback): boolean {
    if (!this.hasRole || !this.isKnown) throw new Violation(`${this.name} got a forbidden push`)
    this.pushes++
    const { clock, isFaulty } = this.#world
    const random = this.#random
    const outcome =
      isFaulty && random.coin(0.2) ? random.pick<PushOutcome>(['lost', 'ready']) : 'taken'
    clock.at(clock.now() + random.pick([0, 5, 1_500]), () => end(outcome))
    return outcome === 'taken' || (outcome === 'lost' && random.coin(0.5))
  }

  async #authorize<W extends Action>(action: W): Promise<Grant<W>> {
    const login = { username: this.name, password: PASSWORD, client: this.#identity }
    return this.#world.member.access.authorize(action, '10.0.0.1', { ...NO_CREDENTIALS, ...login })
  }
}
