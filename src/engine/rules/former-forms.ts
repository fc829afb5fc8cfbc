/**
 * Everything that decisions in the forms of 0.12.0 need (`core/registry/rules/former`):
 *
 * - While a member runs 0.12.0, decisions are written in its forms, and keep its meaning.
 * - Afterwards, and on a single server, old forms are stored as rules and removed. They stay in
 *   effect until then.
 * - Rules get copies in the old forms, so that they hold on a server that goes back to 0.12.0.
 *
 * The next release needs only the conversion.
 */
import type { AppliedChange, InstancePut } from '../../core/registry/changes.ts'
import { splitInstanceKey } from '../../core/registry/ids.ts'
import type { Instance, OwnInstance } from '../../core/registry/instance.ts'
import { canonicalHostOf } from '../../core/registry/instances.ts'
import { rulesOf, withoutRules } from '../../core/registry/rules/apply-rules.ts'
import {
  fromAddressOverride,
  isKeptField,
  keptUntil,
  pickFields,
} from '../../core/registry/rules/former/address-overrides.ts'
import {
  copyEntryOf,
  fromHostRule,
  HOST_RULE_PREFIX,
  hostRuleKey,
  isCopy,
  NO_END,
  readHostRule,
  toHostRule,
  type FormerHostRule,
} from '../../core/registry/rules/former/host-rules.ts'
import { ANY_SERVICE, hasCopy } from '../../core/registry/rules/former/instance-record.ts'
import {
  gatherAddress,
  gatherHost,
  keptAsRule,
  listAddressOverrides,
  mergeRules,
} from '../../core/registry/rules/former/subject-forms.ts'
import { storeKeyOf } from '../../core/registry/rules/host-drains.ts'
import { includes } from '../../core/registry/rules/instance-drains.ts'
import {
  isHostRule,
  isLastingHostRule,
  type HostRule,
  type Rule,
} from '../../core/registry/rules/rule.ts'
import { encodeRules, rulesKey } from '../../core/registry/rules/storage-format.ts'
import {
  addressSubject,
  covers,
  listInstancesOf,
  type InstanceTarget,
  type PlacedInstance,
  type Subject,
} from '../../core/registry/rules/subject.ts'
import {
  areDefaultSettings,
  findService,
  serviceId,
  type ServiceRef,
  type Snapshot,
} from '../../core/registry/state.ts'
import {
  encodeInstanceRecord,
  encodeServiceSettings,
  readInstanceRecord,
  serviceRecordKey,
} from '../../core/registry/storage-format.ts'
import { CHANGES_PER_WRITE_MAX, type EntryChange } from '../../core/store/write.ts'
import { canonicalHost } from '../../kernel/address.ts'
import { millis } from '../../kernel/brand.ts'
import { CairnError } from '../../kernel/errors.ts'
import { sha256 } from '../../kernel/hash.ts'
import type { ClusterQueries } from '../cluster/cluster-queries.ts'
import type { FeatureGate } from '../cluster/feature-gate.ts'
import type { EngineClock, ExpiryClock } from '../ports.ts'
import type { Registry } from '../registry/registry.ts'
import { INTERNAL_WRITE, type StoreClient, type WriteContext } from '../store/store-client.ts'
import { reasonOfRules, type RuleBook } from './rule-book.ts'

/** The feature level of the first release with rules. */
const RULES_LEVEL = 10
const CONVERT_MS = millis(1_000)
const REVISION_TOPIC = 'applied-revision'
const FORMS_TOPIC = 'former-forms'
const PEER_TRIES = 10
const PEER_POLL_MS = millis(50)
const RECORDS_PER_WRITE = CHANGES_PER_WRITE_MAX / 2

interface Deps {
  readonly registry: Registry
  readonly durable: Pick<
    StoreClient,
    'addConsumer' | 'write' | 'afterSync' | 'has' | 'appliedRevision'
  >
  readonly book: RuleBook
  readonly clock: Pick<EngineClock, 'every' | 'after'>
  readonly expiryClock: ExpiryClock
  readonly featureGate: Pick<FeatureGate, 'checkOperation' | 'hasMemberBelow'> | undefined
  readonly isReady: () => boolean
}

interface SubjectChange {
  readonly subject: Subject
  readonly before: readonly Rule[]
  readonly after: readonly Rule[]
}

