import { expect, test } from 'vitest'
import type { WebhookRequest } from '../../../../src/core/notify/request.ts'
import { as, securedFixture } from '../secured-fixture.ts'
import { HttpFixture } from '../fixture.ts'

const PUT = 'PUT /cairn/v1/webhooks'
const TEST = 'POST /cairn/v1/webhooks/test?name=team'
const URL = 'https://hooks.example.com/T000/very-secret'

test('a webhook is set, tested, changed and removed, and its secrets are never shown', async () => {
  await using fixture = new HttpFixture()
  const requests: WebhookRequest[] = []
  fixture.webhook = (request) => {
    requests.push(request)
    return { status: 200, text: 'ok' }
  }
  const webhook = { name: 'team', url: URL, secret: 'also-secret', events: ['config_published'] }
  expect(await fixture.text(PUT, JSON.stringify(webhook))).toBe('{}')
  expect(await fixture.json(TEST)).toEqual({ taken: true, fault: null })
  expect(await fixture.text(PUT, '{"name":"team","names":["app*"]}')).toBe('{}')
  await fixture.text(TEST)
  expect(requests.map(({ url }) => url)).toEqual([URL, URL])
  expect(requests.map(({ headers }) => typeof headers['webhook-signature'])).toEqual([
    'string',
    'string',
  ])
  const list = await fixture.text('GET /cairn/v1/webhooks')
  expect(list).not.toContain('secret')
  expect(JSON.parse(list)).toMatchObject({
    webhooks: [
      {
        name: 'team',
        from: 'http',
        server: 'https://hooks.example.com',
        isSigned: true,
        names: ['app*'],
        waiting: 0,
        lastSent: null,
        fault: null,
      },
    ],
    silentMembers: [],
  })
  expect(await fixture.text('DELETE /cairn/v1/webhooks?name=team')).toBe('{}')
  expect((await fixture.request('DELETE /cairn/v1/webhooks?name=team')).status).toBe(404)
  expect((await fixture.request(TEST)).status).toBe(404)
  expect(await fixture.json('GET /cairn/v1/webhooks')).toMatchObject({ webhooks: [] })
})

test('the response body of a webhook is not echoed, as it could be any server', async () => {
  await using fixture = new HttpFixture()
  await fixture.text(PUT, JSON.stringify({ name: 'team', url: URL, template: 'dingtalk' }))
  fixture.webhook = () => ({ status: 403, text: 'inner words' })
  expect(await fixture.json(TEST)).toEqual({ taken: false, fault: 'status 403' })
  fixture.webhook = () => ({ status: 200, text: '{"errcode":310000,"errmsg":"inner words"}' })
  expect(await fixture.json(TEST)).toEqual({ taken: false, fault: 'errcode 310000' })
})

test('a webhook from the settings can be listed and tested, but not changed', async () => {
  await using fixture = new HttpFixture()
  await fixture.text(PUT, JSON.stringify({ name: 'team', url: URL }))
  const stated = { name: 'team', url: 'http://10.0.0.1/', secret: '', namespaces: [], names: [] }
  const events = ['service_down'] as const
  fixture.member.notifier?.setStatic([
    { ...stated, template: 'json', events, remind: 'off', networks: [] },
  ])
  const { webhooks } = await fixture.json('GET /cairn/v1/webhooks')
  expect(webhooks).toMatchObject([{ from: 'settings', server: 'http://10.0.0.1' }])
  expect(await fixture.json(TEST)).toEqual({ taken: true, fault: null })
  for (const request of [PUT, 'DELETE /cairn/v1/webhooks?name=team']) {
    const { status, text } = await fixture.request(
      request,
      request === PUT ? '{"name":"team"}' : undefined,
    )
    expect([status, text]).toEqual([
      409,
      expect.stringContaining('[notify.team] is in the settings'),
    ])
  }
})

test('at most 50 webhooks can be created, and existing ones can still be changed', async () => {
  await using fixture = new HttpFixture()
  for (let i = 0; i < 50; i++) {
    expect(await fixture.text(PUT, JSON.stringify({ name: `w${i}`, url: URL }))).toBe('{}')
  }
  expect((await fixture.request(PUT, JSON.stringify({ name: 'more', url: URL }))).status).toBe(413)
  expect(await fixture.text(PUT, '{"name":"w0"}')).toBe('{}')
})

test('webhooks are for administrators', async () => {
  await using fixture = await securedFixture({ dev: '*:*:*' })
  const requests = [
    ['GET /cairn/v1/webhooks?'],
    [`${PUT}?`, JSON.stringify({ name: 'team', url: URL })],
    [`${TEST}&`],
    ['DELETE /cairn/v1/webhooks?name=team&'],
  ] as const
  for (const [request, body] of requests) {
    const statusFor = async (account: string): Promise<number> =>
      (await fixture.request(request + as(account), body)).status
    expect([await statusFor('dev'), await statusFor('ops')]).toEqual([403, 200])
  }
})
