import { expect, test } from 'vitest'
import {
  deliveryError,
  isMessageRejected,
  redactedDeliveryError,
} from '../../../src/core/notify/webhook-response.ts'

test.each([
  ['json', 204, '', undefined],
  ['json', 302, '', 'status 302'],
  ['json', 500, 'oh\nno', 'status 500 oh no'],
  ['json', 0, 'refused', 'refused'],
  ['slack', 200, 'ok', undefined],
  ['dingtalk', 200, '{"errcode":0,"errmsg":"ok"}', undefined],
  ['dingtalk', 200, '{"errcode":310000,"errmsg":"sign not match"}', 'sign not match'],
  ['feishu', 200, '{"code":0,"msg":"success"}', undefined],
  ['feishu', 200, '{"code":19021,"msg":"sign match fail"}', 'sign match fail'],
  ['wecom', 200, '{"errcode":93000,"errmsg":"invalid webhook url"}', 'invalid webhook url'],
  ['wecom', 200, 'no JSON', 'without a confirmation from the chat service'],
  ['wecom', 204, '', 'without a confirmation from the chat service'],
  ['dingtalk', 200, '{"status":1111,"wait":5}', 'without a confirmation from the chat service'],
  ['feishu', 200, '<html>blocked</html>', 'without a confirmation from the chat service'],
  ['feishu', 200, '{"StatusCode":0,"StatusMessage":"success"}', undefined],
  ['json', 200, '{"errcode":40035,"errmsg":"missing parameter"}', 'errcode 40035'],
  ['json', 200, '{"errcode":200,"errmsg":"ok"}', undefined],
  ['json', 200, '{"code":1,"msg":"stored"}', undefined],
] as const)('%s: %i %s', (template, status, text, fault) => {
  const error = deliveryError({ template, url: 'https://example.com/' }, { status, text })
  if (fault === undefined) expect(error).toBe(undefined)
  else expect(error).toContain(fault)
})

test.each([
  ['https://example.com/services/T012345678/XXXXYYYYZZZZ', 'Cannot POST /services/***/***'],
  ['https://example.com/send?key=XXXX-YYYY-ZZZZ&v=1', 'Cannot POST /send?key=***&v=1'],
])('a response that echoes the URL leaks no secret: %s', (url, redacted) => {
  const { pathname, search } = new URL(url)
  const answer = { status: 404, text: `Cannot POST ${pathname}${search}` }
  expect(deliveryError({ template: 'json', url }, answer)).toBe(`status 404 ${redacted}`)
})

test.each([
  [400, '', true],
  [200, '{"errcode":430101}', true],
  [200, '{"errcode":130101}', false],
  [200, '{"errcode":300005,"errmsg":"token is not exist"}', false],
  [200, '{"errcode":310000,"errmsg":"sign not match"}', false],
  [200, '{"errcode":310000,"errmsg":"keywords not in content"}', true],
  [200, '<html>blocked</html>', false],
  [429, '', false],
  [0, 'no connection', false],
])('status %i with %j rejects the content: %s', (status, text, expected) => {
  const hook = { template: 'dingtalk', url: 'https://example.com/' } as const
  expect(isMessageRejected(hook, { status, text })).toBe(expected)
})

test('a chat is judged by its URL, and a wrong template keeps the events', () => {
  const hook = { template: 'json', url: 'https://open.feishu.cn/open-apis/bot/v2/hook/x' } as const
  const answer = { status: 200, text: '{"code":19002,"msg":"params error"}' }
  expect(redactedDeliveryError(hook, answer)).toMatch(/^code 19002 \(.*set template = "feishu"\)$/)
  expect(isMessageRejected(hook, answer)).toBe(false)
})

test.for([
  ['too many request', false],
  ['Bad Request', true],
] as const)("Feishu's status 400 with %s rejects the message: %s", ([msg, isRejected]) => {
  const response = { status: 400, text: JSON.stringify({ code: 9_499, msg }) }
  expect(isMessageRejected({ template: 'feishu', url: 'https://example.com/' }, response)).toBe(
    isRejected,
  )
})
