import type { Port } from '../ids.ts'
import type { CheckerType, OptionName } from './check-types.ts'
import { isSecretHeader, type CheckHeaders } from './secret-headers.ts'

/** The largest value of `maxLagMs`. */
export const MAX_LAG_MAX_MS = 3_600_000

export interface TlsOptions {
  /** The name to send for SNI and to verify. */
  readonly serverName?: string
  /** PEM certificates to trust instead of the default roots. */
  readonly ca?: string
  /** Whether to verify the certificate. Use `verifiesCertificate`, which applies the default. */
  readonly verify?: boolean
}

/**
 * The settings of health checks. They are stored as they are, so property names must not change.
 * An absent option has its default, and a required text is empty if it is not set.
 */
interface CheckerFields extends TlsOptions {
  /** Time between two checks. If absent, it is 1 s under a role route, and 2 to 7 s otherwise. */
  readonly intervalMs?: number
  readonly timeoutMs?: number
  readonly rise?: number
  readonly fall?: number
  /** The port to check. It takes precedence over the cluster's check port. */
  readonly port?: Port
  /** Whether the check also runs on instances that register themselves. See `coversAll`. */
  readonly allInstances?: boolean
  /** The request path, including any query string. It is empty or starts with a slash. */
  readonly path: string
  readonly headers: CheckHeaders
  /** The HTTP status of a healthy instance, or the lowest one if `statuses` is set. */
  readonly expected: number
  /** Several statuses or classes of statuses, such as `204` and `3xx`. See `isExpectedStatus`. */
  readonly statuses?: readonly string[]
  /** The service name for `grpc.health.v1`. Empty for the whole server. */
  readonly service: string
  /** The `:authority` of the request. The default is the server name or host, with the port. */
  readonly authority?: string
  /** Always true if another TLS option is set. If absent, only PostgreSQL checks try TLS. */
  readonly tls?: boolean
  readonly user: string
  readonly password: string
  readonly database: string
  /** The SQL query that the health check runs. */
  readonly command: string
  /** Under a role route, a replica fails the check if it is disconnected or lags by more. */
  readonly maxLagMs?: number
}

export type CheckerField = keyof CheckerFields

/** The options that are stored under another name. */
interface RenamedOptions {
  readonly interval: 'intervalMs'
  readonly timeout: 'timeoutMs'
  readonly status: 'expected' | 'statuses'
  readonly server_name: 'serverName'
  readonly query: 'command'
  readonly max_lag: 'maxLagMs'
  readonly all_instances: 'allInstances'
}

type FieldOf<Option> = Option extends keyof RenamedOptions ? RenamedOptions[Option] : Option

interface DefaultScope {
  /**
   * The default of `allInstances`. A check gets it when a file, a command or the console gives the
   * check a new value. One from Nacos' API or from an earlier release lacks it, because it may have
   * been set for a service with instances that Cairn cannot reach.
   */
  readonly defaultsToAll?: true
}

/** The health check settings of a service or of one of its clusters. */
export type Checker<Type extends CheckerType = CheckerType> = {
  readonly [Name in Type]: { readonly type: Name } & DefaultScope &
    Pick<CheckerFields, FieldOf<OptionName<Name>> & CheckerField>
}[Type]

/** Returns true if a check also runs on the ephemeral instances that have not asked for it. */
export function coversAll({ allInstances, defaultsToAll }: Checker): boolean {
  return allInstances ?? defaultsToAll === true
}

/** Returns true if an HTTP status indicates a healthy instance. */
export function isExpectedStatus(checker: Checker<'HTTP' | 'HTTPS'>, status: number): boolean {
  const { expected, statuses } = checker
  if (statuses === undefined) return status === expected
  return statuses.includes(`${status}`) || statuses.includes(`${Math.floor(status / 100)}xx`)
}

/** Returns true if a check verifies the certificate. By default it does only if it has a CA. */
export function verifiesCertificate({ verify, ca }: TlsOptions): boolean {
  return verify ?? ca !== undefined
}

/**
 * Returns the type under which Nacos' API returns a check. Nacos' Java classes read an unknown type
 * as NONE, so a tool that reads a cluster and writes it back would disable the check.
 */
export function nacosTypeOf({ type }: Checker): 'TCP' | 'HTTP' | 'MYSQL' | 'NONE' {
  if (type === 'HTTP' || type === 'HTTPS') return 'HTTP'
  return type === 'MYSQL' || type === 'NONE' ? type : 'TCP'
}

/**
 * Returns what no response may show of a check, or '' if it has no secret. That is its password, or
 * its secret headers as one text, which is only good for comparing.
 */
export function secretOf(checker: Checker | undefined): string {
  if (checker !== undefined && 'password' in checker) return checker.password
  const headers = headersOf(checker).filter(isSecretHeader)
  return headers
    .map(([name, value]) => `${name.toLowerCase()}:${value}`)
    .toSorted()
    .join('\n')
}

/** Returns a check's request headers. Only HTTP and HTTPS checks have any. */
export function headersOf(checker: Checker | undefined): CheckHeaders {
  return checker !== undefined && 'headers' in checker ? checker.headers : []
}

/** Compares two checks by value, regardless of the order of their properties. */
export function isSameChecker(a: Checker | undefined, b: Checker | undefined): boolean {
  return a === b || (a !== undefined && b !== undefined && canonicalText(a) === canonicalText(b))
}

function canonicalText(checker: Checker): string {
  return JSON.stringify(checker, Object.keys(checker).toSorted())
}

/** Returns a check's size in characters, for the metadata quota. */
export function lengthOfChecker(checker: Checker): number {
  const values: readonly unknown[] = Object.values({ ...checker, type: '' })
  return values.flat(2).reduce<number>((sum, value) => {
    return typeof value === 'string' ? sum + value.length : sum
  }, 0)
}
