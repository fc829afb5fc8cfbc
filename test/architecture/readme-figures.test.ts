import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'

/** The rows of the performance page that the README repeats, in the README's order. */
const SOURCES = [
  'A at saturation',
  'From a zone file, 10,000 per second',
  'Forwarded, 1,000 per second',
  'Memory with all names in zone files',
  'Memory under those registrations',
]
const FIGURE = /[\d.]+ (?:MiB|µs)/

const rowsOf = (path: string) =>
  readFileSync(new URL(`../../${path}`, import.meta.url), 'utf8')
    .split('\n')
    .filter((line) => line.startsWith('| '))
    .map((line) => line.slice(2, -2).split(' | '))

const figureOf = (cell = '') => FIGURE.exec(cell)?.[0] ?? ''

/** Returns Cairn's figure in a row of the performance page, and the peer with the lowest one. */
function readMeasured(name: string): readonly string[] {
  const rows = rowsOf('docs/performance.md')
  const index = rows.findIndex(([row]) => row === name)
  const [, , ...peers] = rows.slice(0, index).findLast(([row]) => row === 'Measurement') ?? []
  const [, own, ...cells] = rows[index] ?? []
  const [best] = peers
    .map((peer, column) => ({ peer, figure: figureOf(cells[column]) }))
    .filter(({ figure }) => figure !== '')
    .toSorted((a, b) => Number.parseFloat(a.figure) - Number.parseFloat(b.figure))
  return [figureOf(own), best?.peer ?? '', best?.figure ?? '']
}

test.each(['README.md', 'README.zh-CN.md'])('%s has the figures of the best peers', (path) => {
  const shown = rowsOf(path)
    .filter(([, own = '']) => FIGURE.test(own))
    .map(([, own, best = '']) => [own, best.split(/[,，]/)[0], figureOf(best)])
  expect(shown).toEqual(SOURCES.map(readMeasured))
})
