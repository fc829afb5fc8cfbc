import { expect, test } from 'vitest'
import { ZONE_PREFIX } from '../../../src/core/dns/stored/storage-format.ts'
import { planRestoredZones } from '../../../src/core/dns/stored/zone-plan.ts'

const NOW = 1_800_000_000

test.each([
  [5, [], NOW, true],
  [5, [9, 7], NOW, false],
  [NOW, [NOW], NOW + 1, false],
  [NOW - 9, [undefined, NOW + 50], NOW + 51, true],
  [2_027_010_100, [2_027_010_105], 2_027_010_106, false],
  [2 ** 32 - 2, [3], NOW, false],
  // The time is newer than the second secondary's serial, but older than the first one's.
  [3_900_000_000, [3_900_000_000, 4_000_000_000], 4_000_000_001, false],
])('a rescue raises the serial %i, with secondaries at %j, to %i', (serial, seen, next, warns) => {
  const zone = { serial, soa: 'ns.lan. admin.lan. 0 1 1 1 1', ttl: 60, servers: [] }
  const zones = new Map([[`${ZONE_PREFIX}lan.`, JSON.stringify(zone)]])
  const rescue = { secondaries: new Map([['lan.', seen]]), seconds: NOW }
  const { changes, unknown } = planRestoredZones(zones, zones, rescue)
  expect(JSON.parse(changes[0]?.value ?? '')).toMatchObject({ serial: next })
  expect(unknown).toEqual(warns ? ['lan.'] : [])
})
