/** Decides whether a server is ready. Each reason against it comes with the fault that says why. */
import { serverFault, type ServerFault } from './server-faults.ts'

export type ServerPhase = 'starting' | 'serving' | 'stopping'

export interface ConditionFacts {
  readonly phase: ServerPhase
  readonly dataDir: string
  readonly isDnsStalled: boolean
  readonly isLoading: boolean
  readonly isCatchingUp: boolean
  readonly isOutdated: boolean
  /** The error that registrations get while the DNS table is full. */
  readonly tableError: string | undefined
}

export interface ServerCondition {
  /** Why the server is not ready, in the words of `/readyz`. Empty if the server is ready. */
  readonly reasons: readonly string[]
  readonly faults: readonly ServerFault[]
}

const STALLED = 'a DNS thread is not responding'
const LOADING = 'the saved instances are being loaded'
const CATCHING_UP = 'this member is loading data from the cluster'
const OUTDATED = 'this member cannot follow the cluster until its disk has space'

export function assessCondition(facts: ConditionFacts): ServerCondition {
  const { phase, tableError } = facts
  const reasons: string[] = []
  const faults = new Map<string, ServerFault>()
  const add = (reason: string, fault = serverFault('not_ready', '', reason)): void => {
    reasons.push(reason)
    faults.getOrInsert(fault.code, fault)
  }
  if (phase !== 'serving')
    add('the server is starting or stopping', serverFault('not_ready', '', `it is ${phase}`))
  if (facts.isDnsStalled)
    add(STALLED, phase === 'serving' ? serverFault('dns_failing', '', STALLED) : undefined)
  if (facts.isLoading) add(LOADING)
  if (facts.isCatchingUp) add(CATCHING_UP)
  if (facts.isOutdated) add(OUTDATED, serverFault('member_outdated', facts.dataDir))
  if (tableError !== undefined) add(tableError, serverFault('registry_full', 'dns.table_bytes'))
  // The list of members shows a start, which becomes the problem `member_starting`.
  if (phase === 'starting') faults.delete('not_ready')
  return { reasons, faults: [...faults.values()] }
}
