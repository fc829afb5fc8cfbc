import { globSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { expect, test } from 'vitest'
import { findBreaks } from './compare-listings.ts'
import { CORRECTIONS } from './corrections.ts'
import { replayListings } from './listings.ts'

const PATHS = globSync('*/listings.txt', { cwd: import.meta.dirname })
const read = (path: string): string => readFileSync(join(import.meta.dirname, path), 'utf8')
const commandsOf = (path: string): string =>
  read(path)
    .match(/^[$+] .*\n/gm)
    ?.join('') ?? ''
const replays = new Map<string, Promise<string>>()

/** Most releases only append commands, so the longest such transcript is replayed for them all. */
function replay(path: string): Promise<string> {
  const own = commandsOf(path)
  const longest = PATHS.map(commandsOf).reduce(
    (best, other) => (other.startsWith(best) ? other : best),
    own,
  )
  return replays.getOrInsertComputed(longest, () => replayListings(longest))
}

test.each(PATHS)('commands keep the exit codes and the piped output of %s', async (path) => {
  const breaks = findBreaks(read(path), await replay(path), CORRECTIONS[dirname(path)])
  // The summary of `.ci/run` repeats only the first line of an error.
  expect(breaks, JSON.stringify(breaks, ['command', 'current'])).toEqual([])
})
