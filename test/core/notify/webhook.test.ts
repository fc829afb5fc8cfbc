import { expect, test } from 'vitest'
import { eventFilter } from '../../../src/core/notify/webhook.ts'
import { buildNotification } from './build.ts'

const ALL = { events: ['service_down', 'member_lost'], namespaces: [], names: [] } as const

test('a webhook receives the events that it subscribes to', () => {
  expect(eventFilter(ALL)(buildNotification())).toBe(true)
  expect(eventFilter(ALL)(buildNotification({ event: 'service_up' }))).toBe(false)
})

test.each([
  ['orders', true],
  ['ord*', true],
  ['DEFAULT_GROUP@@*', true],
  ['order', false],
  ['shop@@*', false],
])('the pattern %s matches the service: %s', (pattern, isMeant) => {
  expect(eventFilter({ ...ALL, names: [pattern] })(buildNotification())).toBe(isMeant)
})

test('member events have no namespace, so they pass every name filter', () => {
  const hook = { ...ALL, namespaces: ['prod'], names: ['a'] }
  expect(eventFilter(hook)(buildNotification())).toBe(false)
  expect(
    eventFilter(hook)(buildNotification({ event: 'member_lost', namespace: '', name: 'b' })),
  ).toBe(true)
})
