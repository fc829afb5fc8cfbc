import { addressOf } from '../../core/roles/primary-record.ts'

const HOST = /^[\w.:-]{1,253}$/

/**
 * Returns the address that a replica gives for its source, or a Redis primary for its replica.
 * Returns undefined if it is not valid.
 */
export function readSourceAddress(host: unknown, port: unknown): string | undefined {
  const isValid = typeof host === 'string' && HOST.test(host) && Number(port) > 0
  return isValid ? addressOf({ ip: host, port: Number(port) }) : undefined
}
