import { afterEach, expect, test } from 'vitest'
import { setLanguage } from '../../src/console/i18n.ts'
import { toCheck } from '../../src/console/pages/service-detail/check-form.ts'
import { describeInvalidField } from '../../src/console/pages/service-detail/check-validation.ts'

afterEach(() => setLanguage('en'))

test.each([
  [{ type: 'http', status: '200, 3xx', interval: '5s' }, undefined],
  [{ type: 'http', status: '200 OK' }, /^Expected statuses: enter up to 16 status codes/],
  [{ type: 'http', headers: 'Host' }, /^Request headers, one per line: enter up to 32 lines/],
  [{ type: 'tcp', timeout: '1h' }, /^Timeout: enter a duration from 100ms to 30s/],
  [{ type: 'tcp', rise: '11' }, /^Successes until healthy: enter a whole number from 1 to 10\.$/],
  [{ type: 'redis', user: 'x'.repeat(257) }, /^User: enter one line of at most 256 characters/],
])('the form %j is judged in the terms of its fields', (form, message) => {
  setLanguage('en')
  expect(describeInvalidField(toCheck(form))).toEqual(message && expect.stringMatching(message))
})

test('an invalid field is named in Chinese', () => {
  setLanguage('zh')
  expect(describeInvalidField(toCheck({ type: 'tcp', fall: '0' }))).toBe(
    '连续失败几次视为不健康：请输入一个 1 到 10 之间的整数。',
  )
})
