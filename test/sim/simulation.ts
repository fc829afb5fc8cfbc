import { CairnError } from '../../src/kernel/errors.ts'
import { millis } from '../../src/kernel/brand.ts'
import { SeededRng } from '../../src/kernel/rng.ts'
import { instanceKey, type InstanceKey, type NamespaceId } from '../../src/core/registry/ids.ts'
import type { Instance, InstancePatch } from '../../src/core/registry/instance.ts'
import { DEFAULT_SETTINGS, findService, type ServiceRef } from '../../src/core/registry/state.ts'
import { internalGrant } from '../../src/engine/auth/authorizer.ts'
import type { Engine } from '../../src/engine/engine.ts'
import type { InstanceSpec } from '../../src/engine/naming/instance-builder.ts'
import { HEALTH, DEFAULT_NAMING_LIMITS, DEFAULT_CONFIG_LIMITS } from '../engine/build.ts'
import { toWrite } from '../engine/grants.ts'
import { RequestChecker, type MemberView, type EntryFields } from './request-checker.ts'
import { SimRandom } from './random.ts'
import { SimClock } from './clock.ts'
import { SimEphemeralStore } from './ephemeral-store.ts'
import { Digest } from './digest.ts'
import { Violation, type Rules } from './invariants.ts'
import { SimProcess } from './process.ts'
import { ConnectedClients } from './links.ts'
import { Model, type SimTime } from './model.ts'
import { SimTargets } from './prober.ts'
import { SimTelemetry, type SimZones } from './ports.ts'
import { checkReturn, survivingInstances, type SurvivingInstance } from './restart.ts'
import { SimStore, type StoreFaults } from './store.ts'

export interface SimulationSettings extends Omit<Rules, 'targets'> {
  readonly instancesPerServiceMax: number
  readonly servicesPerNamespaceMax: number
  readonly store: StoreFaults
}

const DEFAULT_SIMULATION: SimulationSettings = {
  expireInstances: true,
  emptyServiceMs: 60_000,
  isCalm: false,
  instancesPerServiceMax: 10_000,
  servicesPerNamespaceMax: 50_000,
  store: { unavailable: 0, unknown: 0, delayMs: 0 },
}

const ADMIN = internalGrant({ action: 'admin' })

/**
 * Simulates a member on fake ports, plus a second member that writes to the same store. Requests to
 * the first member are mirrored to the model, and are dropped while it is down.
 */
export class Simulation {
  readonly clock: SimClock = new SimClock()
  readonly digest: Digest = new Digest()
  readonly telemetry: SimTelemetry = new SimTelemetry(this.digest, this.clock)
  readonly asked: RequestChecker = new RequestChecker()
  readonly store: SimStore
  readonly targets: SimTargets = new SimTargets()
  readonly links: ConnectedClients
  readonly #settings: SimulationSettings
  readonly #saved = new Map<string, string>()
  readonly #rival: SimProcess
  #life: SimProcess
  #lives = 0
  /** Instances that the killed member must restore. */
  #kept: readonly SurvivingInstance[] = []
  #before = new Model()
  #killedAt: SimTime
  #stalledMs = 0
  #stalls = 0
  #longStallEndedAt = Number.NEGATIVE_INFINITY
  #restart: SimTime | undefined
  #events = 0

  constructor(
    settings: SimulationSettings = DEFAULT_SIMULATION,
    chance: SimRandom = new SimRandom(1),
  ) {
    this.#settings = settings
    this.links = new ConnectedClients(this, settings)
    this.store = new SimStore(this.clock, chance)
    Object.assign(this.store.faults, settings.store)
    this.store.onMade = (id, { revision, changes }) => {
      this.digest.add(`${this.clock.now()} written ${revision} ${changes[0]?.key}`)
      this.asked.made(id, revision, changes)
    }
    this.#killedAt = this.moment()
    this.#rival = this.#createProcess(false)
    this.#life = this.#createProcess(true)
    void this.#rival.start()
    void this.#start()
  }

