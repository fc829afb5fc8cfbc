import { expect, test } from 'vitest'
import * as ms from '../../../src/core/cluster/timing.ts'
import { DISCONNECTED_TIMES } from '../../../src/core/health/lease.ts'

const NACOS_REQUEST_TIMEOUT_MS = 3_000
const PYTHON_REDO_MS = 30_000
const REPORT_MS = ms.REPORT_INTERVAL_MS

test.each([
  ['one lost report makes no member suspect', 2 * REPORT_MS, ms.SUSPECT_MS],
  ['a member is suspect before it is dead', ms.SUSPECT_MS, ms.DEAD_MS],
  ['a member that reports on time is not fenced', REPORT_MS, ms.REQUEST_WAIT_MAX_MS],
  ['a member notices a cut before its peers suspect it', ms.CUT_OFF_MS, ms.SUSPECT_MS],
  [
    'a request is late before its client gives up',
    ms.REQUEST_WAIT_MAX_MS,
    NACOS_REQUEST_TIMEOUT_MS,
  ],
  ['every stall that needs a reload is detected', ms.REQUEST_WAIT_MAX_MS, ms.RELOAD_STALL_MS],
  ['a member reloads if it may have counted as dead', ms.RELOAD_STALL_MS + REPORT_MS, ms.DEAD_MS],
  ['a stall discards at most one fresh report of a peer', ms.QUEUED_REPORTS_MS, REPORT_MS],
  ['a lost page is requested again before the load ends', 2 * ms.LOAD_RETRY_MS, ms.LOAD_TIMEOUT_MS],
  ['anti-entropy repairs a partial load before it counts', 2 * ms.ANTI_ENTROPY_MS, ms.WARMUP_MS],
  ['a heartbeat survives a lost report', 2 * REPORT_MS, ms.HEARTBEAT_REPEAT_MS],
  ['expiry waits for the last report of a heartbeat', ms.HEARTBEAT_REPEAT_MS, ms.REPORT_DELAY_MS],
  ['an owner has all heartbeats before it expires instances', ms.REPORT_DELAY_MS, ms.STABLE_MS],
  ['a dead owner is replaced before the others decide alone', ms.DEAD_MS, ms.NON_OWNER_DELAY_MS],
  ['a removal survives a lost report', 2 * REPORT_MS, ms.REMOVED_REPEAT_MS],
  [
    'tombstones outlast trusted records',
    ms.STALE_RECORD_MS + ms.ALIVE_INTERVAL_MS,
    ms.TOMBSTONE_TTL_MS,
  ],
  ['a tombstone outlasts delayed heartbeats', ms.DEREGISTER_GRACE_MS, ms.TOMBSTONE_TTL_MS],
  ['a departed connection waits for the slowest client', PYTHON_REDO_MS, ms.DEPARTED_MS],
  ['a wave waits for the slowest client', PYTHON_REDO_MS, ms.WAVE_QUIET_MS],
  [
    'peers accept the closed record of a departed connection',
    ms.DEPARTED_MS + ms.EXPIRY_MARGIN_MS,
    DISCONNECTED_TIMES.removeMs,
  ],
  [
    'a wave holds departed connections open',
    DISCONNECTED_TIMES.removeMs - ms.WAVE_QUIET_MS,
    ms.DEPARTED_MS,
  ],
])('%s', (_, shorterMs, longerMs) => {
  expect(shorterMs).toBeLessThan(longerMs)
})
