/**
 * Says who should get traffic. It shares no code with the server.
 *
 * Like the server, the model keeps three things apart: what applications have registered, what
 * operators have decided, and the routing of each service. It has no clock and no health checks,
 * so every registered instance is healthy, and no rule ends by time.
 */

/** An address at which an application of a service may run. */
export interface Place {
  readonly service: string
  readonly ip: string
  readonly cluster: string
  /** The metadata `version` with which the application registers. A split names `v2`. */
  readonly version: string
  readonly isEphemeral: boolean
}

export interface Registration {
  /** Differs for each start of an application, so that a rule can end with one registration. */
  readonly id: number
  /** The application's own `enabled`. */
  readonly isEnabled: boolean
  /** True if a stop hook has disabled the instance, and no operator has overruled that since. */
  readonly hasStopHookRun: boolean
}

export interface Drain {
  /** A host's address, or one place. */
  readonly subject: string | Place
  /** A user's name or a label. */
  readonly owner: string
  readonly coversNacos: boolean
  /** The registrations that a drain with `keep=false` covers. Other drains cover all. */
  readonly onlyIds?: readonly number[] | undefined
  /** The places that had an instance when this drain was made or repeated. */
  readonly remembered: readonly Place[]
}

export interface OverrideValues {
  readonly enabled?: boolean
  readonly weight?: number
  readonly version?: string
}

export interface Override {
  readonly place: Place
  readonly values: OverrideValues
  /** The registration with which the override ends. Absent if it outlasts a restart. */
  readonly onlyId?: number | undefined
  readonly hasAddressScope: boolean
}

export interface Routing {
  /** The steps of the route, such as `cluster=east` and `*`. Empty without a route. */
  readonly route: readonly string[]
  /** The percentage of `version=v2`. Absent without a split. */
  readonly canary?: number | undefined
}

/** A registered instance, with the values that are in effect. */
export interface Instance {
  readonly place: Place
  readonly weight: number
  readonly version: string
  /** `draining` is out of DNS, and `off` also out of Nacos lists. */
  readonly state: 'well' | 'draining' | 'off'
}

export class Model {
  readonly places: readonly Place[]
  registrations: Map<Place, Registration> = new Map()
  routings: Map<string, Routing> = new Map()
  drains: readonly Drain[] = []
  /** In the order in which they were made. A later value replaces an earlier one. */
  overrides: readonly Override[] = []
  #lastId = 0

  constructor(places: readonly Place[]) {
    this.places = places
  }

  get services(): readonly string[] {
    return [...new Set(this.places.map(({ service }) => service))]
  }

  copy(): Model {
    const copy = new Model(this.places)
    copy.registrations = new Map(this.registrations)
    copy.routings = new Map(this.routings)
    copy.drains = this.drains
    copy.overrides = this.overrides
    return copy
  }

