import { expect, test } from 'vitest'
import { zoneKeyAccount } from '../../../src/core/auth/ids.ts'
import { DeletedNames } from '../../../src/engine/queries/deleted-names.ts'
import { SimClock } from '../../sim/clock.ts'

function start({ mayReportAddresses = true, kind = 'missing', isForwarded = false } = {}) {
  const clock = new SimClock()
  const stored = new Set<string>()
  const state = { isAsked: true }
  const names = new DeletedNames({
    clock,
    copy: {
      put: (key: string, encode: unknown) => (encode ? stored.add(key) : stored.delete(key)),
    },
    zones: { watchQueries: () => () => (state.isAsked ? '10.0.0.1' : undefined) },
    registry: { onCommit: () => undefined },
    localNames: {
      view: () => ({ lookup: () => ({ kind }), ruleOf: () => (isForwarded ? '.' : undefined) }),
    },
    nameUses: {
      mayReportAddresses,
      describeCaller: (address: string) => ({ address, services: [] }),
    },
  } as never)
  const remove = (name: string, by = 'ann') =>
    names.onRecordChange({ name, type: 'A', from: '10.0.0.5', to: '' }, by)
  const add = (name: string, by: string) =>
    names.onRecordChange({ name, type: 'A', from: '', to: '10.0.0.5' }, by)
  const faultsAfter = (seconds: number) => {
    clock.pass(seconds * 1_000)
    return names.listFaults().map(({ detail }) => detail)
  }
  return { stored, state, add, remove, faultsAfter }
}

test('the problem of a deleted name ends when its clients stop, and after a day', () => {
  const { stored, state, remove, faultsAfter } = start()
  const fault = 'nas.lan, deleted by ann, asked for by 10.0.0.1'
  remove('nas.lan.')
  expect([faultsAfter(3), faultsAfter(7)]).toEqual([[], [fault]])
  state.isAsked = false
  expect([faultsAfter(50), faultsAfter(20)]).toEqual([[fault], []])
  state.isAsked = true
  expect([faultsAfter(86_000), faultsAfter(400)]).toEqual([[fault], []])
  expect(stored.size).toBe(0)
})

test('a name that a dynamic update has deleted is no problem', () => {
  const { remove, faultsAfter } = start()
  remove('laptop.lan.', zoneKeyAccount('dhcp'))
  expect(faultsAfter(10)).toEqual([])
})

test('a deletion is forgotten once the name has a record again', () => {
  const { add, remove, faultsAfter } = start()
  remove('laptop.lan.')
  add('laptop.lan.', zoneKeyAccount('dhcp'))
  remove('laptop.lan.', zoneKeyAccount('dhcp'))
  expect(faultsAfter(10)).toEqual([])
})

test.each([
  ['is outside all zones, and is not forwarded', { kind: 'outside' }, 1],
  ['is forwarded', { kind: 'outside', isForwarded: true }, 0],
  ['has other records', { kind: 'record' }, 0],
])('a deleted name that %s is judged', (_title, options, faults) => {
  const { remove, faultsAfter } = start(options)
  remove('nas.lan.')
  expect(faultsAfter(10)).toHaveLength(faults)
})

test('the problem names no client if administrators may not see addresses', () => {
  const { remove, faultsAfter } = start({ mayReportAddresses: false })
  remove('nas.lan.')
  expect(faultsAfter(10)).toEqual(['nas.lan, deleted by ann'])
})

test('the remembered names and the problems are limited', () => {
  const { stored, remove, faultsAfter } = start()
  for (let n = 0; n < 1_500; n++) remove(`host-${n}.lan.`)
  expect([stored.size, faultsAfter(10).length]).toEqual([1_000, 10])
})
