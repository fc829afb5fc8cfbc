import { createHmac } from 'node:crypto'
import { expect, test } from 'vitest'
import type { EventNotification } from '../../../src/core/notify/notification.ts'
import { WEBHOOK_TEMPLATES, type TemplateName } from '../../../src/core/notify/webhook.ts'
import { buildWebhookRequest } from '../../../src/core/notify/request.ts'
import { AT, buildNotification } from './build.ts'

const URL_TEXT = 'https://chat.example.com/send?key=1'

function request(template: TemplateName, notices: readonly EventNotification[], secret = '') {
  const message = { id: 'msg_1', server: 'a', notifications: notices }
  const made = buildWebhookRequest({ url: URL_TEXT, template, secret }, message, AT + 5_250)
  return { ...made, body: JSON.parse(made.body) as Record<string, never>, text: made.body }
}

function hmac(key: string | Uint8Array, text: string): string {
  return createHmac('sha256', key).update(text).digest('base64')
}

test('plain JSON includes every field of each event', () => {
  const flapping = { event: 'instance_flapping', instance: { ip: '10.0.0.7', port: 80 } } as const
  const config = { event: 'config_published', name: 'app.yaml', by: 'alice' } as const
  const member = { event: 'member_lost', namespace: '', group: '', name: 'b' } as const
  const { body, headers } = request('json', [
    buildNotification(),
    buildNotification(flapping),
    buildNotification(config),
    buildNotification(member),
  ])
  const time = '2026-11-20T00:00:00.000Z'
  const place = { time, namespace: 'public', group: 'DEFAULT_GROUP' }
  const orders = { ...place, service: 'orders', reason: 'silent' }
  expect(body).toEqual({
    id: 'msg_1',
    server: 'a',
    events: [
      {
        event: 'service_down',
        ...orders,
        text: 'orders has no healthy instance: heartbeats have stopped',
      },
      {
        event: 'instance_flapping',
        ...orders,
        ip: '10.0.0.7',
        port: 80,
        text: '10.0.0.7:80 of orders is flapping: heartbeats have stopped',
      },
      {
        event: 'config_published',
        ...place,
        dataId: 'app.yaml',
        reason: 'silent',
        by: 'alice',
        text: 'config app.yaml was published by alice',
      },
      { event: 'member_lost', time, member: 'b', text: 'member b is unreachable' },
    ],
  })
  expect(headers).toMatchObject({ 'webhook-id': 'msg_1', 'webhook-timestamp': '1795132805' })
  expect(headers).not.toHaveProperty('webhook-signature')
})

test('plain JSON is signed as specified by standardwebhooks.com', () => {
  const { text, headers } = request(
    'json',
    [buildNotification()],
    'whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw',
  )
  const key = Buffer.from('MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw', 'base64')
  expect(headers['webhook-signature']).toBe(`v1,${hmac(key, `msg_1.1795132805.${text}`)}`)
  const own = request('json', [buildNotification()], 'any other text')
  const signature = `v1,${hmac('any other text', `msg_1.1795132805.${text}`)}`
  expect(own.headers['webhook-signature']).toBe(signature)
})

test('DingTalk gets the time in ms and the signature in the URL', () => {
  const url = new URL(request('dingtalk', [buildNotification()], 'SEC1').url)
  const timestamp = '1795132805250'
  const sign = hmac('SEC1', `${timestamp}\nSEC1`)
  expect(Object.fromEntries(url.searchParams)).toEqual({ key: '1', timestamp, sign })
})

test('Feishu gets the time in seconds and the signature in the body', () => {
  const timestamp = '1795132805'
  expect(request('feishu', [buildNotification()], 's').body).toMatchObject({
    timestamp,
    sign: hmac(`${timestamp}\ns`, ''),
    msg_type: 'post',
  })
  expect(request('feishu', [buildNotification()]).body).not.toHaveProperty('sign')
})

const LINE = 'orders has no healthy instance: heartbeats have stopped (00:00:00 UTC)'

test.each([
  ['slack', { text: `Cairn a:\n${LINE}` }],
  ['dingtalk', { msgtype: 'text', text: { content: `Cairn a:\n${LINE}` } }],
  ['wecom', { msgtype: 'text', text: { content: `Cairn a:\n${LINE}` } }],
  [
    'feishu',
    {
      content: {
        post: {
          en_us: {
            title: 'Cairn',
            content: [[{ tag: 'text', text: 'Cairn a:' }], [{ tag: 'text', text: LINE }]],
          },
        },
      },
    },
  ],
] as const)('%s gets the text in its own format', (template, body) => {
  expect(request(template, [buildNotification()]).body).toMatchObject(body)
})

test('names are escaped: no mentions, links or line breaks', () => {
  const name = '<!channel>&<@all>\n\u202E"*x*'
  const slack = request('slack', [buildNotification({ name })])
  const escaped = '&lt;!channel&gt;&amp;&lt;@all&gt;  "*x* has no healthy instance'
  expect(slack.body['text']).toContain(`\n${escaped}`)
  expect(slack.body['blocks']).toMatchObject([{ text: { type: 'plain_text', emoji: false } }])
  expect(request('wecom', [buildNotification({ name })]).text).not.toContain('<')
})

test.each(WEBHOOK_TEMPLATES.filter((name) => name !== 'json'))(
  'many events are one short message for %s, and the rest is counted',
  (template) => {
    const long = { namespace: 'n'.repeat(64), group: 'g'.repeat(128), name: '服'.repeat(512) }
    for (const overrides of [{}, long]) {
      const { text, body } = request(
        template,
        Array.from({ length: 500 }, () => buildNotification(overrides)),
      )
      const max = { slack: 8_000, wecom: 2_200, dingtalk: 11_000, feishu: 12_000, json: 0 }
      expect(Buffer.byteLength(text)).toBeLessThan(max[template])
      expect(JSON.stringify(body)).toMatch(
        /and 4[89]\d more \(services without a healthy instance: 4[89]\d\)/,
      )
    }
  },
)

test('messages link to the console', () => {
  const consoleUrl = 'https://cairn.example/'
  const odd = buildNotification({ namespace: 'prod', name: 'a/b|<c>' })
  const link = `${consoleUrl}#/services/DEFAULT_GROUP/a%2Fb%7C%3Cc%3E?namespace=prod`
  const member = buildNotification({ event: 'member_lost', namespace: '', name: 'b' })
  const bodyOf = (template: TemplateName, ...notifications: EventNotification[]): string => {
    const message = { id: 'msg_1', server: 'a', consoleUrl, notifications }
    return buildWebhookRequest({ url: URL_TEXT, template, secret: '' }, message, AT).body
  }
  for (const template of WEBHOOK_TEMPLATES) expect(bodyOf(template, odd)).toContain(link)
  expect(JSON.parse(bodyOf('json', odd, member))).toMatchObject({
    events: [{ url: link }, { url: `${consoleUrl}#/cluster` }],
  })
  expect(bodyOf('wecom', odd, member)).toContain(`\\n${consoleUrl}"`)
})
