import { PASSED, type ProbeResult } from '../../core/health/check.ts'
import { readLineage } from '../../core/health/evidence.ts'
import type { Checker } from '../../core/registry/checkers/checker.ts'
import { ProbeConnection, type DatabaseAttempt, type Findings } from './connection.ts'
import { DeniedQueries } from './denied-queries.ts'
import type { Endpoint, ResultCallback } from './endpoint.ts'
import { singleStream } from './log-positions.ts'
import { encodeCommand, parseReplies, type Reply } from './redis-replies.ts'
import { readSourceAddress } from './source-address.ts'

/** Maximum bytes read during a check. ROLE and INFO have about 130 bytes per replica. */
const RESPONSE_BYTES_MAX = 16_384
/** Maximum number of a primary's replicas whose addresses are kept and sent to peers. */
const LISTED_REPLICAS_MAX = 32
const INFO = 'INFO'
const ROLE = 'ROLE'

const REJECTED_LOGIN: ProbeResult = { ...failure('authentication'), denial: 'login' }
const NO_CONNECTION: ProbeResult = { ...failure('too_many_connections'), denial: 'connections' }

/** Maps the start of an error reply to a result. */
const ERRORS: readonly (readonly [RegExp, ProbeResult])[] = [
  [/^-(?:NOAUTH|WRONGPASS|DENIED)/, REJECTED_LOGIN],
  [/^-ERR max number of clients/, NO_CONNECTION],
  [/^-NOPERM/, { ...failure('no_permission'), denial: 'login' }],
  [/^-MISCONF/, failure('cannot_save')],
  [/^-LOADING/, failure('loading')],
  [/^-MASTERDOWN/, failure('replica_disconnected')],
]

interface RedisCheck {
  readonly connection: ProbeConnection
  readonly checker: Checker<'REDIS'>
  readonly needsRole: boolean
}

/**
 * Runs a Redis health check with AUTH, PING and ROLE. PING is needed because ROLE also succeeds
 * while the server loads its data. Unless `needsRole` is set, ROLE only reveals a disconnected
 * replica, and may be forbidden or unknown. INFO only supplies evidence, and is always optional.
 */
export function probeRedis(
  endpoint: Endpoint,
  checker: Checker<'REDIS'>,
  onResult: ResultCallback,
  needsRole: boolean,
): DatabaseAttempt {
  const { user, password } = checker
  const login = user === '' ? ['AUTH', password] : ['AUTH', user, password]
  const hasLogin = user !== '' || password !== ''
  const commands = [...(hasLogin ? [login] : []), ['PING'], ...(needsRole ? [[ROLE]] : [])]
  const connection = new ProbeConnection(endpoint, onResult)
  const denied = new DeniedQueries(endpoint, user)
  const skipsInfo = denied.has(INFO) || connection.skipsOptionalQueries
  return connection.open(checker.tls === true ? checker : undefined, () => {
    let text = hasLogin ? '' : '+OK\r\n'
    let hasSentInfo = false
    let role: 'unsent' | 'awaited' | 'received' = needsRole ? 'awaited' : 'unsent'
    // twemproxy closes the connection at an unknown command, and drops the replies before it.
    const askForRole = (ping: Reply): void => {
      if (ping !== '+PONG') return connection.end(errorResult(ping))
      if (denied.has(ROLE)) return connection.end(PASSED)
      role = 'awaited'
      const onClose = (): void => {
        if (role !== 'awaited') return
        denied.add(ROLE)
        connection.finish(PASSED)
      }
      connection.socket.prependListener('end', onClose).prependListener('error', onClose)
      connection.socket.write(encodeCommand([ROLE]))
    }
    connection.read(RESPONSE_BYTES_MAX, (chunk) => {
      text += chunk.toString('latin1')
      const replies = parseReplies(text)
      const result = evaluateReplies({ connection, checker, needsRole }, replies)
      if (result !== undefined) role = 'received'
      else if (role === 'unsent' && replies[1] !== undefined) askForRole(replies[1])
      if (result === undefined) return
      const info = replies[3]
      if (info !== undefined) {
        if (isError(info)) denied.add(INFO)
        const systemId = /^master_replid:(\w+)/m.exec(String(info))?.[1]
        connection.record({ evidence: { systemId }, ...findingsOfId(result, systemId) })
        connection.end(result)
      } else if (!needsRole || result.outcome !== 'passed' || skipsInfo) {
        connection.end(result)
      } else if (!hasSentInfo) {
        hasSentInfo = true
        connection.settle(result)
        connection.socket.write(encodeCommand([INFO, 'replication']))
      }
    })
    connection.socket.write(commands.map(encodeCommand).join(''))
  })
}

