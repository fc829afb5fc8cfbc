// A model of replicated databases. It knows nothing of Cairn's rules. `real-servers.long.test.ts`
// compares its reports with those of real servers.

import type { ProbeResult } from '../../../../src/core/health/check.ts'

export const PRODUCTS = ['postgres', 'mysql', 'redis'] as const
export type Product = (typeof PRODUCTS)[number]

/**
 * Why a server has none of the writes that the latest primary took through the name. A `deposed`
 * server was the primary before, and a `misled` one was seen to replicate from such a server.
 */
export type Loss = 'deposed' | 'misled' | 'replaced data' | 'missed writes' | 'restored backup'

export interface Server {
  isUp: boolean
  isWritable: boolean
  rejectsMonitor: boolean
  /** The index of the server that this one is configured to follow. */
  source: number | undefined
  /** Equal on the servers whose data descends from one initialization. */
  history: number
  loss: Loss | undefined
  bootAt: number
}

const NAMES = 'ABC'

const ADDRESSES = ['10.0.0.1:1', '10.0.0.2:1', '10.0.0.3:1']

export function addressAt(index: number): string {
  return ADDRESSES[index] ?? ''
}

/** Returns a primary and its replicas. */
export function createServers(count: number): Server[] {
  return Array.from({ length: count }, (_, i) => ({
    isUp: true,
    isWritable: i === 0,
    rejectsMonitor: false,
    source: i === 0 ? undefined : 0,
    history: 1,
    loss: undefined,
    bootAt: 0,
  }))
}

/** Lists what can happen next, such as `A stops` or `B follows A`. */
export function listServerEvents(product: Product, servers: readonly Server[]): readonly string[] {
  return servers.flatMap(({ isUp, isWritable, rejectsMonitor, source }, i) => {
    const others = NAMES.slice(0, servers.length).split('').toSpliced(i, 1)
    return [
      isUp ? 'stops' : 'starts',
      'empties',
      isUp && (rejectsMonitor ? 'admits' : 'rejects'),
      isUp && !isWritable && 'promotes',
      isUp && !isWritable && product === 'mysql' && source !== undefined && 'unlocks',
      isUp && isWritable && product !== 'redis' && 'demotes',
      others.flatMap((other) => [`follows ${other}`, `copies ${other}`]),
    ]
      .flat()
      .flatMap((action) => (action === false ? [] : `${NAMES[i]} ${action}`))
  })
}

/** Changes the servers, and lets replication catch up. `newHistory` must be unused. */
export function applyServerEvent(
  product: Product,
  servers: readonly Server[],
  event: string,
  { now, newHistory }: { readonly now: number; readonly newHistory: number },
): void {
  const [name = '', action = '', otherName = name] = event.split(' ')
  const source = NAMES.indexOf(otherName)
  const [server, other] = [servers[NAMES.indexOf(name)], servers[source]] as [Server, Server]
  const fresh = product === 'postgres' ? newHistory : 1
  const lost = server.loss === 'deposed' ? 'deposed' : 'replaced data'
  const rebuilt = (history: number, loss: Loss | undefined): Partial<Server> => {
    return { isUp: true, isWritable: true, source: undefined, bootAt: now, history, loss }
  }
  const changes: Record<string, Partial<Server>> = {
    stops: { isUp: false },
    // MySQL has `read_only=ON` in its configuration, as the manual says.
    starts: { isUp: true, bootAt: now, isWritable: server.isWritable && product !== 'mysql' },
    rejects: { rejectsMonitor: true },
    admits: { rejectsMonitor: false },
    promotes: { isWritable: true, source: undefined },
    unlocks: { isWritable: true },
    demotes: { isWritable: false },
    follows: { isUp: true, isWritable: false, source, bootAt: server.isUp ? server.bootAt : now },
    empties: rebuilt(fresh, lost),
    copies: rebuilt(other.history, other.loss && lost),
    // A dump and reload, or `pg_upgrade`. Only the twins of limits use it.
    upgrades: rebuilt(fresh, server.loss),
  }
  if (changes[action] === undefined) throw new Error(`unknown event: ${event}`)
  Object.assign(server, changes[action])
  // A server is rewound or cloned before it follows a running source.
  if (action === 'follows' && other.isUp) server.history = other.history
  replicate(product, servers)
}

export function replicate(product: Product, servers: readonly Server[]): void {
  for (const server of [...servers, ...servers]) {
    const source = connectedSource(product, servers, server)
    if (source === undefined) continue
    if (source.loss === undefined) server.loss = undefined
    else if (!server.isWritable) server.loss ??= 'missed writes'
  }
}

/** Returns the server from which a server receives changes. */
export function connectedSource(
  product: Product,
  servers: readonly Server[],
  server: Server,
): Server | undefined {
  const source = servers[server.source ?? -1]
  if (!server.isUp || source?.isUp !== true || source.history !== server.history) return undefined
  if (product !== 'redis' || source.isWritable) return source
  // A Redis replica serves other replicas only while it is connected itself.
  const root = servers[source.source ?? -1]
  return root?.isUp === true && root.isWritable ? source : undefined
}

/** Returns the result of a check whose account has the grants that the manual lists. */
export function reportOf(
  product: Product,
  servers: readonly Server[],
  index: number,
  now: number,
): ProbeResult {
  const server = servers[index] as Server
  if (!server.isUp) return { outcome: 'failed', error: 'refused' }
  if (server.rejectsMonitor) return { outcome: 'failed', error: 'authentication', denial: 'login' }
  const lineage = product === 'postgres' ? `${server.history}` : undefined
  const isReplicating = server.isWritable
    ? undefined
    : connectedSource(product, servers, server) !== undefined
  const hasFailed = product === 'redis' && isReplicating === false
  const result: ProbeResult = {
    outcome: hasFailed ? 'failed' : 'passed',
    error: hasFailed ? 'replica_disconnected' : '',
    role: server.isWritable ? 'primary' : 'replica',
    lineage,
    evidence: lineage === undefined ? {} : { systemId: lineage },
    isReplicating,
    source: isReplicating === true ? addressAt(server.source ?? 0) : undefined,
  }
  const hasUptime = product === 'mysql' && isReplicating === false
  return hasUptime ? Object.assign(result, { detachedUptimeMs: now - server.bootAt }) : result
}
