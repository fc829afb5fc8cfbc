import type { Instance } from '../../core/registry/instance.ts'
import { rulesOf } from '../../core/registry/rules/apply-rules.ts'
import { rememberedBy } from '../../core/registry/rules/host-drains.ts'
import { isDrain, isHostRule, isOffline, type Rule } from '../../core/registry/rules/rule.ts'
import { containsScope, overlappingScopes } from '../../core/registry/rules/scopes.ts'
import { encodeRules, rulesKey } from '../../core/registry/rules/storage-format.ts'
import { listInstancesOf, type Subject } from '../../core/registry/rules/subject.ts'
import { parseHost, splitInstanceKey } from '../../core/registry/ids.ts'
import { serviceId, type ServiceRef } from '../../core/registry/state.ts'
import { instanceRecordPrefix, readInstanceKey } from '../../core/registry/storage-format.ts'
import { CHANGES_PER_WRITE_MAX } from '../../core/store/write.ts'
import { CairnError } from '../../kernel/errors.ts'
import type { Action } from '../auth/actions.ts'
import type { Grant } from '../auth/authorizer.ts'
import type { Registry } from '../registry/registry.ts'
import type { StoreClient, WriteContext } from '../store/store-client.ts'
import type { FormerForms } from './former-forms.ts'
import type { RuleBook } from './rule-book.ts'

/** Maximum characters of a subject's rules, which are one store entry. */
const SUBJECT_LENGTH_MAX = 200_000
/** Maximum characters of an account's rules. That is about 20,000 rules, or 4,000 hosts. */
const ACCOUNT_LENGTH_MAX = 4_000_000

interface Deps {
  readonly registry: Registry
  readonly durable: Pick<StoreClient, 'write' | 'afterSync'>
  readonly book: RuleBook
  readonly former: FormerForms
  /** Throws `unavailable` while this member may lack instances that others have. */
  readonly checkReady: () => void
}

/** Returns a subject's new rules. It may be called again after a conflict, and may throw. */
export type RuleEdit = (rules: readonly Rule[], subject: Subject) => readonly Rule[]

export interface ListedRule {
  readonly subject: Subject
  readonly rule: Rule
}

/** Reads and changes the rules of subjects. Every change needs a quorum. */
export class Rules {
  readonly #deps: Deps

  constructor(deps: Deps) {
    this.#deps = deps
  }

  /**
   * The number of subjects that one edit changes atomically. A host's rules take two entries, and
   * a deletion adds a marker for each. Beside an older member, each subject has its own writes.
   */
  get subjectsPerWrite(): number {
    return this.#deps.former.hasOlderMember ? 1 : CHANGES_PER_WRITE_MAX / 4
  }

  /** Returns the rules of a subject that have not expired. */
  get(subject: Subject): readonly Rule[] {
    const { book, former } = this.#deps
    return [...former.read(subject), ...book.get(subject)].filter((rule) => book.isLive(rule))
  }

  /** Changes the rules of some subjects in one write. Resolves once this member has them. */
  async edit(context: WriteContext, subjects: readonly Subject[], edit: RuleEdit): Promise<void> {
    const { registry, durable, book, former, checkReady } = this.#deps
    registry.load.checkFinished()
    checkReady()
    const editLive: RuleEdit = (rules, subject) =>
      edit(
        rules.filter((rule) => book.isLive(rule)),
        subject,
      )
    const distinct = [...new Map(subjects.map((one) => [rulesKey(one), one])).values()]
    if (former.hasOlderMember) return former.edit(context, distinct, editLive)
    await former.convert(distinct, 'edit')
    const changed = await durable.write(context, () => {
      const edited = distinct.flatMap((subject) => {
        const before = book.get(subject)
        const after = editLive(before, subject)
        return encodeRules(before) === encodeRules(after) ? [] : { subject, before, after }
      })
      for (const { before, after } of edited) this.#checkLimits(before, after)
      const changes = edited.flatMap(({ subject, after }) => former.entriesOf(subject, after))
      return { changes, outcome: edited }
    })
    await former.updateCopies(changed)
  }