  start(place: Place, isEnabled: boolean): void {
    this.registrations.set(place, { id: ++this.#lastId, isEnabled, hasStopHookRun: false })
  }

  stop(place: Place): void {
    this.registrations.delete(place)
  }

  setStopHook(place: Place, hasStopHookRun: boolean): void {
    const registration = this.registrations.get(place)
    if (registration) this.registrations.set(place, { ...registration, hasStopHookRun })
  }

  /**
   * An operator's deletion ends the rules of each subject that it leaves without an instance,
   * unless the subject is a host that got the instance only after its drains.
   */
  delete(place: Place): void {
    const retiresHost = this.drains.some(
      ({ subject, remembered }) => subject === place.ip && remembered.includes(place),
    )
    this.stop(place)
    this.reset(place)
    this.undrain(place)
    this.drains = this.drains.map((drain) => {
      return { ...drain, remembered: drain.remembered.filter((it) => it !== place) }
    })
    if (retiresHost && !this.placesOf(place.ip).some((it) => this.isKnown(it)))
      this.undrain(place.ip)
  }

  /** An owner has one drain of a subject, so this replaces an earlier one. */
  drain(drain: Omit<Drain, 'remembered'>): void {
    const { subject, owner } = drain
    const earlier = this.drains.find((it) => it.subject === subject && it.owner === owner)
    const present = this.placesOf(subject).filter((it) => this.registrations.has(it))
    const remembered = [...new Set([...(earlier?.remembered ?? []), ...present])]
    this.undrain(subject, owner)
    this.drains = [...this.drains, { ...drain, remembered }]
  }

  /** Ends the drain of one owner, or without `owner` those of all. */
  undrain(subject: Drain['subject'], owner?: string): void {
    this.drains = this.drains.filter(
      (drain) => drain.subject !== subject || (owner !== undefined && drain.owner !== owner),
    )
  }

  override(place: Place, values: OverrideValues, hasAddressScope: boolean): void {
    const outlastsRestart = hasAddressScope || values.enabled === false
    const onlyId = outlastsRestart ? undefined : this.registrations.get(place)?.id
    const isReplaced = (earlier: Override): boolean =>
      earlier.place === place && Object.keys(earlier.values).every((key) => key in values)
    const others = this.overrides.filter((earlier) => !isReplaced(earlier))
    this.overrides = [...others, { place, values, onlyId, hasAddressScope }]
    if (values.enabled !== undefined) this.setStopHook(place, false)
  }

  reset(place: Place): void {
    this.overrides = this.overrides.filter((override) => override.place !== place)
    this.setStopHook(place, false)
  }

  /** A backup has the rules, the routing and the persistent instances, but no ephemeral ones. */
  restore(backup: Model): void {
    this.registrations = new Map([
      ...this.registrations.entries().filter(([place]) => place.isEphemeral),
      ...backup.registrations.entries().filter(([place]) => !place.isEphemeral),
    ])
    this.routings = new Map(backup.routings)
    this.drains = backup.drains
    this.overrides = backup.overrides
  }

  placesOf(subject: Drain['subject']): readonly Place[] {
    return this.places.filter((place) => place === subject || place.ip === subject)
  }

  /** Returns the drains of a subject, without those whose registrations have all ended. */
  drainsOf(subject: Drain['subject']): readonly Drain[] {
    return this.drains.filter(
      (drain) => drain.subject === subject && this.places.some((it) => this.#covers(drain, it)),
    )
  }

  drainOf(subject: Drain['subject'], owner: string): Drain | undefined {
    return this.drainsOf(subject).find((drain) => drain.owner === owner)
  }

  overridesOf(place: Place): readonly Override[] {
    const id = this.registrations.get(place)?.id
    return this.overrides.filter((it) => it.place === place && (it.onlyId ?? id) === id)
  }

  /** Returns true if a place has an instance, or had one under a drain that still covers it. */
  isKnown(place: Place): boolean {
    const remembers = (drain: Drain): boolean =>
      this.#covers(drain, place) && drain.remembered.includes(place)
    return this.registrations.has(place) || this.drains.some(remembers)
  }

  /** Returns true if a rule keeps the present or the next instance of a place from all callers. */
  isHeldOut(place: Place): boolean {
    return (
      this.drains.some((drain) => drain.coversNacos && this.#covers(drain, place)) ||
      this.overridesOf(place).some(({ values }) => values.enabled === false)
    )
  }

  routingOf(service: string): Routing {
    return this.routings.get(service) ?? { route: [] }
  }

  instancesOf(service: string): readonly Instance[] {
    return this.places.flatMap((place) => {
      const registration = this.registrations.get(place)
      return place.service === service && registration ? this.#applyRules(place, registration) : []
    })
  }

  /** Returns the instances that a caller gets, who may ask for only one cluster. */
  answer(service: string, caller: 'dns' | 'nacos', cluster?: string): readonly Instance[] {
    const { route, canary } = this.routingOf(service)
    const usable = this.instancesOf(service)
      .filter(({ state }) => state === 'well' || (state === 'draining' && caller === 'nacos'))
      .filter(({ place }) => cluster === undefined || place.cluster === cluster)
      .filter((instance) => !this.isRolledBack(instance))
    // After a promotion, the old version has no share, but is still the last resort.
    const withShare = usable.filter(({ version }) => canary !== 100 || version === 'v2')
    const preferred = followRoute(route, withShare)
    return preferred.length > 0 ? preferred : followRoute(route, usable)
  }

  isRolledBack({ place, version }: Instance): boolean {
    return this.routingOf(place.service).canary === 0 && version === 'v2'
  }

  #applyRules(place: Place, registration: Registration): Instance {
    const values = { enabled: registration.isEnabled, weight: 1, version: place.version }
    for (const override of this.overridesOf(place)) Object.assign(values, override.values)
    const isOff = !values.enabled || registration.hasStopHookRun || this.isHeldOut(place)
    const stateIfOn = this.drains.some((drain) => this.#covers(drain, place)) ? 'draining' : 'well'
    const { weight, version } = values
    return { place, weight, version, state: isOff ? 'off' : stateIfOn }
  }

  #covers({ subject, onlyIds }: Drain, place: Place): boolean {
    if (subject !== place && subject !== place.ip) return false
    return onlyIds?.includes(this.registrations.get(place)?.id ?? 0) ?? true
  }
}

/** Returns the instances of the first step that matches any. */
function followRoute(
  route: readonly string[],
  instances: readonly Instance[],
): readonly Instance[] {
  if (route.length === 0) return instances
  const matching = route.map((step) =>
    instances.filter(({ place, version }) =>
      ['*', `cluster=${place.cluster}`, `version=${version}`].includes(step),
    ),
  )
  return matching.find((matches) => matches.length > 0) ?? []
}
