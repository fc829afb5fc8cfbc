import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'

/** The rows of the performance page that the README repeats, in the README's order. */
const SOURCES = [
  '1,000 registrations and deregistrations per second',
  'Memory under the load with subscribers',
  'A, one outstanding query per client',
  'Slowest lookup through a local dnsmasq',
]

const rowsOf = (path: string) =>
  readFileSync(new URL(`../../${path}`, import.meta.url), 'utf8')
    .split('\n')
    .filter((line) => line.startsWith('| '))
    .map((line) => line.slice(2, -2).split(' | '))

const figuresOf = (text = '') => text.match(/[\d.]+(?:%| MiB| µs| ms)/g) ?? []

test.each(['README.md', 'README.zh-CN.md'])('%s has the measured figures', (path) => {
  const measured = rowsOf('docs/performance.md')
  const expected = SOURCES.map((name) => figuresOf(measured.find(([row]) => row === name)?.join()))
  const shown = rowsOf(path).map(([, result]) => figuresOf(result))
  expect(shown.filter((figures) => figures.length > 0)).toEqual(expected)
})
