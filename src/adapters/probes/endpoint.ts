import { connect, isIP, type Socket } from 'node:net'
import type { ProbeResult } from '../../core/health/check.ts'
import type { KeptConnection } from '../../engine/ports.ts'
import { fixedLookup } from '../resolver/host-resolver.ts'

/** Minimum time that one of several addresses has to accept a connection. */
const ATTEMPT_MIN_MS = 250

export type ResultCallback = (result: ProbeResult, kept?: KeptConnection) => void

/** The destination of one health check. */
export interface Endpoint {
  /** The instance's IP address or host name. */
  readonly host: string
  /** The addresses of `host` that the egress policy allows. Never empty. */
  readonly addresses: readonly string[]
  readonly port: number
  /** The time that remains for the check. */
  readonly timeoutMs: number
  /** True if the database has not answered the optional queries of an earlier check yet. */
  readonly skipsOptionalQueries?: boolean
  /** True if an HTTP check should ask the server to leave the connection open. */
  readonly keepsAlive?: boolean
}

/** Connects to the first of the endpoint's addresses that accepts the connection. */
export function connectTo({ host, addresses, port, timeoutMs }: Endpoint): Socket {
  if (isIP(host) !== 0) return connect({ host, port, noDelay: true })
  const attemptMs = Math.max(ATTEMPT_MIN_MS, Math.floor(timeoutMs / addresses.length))
  return connect({
    host,
    port,
    noDelay: true,
    lookup: fixedLookup(addresses),
    autoSelectFamily: true,
    autoSelectFamilyAttemptTimeout: attemptMs,
  })
}
