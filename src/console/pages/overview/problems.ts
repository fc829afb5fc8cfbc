import type { BridgeJson } from '../../../api/bridges.ts'
import type { ClusterProblemJson } from '../../../api/cluster.ts'
import type { ProblemJson } from '../../../api/overview.ts'
import type { WebhookJson } from '../../../api/webhooks.ts'
import { problemTexts } from '../cluster/problem-texts.ts'
import { bridgeStateOf, describeBridgeErrors } from '../integrations/bridge-state.ts'

/** A problem from the server's overview, the cluster's health, a bridge or a webhook. */
export interface Problem extends Omit<ProblemJson, 'code'> {
  readonly code:
    | ProblemJson['code']
    | 'bridge_disconnected'
    | 'bridge_incomplete'
    | 'webhook_failing'
    | 'cluster_problem'
  /** The first error of a bridge, or the last one of a webhook. */
  readonly error?: string | undefined
}

/** The number of problems of each kind, including those beyond the limit of the list. */
export type ProblemCounts = Readonly<Partial<Record<Problem['code'], number>>>

const SERVER_WIDE = { namespace: null, group: null, instance: null, count: 0, of: 0, since: null }

/** Returns a problem for each failing bridge and webhook. */
export function integrationProblems(
  bridges: readonly BridgeJson[],
  webhooks: readonly WebhookJson[],
): readonly Problem[] {
  const ofBridges = bridges.flatMap((bridge): readonly Problem[] => {
    const state = bridgeStateOf(bridge)
    const [error] = describeBridgeErrors(bridge)
    const common = { ...SERVER_WIDE, name: bridge.name, since: bridge.cutSince, error }
    if (state === 'disconnected') return [{ ...common, code: 'bridge_disconnected', level: 'bad' }]
    return state === 'incomplete' ? [{ ...common, code: 'bridge_incomplete', level: 'warn' }] : []
  })
  const ofWebhooks = webhooks.flatMap(({ name, fault, waiting }): readonly Problem[] => {
    if (fault === null) return []
    const details = { name, count: waiting, error: fault.reason }
    return [{ ...SERVER_WIDE, ...details, code: 'webhook_failing', level: 'warn' }]
  })
  return [...ofBridges, ...ofWebhooks]
}

/** The cluster's problems that the server's overview also lists. */
const IN_OVERVIEW: ReadonlySet<string> = new Set(['member_down', 'no_quorum'])

/** Returns the cluster's other problems, such as settings that differ. `name` is the message. */
export function clusterProblems(problems: readonly ClusterProblemJson[]): readonly Problem[] {
  return problems.flatMap((problem): readonly Problem[] => {
    if (IN_OVERVIEW.has(problem.code)) return []
    const [name] = problemTexts().describe(problem)
    const level = problem.severity === 'error' ? 'bad' : 'warn'
    return [{ ...SERVER_WIDE, code: 'cluster_problem', level, name }]
  })
}

export function countProblems(problems: readonly Problem[]): ProblemCounts {
  const counts: Partial<Record<Problem['code'], number>> = {}
  for (const { code } of problems) counts[code] = (counts[code] ?? 0) + 1
  return counts
}

export function totalOf(counts: ProblemCounts): number {
  return Object.values(counts).reduce((sum, count) => sum + count, 0)
}
