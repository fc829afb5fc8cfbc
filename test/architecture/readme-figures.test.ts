import { readFileSync } from 'node:fs'
import { describe, expect, test } from 'vitest'

/** The rows of the performance page that the README repeats, in the README's order. */
const SOURCES = [
  'A at saturation',
  'From a zone file, 10,000 per second',
  'Forwarded, 1,000 per second',
  'TCP checks of 2,000 instances',
  'Registration, 1,000 per second',
  'Memory with all names in zone files',
  'Memory under those registrations',
]
const FIGURE = /[\d.]+(?: MiB| µs|%)/
/** For each row of the README's lost requests, the rows and the columns that its range covers. */
const LOSSES = [
  [/^Crash, HTTP/, [1], [2]],
  [/^Crash, HTTP/, [3], [4]],
  [/^Crash, TCP/, [1], [2]],
  [/^Crash, TCP/, [3], [4]],
  [/^Lost host.* adjacent/, [1], [2]],
  [/^Lost host.* scattered/, [1], [2]],
  [/^Lost host/, [3], [4]],
  [/^Hang/, [1, 3], [2, 4]],
] as const
const REACTIONS = [
  'Out after a crash, HTTP check',
  'Out after a crash, TCP check',
  'Out after a hang, HTTP check',
  'Back after a crash, HTTP check',
]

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

/** Returns the lowest and the highest number in some cells. */
function rangeOf(cells: readonly string[]): readonly number[] {
  const numbers = Array.from(cells.join(' ').matchAll(/[\d.]+/g), Number)
  return [Math.min(...numbers), Math.max(...numbers)]
}

describe.each(['README.md', 'README.zh-CN.md'])('%s', (path) => {
  const measured = rowsOf('docs/performance.md')
  const shownWith = (form: RegExp) => rowsOf(path).filter(([, own = '']) => form.test(own))

  test('has the figures of the best peers', () => {
    const shown = shownWith(FIGURE).map(([, own, best = '']) => {
      return [own, best.split(/[,，]/)[0], figureOf(best)]
    })
    expect(shown).toEqual(SOURCES.map(readMeasured))
  })

  test('has the ranges of the lost requests', () => {
    const shown = shownWith(/^[\d.]+(?: \S+ [\d.]+)?$/).map(([, ...cells]) => {
      return cells.map((cell) => rangeOf([cell]))
    })
    const expected = LOSSES.map(([name, ...sides]) => {
      const rows = measured.filter(([row = '']) => name.test(row))
      return sides.map((columns) =>
        rangeOf(rows.flatMap((row) => columns.map((i) => row[i] ?? ''))),
      )
    })
    expect(shown).toEqual(expected)
  })

  test('has the reaction times', () => {
    const expected = REACTIONS.map((name) => measured.find(([row]) => row === name)?.slice(1))
    expect(shownWith(/^[\d.]+ s$/).map((row) => row.slice(1))).toEqual(expected)
  })
})
