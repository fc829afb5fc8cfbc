import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'

/** The rows and columns of the performance page that the README repeats, in the README's order. */
const SOURCES = [
  ['Memory under those registrations', 1, 2],
  ['A at saturation', 1, 2],
  ['From a zone file, 10,000 per second', 1, 2, 3, 4],
  ['Forwarded, 1,000 per second', 1, 3, 4],
] as const

const rowsOf = (path: string) =>
  readFileSync(new URL(`../../${path}`, import.meta.url), 'utf8')
    .split('\n')
    .filter((line) => line.startsWith('| '))
    .map((line) => line.slice(2, -2).split(' | '))

const figuresOf = (text = '') => text.match(/[\d.]+(?:%| MiB| µs| ms)/g) ?? []

test.each(['README.md', 'README.zh-CN.md'])('%s has the measured figures', (path) => {
  const measured = rowsOf('docs/performance.md')
  const expected = SOURCES.map(([name, ...columns]) => {
    const cells = measured.find(([row]) => row === name)
    return columns.flatMap((column) => figuresOf(cells?.[column]))
  })
  const shown = rowsOf(path).map(([, result]) => figuresOf(result))
  expect(shown.filter((figures) => figures.length > 0)).toEqual(expected)
})
