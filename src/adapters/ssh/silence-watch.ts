import type { Duplex } from 'node:stream'

/** Interval of SSH keepalives, which make an idle server send something. */
export const KEEPALIVE_MS = 5_000
/** `ssh` gives up after the same time: three unanswered keepalives, and one more interval. */
const SILENCE_MAX_MS = 4 * KEEPALIVE_MS

/**
 * Calls `onSilence` once the server has sent nothing at all for 20 s.
 *
 * This replaces ssh2's count of unanswered keepalives. During an upload over a slow link, a
 * keepalive waits behind 2 MB of data, although the server confirms that data all the time.
 */
export function watchSilence(connection: Duplex, onSilence: () => void): void {
  const timer = setTimeout(onSilence, SILENCE_MAX_MS).unref()
  connection.on('data', () => timer.refresh())
  connection.once('close', () => clearTimeout(timer))
}
