import { expect, test } from 'vitest'
import { listBroken } from './breaks.ts'
import { findBreaks, findStaleChanges } from './compare-listings.ts'
import { replayListings } from './listings.ts'
import { readInterface } from './releases.ts'

test('commands keep the exit codes and the piped output of the last release', async () => {
  const released = readInterface('listings.txt')
  const current = await replayListings(released)
  const changes = listBroken('transcript')
  const breaks = findBreaks(released, current, changes)
  // The summary of `.ci/run` repeats only the first line of an error.
  expect(breaks, JSON.stringify(breaks, ['command', 'current'])).toEqual([])
  expect(findStaleChanges(released, current, changes)).toEqual([])
})
