import type { AppliedChange, InstancePut, PutReason } from '../../core/registry/changes.ts'
import type { InstanceKey } from '../../core/registry/ids.ts'
import {
  hasSameStatus,
  withInstanceFields,
  type Instance,
  type OwnInstance,
} from '../../core/registry/instance.ts'
import {
  applyRules,
  drainsOf,
  requestsDrain,
  rulesOf,
  withoutDrains,
  withoutRules,
} from '../../core/registry/rules/apply-rules.ts'
import { rememberedBy } from '../../core/registry/rules/host-drains.ts'
import { isHostRule, type Rule } from '../../core/registry/rules/rule.ts'
import {
  encodeRules,
  readRules,
  readRulesKey,
  RULES_PREFIX,
  rulesKey,
} from '../../core/registry/rules/storage-format.ts'
import {
  addressSubject,
  covers,
  listInstancesOf,
  type PlacedInstance,
  type Subject,
} from '../../core/registry/rules/subject.ts'
import { serviceId, type ServiceRef } from '../../core/registry/state.ts'
import { readInstanceKey } from '../../core/registry/storage-format.ts'
import type { EntryChange } from '../../core/store/write.ts'
import { canonicalHost } from '../../kernel/address.ts'
import { millis } from '../../kernel/brand.ts'
import type { EngineClock, ExpiryClock } from '../ports.ts'
import { InstanceTimers } from '../registry/instance-timers.ts'
import type { Registry } from '../registry/registry.ts'
import type { StoreClient, WriteContext } from '../store/store-client.ts'
import type { DrainSchedule } from './drain-schedule.ts'

/** How often the end of a rule is looked at again, because the wall clock may be adjusted. */
const RECHECK_MS = 60_000
const NO_RULES: readonly Rule[] = []

interface Deps {
  readonly registry: Registry
  readonly durable: Pick<StoreClient, 'addConsumer' | 'contextFor'>
  readonly schedule: Pick<DrainSchedule, 'plan'>
  readonly clock: Pick<EngineClock, 'wall' | 'after'>
  readonly expiryClock: ExpiryClock
}

export interface RuleEntry {
  readonly key: string
  readonly subject: Subject
  readonly rules: readonly Rule[]
}

/**
 * This member's copy of the stored rules. It keeps the registry's instances in step with them: it
 * applies the rules to each instance that is committed, and commits an instance again when one of
 * its rules begins or ends. Every member does so by itself, and sends nothing to the others.
 */
export class RuleBook implements Disposable {
  readonly #deps: Deps
  /** By host, and then by store key. Most hosts have no rule, which one lookup shows. */
  readonly #byHost = new Map<string, Map<string, RuleEntry>>()
  /** The entries of addresses, by service ID and then by store key. */
  readonly #byService = new Map<string, Map<string, RuleEntry>>()
  /** The entries of hosts, by each service of which they remember an instance, and by store key. */
  readonly #byRemembered = new Map<string, Map<string, RuleEntry>>()
  readonly #entryOf = new WeakMap<Rule, RuleEntry>()
  /** The characters that each account's rules take. */
  readonly #lengths = new Map<string | undefined, number>()
  readonly #timers: InstanceTimers

