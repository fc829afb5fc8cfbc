import { isTimeoutFailure } from '../registry/check-failures.ts'
import { chooseCheckPort } from '../registry/check-port.ts'
import { checkTypeOf, type CheckerType } from '../registry/checkers/check-types.ts'
import { isSameChecker, secretOf, type Checker } from '../registry/checkers/checker.ts'
import { checkerOf, checkPortOf, needsActiveChecks } from '../registry/clusters.ts'
import type { Host, Port } from '../registry/ids.ts'
import type { Instance } from '../registry/instance.ts'
import { usesRoles } from '../registry/routing.ts'
import type { ServiceSettings } from '../registry/state.ts'
import type { Evidence } from './evidence.ts'

/** The checker types that perform a health check. */
type CheckedType = Exclude<CheckerType, 'NONE'>

/** An active health check: the checker to run and its target address. */
export interface HealthCheck {
  readonly checker: Checker<CheckedType>
  readonly ip: Host
  readonly port: Port
  /** Time between two checks. If undefined, it is random, from 2 to 7 s. */
  readonly intervalMs?: number | undefined
  /** True if the service routes by role, so that DNS depends on the roles in the results. */
  readonly reportsRole?: boolean
}

/** The default interval under a role route. */
export const ROLE_INTERVAL_MS = 1_000
/** The default number of consecutive results that change health (`checkTimes` in Nacos). */
const STREAK = 3

const COMMON_FIELDS = new Set(['intervalMs', 'timeoutMs', 'rise', 'fall', 'port'])

/** The default timeout, which allows for a handshake and a login. */
const TIMEOUT_MS = 1_500

/** The changes from the first number to the last, both included. */
export type Interval = readonly [first: number, last: number]

/**
 * The changes that a server has of one stream. A number stands for all changes up to that number.
 * Only a stream with gaps needs intervals, which are in ascending order and do not overlap.
 */
export type StreamPosition = number | readonly Interval[]

/**
 * A position in a database's log, by stream. PostgreSQL and Redis have one stream. MySQL has one
 * for each source of transactions, and MariaDB one for each domain.
 */
export type LogPosition = Readonly<Record<string, StreamPosition>>

/** One configured source of a MySQL or MariaDB replica. MariaDB calls it a connection. */
export interface Channel extends Pick<Ancestry, 'source' | 'sourceId'> {
  readonly isConnected: boolean
  /** Whether the channel's applier runs. Undefined if the check may not read that. */
  readonly isApplying: boolean | undefined
}

export interface Replication {
  /** How far a primary has written, or how far a replica has applied the log. */
  readonly position?: LogPosition | undefined
  /** Whether a replica receives the log. Undefined if the check cannot tell. */
  readonly isConnected?: boolean | undefined
}

/** Where a database's data comes from. A field is absent if the check cannot tell. */
export interface Ancestry {
  /**
   * An ID that all copies of a database share, and no other database has: PostgreSQL's system
   * identifier or Galera's cluster UUID.
   */
  readonly lineage?: string | undefined
  /** Whether a replica is connected to a source. */
  readonly isReplicating?: boolean | undefined
  /** That source, as `host:port` in the replica's own spelling, or as MySQL's server UUID. */
  readonly source?: string | undefined
  /** The ID of that source, which is MariaDB's `server_id` or Redis' replication ID. */
  readonly sourceId?: string | undefined
  /**
   * What replicas may call this server in `source` or `sourceId`, besides the instance's address:
   * the addresses at which the check has reached it, and its ID.
   */
  readonly aliases?: readonly string[] | undefined
  /** The addresses of the servers that a Redis primary sends its changes to. */
  readonly replicaAddresses?: readonly string[] | undefined
  /** Whether a replica's status says that it applies the changes of that source. */
  readonly isApplying?: boolean | undefined
  /** Whether a PostgreSQL primary sends its log to any server. */
  readonly hasReplicas?: boolean | undefined
  /**
   * For each server that has written to a MySQL or MariaDB database, its transactions that
   * this server has. Unlike MariaDB's position, this still shows a server's own writes after it
   * has applied those of another. Absent without GTIDs or without a binary log.
   */
  readonly lastWrites?: LogPosition | undefined
}

