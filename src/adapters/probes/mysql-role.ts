import {
  NO_QUORUM,
  PASSED,
  type Channel,
  type LogPosition,
  type ProbeResult,
} from '../../core/health/check.ts'
import { readLineage } from '../../core/health/evidence.ts'
import type { Checker } from '../../core/registry/checkers/checker.ts'
import { combineChannels } from '../../core/roles/channels.ts'
import { isObject } from '../../kernel/json.ts'
import type { Findings, ProbeConnection } from './connection.ts'
import {
  omitTaggedGtids,
  parseGtidPosition,
  parseGtidSet,
  parseGtidWriters,
  singleStream,
} from './log-positions.ts'
import { readSourceAddress } from './source-address.ts'

/** Each of these variables makes a server reject writes. Aurora's readers set only the last. */
const READ_ONLY_VARIABLES = ['read_only', 'super_read_only', 'innodb_read_only']
/** These variables make transactions read-only by default. The second is the older name. */
const DEFAULT_VARIABLES = ['transaction_read_only', 'tx_read_only']
const OTHER_VARIABLES = [
  'wsrep_on',
  'wsrep_provider',
  'wsrep_reject_queries',
  'group_replication_group_name',
  'group_replication_start_on_boot',
  'server_uuid',
  'gtid_mode',
  'gtid_current_pos',
  'gtid_binlog_pos',
  'gtid_binlog_state',
  'gtid_slave_pos',
  'log_bin',
  'server_id',
]
/** SHOW skips the variables that a server lacks, and needs no grant. */
const VARIABLES = show('variables', [
  ...READ_ONLY_VARIABLES,
  ...DEFAULT_VARIABLES,
  ...OTHER_VARIABLES,
])
const GALERA_STATUS = show('status', [
  'wsrep_cluster_status',
  'wsrep_ready',
  'wsrep_local_state',
  'wsrep_cluster_state_uuid',
  'wsrep_last_committed',
])
/** MariaDB shows the last two without a grant. MySQL 8 lacks them. */
const REPLICA_STATUS = show('status', ['uptime', 'slave_running', 'slaves_running'])
const GROUP_MEMBERS =
  'select member_id, member_state from performance_schema.replication_group_members'
/** Needs no grant, and fails with `NOT_ONLINE` unless the server is ONLINE in a majority. */
const GROUP_PROTOCOL = 'select group_replication_get_communication_protocol()'
/** MySQL's number for the error "Can't initialize function". */
const NOT_ONLINE = 1123
/** Counts the statements `START GROUP_REPLICATION` since the server has started. */
const GROUP_STARTS = show('status', ['com_group_replication_start'])
/** SHOW would cut a long set. */
const GTID_SET = 'select @@global.gtid_executed as gtids'
const MYSQL_CHANNELS =
  'select channel_name, service_state, source_uuid ' +
  'from performance_schema.replication_connection_status'
const MYSQL_APPLIERS =
  'select channel_name, service_state from performance_schema.replication_applier_status'
const MARIADB_CHANNELS = 'show all slaves status'

/** The channel on which a member of a Group Replication applies the changes of its group. */
const GROUP_CHANNEL = 'group_replication_applier'
/** The channel on which a member catches up before it is ONLINE. It is stopped afterwards. */
const RECOVERY_CHANNEL = 'group_replication_recovery'
const GALERA_SYNCED = '4'
/** A donor has all data and serves queries. It may be the only such node while another joins. */
const GALERA_DONOR = '2'

const LOADING: ProbeResult = { outcome: 'failed', error: 'loading' }
const READ_ONLY: ProbeResult = { outcome: 'failed', error: 'read_only' }
/**
 * A Galera node with `wsrep_reject_queries` still answers SHOW, but gives applications this error.
 */
const REJECTS_QUERIES: ProbeResult = { outcome: 'failed', error: 'mysql_1047' }
/** SHOW may cut a value of this length. */
const SHOWN_LENGTH_MAX = 1_023

/** A row whose column names are in lower case. */
export type Row = Readonly<Record<string, string>>

export interface MysqlSession {
  readonly connection: Pick<
    ProbeConnection,
    'record' | 'recordAddresses' | 'settle' | 'skipsOptionalQueries'
  >
  readonly checker: Checker<'MYSQL'>
  query(sql: string): Promise<readonly Row[]>
  /** Returns undefined if the account may not run the query, or the server does not support it. */
  queryIfAllowed(sql: string): Promise<readonly Row[] | undefined>
}