export class FormerForms implements Disposable {
  readonly #deps: Deps
  /** By store key. */
  readonly #hostRules = new Map<string, FormerHostRule>()
  /** The services whose settings have overrides, by ID. */
  readonly #services = new Map<string, ServiceRef>()
  /** The subjects that may have old forms, by the store key of their rules. */
  readonly #subjects = new Map<string, Subject>()
  #onHosts = new WeakMap<Snapshot, ReadonlyMap<string, readonly PlacedInstance[]>>()
  #queries: Pick<ClusterQueries, 'query'> | undefined
  #timer: Disposable | undefined
  #isConverting = false

  constructor(deps: Deps) {
    this.#deps = deps
    deps.durable.addConsumer({
      prefix: HOST_RULE_PREFIX,
      read: ({ key, value }) => ({ key, rule: value === undefined ? value : readHostRule(value) }),
      apply: (entries) => {
        for (const { key, rule } of entries) this.#onHostRule(key, rule)
      },
    })
    deps.registry.onCommit((changes) => {
      for (const change of changes) this.#onChange(change)
    })
  }

  [Symbol.dispose](): void {
    this.#timer?.[Symbol.dispose]()
  }

  joinCluster(
    queries: Pick<ClusterQueries, 'query' | 'handle'>,
    distro: { onPeerLoad: (() => void) | undefined },
  ): void {
    this.#queries = queries
    queries.handle(FORMS_TOPIC, () => this.#digest())
    distro.onPeerLoad = () => this.#sendCopies()
    queries.handle(REVISION_TOPIC, () => `${this.#deps.durable.appliedRevision}`)
  }

  get hasOlderMember(): boolean {
    return this.#deps.featureGate?.hasMemberBelow(RULES_LEVEL) === true
  }

  listSubjects(host?: string): readonly Subject[] {
    return [...this.#subjects.values()].filter((subject) => subject.host === (host ?? subject.host))
  }

  listHostRules(): readonly HostRule[] {
    return Array.from(this.#hostRules.values(), fromHostRule)
  }

  /** Returns a subject's old forms as rules. */
  read(subject: Subject): readonly Rule[] {
    if (!this.#subjects.has(rulesKey(subject))) return []
    const { registry, book } = this.#deps
    const { host, address } = subject
    const present = address ? listInstancesOf(registry.snapshot, [subject]) : this.#listOn(host)
    if (address === undefined)
      return gatherHost(
        this.#listLasting(host, this.#services.values()),
        book.get(subject),
        present,
      )
    const stored = listAddressOverrides(registry.snapshot, address.ref, subject)
    return gatherAddress(
      stored,
      present.map(({ instance }) => instance),
    )
  }

  /** An old form for later instances takes effect by being copied to each that registers. */
  inherit(ref: ServiceRef, added: OwnInstance): OwnInstance {
    if (this.#hostRules.size + this.#services.size === 0) return added
    const subject = addressSubject(ref, added)
    const drain = this.#listLasting(subject.host, [ref]).find((rule) => covers(rule, ref, added))
    const overrides = listAddressOverrides(this.#deps.registry.snapshot, ref, subject)
      .flatMap(fromAddressOverride)
      .filter((rule) => includes(rule, added))
    const marks = drain ? [{ ...markOf(drain), until: drain.until ?? NO_END }] : []
    const former = [...(added.former ?? []), ...marks, ...overrides]
    return former.length === 0 ? added : { ...added, former }
  }

  /**
   * Edits rules while a member runs 0.12.0. Real rules exist then only if a member has gone back,
   * and can still be ended.
   */
  async edit(
    context: WriteContext,
    subjects: readonly Subject[],
    edit: (rules: readonly Rule[], subject: Subject) => readonly Rule[],
  ): Promise<void> {
    const { durable, book, featureGate } = this.#deps
    const changes = await durable.afterSync(context, () =>
      subjects.map((subject) => {
        const [old, stored] = [this.read(subject), book.get(subject)]
        const after = edit([...old, ...stored], subject)
        const isReal = (rule: Rule): boolean =>
          !old.includes(rule) && stored.some((one) => isVersionOf(one, rule))
        return { subject, real: after.filter(isReal), others: after.filter((it) => !isReal(it)) }
      }),
    )
    // Only a rule that this edit has made has a user. The old forms cannot hold two kinds of those.
    for (const rule of changes.flatMap(({ others }) => others.filter(({ user }) => user))) {
      if (rule.isForAddress) featureGate?.checkOperation('override an address', RULES_LEVEL)
      if (rule.host && rule.label) featureGate?.checkOperation("label a host's drain", RULES_LEVEL)
    }
    for (const { subject, real, others } of changes) {
      await this.#store(context, subject, () => real)
      await this.#write(context, subject, others)
    }
  }

  /**
   * Stores the old forms of some subjects as rules, and then removes them. That removal reaches the
   * peers through Distro, and must not overtake the rules. It therefore waits for a peer that lags
   * behind the store, unless the forms are in the way of an edit.
   */
  async convert(subjects: readonly Subject[], cause: 'edit' | 'upgrade'): Promise<void> {
    const open = subjects.filter((subject) => this.#subjects.has(rulesKey(subject)))
    if (open.length === 0) return
    for (const subject of open)
      await this.#store(INTERNAL_WRITE, subject, () => this.#withConverted(subject))
    if (!(await this.#waitForPeers()) && cause === 'upgrade') return
    for (const subject of open) {
      // A form that has arrived meanwhile is left for the next time.
      if (this.#withConverted(subject).length > this.#deps.book.get(subject).length) continue
      await this.#write(INTERNAL_WRITE, subject, [])
      if (this.read(subject).length === 0) this.#subjects.delete(rulesKey(subject))
    }
  }

  /** Returns the store writes for a subject's rules, with the copy that a host's rules have. */
  entriesOf(subject: Subject, rules: readonly Rule[]): readonly EntryChange[] {
    const entry = { key: rulesKey(subject), value: encodeRules(rules) }
    const copy = subject.address === undefined ? copyEntryOf(subject.host, rules) : undefined
    return copy && (copy.value ?? this.#deps.durable.has(copy.key)) ? [entry, copy] : [entry]
  }

  /**
   * Rewrites the records of the persistent instances whose copies are outdated. Only 0.12.0 reads
   * those, so a failure is no error.
   */
  async updateCopies(changes: readonly SubjectChange[]): Promise<void> {
    const { registry } = this.#deps
    const subjects = changes
      .filter(({ before, after }) => describeCopies(before) !== describeCopies(after))
      .map(({ subject }) => subject)
    const stored = listInstancesOf(registry.snapshot, subjects).filter(isPersistent)
    try {
      await this.#rewrite(INTERNAL_WRITE, stored, (_ref, instance) => instance)
    } catch (error) {
      if (!(error instanceof CairnError)) throw error
    }
  }

  /**
   * A rule makes no new version of an ephemeral instance's record. A member that has missed the
   * rule, and returns with 0.12.0, would therefore take its own record for the current one.
   */
  #sendCopies(): void {
    if (!this.hasOlderMember) return
    const { registry, book } = this.#deps
    const subjects = Array.from(book.entries(), ({ subject }) => subject)
    const changes = listInstancesOf(registry.snapshot, subjects)
      .filter((one) => !isPersistent(one) && rulesOf(one.instance).some(hasCopy))
      .map(({ ref, instance }): InstancePut => {
        const after = { ...instance }
        return { kind: 'instance_put', ref, after, reason: 'rules_renewed', isDecision: true }
      })
    if (changes.length > 0) registry.commit(changes)
  }

  #withConverted(subject: Subject): readonly Rule[] {
    const { book } = this.#deps
    const live = this.read(subject).filter((rule) => book.isLive(rule))
    return mergeRules(book.get(subject), live)
  }

  /** Returns false if a peer keeps replying that it lacks a write which this member has applied. */
  async #waitForPeers(): Promise<boolean> {
    const { durable, clock } = this.#deps
    const revision = durable.appliedRevision
    for (let tries = 0; tries < PEER_TRIES; tries++) {
      const replies = await this.#queries?.query(REVISION_TOPIC, '')
      if (replies?.answers.every((answer) => Number(answer) >= revision) !== false) return true
      await new Promise<void>((resolve) => void clock.after(PEER_POLL_MS, resolve))
    }
    return false
  }

  /** Returns a text that is equal on members whose subjects have old forms of the same effects. */
  #digest(): string {
    const forms = this.listSubjects().flatMap((subject) =>
      this.read(subject).map(({ effect }) => `${rulesKey(subject)} ${effect}`),
    )
    return sha256([...new Set(forms)].toSorted().join('\n')).toHex()
  }

  async #convertAll(): Promise<void> {
    const { registry, isReady } = this.#deps
    if (this.#isConverting || registry.load.isLoading || !isReady() || this.hasOlderMember) return
    this.#isConverting = true
    try {
      // A peer may have ended a drain that this member still has, until Distro has merged the two.
      const replies = await this.#queries?.query(FORMS_TOPIC, '')
      const own = replies && this.#digest()
      if (replies?.answers.every((answer) => answer === own) !== false)
        await this.convert(this.listSubjects(), 'upgrade')
    } catch (error) {
      // Without a quorum, the next interval retries.
      if (!(error instanceof CairnError)) throw error
    } finally {
      this.#isConverting = false
    }
    if (this.#subjects.size > 0) return
    this.#timer?.[Symbol.dispose]()
    this.#timer = undefined
  }

  async #store(
    context: WriteContext,
    subject: Subject,
    list: () => readonly Rule[],
  ): Promise<void> {
    const { durable, book } = this.#deps
    await durable.write(context, () => {
      const rules = list()
      const isSame = encodeRules(rules) === encodeRules(book.get(subject))
      return { changes: isSame ? [] : this.entriesOf(subject, rules), outcome: undefined }
    })
  }

  /** Makes `rules` the old forms of a subject. The durable writes can fail, so they go first. */
  async #write(context: WriteContext, subject: Subject, rules: readonly Rule[]): Promise<void> {
    const { registry, durable, book } = this.#deps
    const update = (ref: ServiceRef, instance: Instance): Instance =>
      book.apply(ref, withForms(ref, instance, subject, rules))
    await durable.write(context, () => {
      const changes = [
        ...this.#hostEntries(subject, rules),
        ...this.#serviceEntries(subject, rules),
      ]
      return { changes, outcome: undefined }
    })
    const stored = listInstancesOf(registry.snapshot, [subject]).filter(isPersistent)
    await this.#rewrite(context, stored, update)
    const changes = listInstancesOf(registry.snapshot, [subject])
      .filter((one) => !isPersistent(one))
      .map(({ ref, instance }): InstancePut => {
        const after = update(ref, instance)
        const reason = reasonOfRules(instance, after)
        return { kind: 'instance_put', ref, after, reason, isDecision: true }
      })
    registry.commit(changes, undefined, context)
  }

  async #rewrite(
    context: WriteContext,
    targets: readonly InstanceTarget[],
    update: (ref: ServiceRef, instance: Instance) => Instance,
  ): Promise<void> {
    const { registry, durable } = this.#deps
    for (let at = 0; at < targets.length; at += RECORDS_PER_WRITE) {
      await durable.write(context, () => {
        const changes = targets.slice(at, at + RECORDS_PER_WRITE).flatMap((target) => {
          const instance = registry.find(target.ref, target.key)
          const value = instance && encodeInstanceRecord(update(target.ref, instance))
          return value === undefined ? [] : { key: storeKeyOf(target), value }
        })
        return { changes, outcome: undefined }
      })
    }
  }

  #hostEntries({ host, address }: Subject, rules: readonly Rule[]): readonly EntryChange[] {
    if (address !== undefined) return []
    const entries = new Map<string, string | undefined>()
    for (const [key, rule] of this.#hostRules) if (rule.host === host) entries.set(key, undefined)
    for (const rule of rules.filter(isLastingHostRule)) {
      const stored = toHostRule(host, rule)
      entries.set(hostRuleKey(stored), JSON.stringify(stored))
    }
    return Array.from(entries, ([key, value]) => ({ key, value }))
  }

  /** Removes the overrides of `subject` that `rules` lack. Kept addresses become host entries. */
  #serviceEntries(subject: Subject, rules: readonly Rule[]): readonly EntryChange[] {
    const { snapshot } = this.#deps.registry
    const refs = subject.address ? [subject.address.ref] : [...this.#services.values()]
    return refs.flatMap((ref) => {
      const settings = findService(snapshot, ref)?.settings
      const own = listAddressOverrides(snapshot, ref, subject)
      if (settings?.overrides === undefined || own.length === 0) return []
      const overrides = settings.overrides.flatMap((stored) => {
        const stays = (field: string): boolean =>
          isKeptField(stored, field)
            ? subject.address !== undefined
            : subject.address === undefined ||
              rules.some(({ effect, isForAddress }) => effect === field && isForAddress)
        return (own.includes(stored) ? pickFields(stored, stays) : stored) ?? []
      })
      if (own.every((stored) => overrides.includes(stored))) return []
      const after = { ...settings, overrides: overrides.length === 0 ? undefined : overrides }
      // Deleting a service's record keeps its instances.
      const isUnused = after.isImplicit === true && areDefaultSettings(after)
      return {
        key: serviceRecordKey(ref),
        value: isUnused ? undefined : encodeServiceSettings(after),
      }
    })
  }

  /** A list of rules reads many hosts from one snapshot, so they share one pass over it. */
  #listOn(host: string): readonly PlacedInstance[] {
    const { snapshot } = this.#deps.registry
    const byHost = this.#onHosts.getOrInsertComputed(snapshot, () => {
      const hosts = this.listSubjects().filter(({ address }) => address === undefined)
      const all = listInstancesOf(snapshot, hosts)
      return Map.groupBy(all, ({ instance }) => canonicalHostOf(instance))
    })
    return byHost.get(host) ?? []
  }

  #listLasting(host: string, services: Iterable<ServiceRef>): readonly HostRule[] {
    const { registry, expiryClock, book } = this.#deps
    const stored = this.#hostRules
      .values()
      .filter((rule) => rule.host === host && rule.until > expiryClock.now(rule.at))
    const kept = [...services].flatMap((ref) => keptAsRule(registry.snapshot, ref, host))
    return [...stored.map(fromHostRule), ...kept.filter((rule) => book.isLive(rule))]
  }

  #onHostRule(key: string, rule: FormerHostRule | undefined): void {
    if (rule === undefined || isCopy(rule)) return void this.#hostRules.delete(key)
    this.#hostRules.set(key, rule)
    this.#add({ host: rule.host })
  }

