import { expect, test } from 'vitest'
import {
  deliveryKeyOf,
  decodeDeliveryMessage,
  decodeDeliveryStatuses,
  DeliveryLog,
  encodeDeliveryMessage,
  encodeDeliveryStatuses,
} from '../../../src/core/notify/delivery-log.ts'
import { AT, buildNotification } from './build.ts'

function mark(overrides: Parameters<typeof buildNotification>[0]) {
  const notification = buildNotification(overrides)
  return deliveryKeyOf(notification, notification.at)
}

function deliveredLog(...delivered: Parameters<typeof buildNotification>[0][]) {
  const log = new DeliveryLog()
  log.add(delivered.map(mark))
  return (overrides: Parameters<typeof buildNotification>[0]) => log.has(mark(overrides))
}

test('members see the same outage at slightly different times', () => {
  const has = deliveredLog({ at: AT })
  expect([has({ at: AT + 9_000 }), has({ at: AT - 9_000 })]).toEqual([true, true])
  expect([has({ at: AT + 20_000 }), has({ name: 'other' })]).toEqual([false, false])
})

test('each version of a config is a separate notification', () => {
  const has = deliveredLog({ event: 'config_published', version: '7' })
  const versions = ['7', '8'].map((version) => has({ event: 'config_published', version }))
  expect(versions).toEqual([true, false])
})

test('a member that has just started does not report a lost member again', () => {
  const lost = { event: 'member_lost', at: AT } as const
  const late = { ...lost, at: AT + 9_000_000, isOld: true }
  expect(deliveredLog(lost)(late)).toBe(true)
  // The member came back in between, so this is a new loss.
  expect(deliveredLog(lost, { event: 'member_back', at: AT + 1_000 })(late)).toBe(false)
})

test('peer requests and replies round-trip, and invalid input reads as "no"', () => {
  const flapping = { instance: { ip: '10.0.0.7', port: 80 }, isOld: true, by: 'alice' }
  const remark = {
    by: 'a',
    hook: 'team',
    notices: [buildNotification(), buildNotification(flapping)],
    isNews: true,
  }
  expect(decodeDeliveryMessage(encodeDeliveryMessage(remark), 0)).toMatchObject(remark)
  expect(decodeDeliveryMessage(encodeDeliveryMessage(remark), 5).notices[0]?.at).toBe(
    buildNotification().at + 5,
  )
  expect(decodeDeliveryMessage('{', 0)).toEqual({ by: '', hook: '', notices: [], isNews: false })
  const later = [{ ...buildNotification(), event: 'later' as 'service_up' }]
  expect(
    decodeDeliveryMessage(encodeDeliveryMessage({ ...remark, notices: later }), 0).notices,
  ).toEqual([])
  expect(decodeDeliveryStatuses(encodeDeliveryStatuses(['said', 'busy', 'no']))).toEqual([
    'said',
    'busy',
    'no',
  ])
  expect([decodeDeliveryStatuses('{'), decodeDeliveryStatuses('["later"]')]).toEqual([[], ['no']])
})

test('a member that catches up does not report a new primary again', () => {
  const change = { event: 'primary_changed', version: '2', at: AT } as const
  const has = deliveredLog(change)
  const late = { ...change, at: AT + 600_000 }
  expect([has(late), has({ ...late, version: '4' })]).toEqual([true, false])
})
