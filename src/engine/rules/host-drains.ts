import { splitInstanceKey, type InstanceKey } from '../../core/registry/ids.ts'
import { isHostDrained } from '../../core/registry/rules/apply-rules.ts'
import {
  addHostDrain,
  endsHostDrain,
  findOwnRule,
  rememberedBy,
  storeKeyOf,
  withExempt,
  withoutScopes,
} from '../../core/registry/rules/host-drains.ts'
import type { UndrainRequest } from '../../core/registry/rules/instance-drains.ts'
import { isHostRule, type HostRule, type Rule } from '../../core/registry/rules/rule.ts'
import { containsScope } from '../../core/registry/rules/scopes.ts'
import {
  covers,
  hostSubject,
  listInstancesOf,
  type InstanceTarget,
  type PlacedInstance,
  type Subject,
} from '../../core/registry/rules/subject.ts'
import { serviceId, type ServiceRef } from '../../core/registry/state.ts'
import { readInstanceKey } from '../../core/registry/storage-format.ts'
import { CairnError } from '../../kernel/errors.ts'
import type { Action, DrainHosts, WriteService } from '../auth/actions.ts'
import type { Grant } from '../auth/authorizer.ts'
import type { EngineClock } from '../ports.ts'
import type { Registry } from '../registry/registry.ts'
import type { StoreClient } from '../store/store-client.ts'
import { NOT_REGISTERED, type ReturnChecks } from './return-checks.ts'
import type { Rules } from './rules.ts'

/** As many instances as the list of a host shows. */
const INSTANCES_MAX = 10_000

interface Deps {
  readonly registry: Registry
  readonly durable: Pick<StoreClient, 'afterSync'>
  readonly rules: Rules
  readonly returnChecks: ReturnChecks
  readonly clock: Pick<EngineClock, 'wall'>
}

export interface HostDrainRequest {
  readonly host: string
  readonly label?: string | undefined
  /** Whether the drain also covers later instances. */
  readonly keeps: boolean
  /** Whether a host without instances is accepted. */
  readonly allowsEmpty: boolean
}

export type HostUndrainOptions = Omit<UndrainRequest, 'user'>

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
  /** After `endIfReady`: the services that are not back, each with the reason. */
  readonly awaited?: readonly AwaitedService[] | undefined
  /** After an undrain: the drains that remain, as far as the caller may see them. */
  readonly remaining?: readonly Rule[] | undefined
}

/** Drains all instances at an address, for DNS and Nacos clients. One rule does that. */
export class HostDrains {
  readonly #deps: Deps

  constructor(deps: Deps) {
    this.#deps = deps
  }

