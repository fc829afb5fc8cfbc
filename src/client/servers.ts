import { parseIPv6 } from '../kernel/ip.ts'
import { NacosError } from './errors.ts'
import { formatAddress } from '../kernel/address.ts'

/** The address of one registry server. */
export interface NacosServerAddress {
  /** The server's host name or IP address. IPv6 addresses have no brackets. */
  readonly host: string
  /** The HTTP port. */
  readonly port: number
  /** The context path, usually `/nacos`, without a trailing slash. */
  readonly path: string
  /** The gRPC port, if it is not the HTTP port plus 1,000. */
  readonly grpcPort?: number | undefined
}

export interface ServerList {
  readonly servers: readonly NacosServerAddress[]
  /** True if the servers were specified with `https://`. */
  readonly isTls: boolean
  /** True if all servers were specified with `http://`. */
  readonly isPlain: boolean
}

const DEFAULT_PORT = 8848
const DEFAULT_PATH = '/nacos'
const SERVER_PATTERN =
  /^(?:(https?):\/\/)?(\[[^\]]+\]|[^:/?#[\]@\s]+)(?::(\d{1,5}))?(\/[^?#\s]*)?$/i

/**
 * Parses a comma-separated string or an array of servers, and removes duplicates. Each is written
 * as `host`, `host:port`, `[::1]:8848`, `::1` or `http://host:port/nacos`.
 */
export function parseServers(input: string | readonly string[]): ServerList {
  const texts = [input].flat().flatMap((text) => text.split(',').map((entry) => entry.trim()))
  const parsed = texts.filter((text) => text !== '').map(parseServer)
  const isTls = parsed.some((entry) => entry.isTls)
  if (isTls && !parsed.every((entry) => entry.isTls)) {
    throw new NacosError('INVALID', 'Server URLs must not mix https:// and http://')
  }
  const servers = new Map(
    parsed.map(({ server }) => [`${formatServer(server)}${server.path}`, server]),
  )
  const isPlain = parsed.length > 0 && parsed.every((entry) => entry.isPlain)
  return { servers: [...servers.values()], isTls, isPlain }
}

/** Formats a server as `host:port`. */
export function formatServer({ host, port }: NacosServerAddress): string {
  return formatAddress(host, port)
}

/**
 * Redacts everything before the `@` in an address, which may contain a password, for logs and
 * errors.
 */
export function redactCredentials(address: string): string {
  return address.replace(/^([a-z]+:\/\/)?.*@/i, '$1…@')
}

interface Parsed extends Omit<ServerList, 'servers'> {
  readonly server: NacosServerAddress
}

function parseServer(text: string): Parsed {
  const match = SERVER_PATTERN.exec(parseIPv6(text) === undefined ? text : `[${text}]`)
  const [, scheme, name = '', digits, path = ''] = match ?? []
  const host = name.startsWith('[') ? name.slice(1, -1) : name
  const port = digits === undefined ? DEFAULT_PORT : Number(digits)
  const isAddress = !name.startsWith('[') || parseIPv6(host) !== undefined
  if (match === null || !isAddress || port < 1 || port > 65_535) {
    const redacted = redactCredentials(text)
    throw new NacosError(
      'INVALID',
      `"${redacted}" is not a valid server: use host, host:port or a URL`,
    )
  }
  const prefix = path.replace(/\/+$/, '')
  return {
    isTls: scheme?.toLowerCase() === 'https',
    isPlain: scheme?.toLowerCase() === 'http',
    server: { host, port, path: prefix === '' ? DEFAULT_PATH : prefix },
  }
}
