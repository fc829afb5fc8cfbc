import type { Log } from '../../adapters/telemetry/log.ts'
import type { EngineClock } from '../../engine/ports.ts'

const INTERVAL_MS = 10_000
const SETTINGS = { grpc: 'grpc.unread_max', http: 'http.responses_max' } as const

/** Returns a rate-limited function that logs clients that were disconnected for not reading. */
export function createSlowReaderLogger(
  protocol: keyof typeof SETTINGS,
  log: Pick<Log, 'event'>,
  clock: Pick<EngineClock, 'now'>,
): (client: string, limit: 'memory' | 'timeout') => void {
  let loggedAt = -Infinity
  return (client, limit) => {
    if (clock.now() - loggedAt < INTERVAL_MS) return
    loggedAt = clock.now()
    const message =
      limit === 'memory'
        ? `unread responses exceed ${SETTINGS[protocol]}, and this client had the most`
        : 'the client did not read its responses in time'
    log.event('warn', 'slow_reader_disconnected', { protocol, client, message })
  }
}
