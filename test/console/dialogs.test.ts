import { expect, test } from 'vitest'
import { mergeFields } from '../../src/console/components/merge-fields.ts'
import { inChinese } from '../../src/console/foundation/server-error-texts.ts'

test('a merge keeps the additions, changes and removals of both users', () => {
  const loaded = { a: 1, b: 1, c: 1, d: 1, both: 1 }
  const mine = { a: 2, b: 1, d: 1, x: 1, both: 2 }
  const theirs = { a: 1, b: 3, c: 1, y: 1, both: 3 }
  expect(mergeFields<number>(loaded, mine, theirs)).toEqual({ a: 2, b: 3, x: 1, y: 1, both: 2 })
})

test('a translation keeps the names, and an unknown message is quoted', () => {
  const error = { status: 400, message: 'bad $1' }
  expect(inChinese({ ...error, reason: 'user_exists', values: ['$&'] })).toBe('用户 $& 已存在。')
  expect(inChinese({ ...error, nacosCode: 22002 })).toBe('命名空间已存在。')
  for (const reason of [undefined, 'of_a_later_release', 'user_exists'])
    expect(inChinese({ ...error, reason })).toBe('输入无效（服务器原文：bad $1）')
})
