// What the clients of one service see in a standalone Nacos 3.0.3. The model has no clock, so no
// lease expires and no health check runs. Without exceptions it describes Nacos, and with all of
// them Cairn. It must not import Cairn's code.

import type { Exception } from './exceptions.ts'

export interface Target {
  /** Stands for an IP address and a port. */
  readonly address: string
  readonly cluster: string
  readonly ephemeral: boolean
}

export interface Values {
  readonly weight: number
  readonly enabled: boolean
  readonly metadata: Readonly<Record<string, string>>
}

export interface Instance extends Target, Values {
  readonly healthy: boolean
}

/**
 * `by` names a gRPC connection, except for `http`, a client library that uses HTTP, and `script`,
 * any other HTTP caller. After `close`, the name stands for a new connection.
 */
export type NamingStep =
  | { readonly verb: 'register'; readonly by: string; readonly instance: Instance }
  | { readonly verb: 'batch'; readonly by: string; readonly instances: readonly Instance[] }
  | { readonly verb: 'deregister'; readonly by: string; readonly target: Target }
  | { readonly verb: 'close'; readonly by: string }
  | { readonly verb: 'beat'; readonly target: Target; readonly isFull: boolean }
  | UpdateStep
  | ServiceStep
  | { readonly verb: 'deleteService' }

/** An operator's PUT of an instance. */
interface UpdateStep {
  readonly verb: 'update'
  readonly api: 'v1' | 'v3'
  readonly target: Target
  readonly values: Partial<Values>
}

interface ServiceStep {
  readonly verb: 'createService' | 'updateService'
  readonly ephemeral: boolean
  readonly threshold: number
}

interface Registration {
  /** A connection, `CLOSED`, or the client that Nacos derives from an address. */
  readonly holder: string
  readonly instance: Instance
}

export const DEFAULT_VALUES: Values = { weight: 1, enabled: true, metadata: {} }

const CLOSED = '(closed)'

export function isHttp(by: string): boolean {
  return by === 'http' || by === 'script'
}

export class NamingModel {
  readonly #exceptions: ReadonlySet<Exception>
  /** Oldest first. */
  #registrations: readonly Registration[] = []
  /** The registration of each instance that `address-listed-once` lists. */
  #listed: readonly Registration[] = []
  /** What operators have set, by instance ID. It takes precedence over what clients register. */
  readonly #updates = new Map<string, Partial<Values>>()
  /** A service has a threshold only after an operator has created or updated it. */
  #service: { readonly ephemeral: boolean; readonly threshold?: number } | undefined
  #pushed: readonly Instance[] = []
  /** True if no instance has changed since the threshold was set. */
  #isThresholdNew = false

  constructor(exceptions: Iterable<Exception> = []) {
    this.#exceptions = new Set(exceptions)
  }

  /** The service's protect threshold, or undefined if the service does not exist. */
  get threshold(): number | undefined {
    return this.#service && (this.#service.threshold ?? 0)
  }

  /** The list that a subscriber has, or undefined if it may or may not reflect a new threshold. */
  get pushed(): readonly Instance[] | undefined {
    return this.#isThresholdNew && this.#has('repeat-not-pushed') ? undefined : this.#pushed
  }

