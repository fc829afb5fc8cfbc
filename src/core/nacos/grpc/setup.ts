import type { JsonBody } from '../body.ts'

/** Maximum length of a reported client IP, enough for an IPv6 address with a zone. */
const ADDRESS_LENGTH = 64

/** The client information in a `ConnectionSetupRequest`. */
export interface ConnectionSetup {
  /** The client's version, such as `Nacos-Java-Client:v2.5.1`. */
  readonly version: string
  readonly app: string
  /** The client's own address, which NAT and proxies do not change. Undefined if not reported. */
  readonly address: string | undefined
  /** The client's module, such as `naming` or `config`. Empty if not reported. */
  readonly module: string
  /**
   * The connection label `Vipserver-Tag`, which selects the tagged release of a config. Empty if
   * not reported. Clients send an application's labels with the prefix `app_`.
   */
  readonly tag: string
  /**
   * True if the client waits for the server's ability table, as Java does since 2.3 and Python
   * since 3.
   */
  readonly hasAbilities: boolean
}

/** Returns the `clientIp` of a message, or undefined if it is empty or too long. */
export function parseReportedAddress(clientIp: string): string | undefined {
  return clientIp !== '' && clientIp.length <= ADDRESS_LENGTH ? clientIp : undefined
}

export function parseSetup(body: JsonBody, clientIp: string): ConnectionSetup {
  const labels = body.object('labels')
  const label = (name: string): string => labels?.shortText(name) ?? ''
  return {
    version: body.shortText('clientVersion'),
    app: label('AppName'),
    address: parseReportedAddress(clientIp),
    module: label('module'),
    tag: label('app_Vipserver-Tag'),
    hasAbilities: body.object('abilityTable') !== undefined,
  }
}

/**
 * The server's ability table. Java 3.2 tries the MCP and agent registries unless they are listed as
 * false, and then retries a failed registration for as long as it runs. Java 3.3 treats an
 * absent `rad` ability (agent discovery) as unknown, and fails with error 500.
 */
export const SETUP_ACK: string =
  '{"headers":{},"module":"internal",' +
  '"abilityTable":{"supportPersistentInstanceByGrpc":true,"fuzzyWatch":true,' +
  '"mcp":false,"agent":false,"radV1":false,"radWatchV1":false}}'
