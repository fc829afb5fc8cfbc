import { PASSED, type ProbeResult } from '../../core/health/check.ts'
import type { RedisChecker } from '../../core/registry/checkers/checker.ts'
import type { ProbeAttempt } from '../../engine/ports.ts'
import { ProbeConnection } from './connection.ts'
import type { Endpoint, ResultCallback } from './endpoint.ts'

/** Maximum bytes read during a check. A primary's reply to ROLE has about 50 bytes per replica. */
const RESPONSE_BYTES_MAX = 16_384

/** Maps the prefix of an error reply to an error code. */
const ERRORS: ReadonlyMap<string, string> = new Map([
  ['-NOAUTH', 'authentication'],
  ['-WRONGPASS', 'authentication'],
  ['-DENIED', 'authentication'],
  ['-NOPERM', 'no_permission'],
  ['-LOADING', 'loading'],
  ['-MASTERDOWN', 'replica_disconnected'],
])

/** The index of the link state among the lines of a replica's reply to ROLE. */
const LINK_STATE_LINE = 7

/**
 * Runs a Redis health check with AUTH, PING and ROLE. PING is needed because ROLE also succeeds
 * while the server loads its data. ROLE may be forbidden or disabled unless `needsRole` is set.
 */
export function probeRedis(
  endpoint: Endpoint,
  checker: RedisChecker,
  needsRole: boolean,
  onResult: ResultCallback,
): ProbeAttempt {
  const { user, password } = checker
  const login = user === '' ? ['AUTH', password] : ['AUTH', user, password]
  const hasLogin = user !== '' || password !== ''
  const commands = [...(hasLogin ? [login] : []), ['PING'], ['ROLE']]
  const connection = new ProbeConnection(endpoint, onResult)
  return connection.open(checker.tls === true ? checker : undefined, () => {
    const lines: string[] = []
    let partial = ''
    connection.read(RESPONSE_BYTES_MAX, (chunk) => {
      const received = (partial + chunk.toString('latin1')).split('\r\n')
      partial = received.pop() ?? ''
      lines.push(...received)
      const result = evaluateReplies(lines, hasLogin, needsRole)
      if (result !== undefined) connection.end(result)
    })
    connection.socket.write(commands.map(encodeCommand).join(''))
  })
}

/** Encodes a command as an array of bulk strings, so that no argument can start another one. */
function encodeCommand(args: readonly string[]): string {
  const strings = args.map((arg) => `$${Buffer.byteLength(arg)}\r\n${arg}\r\n`)
  return `*${args.length}\r\n${strings.join('')}`
}

/** Returns the result of the check, or undefined if more lines are needed. */
function evaluateReplies(
  lines: readonly string[],
  hasLogin: boolean,
  needsRole: boolean,
): ProbeResult | undefined {
  const [login, ping, ...roleLines] = hasLogin ? lines : ['+OK', ...lines]
  if (login === undefined) return undefined
  if (login !== '+OK') return failure(login.startsWith('-') ? 'authentication' : 'protocol')
  if (ping === undefined) return undefined
  if (ping !== '+PONG' && !ping.startsWith('-')) return failure('protocol')
  const pingFailure = ping === '+PONG' ? undefined : errorReplyResult(ping)
  // A server that rejects a connection closes it after one error reply.
  if (/^-(?:DENIED|ERR)/.test(ping)) return pingFailure
  const result = evaluateRole(roleLines, needsRole)
  return result && { ...result, ...pingFailure }
}

function evaluateRole(lines: readonly string[], needsRole: boolean): ProbeResult | undefined {
  const [head, , role] = lines
  if (head === undefined) return undefined
  if (head.startsWith('-')) return needsRole ? errorReplyResult(head) : PASSED
  if (!/^\*[2-9]$/.test(head)) return failure('protocol')
  if (role === undefined) return undefined
  if (role === 'master') return { ...PASSED, role: 'primary' }
  if (role === 'sentinel') return PASSED
  if (role !== 'slave') return failure('protocol')
  const link = lines[LINK_STATE_LINE]
  if (link === undefined) return undefined
  return { ...(link === 'connected' ? PASSED : failure('replica_disconnected')), role: 'replica' }
}

function errorReplyResult(line: string): ProbeResult {
  return failure(ERRORS.get(line.split(' ', 1)[0] ?? '') ?? 'redis_error')
}

function failure(error: string): ProbeResult {
  return { outcome: 'failed', error }
}