  /** Carries out a step and returns true if the call succeeds. */
  apply(step: NamingStep): boolean {
    const before = this.#registrations
    const shownBefore = this.#describe()
    const isOk = this.#apply(step)
    const after = this.#registrations
    this.#chooseListed(step.verb === 'beat' ? [] : after.filter((each) => !before.includes(each)))
    if (this.#has('update-ends-with-instance')) {
      const ids = new Set(this.#registrations.map(({ instance }) => this.#idOf(instance)))
      for (const id of this.#updates.keys()) if (!ids.has(id)) this.#updates.delete(id)
    }
    const isSame = after.length === before.length && after.every((each) => before.includes(each))
    if (!isSame || (isOk && ['update', 'batch'].includes(step.verb))) this.#pushed = this.list()
    if (this.#describe() !== shownBefore) this.#isThresholdNew = false
    return isOk
  }

  /** Returns what an operator's list shows, including disabled instances. */
  instances(): readonly Instance[] {
    const all = this.#has('address-listed-once') ? this.#listed : this.#registrations
    const shown = all.filter(({ holder }) => holder !== CLOSED).map(({ instance }) => instance)
    const updated = shown.map((each) => withValues(each, this.#updates.get(this.#idOf(each))))
    return [...new Map(updated.map((each) => [describeInstance(each), each])).values()]
  }

  /** Returns what consumers get from a query or a push, in all clusters or in one. */
  list(protocol: 'grpc' | 'http' = 'grpc', cluster?: string): readonly Instance[] {
    const entries = this.instances().filter((each) => each.cluster === (cluster ?? each.cluster))
    const all = entries.filter((each) => !entries.some((other) => isPreferredKind(other, each)))
    const enabled = all.filter((each) => each.enabled)
    const [counted, threshold] =
      protocol === 'http' && this.#has('http-list-protects')
        ? [all, this.threshold]
        : [enabled, this.#service?.threshold]
    const share = counted.filter((each) => each.healthy).length / counted.length
    const isProtected = threshold !== undefined && share <= threshold
    return isProtected ? enabled.map((each) => ({ ...each, healthy: true })) : enabled
  }

  #describe(): string {
    return this.instances().map(describeInstance).toSorted().join()
  }

  #apply(step: NamingStep): boolean {
    if (step.verb === 'register') return this.#register(step.by, step.instance)
    if (step.verb === 'batch') return this.#hold(step.by, true, step.instances)
    if (step.verb === 'deregister') return this.#deregister(step.by, step.target)
    if (step.verb === 'close') return this.#close(step.by)
    if (step.verb === 'beat') return this.#beat(step.target, step.isFull)
    if (step.verb === 'update') return this.#update(step)
    return step.verb === 'deleteService' ? this.#deleteService() : this.#saveService(step)
  }

  #register(by: string, instance: Instance): boolean {
    const isReplaced = by === 'script' && !instance.ephemeral && this.#has('script-replaces-update')
    if (isReplaced) this.#updates.delete(this.#idOf(instance))
    return this.#hold(this.#holderOf(by, instance), instance.ephemeral, [instance])
  }

  /** Replaces everything that a holder has registered. */
  #hold(holder: string, ephemeral: boolean, instances: readonly Instance[]): boolean {
    if (instances.length > 0) this.#service ??= { ephemeral }
    else this.#createEmptyService(ephemeral)
    if (this.#service?.ephemeral === !ephemeral && !this.#has('mixed-kinds')) return false
    this.#drop(holder)
    for (const instance of instances) this.#drop(CLOSED, instance)
    const added = instances.map((instance) => ({ holder, instance }))
    this.#registrations = [...this.#registrations, ...added]
    return true
  }

  /** Ends all of a holder's registrations, whichever instance a connection names. */
  #deregister(by: string, target: Target): boolean {
    if (!target.ephemeral && !isHttp(by)) this.#createEmptyService(false)
    this.#drop(this.#holderOf(by, target))
    this.#drop(CLOSED, target)
    return true
  }

  #close(connection: string): boolean {
    const ended = this.#registrations.filter(({ holder }) => holder === connection)
    this.#drop(connection)
    if (!this.#has('closed-instance-remains')) return true
    const last = ended.filter(({ instance }) => this.#registrationsOf(instance).length === 0)
    const closed = last.map(({ instance }) => ({ holder: CLOSED, instance }))
    this.#registrations = [...this.#registrations, ...closed]
    return true
  }

  #beat(target: Target, isFull: boolean): boolean {
    const holder = this.#holderOf('http', target)
    const own = this.#registrations.find((each) => each.holder === holder)
    if (own?.instance.healthy === true) return true
    if (own !== undefined) {
      const renewed = { holder, instance: { ...own.instance, healthy: true } }
      this.#registrations = this.#registrations.map((each) => (each === own ? renewed : each))
      this.#listed = this.#listed.map((each) => (each === own ? renewed : each))
      return true
    }
    if (this.#has('beat-finds-persistent') && this.#find(target)?.ephemeral === false) return true
    return isFull && this.#register('http', { ...target, ...DEFAULT_VALUES, healthy: true })
  }

  #update({ api, target, values }: UpdateStep): boolean {
    const registered = this.#find(target)
    if (registered === undefined) {
      const instance = { ...target, ...DEFAULT_VALUES, ...values, healthy: true }
      if (api === 'v1' && this.#has('put-registers')) return this.#register('script', instance)
      if (this.#service === undefined || this.#has('update-needs-instance')) return false
    }
    const id = this.#idOf(registered ?? target)
    if (registered === undefined || !this.#has('partial-update')) {
      this.#updates.set(id, { ...DEFAULT_VALUES, ...values })
      return true
    }
    const before = withValues(registered, this.#updates.get(id))
    const after = withValues(before, values)
    const isChanged = describeInstance(after) !== describeInstance(before)
    if (isChanged) this.#updates.set(id, changedValues(registered, after))
    return true
  }

  #saveService({ verb, ephemeral, threshold }: ServiceStep): boolean {
    if ((verb === 'createService') !== (this.#service === undefined)) return false
    this.#service = { ephemeral, ...this.#service, threshold }
    this.#isThresholdNew = true
    return true
  }

  #deleteService(): boolean {
    if (this.#service === undefined || this.instances().length > 0) return false
    this.#drop(CLOSED)
    this.#service = undefined
    return true
  }

  #createEmptyService(ephemeral: boolean): void {
    if (!this.#has('no-service-without-instance')) this.#service ??= { ephemeral }
  }

  /** Removes a holder's registrations, or only the registration of `target`. */
  #drop(holder: string, target?: Target): void {
    this.#registrations = this.#registrations.filter(
      (each) => each.holder !== holder || (target && !this.#isSame(each.instance, target)),
    )
  }

  /** Returns the registered instance that a request names, or else the one of the other kind. */
  #find(target: Target): Instance | undefined {
    const kinds = [target, { ...target, ephemeral: !target.ephemeral }]
    const listed = this.#listed.map(({ instance }) => instance)
    return kinds.flatMap((kind) => listed.filter((instance) => this.#isSame(instance, kind)))[0]
  }

  /**
   * Chooses a usable registration for each instance if possible. Among equals, the order is: one
   * that was just `added`, the listed one, the newest connection's, and the one over HTTP.
   */
  #chooseListed(added: readonly Registration[]): void {
    const rank = (each: Registration): number =>
      8 * Number(each.instance.enabled && each.instance.healthy && each.instance.weight > 0) +
      4 * Number(added.includes(each)) +
      2 * Number(this.#listed.includes(each)) +
      Number(!each.holder.includes('#'))
    this.#listed = this.#registrations.filter((each) => {
      const rivals = this.#registrationsOf(each.instance)
      return each === rivals.toSorted((a, b) => rank(a) - rank(b)).at(-1)
    })
  }

  #registrationsOf(target: Target): readonly Registration[] {
    return this.#registrations.filter(({ instance }) => this.#isSame(instance, target))
  }

  /** A connection holds only ephemeral instances. All others belong to their address. */
  #holderOf(by: string, { address, cluster, ephemeral }: Target): string {
    if (ephemeral && !isHttp(by)) return by
    return `${address}#${ephemeral}#${this.#has('cluster-in-identity') ? cluster : ''}`
  }

  #idOf({ address, cluster, ephemeral }: Target): string {
    return `${address}#${cluster}#${this.#has('mixed-kinds') ? ephemeral : ''}`
  }

  #isSame(a: Target, b: Target): boolean {
    return this.#idOf(a) === this.#idOf(b)
  }

