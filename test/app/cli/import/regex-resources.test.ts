import { expect, test } from 'vitest'
import {
  isRegexResource,
  translateResource,
} from '../../../../src/app/cli/import/regex-resources.ts'

test.each(['*', 'dev:*:*', 'dev:G:config/app.yaml', 'dev:G:config/*.yaml'])(
  '%s means the same in Cairn',
  (resource) => expect(isRegexResource(resource)).toBe(false),
)

test.each([
  ['orders.*', ['orders*']],
  ['orders.+', ['orders*']],
  [String.raw`orders\.*`, ['orders.*']],
  ['^a.ya?ml$', ['a.yml', 'a.yaml']],
  ['(dev|test):*:*', ['dev:*:*', 'test:*:*']],
  ['a(?:b|c(d|e))?', ['a', 'ab', 'acd', 'ace']],
  ['db[1-3x]*', ['db1*', 'db2*', 'db3*', 'dbx*']],
  ['[a-z]', undefined],
  ['[^a]', undefined],
  ['a+', undefined],
  ['a{2}', undefined],
  [String.raw`a\w`, undefined],
  ['(?!a)*', undefined],
  ['(a', undefined],
  ['a)', undefined],
])('%s becomes %j', (resource, patterns) => {
  expect(isRegexResource(resource)).toBe(true)
  expect(translateResource(resource)).toEqual(patterns)
})
