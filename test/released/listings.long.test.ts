import { globSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { expect, test } from 'vitest'
import { findBreaks, type Correction } from './compare-listings.ts'
import { replayListings } from './listings.ts'

/** The wrong results of each release that have been corrected since. */
const CORRECTIONS: Readonly<Record<string, readonly Correction[]>> = {
  '0.7.0': [
    {
      wrongResult: 'a check did not find an include that begins with `..`',
      command: `cairn config watch app.yaml --to etc/site/b.yaml --once --check 'test -f "\${NEW_FILE%/*}/../common"'`,
      before: '[exit 1]\n',
      after: '',
    },
  ],
  '0.10.0': [
    withoutAliasNote('cairn record show git.outage.example', 'target has no healthy instance'),
    withoutAliasNote('cairn record show wiki.outage.example', 'target missing'),
    withoutAliasNote('cairn record list --zone outage.example', 'target has no healthy instance'),
    withoutAliasNote('cairn record list --zone outage.example', 'target missing'),
  ],
}

function withoutAliasNote(command: string, note: string): Correction {
  const wrongResult = "during an outage, an alias's row did not end with its value as in 0.9.0"
  return { wrongResult, command, before: `  ${note}\n`, after: '\n' }
}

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
