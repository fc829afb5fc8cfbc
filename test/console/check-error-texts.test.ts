import { afterEach, expect, test } from 'vitest'
import { setLanguage } from '../../src/console/i18n.ts'
import { describeCheckError } from '../../src/console/components/check-error-texts.ts'
import { DATABASE_ERRORS, FAILURE_TEXTS } from '../../src/core/registry/check-failures.ts'

afterEach(() => setLanguage('en'))

test('health check errors are described in words, and unknown codes are shown unchanged', () => {
  setLanguage('en')
  const codes = ['status_503', 'mysql_1045', 'refused', 'new_code']
  expect(codes.map((code) => describeCheckError(code))).toEqual([
    'HTTP 503',
    'MySQL 1045: wrong user or password',
    'connection refused',
    'new_code',
  ])
  setLanguage('zh')
  expect(describeCheckError('refused')).toBe('连接被拒绝')
})

test('every cause of a failure has a Chinese text', () => {
  setLanguage('zh')
  const codes = Object.values(DATABASE_ERRORS).flatMap((list) => list.split(' '))
  const texts = [...Object.keys(FAILURE_TEXTS), ...codes].map((code) => describeCheckError(code))
  expect(texts.filter((text) => !/\p{Script=Han}/u.test(text))).toEqual([])
})
