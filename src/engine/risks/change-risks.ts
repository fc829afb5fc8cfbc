import { looksLikeHashLabel, type LabelAliases } from '../../core/dns/labels.ts'
import { RecordDraft } from '../../core/dns/stored/draft.ts'
import { parentOf } from '../../core/dns/stored/names.ts'
import { findClaimant } from '../../core/dns/stored/record-tree.ts'
import { hasSecondary } from '../../core/dns/transfer/secondary-serial.ts'
import type { UsedName } from '../../core/dns/callers/name-use.ts'
import type { NamespaceId } from '../../core/registry/ids.ts'
import { findService, serviceId, type ServiceRef } from '../../core/registry/state.ts'
import { listAffectedNames } from '../../core/risks/affected-names.ts'
import type { ClientKind } from '../../core/risks/client-kinds.ts'
import { compareName, type Comparison } from '../../core/risks/compare-name.ts'
import type { Risk, RiskReport } from '../../core/risks/risk.ts'
import { listLabels, type ServiceChange } from '../../core/risks/service-view.ts'
import type { AnswerPolicy } from '../../core/routing/answer-policy.ts'
import type { GuardRequest } from '../../core/risks/exceptions.ts'
import type { Action, AdminAction, WriteRecords } from '../auth/actions.ts'
import type { Grant } from '../auth/authorizer.ts'
import type { Namespaces } from '../namespaces/namespaces.ts'
import type { EnginePorts } from '../ports.ts'
import type { RecordStore } from '../records/record-store.ts'
import { mapInSteps, runSliced } from '../time/run-sliced.ts'
import type { Registry } from '../registry/registry.ts'
import type { Rules } from '../rules/rules.ts'
import { ScanQueue } from '../time/scan-queue.ts'
import type { LocalNames } from './local-names.ts'
import { reportRisks, withoutDot, type RiskReporterDeps } from './risk-reporter.ts'
import { UpstreamFacts } from './upstream-facts.ts'
import { findServiceRisks } from './service-risks.ts'
import { findSubscriberRisks } from './subscriber-risks.ts'

interface Deps
  extends RiskReporterDeps, Pick<EnginePorts, 'upstream' | 'hasTransfers' | 'listSecondaries'> {
  readonly registry: Pick<Registry, 'snapshot'>
  readonly namespaces: Pick<Namespaces, 'aliases'>
  readonly store: RecordStore
  readonly rules: Pick<Rules, 'listRemembered'>
  readonly localNames: LocalNames
  readonly clientKinds: readonly ClientKind[]
  readonly answers: AnswerPolicy
}

/** Every change is judged, and one client such as Ansible may send hundreds at once. */
const QUEUED_MAX = { total: 2_000, perClient: 1_000 } as const

const FAILED_RECEIVERS_MAX = 5

/** One change for whose risks a caller asks, and may ask again after a conflict. */
export interface RiskQuery extends GuardRequest {
  readonly upstream: UpstreamFacts
}

interface Change {
  readonly draft?: RecordDraft
  readonly services?: readonly ServiceChange[]
  readonly labelAliases?: LabelAliases
}

interface Findings extends Pick<Comparison, 'before' | 'after'> {
  readonly risks: Risk[]
  /** The names whose risks depend on the upstream servers. */
  readonly undecided: string[]
}

/**
 * Computes what a change would break. It stores nothing, and takes health as it is now.
 *
 * 1. `#find` lists the names that the change can affect, and compares each before and after it
 *    (`compareName`). It sets aside a name whose result depends on an upstream server.
 * 2. `#decide` asks the upstream servers, and compares those names again.
 * 3. `#report` finds out which of the deleted names are in use, which risks refuse the change, and
 *    what the user may see.
 */
export class ChangeRisks {
  readonly #deps: Deps
  readonly #scans: ScanQueue

  constructor(deps: Deps) {
    this.#deps = deps
    this.#scans = new ScanQueue(deps.clock, QUEUED_MAX)
  }

