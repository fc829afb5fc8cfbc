import type { ServerFacts } from './facts.ts'
import { createProblem, type Problem } from './problems.ts'
import type { ServerFault } from './server-faults.ts'

/** Returns one problem for all servers that report the same fault. */
export function findServerProblems(servers: readonly ServerFacts[]): readonly Problem[] {
  const groups = new Map<string, { readonly fault: ServerFault; readonly members: string[] }>()
  for (const { name, report } of servers) {
    for (const fault of report?.faults ?? []) {
      groups.getOrInsert(JSON.stringify(fault), { fault, members: [] }).members.push(name)
    }
  }
  return Array.from(groups.values(), ({ fault, members }) =>
    createProblem(fault.code, {
      members,
      subjects: fault.subject === '' ? [] : [fault.subject],
      detail: fault.detail || undefined,
      loopedDomains: fault.loopedDomains,
      neededSerial: fault.neededSerial,
    }),
  )
}
