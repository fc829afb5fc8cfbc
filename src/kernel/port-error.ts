import { systemErrorCode } from './errors.ts'
import { formatAddress } from './address.ts'

/** Maximum number of attempts to find a port that is free on all listen addresses, for port 0. */
export const BIND_ATTEMPTS_MAX = 10

/** Failure to bind a port. Names the setting that configured the port. */
export class PortError extends Error {
  readonly address: string
  readonly port: number
  readonly setting: string
  /** The system error code, such as `EADDRINUSE` or `EACCES`. */
  readonly code: string
  readonly protocol: 'tcp' | 'udp'

  constructor(setting: string, address: string, port: number, cause: unknown) {
    const code = systemErrorCode(cause)
    super(`${setting}: ${formatAddress(address, port)}: ${code}`, { cause })
    this.name = 'PortError'
    this.setting = setting
    this.address = address
    this.port = port
    this.code = code
    // Node reports the failed syscall: `bind` for UDP sockets, `listen` for TCP.
    this.protocol = syscallOf(cause) === 'bind' ? 'udp' : 'tcp'
  }
}

function syscallOf(error: unknown): unknown {
  return error instanceof Error && 'syscall' in error ? error.syscall : undefined
}
