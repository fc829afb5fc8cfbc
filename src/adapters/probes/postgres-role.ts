import { DatabaseError, type Client } from 'pg'
import { PASSED, type ProbeResult } from '../../core/health/check.ts'
import { readLineage } from '../../core/health/evidence.ts'
import type { Checker } from '../../core/registry/checkers/checker.ts'
import type { ProbeConnection } from './connection.ts'
import type { DeniedQueries } from './denied-queries.ts'
import { parseLsn, replayPosition, singleStream } from './log-positions.ts'
import { readSourceAddress } from './source-address.ts'

const RECOVERY = 'select pg_is_in_recovery()'
const RECOVERY_AND_DEFAULT = `${RECOVERY}, current_setting('default_transaction_read_only')`
const SETTING_SOURCE = "select source from pg_settings where name = 'default_transaction_read_only'"
/** The checkpoint keeps the former timeline long after a promotion, but the WAL file does not. */
const WRITE_POSITION =
  'select pg_current_wal_lsn(), pg_walfile_name(pg_current_wal_lsn()), ' +
  'exists (select 1 from pg_stat_replication)'
/** Without a grant, the view hides the receiver's state, but still has a row while it runs. */
const REPLAY_POSITION =
  'select pg_last_wal_replay_lsn(), pg_last_wal_receive_lsn(), ' +
  'exists (select 1 from pg_stat_wal_receiver ' +
  "where coalesce(status, 'streaming') = 'streaming'), " +
  'case when pg_is_in_recovery() then pg_is_wal_replay_paused() end'
/** The values are null without a grant. */
const SOURCE =
  'select sender_host, sender_port, latest_end_lsn, received_tli from pg_stat_wal_receiver'
/**
 * A replica's checkpoint keeps a former timeline until the next restart point. Its recovery point
 * moves on sooner, and is 0 on a primary.
 */
const IDENTITY =
  'select system_identifier, greatest(timeline_id, min_recovery_end_timeline) ' +
  'from pg_control_system(), pg_control_checkpoint(), pg_control_recovery()'
/** The sources of a setting that apply to all accounts. A monitor account is often read-only. */
const SERVER_SOURCES: ReadonlySet<unknown> = new Set([
  'configuration file',
  'command line',
  'global',
])
/** SQLSTATEs for a missing privilege, function or feature. */
const DENIED = /^(?:42...|0A000|55000)$/

export interface PostgresSession {
  readonly client: Client
  readonly connection: ProbeConnection
  readonly checker: Checker<'POSTGRES'>
  readonly denied: DeniedQueries
}

/**
 * Asks the database for its role and returns the result of the check. The parameter
 * `in_hot_standby` of the login would not do, because a pooler repeats it from an earlier login.
 */
export async function checkRole(
  session: PostgresSession,
  needsRole: boolean,
): Promise<ProbeResult> {
  const { client, connection, checker } = session
  const [isReplica, readOnly] = await queryRow(client, needsRole ? RECOVERY_AND_DEFAULT : RECOVERY)
  if (typeof isReplica !== 'boolean') return { outcome: 'failed', error: 'protocol' }
  if (!isReplica && readOnly === 'on') {
    const [source] = await queryIfAllowed(session, SETTING_SOURCE)
    // A primary that was fenced in this way has stale data, so it is no replica either.
    if (SERVER_SOURCES.has(source) || (source === 'database' && checker.database !== '')) {
      return { outcome: 'failed', error: 'read_only' }
    }
  }
  connection.record({ role: isReplica ? 'replica' : 'primary' })
  if (!needsRole) return PASSED
  connection.recordAddresses()
  // A check that ends early must not look like one that may not see replication.
  if (isReplica) connection.record({ isReplicating: false, isApplying: false })
  // Only `max_lag` depends on a further query, which reads the replica's position.
  if (!isReplica || checker.maxLagMs === undefined) {
    connection.settle(PASSED)
    if (connection.skipsOptionalQueries) return PASSED
  }
  await (isReplica ? readReplica(session) : readPrimary(session))
  return PASSED
}

async function readPrimary(session: PostgresSession): Promise<void> {
  const [position, file, hasReplicas] = await queryIfAllowed(session, WRITE_POSITION)
  session.connection.record({ replication: { position: singleStream(parseLsn(position)) } })
  const [systemId] = await queryIfAllowed(session, IDENTITY)
  const timeline = Number.parseInt(String(file).slice(0, 8), 16)
  session.connection.record({
    evidence: { timeline, systemId, position },
    lineage: readLineage(systemId),
    hasReplicas: hasReplicas === true,
  })
}

async function readReplica(session: PostgresSession): Promise<void> {
  const { connection } = session
  const [replayed, received, isConnected, isPaused] = await queryIfAllowed(session, REPLAY_POSITION)
  if (typeof isConnected === 'boolean') {
    const position = replayPosition(parseLsn(replayed), parseLsn(received))
    connection.record({ replication: { position, isConnected } })
  }
  connection.settle(PASSED)
  if (connection.skipsOptionalQueries) return
  const [systemId, timeline] = await queryIfAllowed(session, IDENTITY)
  connection.record({
    evidence: { timeline, systemId, position: replayed },
    lineage: readLineage(systemId),
  })
  const receiver = isConnected === true ? await queryIfAllowed(session, SOURCE) : []
  const [host, port, sent, receivedTimeline] = receiver
  if (typeof receivedTimeline === 'number')
    connection.record({ evidence: { timeline: receivedTimeline } })
  const isReplicating = typeof isConnected === 'boolean' ? isConnected : undefined
  // A diverged server also streams for a moment at each attempt, but is beyond its source's log.
  // A server that does not stream may restore from an archive, which its positions show.
  const isStreaming = parseLsn(sent) >= parseLsn(replayed)
  // Replaying what a lost source has sent is no such progress.
  const hasBacklog = isConnected === false && parseLsn(received) > parseLsn(replayed)
  const isApplying = isPaused === true || hasBacklog ? false : isStreaming || undefined
  connection.record({ isReplicating, isApplying, source: readSourceAddress(host, port) })
}

async function queryRow(client: Client, text: string): Promise<readonly unknown[]> {
  const { rows } = await client.query<unknown[]>({ text, rowMode: 'array' })
  return rows[0] ?? []
}

/** Returns an empty row if the account may not run the query, or the server does not support it. */
async function queryIfAllowed(
  { client, denied }: PostgresSession,
  text: string,
): Promise<readonly unknown[]> {
  if (denied.has(text)) return []
  try {
    return await queryRow(client, text)
  } catch (error) {
    if (!(error instanceof DatabaseError) || !DENIED.test(error.code ?? '')) throw error
    denied.add(text)
    return []
  }
}