  #onChange(change: AppliedChange): void {
    const { ref } = change
    if (change.kind === 'instance_put') {
      for (const rule of change.after.former ?? []) {
        const subject = addressSubject(ref, change.after)
        this.#add(isHostRule(rule) ? { host: subject.host } : subject)
      }
    } else if (change.kind === 'service_put' && change.settings.overrides !== undefined) {
      this.#services.set(serviceId(ref), ref)
      for (const stored of change.settings.overrides) {
        const location = splitInstanceKey(stored.key)
        this.#add(addressSubject(ref, location))
        if (keptUntil(stored) !== undefined) this.#add({ host: canonicalHost(location.ip) })
      }
    } else if (change.kind !== 'instance_removed' && this.#services.size > 0)
      this.#services.delete(serviceId(ref))
  }

  #add(subject: Subject): void {
    this.#onHosts = new WeakMap()
    this.#subjects.set(rulesKey(subject), subject)
    this.#timer ??= this.#deps.clock.every(CONVERT_MS, () => void this.#convertAll())
  }
}

/** Returns an instance whose old forms for `subject` are those of `rules` that cover it. */
function withForms(
  ref: ServiceRef,
  instance: Instance,
  subject: Subject,
  rules: readonly Rule[],
): OwnInstance {
  const isOfHost = subject.address === undefined
  const { former = [] } = instance
  const covering = rules.filter((rule) => covers(rule, ref, instance))
  const own = isOfHost ? covering.slice(0, 1).map(markOf) : covering
  const all = [...former.filter((rule) => isHostRule(rule) !== isOfHost), ...own]
  // The old forms cannot hold all that a rule can, and every member must get the same result.
  const record = encodeInstanceRecord({ ...withoutRules(instance), ruled: undefined, former: all })
  return { ...withoutRules(readInstanceRecord(instance.key, record)), drain: instance.drain }
}

/** Returns the mark that a host's drain leaves on an instance. */
function markOf({ by, at }: Rule): Rule {
  return { effect: 'out', by, at, host: ANY_SERVICE }
}

/** Returns true if two rules are the same decision, although an edit may have changed one. */
function isVersionOf(a: Rule, b: Rule): boolean {
  const hasSameOwner = a.user === b.user && a.label === b.label
  return hasSameOwner && a.at === b.at && a.effect === b.effect && a.value === b.value
}

function isPersistent({ key }: InstanceTarget): boolean {
  return splitInstanceKey(key).kind === 'persistent'
}

function describeCopies(rules: readonly Rule[]): string {
  return JSON.stringify(rules.filter(hasCopy), (key, value: unknown) =>
    key === 'vacantSince' ? undefined : value,
  )
}