  /** An instance that the caller may read but not write gets an error, and is not drained. */
  async begin(grant: Grant<DrainHosts>, request: HostDrainRequest): Promise<HostDrainOutcome> {
    const { rules, durable, clock } = this.#deps
    const { label, keeps, allowsEmpty } = request
    const subject = hostSubject(request.host)
    const before = await durable.afterSync(grant, () => this.#listVisible(grant, subject))
    if (before.length === 0 && !allowsEmpty && this.#listRules(grant, subject).length === 0)
      throw new CairnError('not_found', `host ${request.host} has no instance`)
    const owner = { by: grant.account, user: grant.account, label }
    const describeOwn = (): string => describeCoverage(findOwnRule(rules.get(subject), owner))
    const ownBefore = describeOwn()
    await rules.edit(grant, [subject], (all) => {
      const present = this.#listWritable(grant, subject)
      if (!keeps && present.length === 0) return all
      const scopes = grant.serviceScopes('write')
      return addHostDrain(all, { ...owner, at: clock.wall(), scopes, present, keeps })
    })
    const drained = new Set(before.filter(isDrained).map(storeKeyOf))
    const instances = this.#listVisible(grant, subject).map((one) =>
      toOutcome(grant, one, !drained.has(storeKeyOf(one))),
    )
    return { instances, isRuleChanged: keeps && describeOwn() !== ownBefore }
  }

  /** Ends the caller's drains of a host, as far as it may write their services. */
  async end(
    grant: Grant<DrainHosts>,
    host: string,
    options: HostUndrainOptions,
  ): Promise<HostDrainOutcome> {
    const { rules, durable, returnChecks } = this.#deps
    const subject = hostSubject(host)
    const request = { ...options, user: grant.account }
    const ending = await durable.afterSync(grant, () => this.#listEnding(subject, request))
    const drained = this.#listVisible(grant, subject).filter((one) => isCovered(ending, one))
    await returnChecks.run(drained.filter(({ ref }) => grant.toWrite(ref)))
    await rules.edit(grant, [subject], (all) => {
      const present = this.#listWritable(grant, subject)
      const scopes = grant.serviceScopes('write')
      return all.flatMap((rule) =>
        endsHostDrain(rule, request) ? withoutScopes(rule, scopes, present) : rule,
      )
    })
    const [before, after] = [ending, this.#listEnding(subject, request)].map((some) =>
      some.flatMap(({ upTo, host: { scopes } }) => (upTo === undefined ? scopes : [])),
    )
    return {
      instances: drained.map((one) => this.#toReturned(grant, one)),
      isRuleChanged: before?.length !== after?.length,
      remaining: this.#listRules(grant, subject),
    }
  }

  /**
   * Undrains the instances of a host that are healthy and pass a check now. The host's drain ends
   * only once every service that it took out has such an instance. Until then the rule stays, so
   * that an application which registers late is checked before it gets traffic, too.
   */
  async endIfReady(
    grant: Grant<DrainHosts>,
    host: string,
    options: HostUndrainOptions,
    heardWithinMs?: number,
  ): Promise<HostDrainOutcome> {
    const { rules, durable, returnChecks } = this.#deps
    const subject = hostSubject(host)
    const request = { ...options, user: grant.account }
    const ending = await durable.afterSync(grant, () => this.#listEnding(subject, request))
    const writable = this.#listWritable(grant, subject)
    const expected = new Map<string, AwaitedService>()
    for (const { ref } of ending.flatMap((rule) => listAwaited(rule, writable))) {
      if (grant.toWrite(ref)) expected.set(serviceId(ref), { ref, reason: NOT_REGISTERED })
    }
    const present = writable.filter(({ ref }) => expected.has(serviceId(ref)))
    const obstacles = await returnChecks.run(present, heardWithinMs)
    for (const [{ ref }, reason] of obstacles) expected.set(serviceId(ref), { ref, reason })
    const ready = present.filter((target) => !obstacles.has(target))
    for (const { ref } of ready) expected.delete(serviceId(ref))
    if (expected.size === 0) return { ...(await this.end(grant, host, options)), awaited: [] }

    const returning = ready.filter((one) => isCovered(ending, one))
    if (returning.length > 0) {
      await rules.edit(grant, [subject], (all) =>
        all.map((rule) => (endsHostDrain(rule, request) ? withExempt(rule, returning) : rule)),
      )
    }
    const instances = returning.map((one) => this.#toReturned(grant, one))
    return { instances, isRuleChanged: false, awaited: [...expected.values()] }
  }

  /**
   * Exempts one instance from the drains of its host, even if the instance is gone. A rule that
   * then has no instance left ends, if the caller may write all that it covers.
   */
  async endAt(
    grant: Grant<WriteService>,
    key: InstanceKey,
    options: HostUndrainOptions,
  ): Promise<{ readonly isChanged: boolean; readonly remaining: readonly Rule[] }> {
    const { rules, registry, returnChecks } = this.#deps
    const target = { ref: grant.action.service, key }
    const subject = hostSubject(splitInstanceKey(key).ip)
    const request = { ...options, user: grant.account }
    const holdsOut = (rule: Rule): rule is HostRule => {
      const instance = registry.find(target.ref, key)
      if (!isHostRule(rule)) return false
      if (instance !== undefined) return covers(rule, target.ref, instance)
      return rememberedBy(rule).includes(storeKeyOf(target))
    }
    const writable = grant.serviceScopes('write')
    let isChanged = false
    await returnChecks.run([target])
    await rules.edit(grant, [subject], (all) =>
      all.flatMap((rule) => {
        if (!holdsOut(rule) || !endsHostDrain(rule, request)) return rule
        isChanged = true
        const rest = withExempt(rule, [target])
        const mayEnd = rule.host.scopes.every((scope) => containsScope(writable, scope))
        return mayEnd && this.#isUnused(rest, subject) ? [] : rest
      }),
    )
    return { isChanged, remaining: rules.get(subject).filter(holdsOut) }
  }

  /** Returns the time until drained instances have expired from DNS caches. */
  clearInMs(targets: readonly InstanceTarget[]): number {
    const { registry, clock } = this.#deps
    const times = targets.map(({ ref, key }) => registry.find(ref, key)?.drain?.clearAt ?? 0)
    return Math.max(0, Math.ceil(Math.max(...times) - clock.wall()))
  }

  #isUnused(rule: HostRule, subject: Subject): boolean {
    const present = listInstancesOf(this.#deps.registry.snapshot, [subject])
    const mayReturn = rememberedBy(rule).some((key) => isEphemeral(readInstanceKey(key)))
    return !mayReturn && !present.some((one) => isCovered([rule], one))
  }

  #listRules(grant: Grant<Action>, { host }: Subject): readonly HostRule[] {
    return this.#deps.rules
      .list(grant, host)
      .map(({ rule }) => rule)
      .filter(isHostRule)
  }

  #listEnding(subject: Subject, request: UndrainRequest): readonly HostRule[] {
    return this.#deps.rules.get(subject).filter((rule) => endsHostDrain(rule, request))
  }

  /** An instance that another owner's drain still holds has not changed. */
  #toReturned(grant: Grant<DrainHosts>, target: InstanceTarget): TargetOutcome {
    const instance = this.#deps.registry.find(target.ref, target.key)
    return toOutcome(grant, target, instance === undefined || !isHostDrained(instance))
  }

  #listWritable(grant: Grant<DrainHosts>, subject: Subject): readonly PlacedInstance[] {
    return this.#listVisible(grant, subject).filter(({ ref }) => grant.toWrite(ref))
  }

  /** Returns the instances on a host that the caller may read or write. */
  #listVisible(grant: Grant<DrainHosts>, subject: Subject): readonly PlacedInstance[] {
    const visible = listInstancesOf(this.#deps.registry.snapshot, [subject]).filter(
      ({ ref }) => grant.toWrite(ref) ?? grant.may({ verb: 'read', subject: 'naming', ...ref }),
    )
    if (visible.length <= INSTANCES_MAX) return visible
    throw new CairnError('too_large', `the host has more than ${INSTANCES_MAX} instances`)
  }
}