  /** Create it before the registry's store consumers, so that a rule precedes its instance. */
  constructor(deps: Deps) {
    this.#deps = deps
    this.#timers = new InstanceTimers(deps.clock, (ref, key) => this.#expire(ref, key))
    deps.registry.setView((change) => this.#withRules(change))
    deps.registry.onCommit((changes) => {
      for (const change of changes) this.#watchEnd(change)
    })
    deps.durable.addConsumer({
      prefix: RULES_PREFIX,
      read: ({ key, value }) => ({
        key,
        subject: readRulesKey(key),
        rules: value === undefined ? NO_RULES : readRules(value),
      }),
      apply: (entries) => this.#onEntries(entries),
    })
  }

  [Symbol.dispose](): void {
    this.#timers[Symbol.dispose]()
  }

  /** Yields the entries of all subjects, or of those on one host. They may have expired rules. */
  *entries(host?: string): Generator<RuleEntry> {
    const hosts = host === undefined ? this.#byHost.values() : [this.#byHost.get(host) ?? []]
    for (const entries of hosts) yield* entries.values()
  }

  listSubjectsOf(ref: ServiceRef): readonly Subject[] {
    const entries = this.#byService.get(serviceId(ref))?.values() ?? []
    return Array.from(entries, ({ subject }) => subject)
  }

  /**
   * Returns the rules of the hosts that have had an instance of a service when they were drained.
   */
  listHostRulesOf(ref: ServiceRef): readonly Rule[] {
    const entries = this.#byRemembered.get(serviceId(ref))?.values() ?? []
    return [...entries].flatMap(({ rules }) => rules)
  }

  /** Returns the stored rules of a subject, including those that have expired. */
  get(subject: Subject): readonly Rule[] {
    return this.#byHost.get(subject.host)?.get(rulesKey(subject))?.rules ?? NO_RULES
  }

  isLive({ at, until }: Rule): boolean {
    return until === undefined || until > this.#deps.expiryClock.now(at)
  }

  lengthOf(user: string | undefined): number {
    return this.#lengths.get(user) ?? 0
  }

  /** Returns the instance that readers will see, once the rules in `ended` are gone. */
  apply(ref: ServiceRef, own: OwnInstance, ended: readonly Rule[] = NO_RULES): Instance {
    const rules = this.#find(ref, own).filter((rule) => !ended.includes(rule))
    return applyRules(own, rules, () => this.#deps.schedule.plan(ref, own.key))
  }

  /** Returns the store writes that end some rules. */
  entriesWithout(ended: readonly Rule[]): readonly EntryChange[] {
    const entries = new Set(ended.flatMap((rule) => this.#entryOf.get(rule) ?? []))
    return Array.from(entries, ({ key, rules }) => {
      return { key, value: encodeRules(rules.filter((rule) => !ended.includes(rule))) }
    })
  }

  #find(ref: ServiceRef, own: OwnInstance): readonly Rule[] {
    const host = this.#byHost.size === 0 ? '' : canonicalHost(own.ip)
    if (own.former === undefined && !this.#byHost.has(host)) return NO_RULES
    const stored = [...this.get({ host }), ...this.get(addressSubject(ref, own))]
    const covering = stored.filter((rule) => covers(rule, ref, own))
    return [...(own.former ?? []), ...covering].filter((rule) => this.isLive(rule))
  }

  /** The registry calls this for every instance that it stores, so a plain one returns early. */
  #withRules(change: InstancePut): InstancePut {
    const { ref, after: sent, reason } = change
    const isPlain = (sent.ruled ?? sent.drain ?? sent.former) === undefined
    const hasNoRule = this.#byHost.size === 0 || !this.#byHost.has(canonicalHost(sent.ip))
    if (isPlain && hasNoRule && !requestsDrain(sent.metadata)) return change
    const { registry, clock } = this.#deps
    const before = registry.find(ref, sent.key)
    // Each member has its own schedule, because its own answers may be in caches.
    const drain = reason === 'drained' ? sent.drain : (before?.drain ?? sent.drain)
    const after = this.apply(ref, { ...withoutRules(sent), drain })
    if (before === undefined || reason === 'restored') return { ...change, after }
    const changedAt = sent.since > before.since ? sent.since : clock.wall()
    const since = hasSameStatus(before, after) ? before.since : changedAt
    return { ...change, after: { ...after, since } }
  }

  #onEntries(entries: readonly RuleEntry[]): void {
    // A reload of the store sends every entry again.
    const changed = entries.filter(
      ({ subject, rules }) => encodeRules(rules) !== encodeRules(this.get(subject)),
    )
    if (changed[0] === undefined) return
    for (const entry of changed) this.#put(entry)
    const { registry, durable } = this.#deps
    const subjects = changed.map(({ subject }) => subject)
    this.#refresh(listInstancesOf(registry.snapshot, subjects), durable.contextFor(changed[0].key))
  }

  #put(entry: RuleEntry): void {
    const { subject, rules } = entry
    for (const rule of this.get(subject)) this.#count(rule, -1)
    for (const id of listRememberedServices(this.get(subject)))
      index(this.#byRemembered, id, { ...entry, rules: NO_RULES })
    for (const id of listRememberedServices(rules)) index(this.#byRemembered, id, entry)
    for (const rule of rules) {
      this.#count(rule, 1)
      this.#entryOf.set(rule, entry)
    }
    index(this.#byHost, subject.host, entry)
    if (subject.address !== undefined) index(this.#byService, serviceId(subject.address.ref), entry)
  }

  #count(rule: Rule, sign: 1 | -1): void {
    const length = this.lengthOf(rule.user) + sign * JSON.stringify(rule).length
    if (length > 0) this.#lengths.set(rule.user, length)
    else this.#lengths.delete(rule.user)
  }

  /** Commits the instances whose rules have changed. */
  #refresh(instances: readonly PlacedInstance[], context?: WriteContext): void {
    const changes = instances.flatMap(({ ref, instance }): readonly InstancePut[] => {
      const fields = this.apply(ref, withoutRules(instance))
      if (fields.ruled === undefined && instance.ruled === undefined) return []
      const after = withInstanceFields(instance, fields, this.#deps.clock.wall())
      const reason = this.#reasonOf(instance, after)
      return [{ kind: 'instance_put', ref, after, reason }]
    })
    this.#deps.registry.commit(changes, undefined, context)
  }

  #reasonOf(before: Instance, after: Instance): PutReason {
    const reason = reasonOfRules(before, after)
    const hasExpired = !rulesOf(before).every((rule) => this.isLive(rule))
    return hasExpired && reason !== 'rules_renewed' ? 'override_ended' : reason
  }

  /** A rule ends on time on every member, even if the store cannot be written. */
  #watchEnd(change: AppliedChange): void {
    if (change.kind === 'instance_removed') this.#timers.set(change.ref, change.key, undefined)
    if (change.kind !== 'instance_put' || !(change.after.ruled ?? change.before?.ruled)) return
    this.#scheduleEnd(change.ref, change.after)
  }

  #scheduleEnd(ref: ServiceRef, instance: Instance): void {
    const { clock, expiryClock } = this.#deps
    const leftMs = Math.min(
      ...rulesOf(instance).map(({ at, until = Infinity }) => until - expiryClock.now(at)),
    )
    const at = millis(clock.wall() + Math.min(leftMs, RECHECK_MS))
    this.#timers.set(ref, instance.key, leftMs === Infinity ? undefined : at)
  }

  #expire(ref: ServiceRef, key: InstanceKey): void {
    const instance = this.#deps.registry.find(ref, key)
    if (instance === undefined) return
    if (rulesOf(instance).every((rule) => this.isLive(rule))) this.#scheduleEnd(ref, instance)
    else this.#refresh([{ ref, key, instance }])
  }
}

