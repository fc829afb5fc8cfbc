import { createSocket } from 'node:dgram'
import { formatAddress } from '../../kernel/address.ts'
import { systemErrorCode } from '../../kernel/errors.ts'

const HEADER_BYTES = 12
/** The ID and flags of the query. It has no question, so it counts toward no name. */
const SELF_QUERY = 0xca19_0000
const ATTEMPTS = 3
const ATTEMPT_MS = 1_000

export interface SelfTestResult {
  readonly failure?: string | undefined
  /** Set if the process has no free descriptor, so that it cannot accept a client either. */
  readonly socketError?: string | undefined
}

/** Returns `SelfTestResult.socketError` for the results of `querySelf`. */
export function findSocketError(
  tests: readonly PromiseSettledResult<unknown>[],
): string | undefined {
  const codes = tests.map((test) =>
    test.status === 'rejected' ? systemErrorCode(test.reason) : '',
  )
  const code = codes.find((each) => each === 'EMFILE' || each === 'ENFILE')
  return code && `opening a socket: too many open files (${code})`
}

/** Returns true for the server's own query, which stays out of the metrics and the query log. */
export function isSelfQuery(packet: DataView, base: number, length: number): boolean {
  return length === HEADER_BYTES && packet.getUint32(base) === SELF_QUERY
}

/**
 * Sends a query to one of this server's own listeners. Returns the failure, or undefined if a
 * response arrives. Rejects if the query cannot be sent, which says nothing about the listener.
 */
export async function querySelf(address: string, port: number): Promise<string | undefined> {
  const host = { '0.0.0.0': '127.0.0.1', '::': '::1' }[address] ?? address
  const failure = `no response at ${formatAddress(host, port)}`
  const { promise, resolve, reject } = Promise.withResolvers<string | undefined>()
  const packet = Buffer.alloc(HEADER_BYTES)
  packet.writeUInt32BE(SELF_QUERY)
  const socket = createSocket(host.includes(':') ? 'udp6' : 'udp4', () => resolve(undefined))
  const onError = (error: Error | null): void => {
    if (systemErrorCode(error) === 'ECONNREFUSED') resolve(failure)
    else if (error !== null) reject(error)
  }
  let timer: NodeJS.Timeout | undefined
  const attempt = (left: number): void => {
    if (left === 0) return resolve(failure)
    timer = setTimeout(attempt, ATTEMPT_MS, left - 1)
    socket.send(packet, onError)
  }
  try {
    socket.on('error', onError).on('connect', () => attempt(ATTEMPTS))
    socket.connect(port, host)
    return await promise
  } finally {
    clearTimeout(timer)
    socket.close()
  }
}