/**
 * Lists the instances whose services must be back before a rule ends. An application that has
 * deregistered its ephemeral instance is among them, and one that was dead before the drain is not.
 */
function listAwaited(
  rule: HostRule,
  present: readonly PlacedInstance[],
): readonly InstanceTarget[] {
  const { known, dead, scopes } = rule.host
  const remembered = (rule.upTo === undefined ? known : [])
    .map((key) => readInstanceKey(key))
    .filter((one) => isEphemeral(one) && containsScope(scopes, one.ref))
  const drained = present.filter((one) => isCovered([rule], one))
  return [...drained, ...remembered].filter((one) => !dead.includes(storeKeyOf(one)))
}

function toOutcome(
  grant: Grant<DrainHosts>,
  { ref, key }: InstanceTarget,
  changed: boolean,
): TargetOutcome {
  if (grant.toWrite(ref) !== undefined) return { ref, key, changed }
  const error = new CairnError('permission_denied', 'you may not write this service')
  return { ref, key, changed: false, error }
}

/** Returns a text that changes if a rule begins to cover later instances, or more services. */
function describeCoverage(rule: HostRule | undefined): string {
  const isLasting = rule !== undefined && rule.upTo === undefined
  return isLasting ? JSON.stringify([rule.host.scopes, rule.until]) : ''
}

function isCovered(rules: readonly Rule[], { ref, instance }: PlacedInstance): boolean {
  return rules.some((rule) => covers(rule, ref, instance))
}

function isDrained({ instance }: PlacedInstance): boolean {
  return isHostDrained(instance)
}

function isEphemeral({ key }: InstanceTarget): boolean {
  return splitInstanceKey(key).kind === 'ephemeral'
}