  /** Lists the rules that the caller may see, on all hosts or on one. */
  list(grant: Grant<Action>, host?: string): readonly ListedRule[] {
    const readable = grant.serviceScopes('read')
    return this.#listInEffect(host).flatMap(({ subject, rule }) => {
      if (!isHostRule(rule))
        return subject.address && containsScope(readable, subject.address.ref)
          ? { subject, rule }
          : []
      const scopes = overlappingScopes(rule.host.scopes, readable)
      return scopes.length === 0
        ? []
        : { subject, rule: { ...rule, host: { ...rule.host, scopes } } }
    })
  }

  /** Lists the rules of a service's addresses. */
  listOfService(ref: ServiceRef): readonly ListedRule[] {
    const { book, former } = this.#deps
    const unconverted = former
      .listSubjects()
      .filter(({ address }) => address && serviceId(address.ref) === serviceId(ref))
      .filter((subject) => book.get(subject).length === 0)
    return [...book.listSubjectsOf(ref), ...unconverted].flatMap((subject) =>
      this.get(subject).map((rule) => ({ subject, rule })),
    )
  }

  /**
   * Lists the addresses of a service that are out of traffic by a rule which waits for their
   * return. Their applications may have stopped, but they still count as the service's instances.
   */
  listRemembered(ref: ServiceRef): readonly Pick<Instance, 'ip' | 'port'>[] {
    const prefix = instanceRecordPrefix(ref)
    const ofHosts = [...this.#deps.book.listHostRulesOf(ref), ...this.#deps.former.listHostRules()]
      .filter(isHostRule)
      .flatMap((rule) => rememberedBy(rule).filter((key) => key.startsWith(prefix)))
      .map((key) => splitInstanceKey(readInstanceKey(key).key))
    const ofAddresses = this.listOfService(ref).flatMap(({ subject: { host, address }, rule }) =>
      address && rule.upTo === undefined && (isDrain(rule) || isOffline(rule))
        ? { ip: parseHost(host), port: address.port }
        : [],
    )
    return [...ofHosts, ...ofAddresses]
  }

  #listSubjects(host?: string): readonly Subject[] {
    const { book, former } = this.#deps
    const stored = Array.from(book.entries(host), ({ subject }) => subject)
    const unconverted = former.listSubjects(host).filter((one) => book.get(one).length === 0)
    return [...stored, ...unconverted]
  }

  /** A rule that has ended with its registration stays stored for a while, and is left out. */
  #listInEffect(host: string | undefined): readonly ListedRule[] {
    const { registry, book } = this.#deps
    const all = this.#listSubjects(host).flatMap((subject) =>
      this.get(subject).map((rule) => ({ subject, rule })),
    )
    const bound = all.filter(
      ({ subject, rule }) => rule.upTo !== undefined && book.get(subject).includes(rule),
    )
    const hosts = bound.map(({ subject }) => ({ host: subject.host }))
    const applied = listInstancesOf(registry.snapshot, hosts).flatMap(({ instance }) =>
      rulesOf(instance),
    )
    const ended = new Set(bound.map(({ rule }) => rule)).difference(new Set(applied))
    return all.filter(({ rule }) => !ended.has(rule))
  }

  #checkLimits(before: readonly Rule[], after: readonly Rule[]): void {
    const isNew = (rule: Rule): boolean =>
      rule.host === undefined ? !before.includes(rule) : !before.some(({ at }) => at === rule.at)
    const added = after.find(isNew)
    const length = encodeRules(after)?.length ?? 0
    const growth = length - (encodeRules(before)?.length ?? 0)
    // An undrain may exempt instances, which must work at any size.
    if (added === undefined || growth <= 0) return
    if (length > SUBJECT_LENGTH_MAX) {
      const problem = `the rules of one host or address exceed ${SUBJECT_LENGTH_MAX} characters`
      throw new CairnError('too_large', `${problem}: end some of those in cairn host rules`)
    }
    if (this.#deps.book.lengthOf(added.user) + growth > ACCOUNT_LENGTH_MAX) {
      const problem = 'this account has too many drains and overrides'
      throw new CairnError('too_large', `${problem}: end some of those in cairn host rules`)
    }
  }
}
