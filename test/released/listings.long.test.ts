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
}

test.each(globSync('*/listings.txt', { cwd: import.meta.dirname }))(
  'commands keep the exit codes and the piped output of %s',
  async (path) => {
    const released = readFileSync(join(import.meta.dirname, path), 'utf8')
    const current = await replayListings(released)
    const breaks = findBreaks(released, current, CORRECTIONS[dirname(path)])
    // The summary of `.ci/run` repeats only the first line of an error.
    expect(breaks, JSON.stringify(breaks, ['command', 'current'])).toEqual([])
  },
)
