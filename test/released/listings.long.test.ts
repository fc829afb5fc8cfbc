import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { replayListings } from './listings.ts'

test.each(globSync('*/listings.txt', { cwd: import.meta.dirname }))(
  'piped commands print the lines of %s, with new columns only at the end',
  async (path) => {
    const transcript = readFileSync(join(import.meta.dirname, path), 'utf8')
    const released = transcript.split('\n')
    const current = (await replayListings(transcript)).split('\n')
    const cut = current.map((line, i) => (line.startsWith(`${released[i]}  `) ? released[i] : line))
    expect(cut).toEqual(released)
  },
)
