import { expect, test } from 'vitest'
import type { Instance } from '../../../src/core/registry/instance.ts'
import { DEFAULT_SETTINGS } from '../../../src/core/registry/state.ts'
import { millis } from '../../../src/kernel/brand.ts'
import { ref } from '../../core/registry/build.ts'
import { HOOK, NotifierFixture, ONE, textsOf, TWO, unhealthy } from './notifier-fixture.ts'

const CANARY: Instance = { ...TWO, metadata: new Map([['version', 'v2']]) }
const DRAIN = { by: 'operator', outAt: millis(0), clearAt: millis(0), phase: 'drained' } as const

function route(fixture: NotifierFixture, selector: string): void {
  const settings = { ...DEFAULT_SETTINGS, metadata: new Map([['dns.name.v2', selector]]) }
  fixture.registry.commit([{ kind: 'service_put', ref: ref('orders'), settings, declared: true }])
}

const STEPS: Readonly<Record<string, (fixture: NotifierFixture) => void>> = {
  declare: (fixture) => route(fixture, 'version=v2'),
  mistype: (fixture) => route(fixture, 'verison=v2'),
  'start-main': (fixture) => fixture.put(ONE, 'registered'),
  'fail-main': (fixture) => fixture.put(unhealthy(ONE), 'silent'),
  'drain-main': (fixture) => fixture.put({ ...ONE, drain: DRAIN }, 'registered'),
  start: (fixture) => fixture.put(CANARY, 'registered'),
  fail: (fixture) => fixture.put(unhealthy(CANARY), 'silent'),
  drain: (fixture) => fixture.put({ ...CANARY, drain: DRAIN }, 'registered'),
  deregister: (fixture) => fixture.remove(CANARY, 'orders', 'deregistered'),
  expire: (fixture) => fixture.remove(CANARY),
}

/** Returns the events that steps cause. A minute passes at each space, and no time at a plus. */
async function eventsOf(steps: string, fixture = new NotifierFixture()): Promise<string> {
  for (const together of steps.split(' ')) {
    for (const step of together.split('+')) {
      if (step === 'blink') await fixture.pass(2)
      else STEPS[step]?.(fixture)
    }
    await fixture.pass(60)
  }
  return textsOf(fixture)
    .map((text) => `${text.split(' ')[0]} ${text.includes(' again') ? 'up' : 'down'}`)
    .join(', ')
}

test.each([
  ['start-main declare start drain deregister', ''],
  ['declare start-main start deregister start', ''],
  ['start+declare start-main+deregister', ''],
  ['start-main start declare deregister+start-main+drain-main+start-main', ''],
  ['start-main start declare drain+drain-main+blink+start-main deregister', ''],
  ['start-main start declare deregister fail-main start-main', 'orders down, orders up'],
  ['start-main start declare drain drain-main start-main', 'orders down, orders up'],
  ['start-main start declare fail start', 'v2 down, v2 up'],
  ['start-main start declare expire start', 'v2 down, v2 up'],
  ['start-main start declare mistype declare', 'v2 down, v2 up'],
  ['start-main start declare drain fail', 'v2 down'],
  ['start-main declare fail', 'v2 down'],
  ['start declare drain start', 'orders down, v2 down, orders up, v2 up'],
  ['start-main start declare fail fail-main start', 'v2 down, orders down, orders up, v2 up'],
])('%s sends "%s"', async (steps, expected) => {
  expect(await eventsOf(steps)).toBe(expected)
})

test('the recovery of an extra name waits until its service is up', async () => {
  const fixture = new NotifierFixture()
  const routes = { 'dns.route': 'version=v1', 'dns.name.v2': 'version=v2' }
  const settings = { ...DEFAULT_SETTINGS, metadata: new Map(Object.entries(routes)) }
  fixture.registry.commit([{ kind: 'service_put', ref: ref('orders'), settings, declared: true }])
  expect(await eventsOf('fail start', fixture)).toBe('orders down, v2 down')
  fixture.put({ ...ONE, metadata: new Map([['version', 'v1']]) }, 'registered')
  expect(await eventsOf('blink', fixture)).toBe('orders down, v2 down, orders up, v2 up')
})

test('no reminder is sent for a drained extra name once its service is back', async () => {
  const fixture = new NotifierFixture([])
  fixture.add('a', false, undefined, [{ ...HOOK, remind: '10m' }])
  const events = await eventsOf('start declare drain start-main', fixture)
  await fixture.pass(700)
  expect([events, textsOf(fixture).length]).toEqual(['orders down, v2 down, orders up', 3])
})