/** A connected replica reports the replication ID of the primary at the end of its chain. */
function findingsOfId({ role }: ProbeResult, replicationId: string | undefined): Findings {
  const id = readLineage(replicationId)
  if (id === undefined) return {}
  return role === 'primary' ? { aliases: [id] } : { sourceId: id }
}

/** Reads the addresses from the list of replicas in a primary's reply to ROLE. */
function readReplicaAddresses(replicas: Reply | undefined): readonly string[] {
  if (typeof replicas !== 'object') return []
  return replicas.slice(0, LISTED_REPLICAS_MAX).flatMap((replica) => {
    return typeof replica === 'string' ? [] : (readSourceAddress(replica[0], replica[1]) ?? [])
  })
}

/** Returns the result of the check, or undefined if more replies are needed. */
function evaluateReplies(
  check: RedisCheck,
  [login, ping, role]: readonly Reply[],
): ProbeResult | undefined {
  if (login === undefined) return undefined
  if (login !== '+OK')
    return isError(login) ? errorResult(login, REJECTED_LOGIN) : failure('protocol')
  if (ping === undefined) return undefined
  if (ping !== '+PONG' && !isError(ping)) return failure('protocol')
  const pingFailure = ping === '+PONG' ? undefined : errorResult(ping)
  // A server that rejects a connection closes it after one error reply.
  if (/^-(?:DENIED|ERR)/.test(String(ping))) return pingFailure
  if (role === undefined) return undefined
  const result = evaluateRole(check, role)
  if (pingFailure === undefined) return result
  // An account that may read the role has not been rejected.
  return result.role === undefined
    ? pingFailure
    : { ...failure(pingFailure.error), role: result.role }
}

function evaluateRole({ connection, checker, needsRole }: RedisCheck, reply: Reply): ProbeResult {
  if (isError(reply)) return needsRole ? errorResult(reply) : PASSED
  if (typeof reply === 'string') return failure('protocol')
  const [role, offsetOrHost, replicasOrPort, link, applied] = reply
  if (role === 'sentinel') return PASSED
  if (role !== 'master' && role !== 'slave') return failure('protocol')
  const offset = Number(String(role === 'master' ? offsetOrHost : applied).slice(1))
  const isConnected = role === 'master' ? undefined : link === 'connected'
  if (needsRole) {
    const replication = { position: singleStream(offset), isConnected }
    connection.record({ evidence: { position: offset }, replication })
    connection.recordAddresses()
    if (role === 'master') {
      connection.record({ replicaAddresses: readReplicaAddresses(replicasOrPort) })
    } else {
      const source = isConnected
        ? readSourceAddress(offsetOrHost, String(replicasOrPort).slice(1))
        : undefined
      connection.record({ isReplicating: isConnected, isApplying: isConnected, source })
    }
  }
  if (role === 'master') return { ...PASSED, role: 'primary' }
  // With `max_lag`, a lost connection counts only while the service has a primary.
  const isPassed = isConnected === true || (needsRole && checker.maxLagMs !== undefined)
  return { ...(isPassed ? PASSED : failure('replica_disconnected')), role: 'replica' }
}

function isError(reply: Reply): boolean {
  return typeof reply === 'string' && reply.startsWith('-')
}

function errorResult(reply: Reply, otherwise: ProbeResult = failure('redis_error')): ProbeResult {
  return ERRORS.find(([start]) => start.test(String(reply)))?.[1] ?? otherwise
}

function failure(error: string): ProbeResult {
  return { outcome: 'failed', error }
}