/** The global variables of a server, and its Galera status if it has one. */
export type ServerState = ReadonlyMap<string, string>

export async function readState(session: Pick<MysqlSession, 'query'>): Promise<ServerState> {
  const variables = toEntries(await session.query(VARIABLES))
  const status = isGalera(new Map(variables)) ? await session.query(GALERA_STATUS) : []
  return new Map([...variables, ...toEntries(status)])
}

/** Without a provider, a server works alone, although its Galera status is `Disconnected`. */
function isGalera(state: ServerState): boolean {
  return state.get('wsrep_on') === 'ON' && state.get('wsrep_provider')?.toLowerCase() !== 'none'
}

/** Returns a failure if the server says that it has no quorum, is loading or rejects queries. */
export async function findUnfitness(
  session: Pick<MysqlSession, 'queryIfAllowed'>,
  state: ServerState,
): Promise<ProbeResult | undefined> {
  return findGaleraUnfitness(state) ?? (await findGroupUnfitness(session, state))
}

/** A server that is no Galera node has none of these values, and so passes. */
function findGaleraUnfitness(state: ServerState): ProbeResult | undefined {
  const isAbsentOr = (name: string, ...goodValues: readonly string[]): boolean =>
    !state.has(name) || goodValues.includes(state.get(name) ?? '')
  if (!isAbsentOr('wsrep_cluster_status', 'Primary')) return NO_QUORUM
  if (!isAbsentOr('wsrep_ready', 'ON')) return LOADING
  if (!isAbsentOr('wsrep_local_state', GALERA_SYNCED, GALERA_DONOR)) return LOADING
  return isGalera(state) && !isAbsentOr('wsrep_reject_queries', 'NONE')
    ? REJECTS_QUERIES
    : undefined
}

/**
 * Judges a server that is configured for Group Replication, by its own state in the group:
 *
 * - ONLINE is the only state in which a member has the group's data. The member passes if it
 *   reaches a majority.
 * - A RECOVERING member is still fetching what it has missed.
 * - An OFFLINE server has left the group, or has not joined it. It passes if it works as an
 *   ordinary server, as before a migration to Group Replication.
 * - Any other state fails, such as the ERROR of a member that was expelled.
 */
async function findGroupUnfitness(
  session: Pick<MysqlSession, 'queryIfAllowed'>,
  state: ServerState,
): Promise<ProbeResult | undefined> {
  if (!state.get('group_replication_group_name')) return undefined
  const members = await session.queryIfAllowed(GROUP_MEMBERS)
  if (members === undefined) return findGroupUnfitnessWithoutGrant(session, state)
  const self = members.find((row) => row['member_id'] === state.get('server_uuid'))
  switch (self?.['member_state'] ?? 'OFFLINE') {
    case 'ONLINE':
      return reachesMajority(members) ? undefined : NO_QUORUM
    case 'RECOVERING':
      return LOADING
    case 'OFFLINE':
      return (await isOrdinaryServer(session, state)) ? undefined : NO_QUORUM
    default:
      return NO_QUORUM
  }
}

/**
 * Judges a server whose state in its group the account may not read. Any account can still learn
 * whether the server is ONLINE, but not why it is not. Two kinds of servers need not be ONLINE:
 *
 * - A writable one, because a group makes a member read-only while it recovers or is out.
 * - One that has not tried to join, such as an ordinary replica before a migration to a group.
 */
async function findGroupUnfitnessWithoutGrant(
  session: Pick<MysqlSession, 'queryIfAllowed'>,
  state: ServerState,
): Promise<ProbeResult | undefined> {
  if (!isReadOnly(state) || !(await hasTriedToJoin(session, state))) return undefined
  try {
    await session.queryIfAllowed(GROUP_PROTOCOL)
    return undefined
  } catch (error) {
    if (isObject(error) && error['errno'] === NOT_ONLINE) return NO_QUORUM
    throw error
  }
}

async function hasTriedToJoin(
  session: Pick<MysqlSession, 'queryIfAllowed'>,
  state: ServerState,
): Promise<boolean> {
  if (state.get('group_replication_start_on_boot') === 'ON') return true
  const starts = toEntries((await session.queryIfAllowed(GROUP_STARTS)) ?? [])
  return starts.some(([, count]) => Number(count) > 0)
}

