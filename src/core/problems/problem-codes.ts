/** Joins the tables in `kinds`, which declare every problem that Cairn reports. */
import { CLUSTER_PROBLEMS, type ClusterProblemFacts } from './kinds/cluster.ts'
import type { ServerProblemFacts, ProblemTable } from './kinds/problem-kind.ts'
import { SERVER_PROBLEMS, type ServerProblemCode } from './kinds/server.ts'
import { SERVICE_PROBLEMS, type ServiceProblemFacts } from './kinds/service.ts'

export interface ProblemFacts
  extends ClusterProblemFacts, Record<ServerProblemCode, ServerProblemFacts>, ServiceProblemFacts {}
export type ProblemCode = keyof ProblemFacts

export const PROBLEM_KINDS: ProblemTable<ProblemFacts> = {
  ...CLUSTER_PROBLEMS,
  ...SERVER_PROBLEMS,
  ...SERVICE_PROBLEMS,
}

export type ProblemArea = 'cluster' | 'server' | 'service'

export function isServerProblemCode(code: string): code is ServerProblemCode {
  return Object.hasOwn(SERVER_PROBLEMS, code)
}

export function areaOf(code: string): ProblemArea {
  if (Object.hasOwn(SERVICE_PROBLEMS, code)) return 'service'
  return isServerProblemCode(code) ? 'server' : 'cluster'
}
