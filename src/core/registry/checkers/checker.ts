import type { Port } from '../ids.ts'

// The settings of each type of health check. They are stored as they are, so property names must
// not change. An absent option has its default.

/** The options that every type of check accepts. */
interface CommonOptions {
  /** Time between two checks. If absent, it is 1 s under a role route, and 2 to 7 s otherwise. */
  readonly intervalMs?: number
  readonly timeoutMs?: number
  /** Number of consecutive passed checks that make an instance healthy. */
  readonly rise?: number
  /** Number of consecutive failed checks that make an instance unhealthy. */
  readonly fall?: number
  /** The port to check. It takes precedence over the cluster's check port. */
  readonly port?: Port
}

export interface TlsOptions {
  /** The name to send for SNI and to verify. */
  readonly serverName?: string
  /** PEM certificates to trust instead of the default roots. */
  readonly ca?: string
  /** Whether to verify the certificate. Use `verifiesCertificate`, which applies the default. */
  readonly verify?: boolean
}

interface OptionalTls extends TlsOptions {
  /** Whether TLS is required. Always true if another TLS option is set. */
  readonly tls?: boolean
}

interface Credentials {
  /** Empty if not set. */
  readonly user: string
  /** Empty if not set. */
  readonly password: string
}

/** The largest value of `maxLagMs`. */
export const MAX_LAG_MAX_MS = 3_600_000

interface DatabaseOptions extends CommonOptions {
  /** Under a role route, a replica fails the check if it is disconnected or lags by more. */
  readonly maxLagMs?: number
}

interface HttpOptions extends CommonOptions {
  /** The request path, including any query string. It is empty or starts with a slash. */
  readonly path: string
  readonly headers: readonly (readonly [name: string, value: string])[]
  /** The HTTP status of a healthy instance, or the lowest one if `statuses` is set. */
  readonly expected: number
  /** Several statuses or classes of statuses, such as `204` and `3xx`. See `isExpectedStatus`. */
  readonly statuses?: readonly string[]
}

export interface HttpChecker extends HttpOptions {
  readonly type: 'HTTP'
}

export interface HttpsChecker extends HttpOptions, TlsOptions {
  readonly type: 'HTTPS'
}

/** Without `tls`, the check uses plain HTTP/2. */
export interface GrpcChecker extends CommonOptions, OptionalTls {
  readonly type: 'GRPC'
  /** The service name for `grpc.health.v1`. Empty for the whole server. */
  readonly service: string
  /** The `:authority` of the request. The default is the server name or host, with the port. */
  readonly authority?: string
}

export interface MysqlChecker extends DatabaseOptions, Credentials {
  readonly type: 'MYSQL'
  /** The SQL query that the health check runs. */
  readonly command: string
}

/** If `tls` is absent, the check uses TLS where the server offers it. */
export interface PostgresChecker extends DatabaseOptions, Credentials, OptionalTls {
  readonly type: 'POSTGRES'
  /** Empty if not set. */
  readonly database: string
}

/** Without `tls`, the check uses plain TCP. */
export interface RedisChecker extends DatabaseOptions, Credentials, OptionalTls {
  readonly type: 'REDIS'
}

/** Without `tls`, the check uses plain HTTP. */
export interface PatroniChecker extends DatabaseOptions, OptionalTls {
  readonly type: 'PATRONI'
}

interface Checkers {
  readonly TCP: CommonOptions & { readonly type: 'TCP' }
  readonly HTTP: HttpChecker
  readonly HTTPS: HttpsChecker
  readonly GRPC: GrpcChecker
  readonly MYSQL: MysqlChecker
  readonly POSTGRES: PostgresChecker
  readonly REDIS: RedisChecker
  readonly PATRONI: PatroniChecker
  readonly NONE: CommonOptions & { readonly type: 'NONE' }
}

export type CheckerType = keyof Checkers

/** The health check settings of a service or of one of its clusters. */
export type Checker<Type extends CheckerType = CheckerType> = {
  readonly [Name in Type]: { readonly type: Name } & Checkers[Name]
}[Type]

/** Returns true if an HTTP status indicates a healthy instance. */
export function isExpectedStatus({ expected, statuses }: HttpOptions, status: number): boolean {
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

/** Returns a check's password, or '' if it has none. */
export function passwordOf(checker: Checker | undefined): string {
  return checker !== undefined && 'password' in checker ? checker.password : ''
}

/** Returns a check's `max_lag` in ms, or undefined if it has none. */
export function maxLagOf(checker: Checker): number | undefined {
  return 'maxLagMs' in checker ? checker.maxLagMs : undefined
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
