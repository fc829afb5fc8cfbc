import { RESOLVED_STUBS } from '../../adapters/dns/local-addresses.ts'
import {
  CairnError,
  isResourceShortage,
  systemErrorCode,
  type ErrorCode,
  errorMessage,
} from '../../kernel/errors.ts'
import { PortError } from '../../kernel/port-error.ts'
import { findPortOwner } from './port-owner.ts'
import type { Settings } from '../settings/settings.ts'
import { formatAddress } from '../../kernel/address.ts'
import { sanitizeForTerminal } from './format-output.ts'
import { omitDefaultGroup } from './terminal.ts'

/**
 * Process exit codes. Those from 70 up come from sysexits.h: EX_SOFTWARE, EX_TEMPFAIL, EX_NOPERM
 * and EX_CONFIG.
 */
export const EXIT = {
  FAILED: 1,
  WRONG_USAGE: 2,
  /** The server has refused a change, and nothing was changed. */
  RISK: 3,
  NOT_FOUND: 4,
  INTERNAL: 70,
  TRY_AGAIN: 75,
  NOT_PERMITTED: 77,
  /** systemd does not restart a server that exits with this code. */
  BAD_SETTINGS: 78,
} as const

const EXIT_BY_ERROR_CODE: Partial<Record<ErrorCode, number>> = {
  unavailable: EXIT.TRY_AGAIN,
  overloaded: EXIT.TRY_AGAIN,
  permission_denied: EXIT.NOT_PERMITTED,
  // For example, an invalid certificate or an engine that this host does not support.
  invalid_argument: EXIT.BAD_SETTINGS,
}

/** The system errors that end without a change to the settings, as when a mount arrives. */
const TEMPORARY_ERRNOS: ReadonlySet<string> = new Set([
  'ENOENT',
  'ENODEV',
  'EIO',
  'ESTALE',
  'ENOTCONN',
  'EHOSTDOWN',
  'ETIMEDOUT',
  'ENOSPC',
  'EDQUOT',
])

export interface Failure {
  readonly text: string
  readonly exitCode: number
}

/** Returns the error message and exit code for a failed server start. */
export function describeStartFailure(error: unknown, settings: Settings): Failure {
  if (error instanceof PortError) return describePortError(error)
  if (error instanceof CairnError) {
    const exitCode = EXIT_BY_ERROR_CODE[error.code] ?? EXIT.INTERNAL
    const isTemporary = exitCode !== EXIT.INTERNAL && isTemporaryError(error.cause)
    return { text: `cairn: ${error.message}\n`, exitCode: isTemporary ? EXIT.TRY_AGAIN : exitCode }
  }
  const message = error instanceof Error ? (error.stack ?? error.message) : String(error)
  const name = settings.server.name
  return { text: `cairn: ${name} could not start: ${message}\n`, exitCode: EXIT.INTERNAL }
}

function isTemporaryError(error: unknown): boolean {
  return TEMPORARY_ERRNOS.has(systemErrorCode(error)) || isResourceShortage(error)
}

/** Exit codes for the system errors that a file argument can cause. */
const EXIT_BY_ERRNO: Readonly<Record<string, number>> = {
  ENOENT: EXIT.NOT_FOUND,
  EACCES: EXIT.NOT_PERMITTED,
  EPERM: EXIT.NOT_PERMITTED,
}

/**
 * Thrown when the settings that a command needs are invalid. The message has one line per error.
 */
export class InvalidSettingsError extends Error {}

/** Thrown when the server refuses a change because of its risks. */
export class RiskError extends Error {}

/** Returns the error message and exit code for a failed command other than the server. */
export function describeCommandFailure(error: unknown): Failure {
  if (error instanceof InvalidSettingsError)
    return { text: error.message, exitCode: EXIT.BAD_SETTINGS }
  if (error instanceof RiskError) return { text: `cairn: ${error.message}\n`, exitCode: EXIT.RISK }
  const advice = needsRoot(error) ? '; run the command as root' : ''
  const printable = errorMessage(error)
    .replaceAll('\r\n', '\n')
    .replaceAll(/[^\n\t]+/g, sanitizeForTerminal)
  const message = `${omitDefaultGroup(printable)}${advice}`
  const exitCode =
    error instanceof CairnError
      ? { ...EXIT_BY_ERROR_CODE, invalid_argument: EXIT.FAILED, not_found: EXIT.NOT_FOUND }[
          error.code
        ]
      : EXIT_BY_ERRNO[systemErrorCode(error)]
  return { text: `cairn: ${message}\n`, exitCode: exitCode ?? EXIT.FAILED }
}

/** Returns true if the operating system denied access and the process is not running as root. */
function needsRoot(error: unknown): boolean {
  return process.getuid?.() !== 0 && ['EACCES', 'EPERM'].includes(systemErrorCode(error))
}

function describePortError({ address, port, setting, code, protocol }: PortError): Failure {
  const endpoint = formatAddress(address, port)
  const advice = `choose another port with --${setting} (${setting})`
  switch (code) {
    case 'EADDRINUSE': {
      if (port === 53 && RESOLVED_STUBS.has(address)) {
        const text =
          `cairn: ${endpoint} belongs to systemd-resolved; remove ${address} from server.listen. ` +
          'Cairn can use port 53 on all other addresses, also with 0.0.0.0\n'
        return { text, exitCode: EXIT.TRY_AGAIN }
      }
      const owner = findPortOwner(port, protocol) ?? 'another process'
      // Most resolvers cannot be configured with another port.
      const remedy =
        port === 53 ? `list only free addresses in server.listen, or ${advice}` : advice
      const transport = protocol.toUpperCase()
      const text = `cairn: ${endpoint} (${transport}) is already in use by ${owner}; ${remedy}\n`
      return { text, exitCode: EXIT.TRY_AGAIN }
    }
    case 'EACCES':
    case 'EPERM': {
      return {
        text:
          `cairn: ${endpoint} cannot be bound: ports below 1024 need CAP_NET_BIND_SERVICE; ` +
          `grant that capability, or ${advice}\n`,
        exitCode: EXIT.NOT_PERMITTED,
      }
    }
    case 'EADDRNOTAVAIL': {
      return {
        text: `cairn: ${address} is not an address of this host; see --listen (server.listen)\n`,
        // DHCP, a VPN or a container engine may still add the address.
        exitCode: EXIT.TRY_AGAIN,
      }
    }
    default: {
      const text = `cairn: ${endpoint} cannot be bound: ${code} (${setting})\n`
      return { text, exitCode: EXIT.INTERNAL }
    }
  }
}
