// A model of replicated databases. It knows nothing of Cairn's rules. `real-servers.long.test.ts`
// compares its reports with those of real servers.
//
// A PostgreSQL or Redis server that follows another has exactly its source's data. A MySQL server,
// which here stands for MariaDB too, merges: it keeps what it has, and adds its source's writes.

import type { ProbeResult } from '../../../../src/core/health/check.ts'

export const PRODUCTS = ['postgres', 'mysql', 'redis'] as const
export type Product = (typeof PRODUCTS)[number]

/** The conditions under which a site runs its databases. */
export interface Site {
  readonly product: Product
  /** True if the monitor's account can only log in. */
  readonly lacksGrants?: boolean
  /** True if every writable server takes writes between any two checks. */
  readonly isBusy?: boolean
  /** True if appliers stop, and former primaries are attached without a rewind. */
  readonly hasStuckReplicas?: boolean
  readonly hasDrains?: boolean
}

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
  /** Identifies the server's last write. Later writes have higher numbers. */
  position: number
  /** For each server, the last of its writes that this one has. Only `mysql` reports them. */
  writes: readonly number[]
  /** Why the server applies nothing, even while it is connected to its source. */
  stuck: 'diverged' | 'paused' | undefined
  drainedAt: number | undefined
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
    position: 1,
    writes: [1, 0, 0],
    stuck: undefined,
    drainedAt: undefined,
  }))
}

/** Lists what can happen next, such as `A stops` or `B follows A`. */
export function listServerEvents(site: Site, servers: readonly Server[]): readonly string[] {
  const { product, hasStuckReplicas = false, hasDrains = false } = site
  return servers.flatMap(({ isUp, isWritable, rejectsMonitor, source, loss, drainedAt }, i) => {
    const others = NAMES.slice(0, servers.length).split('').toSpliced(i, 1)
    return [
      isUp ? 'stops' : 'starts',
      'empties',
      isUp && (rejectsMonitor ? 'admits' : 'rejects'),
      isUp && !isWritable && 'promotes',
      isUp && !isWritable && product === 'mysql' && source !== undefined && 'unlocks',
      isUp && isWritable && product !== 'redis' && 'demotes',
      others.flatMap((other) => [`follows ${other}`, `copies ${other}`]),
      hasStuckReplicas && loss === 'deposed' && others.map((other) => `attaches ${other}`),
      hasStuckReplicas && isUp && source !== undefined && 'pauses',
      hasDrains && (drainedAt === undefined ? 'drains' : 'undrains'),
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
  const attached = {
    isUp: true,
    isWritable: false,
    source,
    bootAt: server.isUp ? server.bootAt : now,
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
    follows: { ...attached, stuck: undefined },
    // The server has writes that its source lacks, and is not rewound.
    attaches: { ...attached, stuck: 'diverged' },
    pauses: { stuck: server.stuck ?? 'paused' },
    drains: { drainedAt: now },
    undrains: { drainedAt: undefined },
    empties: { ...rebuilt(fresh, lost), position: now, writes: [0, 0, 0] },
    copies: {
      ...rebuilt(other.history, other.loss && lost),
      position: other.position,
      writes: other.writes,
    },
    // A dump and reload, or `pg_upgrade`. Only the twins of limits use it.
    upgrades: rebuilt(fresh, server.loss),
    // A client that does not use the name. Only the comparisons with real servers use it.
    writes: {},
  }
  if (changes[action] === undefined) throw new Error(`unknown event: ${event}`)
  Object.assign(server, changes[action])
  if (action === 'writes') write(servers, NAMES.indexOf(name), now)
  if (server.source === undefined) server.stuck = undefined
  for (const each of servers) {
    // A server has no write that its source lacks if that source is a copy of it.
    const isLevel = each.position === servers[each.source ?? -1]?.position
    if (each.stuck === 'diverged' && isLevel) each.stuck = undefined
  }
  // A PostgreSQL server is rewound or cloned before it follows a running source.
  if (action === 'follows' && other.isUp) server.history = other.history
  replicate(product, servers)
}

/** Lets the server at `index` take a write. `id` must be higher than all earlier ones. */
export function write(servers: readonly Server[], index: number, id: number): void {
  const server = servers[index] as Server
  server.position = id
  server.writes = server.writes.with(index, id)
}

export function replicate(product: Product, servers: readonly Server[]): void {
  for (const server of [...servers, ...servers]) {
    const source = appliedSource(product, servers, server)
    if (source === undefined) continue
    if (!server.isWritable) server.position = source.position
    if (product === 'mysql') {
      server.writes = server.writes.map((id, writer) => Math.max(id, source.writes[writer] ?? 0))
    }
    if (source.loss === undefined) server.loss = undefined
    else if (!server.isWritable && product !== 'mysql') server.loss ??= 'missed writes'
  }
}

/** Returns the server whose changes a server applies. */
export function appliedSource(
  product: Product,
  servers: readonly Server[],
  server: Server,
): Server | undefined {
  return server.stuck === undefined ? connectedSource(product, servers, server) : undefined
}

function connectedSource(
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

/** Returns the result of a check. */
export function reportOf(
  site: Site,
  servers: readonly Server[],
  index: number,
  now: number,
): ProbeResult {
  const { product } = site
  const server = servers[index] as Server
  if (!server.isUp) return { outcome: 'failed', error: 'refused' }
  if (server.rejectsMonitor) return { outcome: 'failed', error: 'authentication', denial: 'login' }
  const lineage = product === 'postgres' ? `${server.history}` : undefined
  const { isReplicating, isApplying } = server.isWritable ? {} : statusOf(site, servers, server)
  const hasFailed = product === 'redis' && isReplicating === false
  const result: ProbeResult = {
    outcome: hasFailed ? 'failed' : 'passed',
    error: hasFailed ? 'replica_disconnected' : '',
    role: server.isWritable ? 'primary' : 'replica',
    lineage,
    evidence: lineage === undefined ? {} : { systemId: lineage },
    isReplicating,
    isApplying,
    source: isReplicating === true && !site.lacksGrants ? addressAt(server.source ?? 0) : undefined,
    hasReplicas:
      product === 'postgres' &&
      servers.some((each) => connectedSource(product, servers, each) === server),
    replication: { position: { log: server.position } },
    lastWrites: product === 'mysql' ? Object.fromEntries(server.writes.entries()) : undefined,
  }
  const hasUptime = product === 'mysql' && !server.isWritable && isReplicating !== true
  return hasUptime ? Object.assign(result, { detachedUptimeMs: now - server.bootAt }) : result
}

/** Returns what the monitor's account sees of a replica's receiver and applier. */
function statusOf(
  { product, lacksGrants = false }: Site,
  servers: readonly Server[],
  server: Server,
): Pick<ProbeResult, 'isReplicating' | 'isApplying'> {
  const isConnected = connectedSource(product, servers, server) !== undefined
  if (product !== 'postgres') {
    const isApplying = isConnected && server.stuck === undefined
    return lacksGrants ? {} : { isReplicating: isConnected, isApplying }
  }
  // The receiver of a diverged server keeps running, and only the grant shows that it waits.
  const isReplicating = isConnected && (lacksGrants || server.stuck !== 'diverged')
  if (server.stuck === 'paused') return { isReplicating, isApplying: false }
  return { isReplicating, isApplying: (isReplicating && !lacksGrants) || undefined }
}
