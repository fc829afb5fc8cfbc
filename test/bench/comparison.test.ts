import { beforeEach, expect, test, vi } from 'vitest'
import { BASELINE, CAIRN, Comparison, type Contender } from '../../bench/headline/comparison.ts'
import type { BenchProcess } from '../../bench/process.ts'

beforeEach(() => {
  const progress = vi.spyOn(console, 'error').mockReturnValue()
  return () => progress.mockRestore()
})

function createComparison(): Comparison {
  const builds = new Map([CAIRN, BASELINE].map((name) => [name, 'cairn']))
  const sizes = { rounds: 3, seconds: 1, faults: 1, rules: 0, isTiny: true }
  return new Comparison({ builds, nacos: undefined, only: /./, routes: [], folder: '', ...sizes })
}

function contender(name: string): Contender {
  return { server: { name } as BenchProcess }
}

/** Returns the cells of the table's rows, without its heading. */
function readCells(comparison: Comparison): readonly (readonly string[])[] {
  const lines = comparison.format().split('\n')
  const rows = lines.filter((line) => line.startsWith('|')).slice(2)
  return rows.map((row) => row.slice(2, -2).trim().split(/ +\| /))
}

test.each([
  ['Nacos', ['2.0 ms (2.0–2.0)', 'failed'], false],
  [CAIRN, ['failed', '2.0 ms (2.0–2.0)'], true],
])('a turn that %s fails costs only its cells of that load', async (name, cells, isBuild) => {
  const comparison = createComparison()
  const contenders = [CAIRN, 'Nacos'].map(contender)
  let turns = 0
  await comparison.takeTurns('Push', contenders, {
    warmUpSeconds: () => 0,
    async measure({ server }) {
      if (server.name === name && ++turns === 2) throw new Error('3 clients got no push')
      const figures = ['Push', 'Delay'].map((row) => ({ row, value: 2, unit: ' ms' }))
      return { figures, failedShare: 0 }
    },
  })
  for (const { server } of contenders)
    comparison.record(server, { row: 'Next', value: 5, unit: '' })
  expect(readCells(comparison)).toEqual([
    ['Push', ...cells],
    ['Delay', ...cells],
    ['Next', '5.0', '5.0'],
  ])
  expect(comparison.format()).toContain(`${name} failed: 3 clients got no push.`)
  expect([turns, comparison.hasFailedBuild]).toEqual([2, isBuild])
})

test('a peer that does not start has failed in every row', async () => {
  const comparison = createComparison()
  comparison.record({ name: CAIRN }, { row: 'Before', value: 1, unit: '' })
  expect(await comparison.start('Consul', () => Promise.reject(new Error('no port')))).toEqual([])
  comparison.record({ name: CAIRN }, { row: 'After', value: 1, unit: '' })
  expect(readCells(comparison)).toEqual([
    ['Before', '1.0', 'failed'],
    ['After', '1.0', 'failed'],
  ])
})

test.each([
  { values: [0, 0, 3], isCount: true, cell: '1.0 (0–3)' },
  { values: [1, 1, 4], isCount: false, cell: '1.0 (1.0–4.0)' },
  { values: [1, 0], isCount: false, cell: 'failed' },
  { values: [1, NaN], isCount: true, cell: 'failed' },
])('the samples $values give "$cell" if isCount is $isCount', ({ values, isCount, cell }) => {
  const comparison = createComparison()
  for (const value of values)
    comparison.record({ name: 'Consul' }, { row: 'Crash', value, unit: '', isCount })
  expect(readCells(comparison)).toEqual([['Crash', cell]])
})