function listRememberedServices(rules: readonly Rule[]): readonly string[] {
  const keys = rules.filter(isHostRule).flatMap(rememberedBy)
  return keys.map((key) => serviceId(readInstanceKey(key).ref))
}

/** Adds an entry to a group, or removes it if it has no rules. */
function index(groups: Map<string, Map<string, RuleEntry>>, id: string, entry: RuleEntry): void {
  const group = groups.getOrInsertComputed(id, () => new Map())
  if (entry.rules.length > 0) group.set(entry.key, entry)
  else group.delete(entry.key)
  if (group.size === 0) groups.delete(id)
}

/** Names what a change of its rules means for an instance. */
export function reasonOfRules(before: Instance, after: Instance): PutReason {
  const from = drainKindsOf(before)
  const to = drainKindsOf(after)
  if (!to.isSubsetOf(from)) return 'draining'
  if (to.size < from.size) return 'undrained'
  return describeValues(before) === describeValues(after) ? 'rules_renewed' : 'overridden'
}

function drainKindsOf(instance: Instance): ReadonlySet<string> {
  return new Set(drainsOf(instance).map(({ effect, host }) => (host ? 'host' : effect)))
}

function describeValues(instance: Instance): string {
  const { weight, enabled, metadata, override } = withoutDrains(instance)
  return JSON.stringify([weight, enabled, [...metadata], override])
}