/** A recovering member votes like any other. */
function reachesMajority(members: readonly Row[]): boolean {
  const voters = members.filter((row) => /^(?:ONLINE|RECOVERING)$/.test(row['member_state'] ?? ''))
  return voters.length * 2 > members.length
}

/**
 * Returns true if a server outside its group takes writes, may have a source of its own, or has
 * never tried to join. A server gets the group's channels at its first attempt, and keeps them.
 */
async function isOrdinaryServer(
  session: Pick<MysqlSession, 'queryIfAllowed'>,
  state: ServerState,
): Promise<boolean> {
  if (!isReadOnly(state)) return true
  const channels = await session.queryIfAllowed(MYSQL_CHANNELS)
  if (channels === undefined || channels.length === 0) return true
  return channels.some((row) => !belongsToGroup(row))
}

/** Returns a passed result with the server's role, or the reason why the server has no role. */
export async function checkRole(
  session: Pick<MysqlSession, 'queryIfAllowed'>,
  state: ServerState,
): Promise<ProbeResult> {
  if (!state.has('read_only')) return PASSED
  const unfitness = await findUnfitness(session, state)
  if (unfitness !== undefined) return unfitness
  if (isReadOnly(state)) return { ...PASSED, role: 'replica' }
  // A primary that was fenced in this way has stale data, so it is no replica either.
  return isAnyOn(state, DEFAULT_VARIABLES) ? READ_ONLY : { ...PASSED, role: 'primary' }
}

export function isReadOnly(state: ServerState): boolean {
  return isAnyOn(state, READ_ONLY_VARIABLES)
}

/** Returns what a read-only server replicates, and its uptime unless it is known to replicate. */
export async function readReplica(session: MysqlSession, state: ServerState): Promise<Findings> {
  const progress = await readProgress(session, state)
  if (state.get('innodb_read_only') === 'ON') return progress
  const status = new Map(toEntries((await session.queryIfAllowed(REPLICA_STATUS)) ?? []))
  const channels = await (state.has('gtid_current_pos') ? readMariaDbChannels : readMysqlChannels)(
    session,
  )
  const combined = channels && combineChannels(channels)
  const isConnected = combined?.isReplicating
  const isRunning = isRunningByStatus(status)
  const isReplicating = isConnected ?? isRunning
  const seconds = isReplicating === true ? Number.NaN : Number(status.get('uptime'))
  const common = {
    ...progress,
    source: combined?.source,
    sourceId: combined?.sourceId,
    ...(Number.isFinite(seconds) && { detachedUptimeMs: seconds * 1_000 }),
  }
  // Galera replicates without a channel, and a node that is ready applies its cluster's changes.
  if (isGalera(state)) {
    return { ...common, isReplicating: isReplicating === true || undefined, isApplying: true }
  }
  const isApplying = combined?.isApplying ?? isRunning
  const position = progress.replication?.position
  return {
    ...common,
    isReplicating,
    isApplying,
    replication: { position, isConnected },
    ...(channels !== undefined && channels.length > 1 && { channels }),
    ...((isApplying ?? position) === undefined && { lacksGrant: true }),
  }
}

/**
 * Returns whether a replica receives and applies changes, or undefined if the status does not tell.
 * `Slave_running` covers only the unnamed connection, and `Slaves_running` counts only appliers.
 */
function isRunningByStatus(status: ReadonlyMap<string, string>): boolean | undefined {
  if (status.get('slave_running') === 'ON') return true
  return !status.has('slave_running') || Number(status.get('slaves_running')) > 0
    ? undefined
    : false
}

