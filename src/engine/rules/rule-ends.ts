import type { DrainedNewcomers } from '../../core/problems/facts.ts'
import type { AppliedChange } from '../../core/registry/changes.ts'
import { instanceKey, splitInstanceKey, type InstanceKey } from '../../core/registry/ids.ts'
import { isClosed, type Instance } from '../../core/registry/instance.ts'
import { canonicalHostOf } from '../../core/registry/instances.ts'
import { isUsable } from '../../core/registry/registration.ts'
import { rulesOf, withoutRules } from '../../core/registry/rules/apply-rules.ts'
import { rememberedBy, storeKeyOf, withoutKnown } from '../../core/registry/rules/host-drains.ts'
import {
  isHostRule,
  isLastingHostRule,
  vacancyEndOf,
  type Rule,
} from '../../core/registry/rules/rule.ts'
import { encodeRules, rulesKey } from '../../core/registry/rules/storage-format.ts'
import {
  addressSubject,
  listInstancesOf,
  type InstanceTarget,
  type PlacedInstance,
  type Subject,
} from '../../core/registry/rules/subject.ts'
import type { ServiceRef, Snapshot } from '../../core/registry/state.ts'
import { millis } from '../../kernel/brand.ts'
import { CairnError } from '../../kernel/errors.ts'
import type { EngineClock, ExpiryClock } from '../ports.ts'
import type { Registry } from '../registry/registry.ts'
import { INTERNAL_WRITE } from '../store/store-client.ts'
import type { RuleBook, RuleEntry } from './rule-book.ts'
import type { RuleEdit, Rules } from './rules.ts'

const REVIEW_MS = millis(60_000)
const RETRY_MS = millis(5_000)
/** A maintenance rarely keeps a started application out of traffic for longer. */
const NEWCOMER_MS = 86_400_000
/** The number of such instances that are remembered. */
const NEWCOMERS_MAX = 1_000
/** The characters of rules that one write combines. That is far below the limit of the store. */
const LENGTH_PER_WRITE = 100_000

interface Deps {
  readonly registry: Registry
  readonly book: RuleBook
  readonly rules: Rules
  readonly clock: Pick<EngineClock, 'every' | 'after' | 'wall'>
  readonly expiryClock: ExpiryClock
  /** Returns false while this member may lack instances that others have. */
  readonly isReady: () => boolean
}

/**
 * Ends the rules that nobody ends by hand, because an address may pass to another machine:
 *
 * - those whose subject an operator has left without an instance,
 * - those whose subject has had no instance for a long time, or whose own time is up,
 * - and that of a stop hook, when its application has registered again.
 *
 * Every member tries the last two, and all but the first find nothing to do.
 */
export class RuleEnds implements Disposable {
  readonly #deps: Deps
  readonly #timer: Disposable
  /** The addresses whose stop hook is over, by the store key of their rules. */
  readonly #restarted = new Map<string, Subject>()
  #retry: Disposable | undefined
  #newcomers: readonly InstanceTarget[] = []
  #isReviewing = false

  constructor(deps: Deps) {
    this.#deps = deps
    this.#timer = deps.clock.every(REVIEW_MS, () => void this.#review())
    deps.registry.onCommit((changes) => {
      for (const change of changes) this.#onChange(change)
    })
  }

  [Symbol.dispose](): void {
    this.#timer[Symbol.dispose]()
    this.#retry?.[Symbol.dispose]()
  }

