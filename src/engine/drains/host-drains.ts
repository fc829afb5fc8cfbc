import { NOT_REGISTERED, type InstanceTarget, type ReturnChecks } from './return-checks.ts'
import { containsScope } from '../../core/registry/host-rules.ts'
import { HOST_MARK } from '../../core/registry/drain-marks.ts'
import { isHostDrained, hasSameDrains } from '../../core/registry/drain-reasons.ts'
import { splitInstanceKey, type InstanceKey } from '../../core/registry/ids.ts'
import { canonicalHostOf } from '../../core/registry/instances.ts'
import { keptUntil } from '../../core/registry/kept-address.ts'
import { instanceRecordKey, readInstanceKey } from '../../core/registry/storage-format.ts'
import { serviceId, type RegistryService, type ServiceRef } from '../../core/registry/state.ts'
import { canonicalHost } from '../../kernel/address.ts'
import { CairnError, hasCode } from '../../kernel/errors.ts'
import type { DrainHosts, WriteService } from '../auth/actions.ts'
import type { Grant } from '../auth/authorizer.ts'
import type { EngineClock } from '../ports.ts'
import { ScanQueue } from '../time/scan-queue.ts'
import { visitServices } from '../registry/visit-services.ts'
import type { AddressRules } from '../naming/address-rules.ts'
import type { HostRules } from './host-rules.ts'
import type { Naming, NamingDeps } from '../naming/naming.ts'

/** The number of instances that are written at once. */
const BATCH = 64
/** As many instances as the list of a host shows. */
const INSTANCES_MAX = 10_000

interface Deps extends Pick<NamingDeps, 'registry' | 'durable' | 'cluster'> {
  readonly naming: Naming
  readonly hostRules: HostRules
  readonly addressRules: AddressRules
  readonly returnChecks: ReturnChecks
  readonly clock: Pick<EngineClock, 'after' | 'wall'>
}

export interface HostDrainRequest {
  readonly host: string
  /** Whether the drain also covers later instances. */
  readonly keeps: boolean
  /** Whether a host without instances is accepted. */
  readonly allowsEmpty: boolean
}

interface TargetOutcome extends InstanceTarget {
  readonly changed: boolean
  readonly error?: CairnError
}

interface AwaitedService {
  readonly ref: ServiceRef
  readonly reason: string
}

export interface HostDrainOutcome {
  readonly instances: readonly TargetOutcome[]
  readonly isRuleChanged: boolean
  /** Set if a drain could not store its rule, for lack of a quorum. */
  readonly ruleError?: CairnError | undefined
  /** After `endIfReady`: the services that are not back, each with the reason. */
  readonly awaited?: readonly AwaitedService[] | undefined
  /** Set if the store could not be read or written, so that a rule may remain. */
  readonly mayBeKept?: true | undefined
}

/** Drains all instances at an address, for DNS and Nacos clients. */
export class HostDrains {
  readonly #deps: Deps
  readonly #scans: ScanQueue

  constructor(deps: Deps) {
    this.#deps = deps
    this.#scans = new ScanQueue(deps.clock)
  }

