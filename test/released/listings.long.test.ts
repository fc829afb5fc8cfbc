import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { replayListings } from './listings.ts'

/** Returns the lines of each command, followed by those of its output. */
function splitCommands(transcript: string) {
  return transcript.split(/^(?=\$ )/m).map((block) => block.split('\n'))
}

/** A row may grow only if the header has grown. */
function cutNewColumns(lines: readonly string[], released: readonly string[]) {
  const hasGrown = (i: number) => lines[i]?.startsWith(`${released[i]}  `)
  return lines.map((line, i) => (hasGrown(1) && hasGrown(i) ? released[i] : line))
}

test.each(globSync('*/listings.txt', { cwd: import.meta.dirname }))(
  'piped commands print the lines of %s, with new columns only at the end',
  async (path) => {
    const transcript = readFileSync(join(import.meta.dirname, path), 'utf8')
    const released = splitCommands(transcript)
    const current = splitCommands(await replayListings(transcript))
    expect(current.map((lines, i) => cutNewColumns(lines, released[i] ?? []))).toEqual(released)
  },
)
