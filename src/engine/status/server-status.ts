import { ClusterHealthMonitor } from './cluster-health.ts'
import { ConditionReader } from './condition.ts'
import type { StatusPorts } from './ports.ts'
import { RequestErrors } from './request-errors.ts'

export interface ServerStatus {
  readonly condition: ConditionReader
  readonly requestErrors: RequestErrors
  readonly health: ClusterHealthMonitor
}

/** Creates the parts that decide a server's readiness and problems. Reads no fact yet. */
export function createServerStatus(ports: StatusPorts): ServerStatus {
  const condition: ConditionReader = new ConditionReader(ports, () => health.observedDns)
  const requestErrors = new RequestErrors(ports)
  const health = new ClusterHealthMonitor({ ...ports, condition, requestErrors })
  return { condition, requestErrors, health }
}