  /**
   * Ends the rules of the addresses and hosts that an operator's deletion has left without an
   * instance, present or remembered. Without a quorum they stay, and end like any vacant rule.
   */
  async afterDeletion(ref: ServiceRef, keys: readonly InstanceKey[]): Promise<void> {
    const { registry, rules } = this.#deps
    const gone = keys.filter((key) => registry.find(ref, key) === undefined)
    const deleted = new Set(gone.map((key) => storeKeyOf({ ref, key })))
    const subjects = gone
      .map((key) => addressSubject(ref, splitInstanceKey(key)))
      .flatMap((subject) => [subject, { host: subject.host }])
    for (const subject of subjects) {
      if (rules.get(subject).length === 0) continue
      await this.#tryEdit([subject], (all) => {
        // A host can be drained for applications that are yet to come. Only the deletion of an
        // instance that it had when it was drained shows that the host is retired.
        const known = all.flatMap(({ host }) => host?.known ?? [])
        if (subject.address === undefined && !known.some((key) => deleted.has(key))) return all
        const isVacant = listInstancesOf(registry.snapshot, [subject]).length === 0
        const rest = all.map((rule) => (isHostRule(rule) ? withoutKnown(rule, deleted) : rule))
        const isAwaited = rest.filter(isHostRule).some((rule) => rememberedBy(rule).length > 0)
        return isVacant && !isAwaited ? rest.filter(({ isForAddress }) => isForAddress) : rest
      })
    }
  }

  /** Lists the instances that have registered on a drained host, and are drained a day later. */
  listNewcomers(): readonly DrainedNewcomers[] {
    const found = this.#newcomers.flatMap(({ ref, key }) => {
      const instance = this.#deps.registry.find(ref, key)
      return instance && this.#isNewcomer(instance) ? { ref, host: canonicalHostOf(instance) } : []
    })
    return Array.from(
      Map.groupBy(found, ({ host }) => host),
      ([host, all]) => ({ host, services: [...new Set(all.map(({ ref }) => ref))] }),
    )
  }

  #isNewcomer(instance: Instance): boolean {
    const { registeredAt = 0 } = instance
    const rules = rulesOf(instance).filter(isHostRule)
    if (rules.length === 0 || rules.some(({ at }) => at >= registeredAt)) return false
    return this.#deps.clock.wall() - registeredAt >= NEWCOMER_MS
  }

  async #review(): Promise<void> {
    const { registry, book, rules, isReady } = this.#deps
    if (this.#isReviewing || registry.load.isLoading || !isReady()) return
    const entries = [...book.entries()]
    const hosts = entries.map(({ subject }) => ({ host: subject.host }))
    const present = listInstancesOf(registry.snapshot, hosts)
    this.#newcomers = present
      .filter(({ instance }) => this.#isNewcomer(instance))
      .slice(0, NEWCOMERS_MAX)
      .map(({ ref, key }) => ({ ref, key }))
    const applied = new Set(present.flatMap(({ instance }) => rulesOf(instance)))
    const occupied = new Set(present.map(({ instance }) => canonicalHostOf(instance)))
    const due = entries.filter(({ subject, rules: own }) =>
      own.some((rule) => {
        const isUsed = isLastingHostRule(rule) ? occupied.has(subject.host) : applied.has(rule)
        return !book.isLive(rule) || this.#withVacancy(rule, isUsed)[0] !== rule
      }),
    )
    this.#isReviewing = true
    try {
      for (const subjects of splitIntoWrites(due, rules.subjectsPerWrite)) {
        if (!(await this.#updateVacancy(subjects))) return
      }
    } finally {
      this.#isReviewing = false
    }
  }

  /** Looks at the subjects again, because an instance may have registered during the review. */
  #updateVacancy(subjects: readonly Subject[]): Promise<boolean> {
    // The subjects share one pass over the registry, unless it changes before a retry.
    const passes = new WeakMap<Snapshot, readonly PlacedInstance[]>()
    return this.#tryEdit(subjects, (rules, subject) => {
      const { snapshot } = this.#deps.registry
      const present =
        subject.address === undefined
          ? passes
              .getOrInsertComputed(snapshot, () => listInstancesOf(snapshot, subjects))
              .filter(({ instance }) => canonicalHostOf(instance) === subject.host)
          : listInstancesOf(snapshot, [subject])
      const isUsed = (rule: Rule): boolean =>
        present.some(({ instance }) => isLastingHostRule(rule) || rulesOf(instance).includes(rule))
      return rules.flatMap((rule) => this.#withVacancy(rule, isUsed(rule)))
    })
  }

  /** Returns a rule with the right `vacantSince`, or nothing if it has been vacant for too long. */
  #withVacancy(rule: Rule, isUsed: boolean): readonly Rule[] {
    if (rule.isForAddress === true) return [rule]
    const end = vacancyEndOf(rule)
    if (isUsed) return [end === undefined ? rule : { ...rule, vacantSince: undefined }]
    if (end === undefined) return [{ ...rule, vacantSince: this.#deps.clock.wall() }]
    return end <= this.#deps.expiryClock.now(rule.vacantSince) ? [] : [rule]
  }

  #onChange(change: AppliedChange): void {
    if (change.kind !== 'instance_put' || change.after.kind !== 'ephemeral') return
    const { ref, before, after } = change
    if (before !== undefined && !isClosed(before)) return
    const { registry, clock } = this.#deps
    const twin = registry.find(ref, instanceKey('persistent', after.ip, after.port, after.cluster))
    const stopped = twin && rulesOf(twin).find(({ isStopHook }) => isStopHook)
    if (!stopped || !isUsable({ ...withoutRules(after), healthy: true })) return
    const subject = addressSubject(ref, after)
    this.#restarted.set(rulesKey(subject), subject)
    this.#retry ??= clock.after(millis(0), () => void this.#endStopHooks())
  }

  /** Without a quorum, the application's own entry serves until the write succeeds. */
  async #endStopHooks(): Promise<void> {
    for (const [key, subject] of this.#restarted) {
      if (await this.#tryEdit([subject], withoutStopHooks)) this.#restarted.delete(key)
    }
    const retry = (): void => void this.#endStopHooks()
    this.#retry = this.#restarted.size > 0 ? this.#deps.clock.after(RETRY_MS, retry) : undefined
  }

  /** Returns false if the store cannot be written now. */
  async #tryEdit(subjects: readonly Subject[], edit: RuleEdit): Promise<boolean> {
    try {
      await this.#deps.rules.edit(INTERNAL_WRITE, subjects, edit)
      return true
    } catch (error) {
      if (error instanceof CairnError) return false
      throw error
    }
  }
}

/** Groups the subjects of entries, so that the rules of each group fit into one write. */
function* splitIntoWrites(
  entries: readonly RuleEntry[],
  subjectsMax: number,
): Generator<readonly Subject[]> {
  let subjects: Subject[] = []
  let total = 0
  for (const { subject, rules } of entries) {
    const length = encodeRules(rules)?.length ?? 0
    const isFull = subjects.length === subjectsMax || total + length > LENGTH_PER_WRITE
    if (isFull && subjects.length > 0) {
      yield subjects
      subjects = []
      total = 0
    }
    subjects.push(subject)
    total += length
  }
  if (subjects.length > 0) yield subjects
}

function withoutStopHooks(rules: readonly Rule[]): readonly Rule[] {
  return rules.filter(({ isStopHook }) => isStopHook !== true)
}