/** The result of one health check. It has an `Ancestry` only under a role route. */
export interface ProbeResult extends Ancestry {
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
  /**
   * Set if the database itself responded, but rejected the check's login or had no free connection.
   * The result then has no role. An error of a connection pooler is never a denial.
   */
  readonly denial?: 'login' | 'connections'
  /**
   * Set with `no_answer` if the database began the login, but has neither accepted nor rejected it.
   * MySQL's `connection_control` and PostgreSQL's `auth_delay` delay a rejection in this way.
   */
  readonly isLoginPending?: true
  /** True if the role is the decision of a manager with a leader lock, such as Patroni. */
  readonly isManaged?: true
  /**
   * The uptime of a MySQL server that is a replica only by `read_only`: nothing shows that it
   * replicates. A primary is in that state after a restart. Present only under a role route.
   */
  readonly detachedUptimeMs?: number
  /** True for a MySQL replica that shows no position, and whose status needs a missing grant. */
  readonly lacksGrant?: true
  /** Present only under a role route, and only as far as the check's account may read it. */
  readonly evidence?: Evidence
  /** Present only under a role route, and only as far as the check's account may read it. */
  readonly replication?: Replication
  /** Present only for a replica with several channels, until `selectChannel` has chosen. */
  readonly channels?: readonly Channel[]
  /** Wall-clock time in ms at which the instance's TLS certificate expires. */
  readonly certificateExpiresAt?: number
}

export const PASSED: ProbeResult = { outcome: 'passed', error: '' }

/** The result of a Group Replication or Galera node without a quorum, which claims no role. */
export const NO_QUORUM: ProbeResult = { outcome: 'failed', error: 'no_quorum' }

/**
 * Returns an instance's health check, or undefined if it is not checked. An instance imported from
 * another registry is checked only while that registry is unreachable (`isUnverified`).
 */
export function healthCheckOf(
  instance: Instance,
  settings: ServiceSettings,
  isUnverified = false,
): HealthCheck | undefined {
  const isImported = instance.copiedFrom !== undefined
  const needsCheck = isImported ? isUnverified : needsActiveChecks(instance, settings)
  if (!needsCheck) return undefined
  const effective = checkerOf(settings, instance.cluster)
  const checker = isImported ? withoutSecret(effective.checker) : effective.checker
  const port = chooseCheckPort(instance, effective.checker.type, checkPortOf(effective))
  if (checker.type === 'NONE' || port === 0) return undefined
  const reportsRole = usesRoles(settings)
  const intervalMs = checker.intervalMs ?? (reportsRole ? ROLE_INTERVAL_MS : undefined)
  return { checker, ip: instance.ip, port, intervalMs, reportsRole }
}

/**
 * Returns true if a persistent instance failed a check that has since been turned off. It stays
 * unhealthy, because turning a check off is no evidence that the instance works.
 */
export function isLeftUnhealthy(instance: Instance, settings: ServiceSettings): boolean {
  const { kind, down, pending, copiedFrom } = instance
  const hasFailed = kind === 'persistent' && down === 'checks' && pending !== true
  return hasFailed && copiedFrom === undefined && healthCheckOf(instance, settings) === undefined
}

/**
 * Replaces a check that has a secret, other than MySQL's, with a TCP check. The users of a remote
 * registry choose the addresses of imported instances, and need no permission on this server.
 */
function withoutSecret(checker: Checker): Checker {
  if (checker.type === 'MYSQL' || secretOf(checker) === '') return checker
  const options = Object.entries(checker).filter(([name]) => COMMON_FIELDS.has(name))
  return { ...Object.fromEntries(options), type: 'TCP' }
}

/** The numbers of consecutive results that make an instance healthy and unhealthy. */
export interface CheckThresholds {
  readonly rise: number
  readonly fall: number
}

export function thresholdsOf({ checker, reportsRole }: HealthCheck): CheckThresholds {
  return { rise: checker.rise ?? (reportsRole === true ? 1 : STREAK), fall: checker.fall ?? STREAK }
}

/** Returns a health check's timeout in ms. */
export function checkTimeoutMs({ checker, intervalMs = Infinity }: HealthCheck): number {
  const quickMs = checkTypeOf(checker.type).timeoutMs
  // A check that is still running when the next one is due makes that one lapse.
  return checker.timeoutMs ?? (quickMs ? Math.min(quickMs, 0.8 * intervalMs) : TIMEOUT_MS)
}

/**
 * Returns how long a check has waited if it failed with a timeout, and otherwise undefined. Members
 * store and exchange only the error code, so the time is taken from the check's settings.
 */
export function waitedMsOf(
  error: string | undefined,
  check: HealthCheck | undefined,
): number | undefined {
  return check !== undefined && isTimeoutFailure(error) ? checkTimeoutMs(check) : undefined
}

/**
 * Compares two checks by value, because checker objects are recreated whenever any setting changes.
 */
export function isSameCheck(a: HealthCheck, b: HealthCheck): boolean {
  if (a.ip !== b.ip || a.port !== b.port || a.reportsRole !== b.reportsRole) return false
  return isSameChecker(a.checker, b.checker)
}
