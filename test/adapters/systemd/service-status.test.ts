import { expect, test } from 'vitest'
import { passedDescriptors } from '../../../src/adapters/systemd/descriptor-store.ts'
import { ServiceStatus } from '../../../src/adapters/systemd/service-status.ts'
import { SimClock } from '../../sim/clock.ts'

function openStatus(watchdogUsec?: string) {
  const clock = new SimClock()
  const sent: string[] = []
  const notify = (state: string): void => void sent.push(state)
  const status = new ServiceStatus({ notify, clock, watchdogUsec, isResponsive: () => true })
  /** Returns the messages that are sent in the next `ms`. */
  const during = (ms: number): readonly string[] => {
    sent.length = 0
    clock.pass(ms)
    return sent.slice()
  }
  return { status, sent, during }
}

test('the start timeout is extended while loading, but not forever', () => {
  const { during } = openStatus()
  expect(during(25_000)).toEqual(Array(2).fill('EXTEND_TIMEOUT_USEC=90000000'))
  during(15 * 60_000)
  expect(during(60_000)).toEqual([])
})

test('the watchdog starts with readiness, once, and ends with the stop', () => {
  const { status, sent, during } = openStatus()
  status.ready('Waiting')
  status.ready('Serving')
  expect(sent.slice(1)).toEqual([
    'WATCHDOG_USEC=60000000',
    'READY=1\nSTATUS=Waiting',
    'READY=1\nSTATUS=Serving',
  ])
  expect(during(61_000)).toEqual(Array(4).fill('WATCHDOG=1'))
  status.stopping()
  expect(during(61_000)).toEqual([])
  status.reloading()
  status.ready('Serving')
  expect(sent).toEqual([])
})

test.each([
  ['4000000', 61],
  // WatchdogSec=infinity
  ['18446744073709551615', 4],
])('the watchdog timeout %s of the unit is not overridden', (usec, pings) => {
  const { status, sent, during } = openStatus(usec)
  status.ready('Serving')
  expect(sent.join()).not.toContain('WATCHDOG_USEC')
  expect(during(61_500)).toHaveLength(pings)
})

test('only descriptors that were passed to this process are used', () => {
  const env = { LISTEN_PID: '7', LISTEN_FDS: '2', LISTEN_FDNAMES: 'a:b' }
  expect(passedDescriptors(env, 7)).toEqual([
    { fd: 3, name: 'a' },
    { fd: 4, name: 'b' },
  ])
  expect(passedDescriptors(env, 8)).toEqual([])
  expect(passedDescriptors({ ...env, LISTEN_FDS: '1' }, 7)).toEqual([])
})
