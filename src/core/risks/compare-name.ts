/**
 * Decides whether a change makes the answer for one name worse, for any client.
 *
 * It takes two steps. First it describes what a client gets for the name before and after the
 * change, as two small values (`name-outcome.ts`). Then it compares those values by a table of
 * rules (`risk-rules.ts`). It does so for a client that nothing restricts. If the name leads to a
 * service that a site or a view restricts, it repeats both steps for each kind of client.
 */
import { UNRESTRICTED_CLIENT, type ClientKind } from './client-kinds.ts'
import { describeOutcome, type UpstreamFact } from './name-outcome.ts'
import { listTargets, type AliasEnd, type NameView } from './name-view.ts'
import {
  findClientRisk,
  findNameRisks,
  type OutcomeChange,
  type Surroundings,
} from './risk-rules.ts'
import type { Risk } from './risk.ts'

/** Cairn's names before and after a change, and what is known about the names beyond them. */
export interface NameViews extends Pick<Surroundings, 'findUpstream'> {
  readonly before: NameView
  readonly after: NameView
}

export interface Comparison extends NameViews, Pick<Surroundings, 'hasTransfers' | 'hasSecondary'> {
  readonly clientKinds: readonly ClientKind[]
}

/** The names that a client's lookup passes, before and after the change. */
type Traces = Readonly<Record<'before' | 'after', readonly AliasEnd[]>>

/**
 * Returns the risks of a name, with final dots. `name_in_use` stands for any name that disappears,
 * because its use is not known here.
 */
export function compareName(name: string, comparison: Comparison): readonly Risk[] {
  const traces = traceName(name, UNRESTRICTED_CLIENT, comparison)
  const unrestricted = describeChange(name, traces, comparison)
  const risks = findNameRisks(unrestricted, surroundingsOf(name, comparison))

  // Several kinds of client may lose the same, as all those outside one view do.
  const clientRisks = new Map<string, Risk>()
  for (const client of listRestrictedClients(traces, comparison.clientKinds)) {
    const restricted = describeChange(name, traceName(name, client, comparison), comparison)
    const risk = findClientRisk(restricted, unrestricted)
    if (risk === undefined) continue
    const located = risk.kind === 'target_hidden' ? risk : { ...risk, site: client.site }
    clientRisks.set(JSON.stringify(located), located)
  }
  return [...risks, ...clientRisks.values()]
}

/** Returns what an unrestricted client gets for a name, as `compareName` sees it. */
export function describeName(name: string, views: NameViews): OutcomeChange {
  return describeChange(name, traceName(name, UNRESTRICTED_CLIENT, views), views)
}

function traceName(name: string, client: ClientKind, { before, after }: NameViews): Traces {
  return { before: before.trace(name, client), after: after.trace(name, client) }
}

/** Returns the kinds of client whose answer can differ from that of an unrestricted one. */
function listRestrictedClients(traces: Traces, all: readonly ClientKind[]): readonly ClientKind[] {
  const services = [...traces.before, ...traces.after].filter((it) => it.kind === 'service')
  const isBySite = services.some(({ isLocalOnly }) => isLocalOnly)
  const namespaces = new Set(services.map(({ service }) => service.ref.namespace.toLowerCase()))
  return all.filter(
    ({ site, hiddenNamespaces }) =>
      (isBySite && site !== undefined) || hiddenNamespaces.some((id) => namespaces.has(id)),
  )
}

/**
 * Describes a name before and after the change.
 *
 * Cairn may ask the upstream servers about only a few names per change. So it does not ask about an
 * outside name to which the lookup leads both before and after, unless the alias itself is changed.
 */
function describeChange(name: string, traces: Traces, comparison: NameViews): OutcomeChange {
  const { isForwarding } = comparison.after
  const isRepointed = aliasTargetIn(traces.before) !== aliasTargetIn(traces.after)

  const findFormerTarget = (target: string): UpstreamFact | undefined =>
    leadsTo(traces.after, target) ? undefined : comparison.findUpstream(target, 'target')
  const findNewTarget = (target: string): UpstreamFact | undefined => {
    // The change deletes this target. While it is still local, nobody can ask upstream about it.
    if (comparison.before.lookup(target).kind !== 'outside') return 'denied'
    if (leadsTo(traces.before, target) && !isRepointed) return undefined
    return comparison.findUpstream(target, 'target')
  }
  return {
    name,
    before: describeOutcome(traces.before, { isForwarding, findTarget: findFormerTarget }),
    after: describeOutcome(traces.after, { isForwarding, findTarget: findNewTarget }),
  }
}

function leadsTo(trace: readonly AliasEnd[], target: string): boolean {
  return trace.some((step) => step.kind === 'outside' && step.name === target)
}

function aliasTargetIn([first]: readonly AliasEnd[]): string | undefined {
  return first?.kind === 'record' ? listTargets(first)[0] : undefined
}

function surroundingsOf(name: string, comparison: Comparison): Surroundings {
  const { before, after, findUpstream, hasTransfers, hasSecondary } = comparison
  const zoneBefore = before.sourceOf(name)
  return {
    zoneBefore,
    zoneAfter: after.sourceOf(name),
    isForwarding: after.isForwarding,
    hasTransfers,
    hasSecondary,
    hadRecords: () => before.exists(name, zoneBefore),
    remains: (other) => after.lookup(other).kind === 'record',
    findUpstream,
  }
}
