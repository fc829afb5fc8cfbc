import { checkerTraits } from '../registry/checkers/checker-types.ts'
import type { Checker, CheckerType } from '../registry/checkers/checker.ts'
import { needsActiveChecks, DEFAULT_CLUSTER_SETTINGS, type Clusters } from '../registry/clusters.ts'
import type { Host, Port } from '../registry/ids.ts'
import type { Instance } from '../registry/instance.ts'

/** The checker types that perform a health check. */
export type CheckedType = Exclude<CheckerType, 'NONE'>

/** An active health check: the checker to run and its target address. */
export interface HealthCheck {
  readonly checker: Checker<CheckedType>
  readonly ip: Host
  readonly port: Port
}

/** The result of one health check. */
export interface ProbeResult {
  /**
   * `failed` means reachable but unhealthy, and `silent` means no response. `untried` means that
   * the check could not run, which implies nothing about the instance.
   */
  readonly outcome: 'passed' | 'failed' | 'silent' | 'untried'
  /**
   * A short error code such as `refused`, never text from the instance. Empty if the check passed.
   */
  readonly error: string
  /** The database's role. Absent if the check type reports none or the check could not read it. */
  readonly role?: 'primary' | 'replica'
  /** Wall-clock time in ms at which the instance's TLS certificate expires. */
  readonly certificateExpiresAt?: number
}

export const PASSED: ProbeResult = { outcome: 'passed', error: '' }

/**
 * Returns an instance's health check, or undefined if it is not checked. An instance imported from
 * another registry is checked only while that registry is unreachable (`isUnverified`).
 */
export function healthCheckOf(
  instance: Instance,
  clusters: Clusters,
  isUnverified = false,
): HealthCheck | undefined {
  const cluster = clusters.get(instance.cluster) ?? DEFAULT_CLUSTER_SETTINGS
  const { checker, checkPort } = cluster
  const isImported = instance.copiedFrom !== undefined
  const needsCheck = isImported ? isUnverified : needsActiveChecks(instance, cluster)
  if (checker.type === 'NONE' || !needsCheck) return undefined
  const usesClusterPort = checkerTraits(checker).port === 'cluster'
  const port = (usesClusterPort ? checkPort : undefined) ?? instance.port
  return port > 0 ? { checker, ip: instance.ip, port } : undefined
}

/** Returns a health check's timeout in ms. */
export function checkTimeoutMs({ checker }: HealthCheck): number {
  return checkerTraits(checker).timeoutMs
}

/**
 * Compares two checks by value, because checker objects are recreated whenever any setting changes.
 */
export function isSameCheck(a: HealthCheck, b: HealthCheck): boolean {
  if (a.ip !== b.ip || a.port !== b.port) return false
  return a.checker === b.checker || JSON.stringify(a.checker) === JSON.stringify(b.checker)
}
