import { expect, test } from 'vitest'
import { seedCount } from '../../support/long.ts'
import { runSeed } from './half-alive.ts'

const REGRESSION_SEEDS = [
  // A restarted member learns of a heartbeat that was almost overdue at its verdict.
  2205,
  // After a brief stall, a member loads a dead instance that a restarted peer still keeps.
  2283,
  // A standalone server reads the end of a connection before it has noticed its own stall.
  3027,
  // A member that never finishes its load has an outdated list of owners.
  3170,
  // A restart loses a heartbeat, and the next one waits for a stalling member.
  3948,
  // Without expiry, a cut heals after the member behind it has closed a connection.
  7186,
  // A member that was cut off offers a connection that has ended to a third member.
  7285,
  // One of two servers drops its own dead client during their cut.
  10_029,
  // Two servers stall in turn, so each reads only queued reports.
  20_074,
  // Two members pause, and the first to resume still has a dead client of the second.
  30_125,
  // A host fails while two of four members pause, and its owner restarts.
  50_008,
  // A client moves from a paused member to one that pauses before its next report.
  51_032,
  // Two servers keep stalling, and one misses the other's failed check.
  51_090,
  // A member hears its peers but reaches none, and so cannot ask for the end of a connection.
  51_150,
  // A service moves to a member that is heard, but hears nobody.
  52_431,
  // Without expiry, a member says goodbye after a long pause, and restarts with a dead client.
  73_248,
  // Without expiry, a client returns to one of two servers during their cut, and dies again.
  74_327,
  // The same, after a restart of the other server, which has only the first registration.
  75_058,
  // A host fails while its owner keeps stalling, and the other server misses the store's changes.
  75_447,
]
const SEEDS = [...Array.from({ length: seedCount(100, 5) }, (_, i) => i + 1), ...REGRESSION_SEEDS]

test.each(SEEDS)('half-alive members keep the bounds on liveness with seed %i', async (seed) => {
  const { violation, counts } = await runSeed(seed)
  expect(violation).toBeUndefined()
  expect(counts.get('live')).toBeGreaterThan(0)
})
