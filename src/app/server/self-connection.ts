import { connect, isIPv4, type TcpNetConnectOpts } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { systemErrorCode } from '../../kernel/errors.ts'
import { SELF_TEST_SOURCE } from '../../kernel/self-test-source.ts'
import type { BoundAddresses } from './banner.ts'

const ATTEMPT_MS = 1_000
/** The last attempt has the default source, because a firewall may allow only that address. */
const SOURCES = [{ localAddress: SELF_TEST_SOURCE }, { localAddress: SELF_TEST_SOURCE }, {}]
/** The errors of a closed port or a firewall. Other errors say nothing about the listener. */
const REJECTIONS: ReadonlySet<string | undefined> = new Set(['ECONNREFUSED', 'EHOSTUNREACH'])

/**
 * Connects to this server's listeners, which are given by protocol, and describes the first that
 * is unreachable. Skips IPv6, which has no spare loopback address to mark the connection.
 */
export async function findUnreachableListener(
  listeners: Readonly<Record<string, BoundAddresses | undefined>>,
  attemptMs: number = ATTEMPT_MS,
): Promise<string | undefined> {
  for (const [protocol, bound] of Object.entries(listeners)) {
    if (bound === undefined) continue
    for (const address of bound.addresses.filter((each) => isIPv4(each))) {
      const host = address === '0.0.0.0' ? '127.0.0.1' : address
      if (await isUnreachable(host, bound.port, attemptMs))
        return `${protocol}: ${host}:${bound.port} accepts no connection; check the firewall`
    }
  }
  return undefined
}

async function isUnreachable(host: string, port: number, attemptMs: number): Promise<boolean> {
  for (const [i, source] of SOURCES.entries()) {
    // The pause lets a restarted thread listen again.
    if (i > 0) await sleep(attemptMs, undefined, { ref: false })
    if (!(await isAttemptBlocked({ host, port, timeout: attemptMs, ...source }))) return false
  }
  return true
}

function isAttemptBlocked(options: TcpNetConnectOpts): Promise<boolean> {
  const { promise, resolve } = Promise.withResolvers<boolean>()
  const socket = connect(options, () => resolve(false)).unref()
  socket.on('error', (error) => resolve(REJECTIONS.has(systemErrorCode(error))))
  // After a stall, timers run before the event of a connection that was made in time.
  socket.on('timeout', () => setImmediate(resolve, true))
  return promise.finally(() => socket.destroy())
}
