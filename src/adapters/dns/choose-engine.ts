import { CairnError } from '../../kernel/errors.ts'
import type { Telemetry } from '../../engine/ports.ts'
import { selfTestBatchEngine } from './udp-batch/self-test.ts'
import type { UdpEngineName } from './worker-data.ts'

/**
 * Selects the UDP implementation: `batch` (many datagrams per system call) or `dgram` (Node's
 * sockets). `auto` uses `batch` if it works on this host, and otherwise logs why and uses `dgram`.
 * Throws if `batch` is requested but does not work.
 */
export function chooseEngine(
  requested: UdpEngineName | 'auto',
  telemetry: Pick<Telemetry, 'event'>,
): UdpEngineName {
  const reason = requested === 'dgram' ? 'configured' : selfTestBatchEngine()
  if (reason !== undefined && requested === 'batch') {
    throw new CairnError(
      'invalid_argument',
      `dns.engine = "batch" does not work on this host: ${reason}`,
    )
  }
  const engine = reason === undefined ? 'batch' : 'dgram'
  if (engine === 'dgram' && requested === 'auto') {
    telemetry.event('warn', 'dns_engine_dgram', { why: reason ?? '' })
  }
  return engine
}