  /** Drains a host. An instance that fails does not stop the others, and nor does the rule. */
  async begin(grant: Grant<DrainHosts>, request: HostDrainRequest): Promise<HostDrainOutcome> {
    const { hostRules } = this.#deps
    const { keeps, allowsEmpty } = request
    const host = canonicalHost(request.host)
    const select = (service: RegistryService): readonly InstanceKey[] => {
      const keys = keysAt(service, host)
      return keys.length === 0 || keeps || mayRead(grant, service.ref) ? keys : []
    }
    let targets = await this.#scan(grant, select)
    const isKnown = targets.length > 0 || hostRules.list(grant, host).length > 0
    if (!isKnown && !allowsEmpty && (await this.#findDrained(grant, host)).length === 0) {
      throw new CairnError('not_found', `host ${request.host} has no instance`)
    }
    const present = targets
      .filter(({ ref }) => grant.toWrite(ref) !== undefined)
      .map(({ ref, key }) => instanceRecordKey(ref, key))
    const drain = (some: readonly InstanceTarget[]): Promise<readonly TargetOutcome[]> =>
      this.#changeEach(grant, some, (one, key) => this.#beginAt(one, key))
    // Everything durable goes first and together, so that it shares a transaction. If the guard has
    // to judge the drain again, nothing has changed yet.
    const stored = targets.filter(({ key }) => splitInstanceKey(key).kind === 'persistent')
    const [rule, first] = await Promise.all([
      keeps && this.#addRule(grant, host, present),
      drain(stored),
    ])
    // An instance may have registered in the meantime.
    if (keeps) targets = await this.#scan(grant, select)
    const done = new Map(first.map((outcome) => [idOf(outcome), outcome]))
    for (const outcome of await drain(targets.filter((target) => !done.has(idOf(target)))))
      done.set(idOf(outcome), outcome)
    const instances = targets.flatMap((target) => done.get(idOf(target)) ?? [])
    const ruleError = rule instanceof CairnError ? rule : undefined
    return { instances, isRuleChanged: rule === true, ruleError }
  }

  /** Returns whether the rule is a change, or the error of a store that has no quorum. */
  async #addRule(
    grant: Grant<DrainHosts>,
    host: string,
    present: readonly string[],
  ): Promise<boolean | CairnError> {
    const result = await attempt(async () => this.#deps.hostRules.add(grant, host, present))
    if (result instanceof CairnError && !hasCode(result, 'unavailable', 'timeout')) throw result
    return result
  }

  /** Ends a host's drain. Without a quorum, it still ends that of the ephemeral instances. */
  async end(grant: Grant<DrainHosts>, spelling: string): Promise<HostDrainOutcome> {
    const { durable, hostRules } = this.#deps
    const host = canonicalHost(spelling)
    const removal = await attempt(async () => {
      await durable.afterSync(grant, () => undefined)
      return hostRules.remove(grant, host)
    })
    await attempt(() => this.#endMissedDrains(grant, host))
    const targets = await this.#findDrained(grant, host)
    await this.#deps.returnChecks.run(targets.filter(({ ref }) => grant.toWrite(ref)))
    const instances = await this.#changeEach(grant, targets, (one, key) => this.#endAt(one, key))
    return {
      instances,
      isRuleChanged: removal === true,
      mayBeKept: removal instanceof CairnError || undefined,
    }
  }

  /**
   * Undrains the instances of a host that are healthy and pass a check now. The host's drain ends
   * only once every service that it took out has such an instance. Until then the rule stays, so
   * that an application which registers late is checked before it gets traffic, too.
   */
  async endIfReady(
    grant: Grant<DrainHosts>,
    spelling: string,
    heardWithinMs?: number,
  ): Promise<HostDrainOutcome> {
    const { durable, returnChecks } = this.#deps
    const host = canonicalHost(spelling)
    await durable.afterSync(grant, () => undefined)
    const drained = await this.#findDrained(grant, host)
    const expected = new Map<string, AwaitedService>()
    for (const { ref } of [...drained, ...this.#listRemembered(grant, host)]) {
      if (grant.toWrite(ref)) expected.set(serviceId(ref), { ref, reason: NOT_REGISTERED })
    }
    const present = await this.#scan(grant, (service) =>
      expected.has(serviceId(service.ref)) ? keysAt(service, host) : [],
    )
    const obstacles = await returnChecks.run(present, heardWithinMs)
    for (const [{ ref }, reason] of obstacles) expected.set(serviceId(ref), { ref, reason })
    const ready = present.filter((target) => !obstacles.has(target))
    for (const { ref } of ready) expected.delete(serviceId(ref))
    if (expected.size === 0) return { ...(await this.end(grant, host)), awaited: [] }

    const readyIds = new Set(ready.map(idOf))
    const returning = drained.filter((target) => readyIds.has(idOf(target)))
    const instances = await this.#changeEach(grant, returning, (one, key) => this.#endAt(one, key))
    return { instances, isRuleChanged: false, awaited: [...expected.values()] }
  }

  /**
   * Lists the instances that were drained with a host's rules, although they may have deregistered
   * since. A persistent one is gone only if somebody has deleted it, so nobody waits for that.
   */
  #listRemembered(grant: Grant<DrainHosts>, host: string): readonly InstanceTarget[] {
    const { hostRules, registry } = this.#deps
    return hostRules.list(grant, host).flatMap(({ addresses, scopes }) =>
      addresses
        .map((address) => readInstanceKey(address))
        .filter(({ ref }) => containsScope(scopes, ref))
        .filter(
          ({ ref, key }) => splitInstanceKey(key).kind === 'ephemeral' || registry.find(ref, key),
        ),
    )
  }

  /** Drains one instance as part of its host. Returns true if anything has changed. */
  async #beginAt(grant: Grant<WriteService>, key: InstanceKey): Promise<boolean> {
    const { registry, naming } = this.#deps
    const before = registry.find(grant.action.service, key)
    if (before === undefined) return false
    await naming.drain(grant, key, { owner: HOST_MARK })
    return !hasSameDrains(before, registry.find(grant.action.service, key))
  }

  /**
   * Ends a host's drain for one instance, even if the instance is gone.
   * Returns true if anything has changed.
   */
  async endAt(grant: Grant<WriteService>, key: InstanceKey): Promise<boolean> {
    await this.#deps.returnChecks.run([{ ref: grant.action.service, key }])
    return this.#endAt(grant, key)
  }

