import { expect, test } from 'vitest'
import { withoutDefaultGroup } from '../../src/kernel/default-group.ts'

test.each([
  ['DEFAULT_GROUP@@web is down', 'web is down'],
  ['service prod/DEFAULT_GROUP@@web, (DEFAULT_GROUP@@api)', 'service prod/web, (api)'],
  ['no service web in public / DEFAULT_GROUP', 'no service web in public'],
  ['web in public / DEFAULT_GROUP, did you mean', 'web in public, did you mean'],
  ['web in dev / DEFAULT_GROUP: the namespace', 'web in dev: the namespace'],
])('the default group is left out of "%s"', (text, expected) => {
  expect(withoutDefaultGroup(text)).toBe(expected)
})

test.each([
  'shop@@web',
  'OLD_DEFAULT_GROUP@@web',
  'old-DEFAULT_GROUP@@web',
  'web in public / shop',
  'web in public / DEFAULT_GROUP_2',
  'web in public / DEFAULT_GROUP:2',
  '--group DEFAULT_GROUP',
])('"%s" stays as it is', (text) => {
  expect(withoutDefaultGroup(text)).toBe(text)
})
