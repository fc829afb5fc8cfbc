import { expect, test } from 'vitest'
import type { ChangeJson } from '../../src/api/history.ts'
import { pairChanges } from '../../src/console/components/pair-changes.ts'

function change(what: ChangeJson['what'], name: string, second = 0, by = 'ann'): ChangeJson {
  const at = new Date(second * 1_000).toISOString()
  const subject = { subject: 'instance', namespace: 'public', group: 'g', name } as const
  return { ...subject, at, what, instance: '10.0.0.7:80', count: 1, by }
}

function rowsOf(...oldestFirst: readonly ChangeJson[]): readonly string[] {
  const rows = pairChanges(oldestFirst.toReversed()).toReversed()
  return rows.map(({ name, what, also }) => [name, what, also].join(' ').trim())
}

test('a host drain and its end each give one row per instance', () => {
  const begin = [change('draining', 'a'), change('draining', 'b')]
  const offline = [change('off', 'a'), change('off', 'b')]
  expect(rowsOf(...begin, ...offline, change('on', 'a'), change('undrained', 'a'))).toEqual([
    'a draining off',
    'b draining off',
    'a undrained on',
  ])
})

test('changes by different people or at different times keep their rows', () => {
  for (const off of [change('off', 'a', 0, 'bob'), change('off', 'a', 60)]) {
    expect(rowsOf(change('draining', 'a'), off)).toEqual(['a draining', 'a off'])
  }
})
