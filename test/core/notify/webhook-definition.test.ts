import { describe, expect, test } from 'vitest'
import { ALERT_EVENTS } from '../../../src/core/notify/notification.ts'
import {
  resolveWebhook,
  parseWebhookInput,
  decodeStoredWebhook,
  encodeStoredWebhook,
} from '../../../src/core/notify/webhook-definition.ts'

const URL = 'https://hooks.example.com/cairn'

function parse(fields: object): ReturnType<typeof parseWebhookInput> {
  return parseWebhookInput(JSON.stringify({ name: 'team', url: URL, ...fields }))
}

test('omitted fields have the same defaults as in the settings', () => {
  expect(resolveWebhook(parse({}), undefined)).toEqual({
    name: 'team',
    url: URL,
    template: 'json',
    secret: '',
    events: ALERT_EVENTS,
    namespaces: [],
    names: [],
    remind: 'off',
  })
})

describe('validation errors name the problem', () => {
  test.each([
    [{ name: 'Team' }, 'name: '],
    [{ url: 'ftp://a' }, 'url: '],
    [{ url: 7 }, 'url: '],
    [{ template: 'irc' }, 'template: expected one of json, slack'],
    [{ events: ['service_gone'] }, 'events: expected one of service_down'],
    [{ remind: '5s' }, 'remind: expected "off"'],
    [{ events: [] }, 'events: must not be empty'],
    [{ events: 'service_down' }, 'events: expected a list'],
    [{ namespaces: ['a b'] }, 'namespace'],
    [{ names: [''] }, 'names: expected a list'],
    [{ names: Array.from({ length: 101 }, () => 'a') }, 'names: expected a list'],
    [{ networks: ['127.0.0.0/8'] }, 'networks: can be set only in the settings'],
    [{ event: ['service_down'] }, 'event: unknown field'],
  ])('%o', (fields, why) => {
    expect(() => parse(fields)).toThrow(why)
  })

  test('a body that is not an object', () => {
    for (const text of ['', '7', 'null', '[]']) expect(() => parseWebhookInput(text)).toThrow()
  })

  test('a missing URL, and a secret for a chat service without signatures', () => {
    const input = parseWebhookInput('{"name":"team"}')
    expect(() => resolveWebhook(input, undefined)).toThrow('url: is missing')
    expect(() => resolveWebhook(parse({ template: 'slack', secret: 'a' }), undefined)).toThrow(
      'secret: ',
    )
  })
})

test('an update that omits the URL and the secret keeps them', () => {
  const before = resolveWebhook(parse({ secret: 'a', events: ['service_down'] }), undefined)
  const after = resolveWebhook(parseWebhookInput('{"name":"team","names":["a*"]}'), before)
  expect(after).toMatchObject({ url: URL, secret: 'a', events: ALERT_EVENTS, names: ['a*'] })
  expect(resolveWebhook(parse({ secret: '' }), before).secret).toBe('')
})

test('a record round-trips and preserves fields of later versions', () => {
  const hook = resolveWebhook(parse({ secret: 'a', namespaces: ['prod'] }), undefined)
  const record = encodeStoredWebhook(hook, '{"later":1,"url":"http://a"}')
  expect(JSON.parse(record)).toMatchObject({ later: 1, url: URL })
  expect(decodeStoredWebhook('team', record)).toEqual(hook)
  expect(() => decodeStoredWebhook('team', record.replace('json', 'later'))).toThrow('template')
  expect(() => decodeStoredWebhook('team', record.replace('https:', ''))).toThrow('url')
})
