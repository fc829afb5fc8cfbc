import { PASSED, type ProbeResult } from '../../core/health/check.ts'
import { readLineage } from '../../core/health/evidence.ts'
import type { Checker } from '../../core/registry/checkers/checker.ts'
import { asObject, parseJson, type JsonObject } from '../../kernel/json.ts'
import { ProbeConnection, type DatabaseAttempt, type Findings } from './connection.ts'
import type { Endpoint, ResultCallback } from './endpoint.ts'
import { exchangeHttp, hostHeader } from './http-exchange.ts'
import { formatLsn, replayPosition } from './log-positions.ts'

/** Patroni 4 calls the role `primary`, and earlier versions `master`. */
const PRIMARY_ROLES: ReadonlySet<unknown> = new Set(['primary', 'master'])
/** The leader of a standby cluster is a replica of another cluster. */
const REPLICA_ROLES: ReadonlySet<unknown> = new Set(['replica', 'standby_leader'])

/**
 * Runs a Patroni health check. `GET /primary` has the status 200 on the holder of the leader lock
 * and 503 elsewhere, and both responses describe the node.
 */
export function probePatroni(
  endpoint: Endpoint,
  checker: Checker<'PATRONI'>,
  onResult: ResultCallback,
): DatabaseAttempt {
  const connection = new ProbeConnection(endpoint, onResult)
  const isTls = checker.tls === true
  const host = hostHeader(checker.serverName ?? endpoint.host, endpoint.port, isTls)
  // A response to HTTP/1.0 is never chunked, even if it comes through a proxy.
  const request = { version: '1.0', path: '/primary', host, headers: [] } as const
  return connection.open(isTls ? checker : undefined, () => {
    exchangeHttp(connection, request, ({ status, body }) => {
      if (status !== 200 && status !== 503) return connection.fail(`status_${status}`)
      const node = body.trimEnd().endsWith('}') ? parseJson(body) : undefined
      if (node !== undefined) connection.end(evaluateNode(connection, asObject(node), status))
    })
    connection.socket.once('end', () => connection.fail('protocol'))
  })
}

function evaluateNode(connection: ProbeConnection, node: JsonObject, status: number): ProbeResult {
  if (node['patroni'] === undefined) return failure('protocol')
  // A paused Patroni that cannot reach its store reports any running primary as the leader.
  if (node['pause'] !== true || node['cluster_unlocked'] !== true) {
    connection.record({ isManaged: true })
  }
  if (node['state'] !== 'running') return failure('not_running')
  connection.record(readProgress(node))
  // A new leader holds the lock before its promotion has finished, so the status is not enough.
  if (REPLICA_ROLES.has(node['role'])) {
    // Patroni takes any value that is not empty for true, even the string "false".
    const isExcluded = Boolean(asObject(node['tags'])['noloadbalance'])
    return { ...(isExcluded ? failure('no_load_balance') : PASSED), role: 'replica' }
  }
  if (!PRIMARY_ROLES.has(node['role'])) return failure('not_running')
  return status === 200 ? { ...PASSED, role: 'primary' } : failure('no_leader_lock')
}

function readProgress(node: JsonObject): Findings {
  const {
    location,
    replayed_location: replayed,
    received_location: received,
    paused,
  } = asObject(node['xlog'])
  const { timeline, database_system_identifier: systemId, replication_state: state } = node
  const lsn = Number(location ?? replayed ?? Number.NaN)
  // Older versions report no state, so its absence does not show that a replica is disconnected.
  const isConnected = state === undefined ? undefined : state === 'streaming'
  return {
    evidence: { timeline, systemId, position: formatLsn(lsn) },
    lineage: readLineage(systemId),
    // A replica that does not stream may restore from an archive, which its positions show.
    isApplying: paused === true ? false : isConnected === true || undefined,
    replication: { position: replayPosition(lsn, Number(received)), isConnected },
  }
}

function failure(error: string): ProbeResult {
  return { outcome: 'failed', error }
}