  get member(): Engine {
    return this.#life.member
  }

  get zones(): SimZones {
    return this.#life.zones
  }

  /** The current model, or the model at the time of the kill while the member is down. */
  get model(): Model {
    return this.isUp ? this.#life.model : this.#before
  }

  get isUp(): boolean {
    return this.#life.isReady
  }

  get events(): number {
    return this.#events
  }

  moment(): SimTime {
    const now = this.clock.now()
    return { now, stalledMs: this.#stalledMs, stalls: this.#stalls, restart: this.#restart }
  }

  stall(byMs: number): void {
    this.#stalledMs += byMs
    this.#stalls++
    const calmMs = this.clock.now() - this.#longStallEndedAt
    this.clock.stall(byMs)
    if (byMs < 2_300) return
    this.#longStallEndedAt = this.clock.now()
    if (calmMs < 5_200) this.#restart = { ...this.moment(), restart: undefined }
  }

  /** Simulates `kill -9` and a restart after `downMs`. In-flight writes may still be applied. */
  kill(downMs: number): void {
    if (this.isUp) {
      this.#killedAt = this.moment()
      this.#before = this.#life.model
      this.#kept = survivingInstances(this.#before, this.#killedAt)
    }
    this.#life.kill()
    const killed = this.#life
    this.clock.at(this.clock.now() + downMs, () => {
      if (this.#life !== killed) return
      this.#life = this.#createProcess(true)
      void this.#start()
    })
  }

  /** Runs until a virtual time. After each event, settles promises and checks all invariants. */
  async runUntil(until: number): Promise<void> {
    while (this.clock.step(until)) {
      this.#events++
      await settled()
      this.check()
    }
  }

  check(): void {
    if (this.asked.fault !== undefined) throw this.asked.fault
    if (this.#life.isReady) this.#life.check()
    this.links.check()
    if (this.#rival.isReady) this.#rival.check()
  }

  /** Throws if the member is not ready although the store is available. */
  mustBeUp(): void {
    if (!this.isUp) throw new Violation('the member did not restart')
  }

  /** Registers an instance. Returns false if a limit rejected it or the member is down. */
  register(ref: ServiceRef, spec: InstanceSpec): boolean {
    const grant = toWrite(ref, spec.ip)
    return this.#submit(ref, spec, (member) => member.naming.register(grant, spec))
  }

  fullBeat(ref: ServiceRef, spec: InstanceSpec): boolean {
    const known = this.model.find(ref, keyOf(spec))
    const heard = known ? { ...spec, times: known.times, healthy: true } : spec
    const grant = toWrite(ref, spec.ip)
    return this.#submit(ref, heard, (member) => member.naming.fullBeat(grant, spec))
  }

  /** False when the member does not know the instance (any more). */
  lightBeat(ref: ServiceRef, key: InstanceKey): boolean {
    if (!this.isUp) return false
    const grant = toWrite(ref, key.split('#')[0])
    const isKnown = this.member.naming.lightBeat(grant, key).kind === 'known'
    const known = this.model.find(ref, key)
    if (!isKnown) return false
    if (known === undefined) throw new Violation(`${key} exists but was never registered`)
    this.#recordContact(ref, { ...known, healthy: true })
    return true
  }

  deregister(ref: ServiceRef, key: InstanceKey): void {
    const known = this.model.find(ref, key)
    if (!this.isUp) {
      if (known !== undefined) this.model.claim(known, false, this.moment())
      return
    }
    let wasThere: unknown
    this.#request(`deregister ${key}`, {}, ({ naming }) => {
      return (wasThere = naming.deregister(toWrite(ref), key))
    })
    if ((wasThere !== false) !== (known !== undefined)) {
      throw new Violation(
        `deregistering ${key} returned ${String(wasThere)}, which contradicts the model`,
      )
    }
    if (known?.kind === 'ephemeral') this.model.gone(ref, key, this.moment())
  }

  patch(ref: ServiceRef, key: InstanceKey, patch: InstancePatch): void {
    if (!this.isUp) return
    const before = findService(this.member.registry.snapshot, ref)?.instances.get(key)
    let outcome: unknown
    this.#request(`patch ${key}`, patchFields(patch), ({ naming }) => {
      return (outcome = naming.patch(toWrite(ref), key, patch))
    })
    const known = this.model.find(ref, key)
    if ((outcome !== 'no_instance') !== (known !== undefined)) {
      throw new Violation(`patch: ${String(outcome)}`)
    }
    if (known?.kind !== 'ephemeral' || before === undefined) return
    const at = this.moment()
    const expected = this.model.recordContact(
      ref,
      { ...known, times: patch.times ?? known.times },
      at,
    )
    this.model.reportDown(expected, !(patch.healthy ?? before.healthy), at)
  }