/** Returns a server's evidence and its position. */
export async function readProgress(
  session: Pick<MysqlSession, 'queryIfAllowed'>,
  state: ServerState,
): Promise<Findings> {
  const committed = state.get('wsrep_last_committed')
  if (committed !== undefined) {
    const evidence = { systemId: state.get('wsrep_cluster_state_uuid'), position: committed }
    return {
      evidence,
      lineage: readLineage(evidence.systemId),
      replication: { position: singleStream(Number(committed)) },
    }
  }
  const systemId = state.get('server_uuid')
  // Such a server shares the writer's storage, and applies no log.
  if (state.get('innodb_read_only') === 'ON') return { evidence: { systemId } }
  const ofMariaDb = state.get('gtid_current_pos')
  const rows = state.get('gtid_mode') === 'ON' ? await session.queryIfAllowed(GTID_SET) : undefined
  const gtids = (ofMariaDb ?? rows?.[0]?.['gtids'])?.replaceAll(/\s/g, '')
  // A primary sends only its binary log. Its current position also has the domains that it once
  // applied as a replica.
  const sent = isReadOnly(state) ? undefined : state.get('gtid_binlog_pos')?.replaceAll(/\s/g, '')
  const parse = ofMariaDb === undefined ? parseGtidSet : parseGtidPosition
  const position = gtids === undefined ? undefined : parse(sent ?? gtids)
  const writes = ofMariaDb === undefined ? position : readMariaDbWrites(state)
  const serverId = ofMariaDb === undefined ? undefined : readLineage(state.get('server_id'))
  return {
    evidence: { systemId, position: gtids && omitTaggedGtids(gtids) },
    replication: { position },
    // Without a binary log, a server's own writes get no GTIDs.
    lastWrites: state.get('log_bin') === 'ON' ? writes : undefined,
    aliases: serverId === undefined ? undefined : [serverId],
  }
}

/**
 * Returns the last transaction of each writer on a MariaDB server. Its binary log has the writes of
 * other servers only with `log_slave_updates`, so its position as a replica counts too.
 */
function readMariaDbWrites(state: ServerState): LogPosition | undefined {
  const lists = ['gtid_binlog_state', 'gtid_slave_pos'].map((name) => state.get(name) ?? '')
  if (lists.some(({ length }) => length >= SHOWN_LENGTH_MAX)) return undefined
  return parseGtidWriters(lists.filter(Boolean).join().replaceAll(/\s/g, ''))
}

/** Returns a MariaDB server's replication channels, or undefined without the grant. */
async function readMariaDbChannels(session: MysqlSession): Promise<readonly Channel[] | undefined> {
  const rows = await session.queryIfAllowed(MARIADB_CHANNELS)
  return rows?.map((row) => ({
    isConnected: row['slave_io_running'] === 'Yes',
    isApplying: row['slave_sql_running'] === 'Yes',
    source: readSourceAddress(row['master_host'], row['master_port']),
    sourceId: readLineage(row['master_server_id']),
  }))
}

/** Returns a MySQL server's replication channels, or undefined without the grant. */
async function readMysqlChannels(session: MysqlSession): Promise<readonly Channel[] | undefined> {
  const rows = await session.queryIfAllowed(MYSQL_CHANNELS)
  if (rows === undefined) return undefined
  // A group runs a channel to an outside source only on its primary, although every member has that
  // channel configured. A server outside its group keeps the group's channels, which are stopped.
  const isMember = rows.some((row) => row['channel_name'] === GROUP_CHANNEL && isOn(row))
  const used = isMember ? rows.filter(isOn) : rows.filter((row) => !belongsToGroup(row))
  const appliers = used.some(isOn) ? await session.queryIfAllowed(MYSQL_APPLIERS) : undefined
  return used.map((row) => ({
    isConnected: isOn(row),
    isApplying: appliers?.some(
      (each) => each['channel_name'] === row['channel_name'] && isOn(each),
    ),
    source: readLineage(row['source_uuid']),
  }))
}

function isOn(row: Row): boolean {
  return row['service_state'] === 'ON'
}

function belongsToGroup({ channel_name: name }: Row): boolean {
  return name === GROUP_CHANNEL || name === RECOVERY_CHANNEL
}

/** MariaDB 12 has several values besides OFF: ON, NO_LOCK and NO_LOCK_NO_ADMIN. */
function isAnyOn(state: ServerState, names: readonly string[]): boolean {
  return names.some((name) => (state.get(name) ?? 'OFF') !== 'OFF')
}

function show(kind: 'variables' | 'status', names: readonly string[]): string {
  return `show global ${kind} where variable_name in ('${names.join("', '")}')`
}

function toEntries(rows: readonly Row[]): readonly (readonly [string, string])[] {
  return rows.map(({ variable_name: name = '', value = '' }) => [name.toLowerCase(), value])
}