  async #endAt(grant: Grant<WriteService>, key: InstanceKey): Promise<boolean> {
    const { registry, naming, addressRules } = this.#deps
    const wasKept = await addressRules.release(grant, key)
    const before = registry.find(grant.action.service, key)
    await naming.undrain(grant, key, HOST_MARK)
    return wasKept || (before !== undefined && isHostDrained(before))
  }

  /**
   * Removes an address from its host's rules, which end with their last address. Returns true if
   * that is a change. Needs a quorum.
   */
  releaseAt(grant: Grant<WriteService>, key: InstanceKey): Promise<boolean> {
    const { hostRules, registry } = this.#deps
    const host = canonicalHost(splitInstanceKey(key).ip)
    return hostRules.release(
      grant,
      host,
      instanceRecordKey(grant.action.service, key),
      (address) => {
        const other = readInstanceKey(address)
        return (
          splitInstanceKey(other.key).kind === 'ephemeral' ||
          registry.find(other.ref, other.key) !== undefined
        )
      },
    )
  }

  /** Returns true if a host's rule covers the next instance at an address. */
  isKept({ action }: Grant<WriteService>, key: InstanceKey): boolean {
    return this.#deps.hostRules.find(action.service, splitInstanceKey(key)) !== undefined
  }

  /** Returns the time until drained instances have expired from DNS caches. */
  clearInMs(targets: readonly InstanceTarget[]): number {
    const { registry, clock } = this.#deps
    const times = targets.map(({ ref, key }) => registry.find(ref, key)?.drain?.clearAt ?? 0)
    return Math.max(0, Math.ceil(Math.max(...times) - clock.wall()))
  }

  /** Ends the drains of a host that other members have begun, and this member has not received. */
  async #endMissedDrains(grant: Grant<DrainHosts>, host: string): Promise<void> {
    const { cluster, registry } = this.#deps
    if (cluster?.isReady !== true) return
    for (const { ref, key } of await this.#scan(grant, (service) => keysAt(service, host))) {
      const instance = grant.toWrite(ref) && registry.find(ref, key)
      if (instance && !isHostDrained(instance)) cluster.repeatDecisions(ref, key, ['host'])
    }
  }

  /** Returns the instances that are drained with a host, and its kept addresses. */
  #findDrained(grant: Grant<DrainHosts>, host: string): Promise<readonly InstanceTarget[]> {
    return this.#scan(grant, ({ instances, settings: { overrides = [] } }) => {
      const drained = [...instances.list.filter(isHostDrained), ...overrides.filter(keptUntil)]
      return [...new Set(drained.map(({ key }) => key))].filter(
        (key) => canonicalHost(splitInstanceKey(key).ip) === host,
      )
    })
  }

  /** Returns the selected instances of the services that the caller may read or write. */
  #scan(
    grant: Grant<DrainHosts>,
    select: (service: RegistryService) => readonly InstanceKey[],
  ): Promise<readonly InstanceTarget[]> {
    return this.#scans.enqueue(grant.client, async () => {
      const targets: InstanceTarget[] = []
      for (const [id, namespace] of this.#deps.registry.snapshot.namespaces) {
        if (!grant.mayEnter(id)) continue
        await visitServices(this.#scans, namespace, undefined, (service) => {
          const { ref } = service
          const keys = select(service)
          if (keys.length === 0 || !(mayRead(grant, ref) || grant.toWrite(ref))) return
          for (const key of keys) targets.push({ ref, key })
        })
      }
      if (targets.length <= INSTANCES_MAX) return targets
      throw new CairnError('too_large', `the host has more than ${INSTANCES_MAX} instances`)
    })
  }

  async #changeEach(
    grant: Grant<DrainHosts>,
    targets: readonly InstanceTarget[],
    change: (grant: Grant<WriteService>, key: InstanceKey) => Promise<boolean>,
  ): Promise<readonly TargetOutcome[]> {
    const outcomes: TargetOutcome[] = []
    // Without a quorum, each further batch would wait for the store again.
    let storeError: CairnError | undefined
    const changeOne = async ({ ref, key }: InstanceTarget): Promise<TargetOutcome> => {
      const result = await attempt(async () => {
        const own = grant.toWrite(ref)
        if (own === undefined)
          throw new CairnError('permission_denied', 'you may not write this service')
        if (storeError !== undefined && splitInstanceKey(key).kind === 'persistent')
          throw storeError
        return change(own, key)
      })
      if (typeof result === 'boolean') return { ref, key, changed: result }
      if (result.code === 'unavailable' || result.code === 'timeout') storeError = result
      return { ref, key, changed: false, error: result }
    }
    for (let at = 0; at < targets.length; at += BATCH) {
      if (at > 0) await this.#scans.pause()
      outcomes.push(...(await Promise.all(targets.slice(at, at + BATCH).map(changeOne))))
    }
    return outcomes
  }
}

function keysAt({ instances }: RegistryService, host: string): readonly InstanceKey[] {
  return instances.list.filter((one) => canonicalHostOf(one) === host).map(({ key }) => key)
}

function mayRead(grant: Grant<DrainHosts>, ref: ServiceRef): boolean {
  return grant.may({ verb: 'read', subject: 'naming', ...ref })
}

/** Returns a write's result, or the coded error that it has thrown. */
async function attempt<Result>(write: () => Promise<Result>): Promise<Result | CairnError> {
  try {
    return await write()
  } catch (error) {
    if (error instanceof CairnError) return error
    throw error
  }
}

function idOf({ ref, key }: InstanceTarget): string {
  return instanceRecordKey(ref, key)
}
