import { expect, test } from 'vitest'
import { fillText } from '../../src/console/components/fill-text.ts'

test('placeholders are replaced in order, and their values are not expanded again', () => {
  expect(fillText('Press {b}, then {a}.', { a: '{b}', b: 2 })).toEqual([
    'Press ',
    2,
    ', then ',
    '{b}',
    '.',
  ])
})
