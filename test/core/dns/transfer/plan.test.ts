import { ok } from 'node:assert'
import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { nameKey, parseName } from '../../../../src/core/dns/name.ts'
import { TYPE } from '../../../../src/core/dns/protocol.ts'
import { TransferZones } from '../../../../src/core/dns/transfer/zones.ts'
import { planTransfer } from '../../../../src/core/dns/transfer/plan.ts'
import { isNewerSerial, soaSerial } from '../../../../src/core/dns/transfer/serial.ts'
import { readZone } from '../../../../src/core/dns/zone-file/read-zone.ts'
import type { ZoneRecord } from '../../../../src/core/dns/zone-file/diagnostics.ts'
import { runCount } from '../../../support/long.ts'

const APEX = parseName('example.test.')

function zone(serial: number, ...hosts: readonly number[]): readonly ZoneRecord[] {
  const lines = hosts.map((host) => `h${host} 300 A 192.0.2.${host}`)
  const soa = `@ 300 SOA a b ${serial} 2 3 4 5`
  return readZone([soa, '@ 300 NS a', 'a 300 A 192.0.2.250', ...lines].join('\n'), 'z', APEX)
    .records
}

/** Formats a record briefly, as `SOA 5` or as the last octet of its address. */
function short({ type, rdata }: ZoneRecord): string {
  if (type === TYPE.SOA) return `SOA ${soaSerial(rdata)}`
  return type === TYPE.A ? `A ${rdata[3]}` : 'NS'
}

/**
 * Loads the zone versions in order and describes the transfer that a client with `serial` receives.
 */
function sent(versions: readonly (readonly ZoneRecord[])[], serial?: number): string {
  const zones = new TransferZones()
  for (const records of versions) zones.load(APEX, records)
  const { result, records } = transfer(zones, serial)
  return `${result}: ${[...records].map(short).join(', ')}`
}

function transfer(zones: TransferZones, serial: number | undefined) {
  const version = zones.find(nameKey(APEX))
  ok(version)
  return planTransfer(version, serial)
}

describe('transfer contents', () => {
  test('AXFR: all records between two SOAs (RFC 5936 §2.2)', () => {
    expect(sent([zone(5, 1)])).toBe('full: SOA 5, NS, A 250, A 1, SOA 5')
  })

  test.each([8, 9, 2 ** 31 + 7])('a client with serial %i is up to date', (serial) => {
    expect(sent([zone(5), zone(8, 1)], serial)).toBe('current: SOA 8')
  })

  test.each([4, 5, 7, 2 ** 31 + 9])('serial %i is older: the whole zone', (serial) => {
    expect(sent([zone(5), zone(8, 1)], serial)).toBe('full: SOA 8, NS, A 250, A 1, SOA 8')
  })

  test('serials wrap around (RFC 1982)', () => {
    const top = 2 ** 32 - 1
    expect(sent([zone(top), zone(0, 77)], top)).toBe('full: SOA 0, NS, A 250, A 77, SOA 0')
    expect([isNewerSerial(0, top), isNewerSerial(top, 0), isNewerSerial(1, 1)]).toEqual([
      true,
      false,
      false,
    ])
  })
})

test('a zone is stuck until its serial exceeds the highest one, or the change is undone', () => {
  const zones = new TransferZones()
  const load = (serial: number, ...hosts: number[]): string =>
    [zones.load(APEX, zone(serial, ...hosts)), ...zones.stuck.map((each) => each.serial)].join(' ')
  expect([load(6, 1, 2), load(6, 2, 1)]).toEqual(['newer', 'same'])
  expect([load(6, 1, 3), load(6, 1, 3), load(6, 1, 2)]).toEqual(['stuck 6', 'same 6', 'same'])
  expect([load(2, 1), load(3, 1), load(7, 1)]).toEqual(['stuck 6', 'newer 6', 'newer'])
  load(7)
  zones.unload(APEX)
  expect(zones.stuck).toEqual([])
})

test.each([
  ['a forgotten serial', zone(6, 1, 3), 1],
  ['reordered records', zone(6, 2, 1), 0],
  ['a higher serial', zone(7, 1, 3), 0],
  ['a lowered serial', zone(2, 1, 3), 0],
])('restarts remember what secondaries have: %s', (_, records, stuck) => {
  let zones = new TransferZones()
  zones.load(APEX, zone(6, 1, 2))
  // At the first start, the file has an error.
  zones = new TransferZones(zones.announced)
  for (let starts = 0; starts < 2; starts++) {
    zones = new TransferZones(zones.announced)
    zones.load(APEX, records)
    expect(zones.stuck).toHaveLength(stuck)
  }
})

/** Applies a full or incremental response to a secondary's records, as in RFC 1995 §4. */
function applyTransfer(copy: Set<string>, response: readonly string[]): void {
  if (response.length === 1) return
  if (response[1]?.startsWith('SOA') === false) copy.clear()
  let isAdding = true
  for (const record of response.slice(1)) {
    if (record.startsWith('SOA')) isAdding = !isAdding
    if (isAdding) copy.add(record)
    else copy.delete(record)
  }
  copy.add(response[0] ?? '')
}

test('after any saves, restarts and transfers, a higher serial gives a secondary the file', async () => {
  const action = fc.constantFrom('edit', 'include', 'serial', 'restart', 'transfer')
  const steps = fc.array(fc.tuple(action, fc.integer({ min: 1, max: 5 })), {
    maxLength: 20,
    size: 'max',
  })
  const property = fc.property(steps, (history) => {
    const file = { serial: 1, edit: 1, include: 1 }
    const read = (): readonly ZoneRecord[] => {
      const head = `$TTL 60\n@ SOA a b ${file.serial} 2 3 4 5\n@ NS a\na A 192.0.2.${file.edit}\n`
      const text = `$GENERATE 100-120 h$ A 192.0.2.$\nb A 192.0.2.1${file.include}\n`
      return readZone(`${head}$INCLUDE hosts\n`, 'z', APEX, () => ({ file: 'hosts', text })).records
    }
    const copy = new Set<string>()
    let zones = new TransferZones()
    for (const [step, value] of [...history, ['serial', 6], ['transfer', 0]] as const) {
      if (step === 'restart') zones = new TransferZones()
      else if (step !== 'transfer') file[step] = value
      zones.load(APEX, read())
      if (step !== 'transfer') continue
      const soa = copy.values().find((record) => record.startsWith('SOA'))
      const { records } = transfer(zones, soa === undefined ? undefined : Number(soa.slice(4)))
      applyTransfer(copy, Array.from(records, short))
    }
    expect(copy).toEqual(new Set(read().map(short)))
    expect(copy).toContain(`A 1${file.include}`)
  })
  await fc.assert(property, { numRuns: runCount(300, 30) })
})