  /** `isBulk` is false only for the few records that a person has typed (see `UpstreamFacts`). */
  createQuery(request: GuardRequest, isBulk: boolean = true): RiskQuery {
    return { ...request, upstream: new UpstreamFacts(isBulk) }
  }

  /** The caller must have authorized each service. */
  async ofServices(
    grant: Grant<Action>,
    query: RiskQuery,
    services: readonly ServiceChange[],
  ): Promise<RiskReport> {
    const found = await this.#queue(grant, { services }, query.upstream)
    found.risks.push(...(await findSubscriberRisks(this.#deps, found.before, services)))
    const mayChange = services.every(({ ref }) => grant.toWrite(ref) !== undefined)
    await this.#decide(grant, found, query.upstream, mayChange)
    return this.#report(grant, query, { ...found, risks: withFailedReceivers(found, services) })
  }

  async ofNamespaceAlias(
    grant: Grant<AdminAction>,
    query: RiskQuery,
    id: NamespaceId,
    alias: string | undefined,
  ): Promise<RiskReport> {
    const { registry, namespaces } = this.#deps
    const groups = [...(registry.snapshot.namespaces.get(id)?.groups.values() ?? [])]
    const services = groups.flatMap((group) =>
      Array.from(group.services.values(), (after) => ({ ref: after.ref, after })),
    )
    const labelAliases = namespaces.aliases.labelsWith(id, alias)
    const found = await this.#queue(grant, { services, labelAliases }, query.upstream)
    await this.#decide(grant, found, query.upstream, true)
    return this.#report(grant, query, found)
  }

  /** The caller must be permitted to write the draft. */
  async ofRecords(
    grant: Grant<WriteRecords | AdminAction>,
    query: RiskQuery,
    draft: RecordDraft,
    asksUpstream: boolean,
  ): Promise<RiskReport> {
    const found = await runSliced(this.#deps.clock, this.#find({ draft }, query.upstream))
    await this.#decide(grant, found, query.upstream, asksUpstream)
    return this.#report(grant, query, found)
  }

  /** Adds the risks of the names that depend on the upstream servers. */
  async #decide(
    grant: Grant<Action>,
    found: Findings,
    facts: UpstreamFacts,
    asksUpstream: boolean,
  ): Promise<void> {
    const { clock, upstream } = this.#deps
    // Behind a proxy that is not configured, an unauthenticated client appears to be local.
    if (asksUpstream && upstream && !grant.isUnprivileged)
      await facts.ask(upstream, clock, grant.address)
    const compare = (name: string): readonly Risk[] =>
      this.#compare(name, found, (outside) => facts.find(outside))
    const decided = await runSliced(clock, mapInSteps(found.undecided, compare))
    for (const risks of decided) found.risks.push(...risks)
  }

  #queue(grant: Grant<Action>, change: Change, facts: UpstreamFacts): Promise<Findings> {
    const { clock } = this.#deps
    return this.#scans.enqueue(grant.client, () => runSliced(clock, this.#find(change, facts)))
  }

  *#find(
    { draft = new RecordDraft(this.#deps.store.tree), services = [], labelAliases }: Change,
    facts: UpstreamFacts,
  ): Generator<undefined, Findings> {
    const { localNames, store, registry } = this.#deps
    const [before, after] = [localNames.view(), localNames.view(draft, labelAliases)]
    const found: Findings = { before, after, risks: [], undecided: [] }
    for (const change of services) {
      before.services.put({ ref: change.ref, after: findService(registry.snapshot, change.ref) })
      after.services.put(change)
      yield void found.risks.push(...findServiceRisks(this.#deps, before, change))
    }
    const namesOf = (ref: ServiceRef): readonly string[] => {
      const labels = [before, after].flatMap((view) => listLabels(view.services.find(ref)))
      return [...labels.map((label) => localNames.nameOf(ref, label)), localNames.hashNameOf(ref)]
    }
    const { aliases, others } = store
    const dependencies = { aliases, others, hosts: localNames.hosts, namesOf }
    const refs = services.map(({ ref }) => ref)
    for (const name of yield* listAffectedNames(draft, refs, dependencies)) {
      yield undefined
      if (this.#isSecondName(name, found)) continue
      const findUpstream: Comparison['findUpstream'] = (outside, role) => {
        if (before.ruleOf(outside) === undefined) return undefined
        facts.want(outside, role)
        if (found.undecided.at(-1) !== name) found.undecided.push(name)
        return undefined
      }
      const risks = this.#compare(name, found, findUpstream)
      if (found.undecided.at(-1) !== name) found.risks.push(...risks)
    }
    return found
  }

  /** Returns true for a short name or a hash name whose risks are those of the usual name. */
  #isSecondName(name: string, { before, after }: Findings): boolean {
    const claimant = this.#findLongName(name)
    if (claimant !== undefined) {
      const long = after.lookup(claimant)
      return long.kind !== 'record' || after.lookup(name).kind === 'record'
    }
    if (!looksLikeHashLabel(name.slice(0, name.indexOf('.')))) return false
    const view = before.lookup(name).kind === 'service' ? before : after
    const answer = view.lookup(name)
    if (answer.kind !== 'service') return false
    const usual = this.#deps.localNames.nameOf(answer.service.ref)
    const holder = view.lookup(usual)
    return usual !== name && holder.kind === 'service' && holder.service === answer.service
  }

  #findLongName(name: string): string | undefined {
    const node = parentOf(name) === undefined ? this.#deps.store.tree.nodes.get(name) : undefined
    return node && findClaimant(node)
  }

  #compare(
    name: string,
    { before, after }: Findings,
    findUpstream: Comparison['findUpstream'],
  ): readonly Risk[] {
    const { clientKinds, hasTransfers, listSecondaries } = this.#deps
    return compareName(name, {
      before,
      after,
      findUpstream,
      clientKinds,
      hasTransfers: hasTransfers?.() === true,
      hasSecondary: (zone) => hasSecondary(listSecondaries?.() ?? [], zone),
    })
  }

  async #report(grant: Grant<Action>, query: RiskQuery, found: Findings): Promise<RiskReport> {
    const facts = query.upstream
    const subjectOf = (name: string): UsedName => {
      if (found.before.sourceOf(name).kind !== 'generated') return this.#findLongName(name) ?? name
      const answers = [found.before, found.after].map((view) => view.lookup(name))
      const answer = answers.find((it) => it.kind === 'service')
      return answer === undefined ? name : { ref: answer.service.ref, label: answer.extraName }
    }
    const findUpstream: Comparison['findUpstream'] = (name) => facts.find(name)
    return {
      ...(await reportRisks(this.#deps, grant, query, {
        ...found,
        subjectOf,
        findUpstream,
        listRemembered: (ref) => this.#deps.rules.listRemembered(ref),
      })),
      uncheckedNames: facts.uncheckedCount,
      uncheckedZones: facts.unansweredZones.map(withoutDot),
    }
  }
}

/** Explains the risks of a service whose instances still look healthy, but have just failed. */
function withFailedReceivers(
  { risks, before }: Findings,
  services: readonly ServiceChange[],
): Risk[] {
  const failing = services.filter(({ failedReceivers }) => failedReceivers !== undefined)
  if (failing.length === 0) return risks
  const byService = new Map(failing.map((it) => [serviceId(it.ref), it.failedReceivers]))
  return risks.map((risk) => {
    const answer = before.lookup(risk.name)
    const failed = answer.kind === 'service' && byService.get(serviceId(answer.service.ref))
    return failed ? { ...risk, failedReceivers: failed.slice(0, FAILED_RECEIVERS_MAX) } : risk
  })
}
