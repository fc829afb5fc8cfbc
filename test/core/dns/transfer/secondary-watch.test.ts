import dnsPacket from 'dns-packet'
import { expect, test } from 'vitest'
import { parseName } from '../../../../src/core/dns/name.ts'
import { SecondaryWatch } from '../../../../src/core/dns/transfer/secondary-watch.ts'
import { readSoaResponse, type SoaResult } from '../../../../src/core/dns/transfer/soa-query.ts'
import { findZoneFaults } from '../../../../src/engine/status/zone-faults.ts'

const at = (serial: number, isSigned = false) => ({ zone: 'lan.', serial, mailbox: 'b.', isSigned })

const staysAt = (serial: number, mailbox: string) =>
  Array.from({ length: 3 }, () => ({ ...at(serial), mailbox }))

/** Records a result every 30 s, while the own serial counts up from 10. */
function watch(...results: readonly SoaResult[]) {
  const watched = new SecondaryWatch(at(10), '::1')
  for (const [i, result] of results.entries()) watched.record(result, at(10 + i), i * 30_000)
  return watched.report
}

test.each<[string, boolean, SoaResult[]]>([
  ['follows a busy zone', false, [at(9), at(10), at(11), at(12)]],
  ['stays behind', true, [at(9), at(9), at(9)]],
  ['stays ahead', true, [at(50), at(50), at(50)]],
  ['has been behind for 30 s', false, [at(9), at(9)]],
  ['catches up', false, [at(9), at(9), at(9), at(13)]],
  ['lets its old copy expire', true, [at(9), at(9), 'failing', 'silent']],
  ['has no usable copy', true, ['failing', 'failing', 'failing']],
  ['is loading the zone', false, ['failing', 'failing', at(12)]],
  ['is down', false, ['silent', 'silent', 'silent']],
  ['never had the zone', false, ['absent', 'absent', 'absent']],
  ["has BIND's empty zone", false, staysAt(0, '.')],
  ["has Unbound's empty zone", false, staysAt(1, 'nobody.invalid.')],
  ['is stuck at the first serial', true, [at(1), at(1), at(1)]],
  ['has missed a change of the mailbox', true, staysAt(9, 'old.')],
  ['drops the zone', false, [at(9), at(9), at(9), 'refused']],
  ['signs the zone', false, [at(50, true), at(50, true), at(50, true)]],
])('a secondary that %s has a lasting difference: %s', (_, isLasting, results) => {
  expect(watch(...results).isLasting).toBe(isLasting)
})

test.each([
  [50, 51],
  [9, undefined],
])('the serial %i needs the serial %s', (serial, needed) => {
  const secondaries = [watch(at(serial), at(serial), at(serial))]
  const [fault] = findZoneFaults(
    { signatures: new Map(), stuckZones: [], rejections: [], secondaries },
    0,
  )
  expect([fault?.detail, fault?.neededSerial]).toEqual([`${serial} at ::1, 12 at Cairn`, needed])
})

test.each<SoaResult>(['failing', 'silent'])(
  'an expired copy of an unchanged zone is a fault, if the secondary is then %s',
  (last) => {
    const watched = new SecondaryWatch(at(10), '::1')
    for (const [i, result] of [at(10), 'failing' as const, last].entries())
      watched.record(result, at(10), i * 60_000)
    const facts = { signatures: new Map(), stuckZones: [], rejections: [] }
    const [fault] = findZoneFaults({ ...facts, secondaries: [watched.report] }, 0)
    expect(fault?.detail).toBe('missing at ::1 (no usable copy), 10 at Cairn')
  },
)

const read = (message: Uint8Array, id = 1) => readSoaResponse(message, parseName('lan'), id)

test('only a whole authoritative response has a serial', () => {
  const question = { name: 'lan', type: 'SOA' } as const
  const answers = [{ ...question, data: { mname: 'a', rname: 'B', serial: 7 } }]
  const encode = (flags: number) =>
    dnsPacket.encode({ type: 'response', id: 1, flags, questions: [question], answers })
  const whole = encode(dnsPacket.AUTHORITATIVE_ANSWER)
  expect([read(whole), read(whole, 2), read(encode(0)), read(encode(5))]).toEqual([
    { serial: 7, mailbox: 'b.', isSigned: false },
    undefined,
    'absent',
    'refused',
  ])
  for (const length of whole.keys()) expect(read(whole.subarray(0, length))).toBeUndefined()
})
