import { expect, test } from 'vitest'
import { inChinese } from '../../../../src/console/foundation/server-error-texts.ts'
import { decodeErrorValues, encodeErrorValues } from '../../../../src/kernel/error-reasons.ts'
import { as, securedFixture } from '../secured-fixture.ts'

test('the console words a refusal in Chinese without its English message', async () => {
  await using fixture = await securedFixture({})
  const post = (path: string) => fixture.request(`POST /cairn/v1/${path}&${as('ops')}`)
  await post('record?name=a.lan&values=10.0.0.1&reverse=true')
  await post('record?name=a.lan&type=TXT&values=x')
  const cases = {
    'record?name=a.lan&type=CNAME&values=b.lan': 'a.lan. 的 CNAME 不能与其他记录（A, TXT）共存。',
    'record?name=b.lan&values=10.0.0.1&reverse=true': '10.0.0.1 的反向解析已指向“a.lan.”。',
    'record?name=b.lan&values=10.0.0.300': '“10.0.0.300”不是有效的地址。',
    [`record?name=${encodeURIComponent('主机')}&values=10.0.0.2`]:
      '“主机”不是有效的域名，只能包含字母、数字、连字符、下划线和点。',
  }
  for (const [path, text] of Object.entries(cases)) {
    const { status, headers } = await post(path)
    const reason = String(headers['cairn-reason'])
    const values = decodeErrorValues(String(headers['cairn-reason-values']))
    expect(inChinese({ status, message: '', reason, values })).toBe(text)
  }
})

test('any value fits into a header, and long values are omitted', () => {
  expect(encodeErrorValues(['a,\r\n', '\ud800', 5])).toBe('a%2C%0D%0A,%EF%BF%BD,5')
  expect(decodeErrorValues(encodeErrorValues(['名'.repeat(200)]))).toEqual([])
})