  #has(exception: Exception): boolean {
    return this.#exceptions.has(exception)
  }
}

/** Formats an instance, omitting default values: `a@east weight=2 zone=1 unhealthy`. */
export function describeInstance(instance: Instance): string {
  const { address, cluster, ephemeral, weight, enabled, metadata, healthy } = instance
  const pairs = Object.entries(metadata).map((pair) => pair.join('='))
  const words = [
    cluster === 'DEFAULT' ? address : `${address}@${cluster}`,
    weight !== 1 && `weight=${weight}`,
    !enabled && 'disabled',
    !ephemeral && 'persistent',
    ...pairs.toSorted(),
    !healthy && 'unhealthy',
  ]
  return words.filter(Boolean).join(' ')
}

/** With `mixed-kinds`, an address can have both kinds, of which consumers get the more usable. */
function isPreferredKind(a: Instance, b: Instance): boolean {
  const rank = ({ enabled, weight, healthy, ephemeral }: Instance): number =>
    (enabled ? 8 + (weight > 0 ? 4 + 2 * Number(healthy) : 0) : 0) + Number(ephemeral)
  const isPair = a.address === b.address && a.cluster === b.cluster && a.ephemeral !== b.ephemeral
  return isPair && rank(a) > rank(b)
}

function withValues(instance: Instance, values: Partial<Values> = {}): Instance {
  return { ...instance, ...values, metadata: { ...instance.metadata, ...values.metadata } }
}

function changedValues(before: Values, { weight, enabled, metadata }: Values): Partial<Values> {
  const pairs = Object.entries(metadata).filter(([key, value]) => value !== before.metadata[key])
  return {
    ...(weight !== before.weight && { weight }),
    ...(enabled !== before.enabled && { enabled }),
    metadata: Object.fromEntries(pairs),
  }
}