  declareService(ref: ServiceRef): void {
    if (!this.isUp) return
    const known = findService(this.member.registry.snapshot, ref)
    this.#isTaken(ref, known, () => {
      this.#request(`declare ${ref.name}`, {}, ({ naming }) =>
        known === undefined
          ? naming.services.createService(toWrite(ref), DEFAULT_SETTINGS)
          : naming.services.updateService(toWrite(ref), DEFAULT_SETTINGS),
      )
    })
  }

  deleteService(ref: ServiceRef): void {
    if (!this.isUp) return
    const { model, member } = this.#life
    // Deleting a service that has vanished needs no write. It only ends the service's outage.
    const written = () => (findService(member.registry.snapshot, ref) ? undefined : {})
    this.asked.track({ ...placeOf(model, undefined), written }, `delete ${ref.name}`, {}, () =>
      member.naming.services.deleteService(toWrite(ref)),
    )
  }

  describeNamespace(id: NamespaceId, name: string | undefined): void {
    if (!this.isUp) return
    const info = { id, name: name ?? '', description: '' }
    this.#request(`describe ${id}`, name === undefined ? {} : { name }, ({ namespaces }) => {
      if (name === undefined) return namespaces.remove(ADMIN, id)
      const isKnown = this.model.namespaces.has(id)
      return isKnown ? namespaces.update(ADMIN, info) : namespaces.create(ADMIN, info)
    })
  }

  /** Registers through the second member. */
  rivalRegister(ref: ServiceRef, spec: InstanceSpec): void {
    const key = keyOf(spec)
    const run = ({ naming }: Engine): unknown => naming.register(toWrite(ref), spec)
    this.#requestRival(`register ${key}`, specFields(spec), run, { ref, key })
  }

  rivalPatch(ref: ServiceRef, key: InstanceKey, patch: InstancePatch): void {
    this.#requestRival(`patch ${key}`, patchFields(patch), ({ naming }) =>
      naming.patch(toWrite(ref), key, patch),
    )
  }

  rivalDeregister(ref: ServiceRef, key: InstanceKey): void {
    this.#requestRival(`deregister ${key}`, {}, ({ naming }) =>
      naming.deregister(toWrite(ref), key),
    )
  }

  #createProcess(isTicking: boolean): SimProcess {
    const { expireInstances, emptyServiceMs, isCalm: keepWhenIsolated } = this.#settings
    const { clock, digest, telemetry, asked } = this
    return new SimProcess({
      clock,
      digest,
      telemetry,
      asked,
      isTicking,
      held: () => (isTicking ? this.links.held : 0),
      targets: this.targets,
      link: this.store.link(),
      copy: new SimEphemeralStore(clock, isTicking ? this.#saved : new Map()),
      rng: new SeededRng(++this.#lives),
      moment: () => this.moment(),
      settings: {
        limits: { ...DEFAULT_NAMING_LIMITS, ...this.#settings },
        configs: DEFAULT_CONFIG_LIMITS,
        health: {
          expireInstances,
          emptyServiceMs: millis(emptyServiceMs),
          keepWhenIsolated,
          checks: { ...HEALTH.checks, isEnabled: isTicking },
        },
      },
    })
  }

  async #start(): Promise<void> {
    const life = this.#life
    await life.start()
    if (life.model.shown < this.asked.acknowledged) {
      this.asked.fault ??= new Violation(
        'the member was ready before it loaded all acknowledged writes',
      )
    }
    try {
      this.links.restart(this.#killedAt)
      const { snapshot } = life.member.registry
      checkReturn(snapshot, life.model, this.#before, {
        kept: this.#kept,
        killedAt: this.#killedAt,
        now: this.moment(),
      })
    } catch (error) {
      if (!(error instanceof Violation)) throw error
      this.asked.fault ??= error
    }
  }

  #request(
    what: string,
    fields: EntryFields,
    run: (member: Engine) => unknown,
    target?: Registered,
  ): void {
    const { model, member } = this.#life
    this.asked.track(placeOf(model, target), what, fields, () => run(member))
  }

  #requestRival(
    what: string,
    fields: EntryFields,
    run: (member: Engine) => unknown,
    target?: Registered,
  ): void {
    const { isReady, model, member } = this.#rival
    if (!isReady) return
    try {
      this.asked.track(placeOf(model, target), `concurrent ${what}`, fields, () => run(member))
    } catch (error) {
      if (!(error instanceof CairnError && error.code === 'too_large')) throw error
    }
  }

  /** A registration or a full beat. */
  #submit(ref: ServiceRef, spec: InstanceSpec, run: (member: Engine) => unknown): boolean {
    if (!this.isUp) return false
    const key = keyOf(spec)
    const known = this.model.find(ref, key)
    const isTaken = this.#isTaken(ref, known, () => {
      this.#request(`register ${key}`, specFields(spec), run, { ref, key })
    })
    if (isTaken && spec.kind === 'ephemeral') this.#recordContact(ref, { ...spec, key })
    return isTaken
  }

  /** Records a registration or heartbeat of an ephemeral instance in the model. */
  #recordContact(
    ref: ServiceRef,
    fields: Pick<Instance, 'key' | 'kind' | 'times' | 'healthy'>,
  ): void {
    if (fields.kind === 'persistent') return
    const at = this.moment()
    const expected = this.model.recordContact(ref, fields, at)
    this.model.reportDown(expected, !fields.healthy, at)
  }

  /** Runs a registration and checks that it is rejected exactly when a limit is reached. */
  #isTaken(ref: ServiceRef, known: unknown, run: () => void): boolean {
    const isFull = known === undefined && this.#isFull(ref)
    try {
      run()
    } catch (error) {
      if (isFull && error instanceof CairnError && error.code === 'too_large') return false
      throw error
    }
    if (isFull) throw new Violation('a limit was exceeded')
    return true
  }

  #isFull(ref: ServiceRef): boolean {
    const { snapshot } = this.member.registry
    const service = findService(snapshot, ref)
    const { instancesPerServiceMax, servicesPerNamespaceMax } = this.#settings
    if (service !== undefined) return service.instances.size >= instancesPerServiceMax
    const count = snapshot.namespaces.get(ref.namespace)?.names.size ?? 0
    return count >= servicesPerNamespaceMax
  }
}

interface Registered {
  readonly ref: ServiceRef
  readonly key: InstanceKey
}

function placeOf(model: Model, target: Registered | undefined): MemberView {
  return {
    shown: () => model.shown,
    written: () => (target === undefined ? undefined : model.find(target.ref, target.key)?.written),
  }
}

export function keyOf(spec: InstanceSpec): InstanceKey {
  return instanceKey(spec.kind, spec.ip, spec.port, spec.cluster)
}

/** Returns the fields that the stored instance must have after the patch. */
function patchFields({ weight, enabled, healthy }: InstancePatch): EntryFields {
  return { weight, enabled, healthy }
}

/** Omits health, because an existing instance keeps the health found by its probes. */
function specFields({ weight, enabled }: InstanceSpec): EntryFields {
  return { weight, enabled }
}

function settled(): Promise<void> {
  return new Promise((resolve) => {
    setImmediate(resolve)
  })
}
