import { expect, test } from 'vitest'
import {
  overtakeSecondaries,
  planRestoredZones,
} from '../../../src/core/dns/stored/restored-serials.ts'
import { ZONE_PREFIX } from '../../../src/core/dns/stored/storage-format.ts'
import type { SecondarySerial } from '../../../src/core/dns/transfer/secondary-serial.ts'

const NOW = 1_800_000_000
const ZONE = { serial: 100, soa: 'ns.lan. admin.lan. 0 1 1 1 1', ttl: 60, servers: [] }

function storeWith(serial: number | undefined): ReadonlyMap<string, string> {
  const value = JSON.stringify({ ...ZONE, serial, overtaken: ['from an earlier restore'] })
  return new Map(serial === undefined ? [] : [[`${ZONE_PREFIX}lan.`, value]])
}

test.each([
  [5, 9, 10],
  [9, 5, 10],
  [2 ** 32 - 2, 3, 4],
  [5, undefined, NOW],
  [NOW, undefined, NOW + 1],
  [2_027_010_100, undefined, 2_027_010_101],
  [2 ** 32 - 2, undefined, NOW],
])('a restore of the serial %i over %s gives %i', (saved, replaced, serial) => {
  const { changes, unknown } = planRestoredZones(storeWith(saved), storeWith(replaced), NOW)
  expect(JSON.parse(changes[0]?.value ?? '')).toEqual({ ...ZONE, serial, overtaken: [] })
  expect(unknown).toEqual(replaced === undefined ? ['lan.'] : [])
})

/** Parses `SECONDARY STATE SERIAL`. */
function toReport(line: string): SecondarySerial {
  const [secondary = '', state, serial] = line.split(' ')
  const own = { zone: 'lan.', ownSerial: 100, isLasting: false }
  return { ...own, secondary, state: state as SecondarySerial['state'], serial: Number(serial) }
}

test.each<[string, string[] | undefined, string[], [number, string[] | undefined] | undefined]>([
  ['both respond', [], ['a ahead 150', 'b behind 90'], [152, undefined]],
  ['one has the same serial', [], ['a current 100', 'b silent 500'], [102, ['a']]],
  ['one has not been asked yet', [], ['a behind 90'], [102, ['a']]],
  ['the second one returns', ['a'], ['a current 100', 'b ahead 150'], [152, undefined]],
  ['the second one is still loading', ['a'], ['a current 100', 'b failing 150'], undefined],
  ['one has been replaced', ['old'], ['a current 100', 'b silent 0'], [102, ['old', 'a']]],
  ['one is ahead without a restore', undefined, ['a ahead 150'], undefined],
])('the serial follows two secondaries if %s', (_, overtaken, lines, expected) => {
  const after = overtakeSecondaries({ ...ZONE, overtaken }, lines.map(toReport), 2)
  expect(after && [after.serial, after.overtaken]).toEqual(expected)
})
