import { memberObject, NACOS_VERSION, splitAddress, type ListedMember } from './encode-members.ts'
import type { ServerStatus } from './status.ts'

/** Current statistics of one member, for the operator API. */
export interface OperatorCounts {
  readonly services: number
  readonly ephemeralInstances: number
  readonly persistentInstances: number
  /** Number of connected gRPC clients. */
  readonly connections: number
  /** True if the server has no gRPC port. */
  readonly isHttpOnly?: boolean
  readonly subscribers: number
  /** The host's CPU utilization, from 0 to 1. */
  readonly cpu: number
  /** The host's one-minute load average. */
  readonly load: number
  /** The host's memory utilization, from 0 to 1. */
  readonly mem: number
}

/** Numbers of services and instances that one cluster member is responsible for. */
export interface ResponsibleCounts {
  readonly services: number
  readonly instances: number
}

/**
 * Encodes the response of GET /operator/metrics. All fields are always present because scripts for
 * Nacos 1.x read them. `owned` is undefined for a standalone server, which owns everything.
 */
export function encodeMetrics(
  status: ServerStatus,
  counts: OperatorCounts,
  owned: ResponsibleCounts | undefined,
): string {
  const instanceCount = counts.ephemeralInstances + counts.persistentInstances
  const responsibleInstanceCount = owned?.instances ?? instanceCount
  const clientCount = counts.connections + instanceCount
  return JSON.stringify({
    status,
    serviceCount: counts.services,
    instanceCount,
    subscribeCount: counts.subscribers,
    raftNotifyTaskCount: 0,
    responsibleServiceCount: owned?.services ?? counts.services,
    responsibleInstanceCount,
    clientCount,
    connectionBasedClientCount: counts.connections,
    ephemeralIpPortClientCount: counts.ephemeralInstances,
    persistentIpPortClientCount: counts.persistentInstances,
    responsibleClientCount: counts.connections + responsibleInstanceCount,
    cpu: counts.cpu,
    load: counts.load,
    mem: counts.mem,
    // Makes Cairn's own client fall back to HTTP, as with Nacos 1.x.
    ...(counts.isHttpOnly === true && { grpc: 'off' }),
  })
}

/** Encodes the response of GET /operator/servers. */
export function encodeServers(members: readonly ListedMember[]): string {
  return JSON.stringify({ servers: members.map(memberObject) })
}

/** Encodes the address of the member that is responsible for a client or service. */
export function encodeResponsible(address: string): string {
  return JSON.stringify({ responsibleServer: address })
}

/** Encodes the response of GET /health/server. */
export function encodeServerHealth(services: number, address: string): string {
  const [, port] = splitAddress(address)
  const greeting = 'Hello! I am Nacos-Naming and healthy! total services'
  return JSON.stringify({ msg: `${greeting}: raft ${services}, local port:${port}` })
}

/**
 * Encodes the response of GET /console/server/state, whose values are strings. Nacos renamed
 * `standalone_mode` to `startup_mode` in 2.3. `cairnVersion` is undefined for unauthenticated
 * callers.
 */
export function encodeServerState(
  address: string,
  members: number,
  isAuthDisabled: boolean,
  cairn: { readonly version: string | undefined; readonly isOutnumbered: boolean },
): string {
  const [, port] = splitAddress(address)
  const mode = members > 1 ? 'cluster' : 'standalone'
  const authEnabled = String(!isAuthDisabled)
  return JSON.stringify({
    standalone_mode: mode,
    startup_mode: mode,
    function_mode: null,
    version: NACOS_VERSION,
    server_port: String(port),
    auth_enabled: authEnabled,
    login_page_enabled: authEnabled,
    auth_system_type: 'nacos',
    // Otherwise a console page would let anyone create the first administrator.
    auth_admin_request: 'false',
    console_ui_enabled: 'false',
    cairn_version: cairn.version,
    // Tells a bridge to read from another member.
    cairn_outnumbered: cairn.isOutnumbered ? 'true' : undefined,
  })
}

/**
 * Encodes the response of /nacos/serverlist. Lines are separated by CRLF with none at the end,
 * because the Node client splits only on CRLF and would treat an empty last line as a server.
 */
export function encodeServerList(addresses: readonly string[]): string {
  return addresses.join('\r\n')
}
