import { expect, test } from 'vitest'
import type { SecondarySerial } from '../../../src/core/dns/transfer/secondary-serial.ts'
import { Site } from './site.ts'

function zoneFile(serial: number, lines: string, apex = 'lan.'): string {
  return `$ORIGIN ${apex}\n$TTL 60\n@ SOA ns.lan. ops.lan. ${serial} 1 1 1 60\n@ NS ns.lan.\n${lines}`
}

test.each([
  ['has the same records', 'a A 10.0.0.1', 113],
  ['adds a record', 'a A 10.0.0.1\nb A 10.0.0.2', 113],
  ['changes a record, and repeats it', 'a A 10.0.0.2\nA A 10.0.0.2', 113],
  ['lacks a name', 'b A 10.0.0.2', 114],
  ['lacks a type', 'a TXT x', 114],
])('a file with the serial 113 that %s gives the zone %i', async (_, lines, serial) => {
  const site = await Site.start()
  await site.import(zoneFile(101, 'a A 10.0.0.1'))
  expect(site.serialOf('lan.')).toBe(101)
  await site.import(zoneFile(113, lines))
  expect(site.serialOf('lan.')).toBe(serial)
  await site.import(zoneFile(113, lines))
  expect(site.serialOf('lan.')).toBe(serial)
})

test('a zone that is pruned to its file takes the serial of that file', async () => {
  const site = await Site.start()
  await site.import(zoneFile(101, 'a A 10.0.0.1'), { owner: 'file' })
  await site.import(zoneFile(113, 'b A 10.0.0.2'), { owner: 'file', isPrune: true })
  expect(site.serialOf('lan.')).toBe(113)
})

test('a new zone passes the serial of a file that lacks a stored or derived record', async () => {
  const site = await Site.start()
  await site.run('add pc.lan 10.0.0.1', { isReverse: true })
  await site.addZone('lab.corp.')
  const zones = ['lan.', '10.in-addr.arpa.', 'corp.', 'other.']
  for (const apex of zones) await site.import(zoneFile(5, '', apex))
  expect(zones.map((apex) => site.serialOf(apex))).toEqual([6, 6, 6, 5])
})

test("the import of a zone's own export keeps its serial", async () => {
  const site = await Site.start()
  await site.import(zoneFile(5, 'a A 10.0.0.1\nwww CNAME a\nt TXT "x y"'))
  await site.import(zoneFile(5, '', '10.in-addr.arpa.'))
  await site.run('add pc.lan 10.0.0.2', { isReverse: true })
  for (const apex of ['lan.', '10.in-addr.arpa.']) {
    const serial = site.serialOf(apex)
    await site.import(await site.export(apex))
    expect(site.serialOf(apex)).toBe(serial)
  }
})

test.each<[SecondarySerial['state'], string, number[]]>([
  ['ahead', 'lan.', [102, 105, 106]],
  ['silent', 'lan.', [102, 105, 106]],
  ['signing', 'lan.', [102, 103, 104]],
  ['ahead', 'other.', [102, 103, 104]],
])('beside %s secondaries of %s at 103 and 104, changes give %j', async (state, zone, expected) => {
  const reports = [104, 103].map((serial): SecondarySerial => {
    return { zone, secondary: `::${serial}`, state, serial, ownSerial: 101, isLasting: false }
  })
  const site = await Site.start({ ports: { listSecondaries: () => reports } })
  await site.import(zoneFile(101, 'a A 10.0.0.1'))
  const serials = []
  for (const name of ['b', 'c', 'd']) {
    await site.run(`add ${name}.lan 10.0.0.2`)
    serials.push(site.serialOf('lan.'))
  }
  expect(serials).toEqual(expected)
})

test("the import of a secondary's own copy keeps its serial", async () => {
  const ahead = { state: 'ahead', serial: 102, ownSerial: 101, isLasting: true } as const
  const listSecondaries = () => [{ ...ahead, zone: 'lan.', secondary: '::1' }]
  const site = await Site.start({ ports: { listSecondaries } })
  await site.import(zoneFile(101, 'a A 10.0.0.1'))
  await site.import(zoneFile(102, 'a A 10.0.0.1\nb A 10.0.0.2'))
  expect(site.serialOf('lan.')).toBe(102)
})
