import { formatAddress } from '../../kernel/address.ts'

/**
 * The server details that the startup banner prints. A port configured as 0 appears as the port
 * actually bound.
 */
export interface BannerInfo {
  readonly version: string
  readonly name: string
  readonly mode: string
  readonly readyInSeconds: number
  readonly dataDir: string
  readonly settingsFile: string | undefined
  readonly http: BoundAddresses & { readonly isEncrypted?: boolean }
  /** True if authentication is required but no account can log in yet. */
  readonly isLocked?: boolean
  /** The gRPC listener, or undefined if gRPC is disabled. */
  readonly grpc: BoundAddresses | undefined
  /** The peer listener and the member list, or undefined in standalone mode. */
  readonly cluster?: (BoundAddresses & { readonly members: readonly string[] }) | undefined
  readonly dns: BoundAddresses & {
    readonly zones: readonly string[]
    /** The upstream servers of all forwarded domains. */
    readonly upstreams: readonly string[]
    /** The DNS over TLS port, or undefined if DNS over TLS is disabled. */
    readonly dot?: number | undefined
    readonly doh?: number | undefined
  }
}

export interface BoundAddresses {
  /** The bound IP addresses, at least one. The banner shows the first. */
  readonly addresses: readonly string[]
  readonly port: number
}

/** Formats the startup banner, which lists the active listeners and the server's files. */
export function formatBanner(info: BannerInfo, isTerminal: boolean): string {
  const lines = [headline(info, isTerminal), ...listenerRows(info).map(formatRow)]
  // Example commands are useful only at a terminal, not in a log.
  if (isTerminal) lines.push(...exampleCommands(info))
  return `${lines.join('\n')}\n`
}

function headline({ version, mode, readyInSeconds }: BannerInfo, isTerminal: boolean): string {
  const name = isTerminal ? `\u001b[1mcairn ${version}\u001b[22m` : `cairn ${version}`
  return `${name}  ${mode}  ready in ${readyInSeconds.toFixed(1)} s`
}

type Row = readonly [name: string, first: string, second?: string]

function listenerRows(info: BannerInfo): readonly Row[] {
  const { http, isLocked, grpc, cluster, dns, name } = info
  const url = `${http.isEncrypted === true ? 'https' : 'http'}://${endpoint(http, name)}`
  const ports = `${boundAddress(http)} (HTTP)${grpc === undefined ? '' : `  :${grpc.port} (gRPC)`}`
  return [
    ['console', `${url}/`],
    ['nacos', ports, `spring.cloud.nacos.server-addr=${endpoint(http, name)}`],
    ['dns', `${boundAddress(dns)} udp+tcp`, zonesOf(dns.zones)],
    ...encryptedDnsRows(dns, name),
    ['forward', abridge(dns.upstreams) || 'off'],
    ...(cluster === undefined ? [] : [peerRow(cluster)]),
    ['metrics', `${url}/metrics`, `health ${url}/readyz`],
    ['data', info.dataDir, `settings ${info.settingsFile ?? '(no file)'}`],
    ...(isLocked === true ? [FIRST_LOGIN] : []),
  ]
}

const FIRST_LOGIN: Row = ['login', 'required; no administrator yet', 'cairn user add ops --admin']

function encryptedDnsRows(
  { addresses, dot, doh }: BannerInfo['dns'],
  name: string,
): readonly Row[] {
  const rows: Row[] = []
  if (dot !== undefined) rows.push(['dns', `${boundAddress({ addresses, port: dot })} tls`])
  if (doh !== undefined) {
    const url = `https://${endpoint({ addresses, port: doh }, name)}/dns-query`
    rows.push(['dns', `${boundAddress({ addresses, port: doh })} https`, url])
  }
  return rows
}

function peerRow(cluster: BoundAddresses & { readonly members: readonly string[] }): Row {
  return ['members', `${boundAddress(cluster)} tls`, `one of ${cluster.members.join(' ')}`]
}

function formatRow([name, first, second]: Row): string {
  return `  ${name.padEnd(8)}  ${first.padEnd(36)}  ${second ?? ''}`.trimEnd()
}

function zonesOf(zones: readonly string[]): string {
  return `zone${zones.length === 1 ? '' : 's'} ${abridge(zones)}`
}

function abridge(names: readonly string[]): string {
  return names.slice(0, 3).join(' ') + (names.length > 3 ? ` and ${names.length - 3} more` : '')
}

function exampleCommands({ http, dns }: BannerInfo): readonly string[] {
  const [zone = 'nacos.'] = dns.zones
  const api = `http://${endpoint(http, '127.0.0.1')}/nacos/v1/ns/instance`
  const port = dns.port === 53 ? '' : ` -p ${dns.port}`
  return [
    `try   curl -X POST '${api}?serviceName=orders&ip=10.0.0.7&port=8080'`,
    `      dig @${reachable(dns, '127.0.0.1')}${port} orders.${zone.replace(/\.$/, '')} SRV`,
  ]
}

function boundAddress(listening: BoundAddresses): string {
  return formatAddress(listening.addresses[0] ?? '', listening.port)
}

function endpoint(listening: BoundAddresses, name: string): string {
  return formatAddress(reachable(listening, name), listening.port)
}

/**
 * Returns the first bound address, or `fallback` if that is a wildcard such as `0.0.0.0`, which
 * clients cannot connect to.
 */
function reachable({ addresses }: BoundAddresses, fallback: string): string {
  const first = addresses[0] ?? ''
  return first === '0.0.0.0' || first === '::' ? fallback : first
}
