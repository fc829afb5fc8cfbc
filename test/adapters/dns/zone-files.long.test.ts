import {
  chmodSync,
  mkdirSync,
  mkdtempSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import { ZoneFiles } from '../../../src/adapters/dns/zone-files.ts'
import { formatName } from '../../../src/core/dns/name.ts'
import { unpackRecords } from '../../../src/core/dns/zone-file/packed-records.ts'
import { findSignatureFaults } from '../../../src/engine/status/zone-faults.ts'
import { InvariantError } from '../../../src/kernel/errors.ts'
import { DnsFixture } from '../../core/dns/answer/fixture.ts'
import { eventually } from '../../support/eventually.ts'

const HEAD = '$TTL 300\n@ SOA ns1 hostmaster 1 3600 600 86400 30\n@ NS ns1\nns1 A 192.0.2.1\n'

let directory = ''
let fixture: DnsFixture
let events: string[] = []
let messages: string[] = []
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'cairn-zones-'))
  fixture = new DnsFixture()
  events = []
})
afterEach(() => rmSync(directory, { recursive: true, force: true }))

function event(_level: string, name: string, facts: Readonly<Record<string, unknown>>): void {
  const zone = typeof facts['zone'] === 'string' ? ` ${facts['zone']}` : ''
  events.push(name + zone)
  if (typeof facts['message'] === 'string') messages.push(facts['message'])
}

function files(from: string = directory): ZoneFiles {
  return new ZoneFiles({ directory: from, table: fixture.table, telemetry: { event } })
}

const put = (name: string, text: string): void => writeFileSync(join(directory, name), text)

/** Extracts the line number and the reason, without the path, from an error message. */
function lineAndEnd(message: string): string {
  const [, line] = /:(\d+):/.exec(message) ?? []
  const what = /is outside.*|no such file or directory|is not a file/.exec(message)
  return `${line} ${what?.[0]}`
}

describe('the zones of a directory', () => {
  test('are served, reloaded and removed along with their files', async () => {
    put('z.test.zone', `${HEAD}a A 192.0.2.2\n`)
    put('readme.txt', 'no zone')
    put('.hidden.zone', 'no zone')
    const zones = files()
    await zones.load()
    expect(fixture.lookup('a.z.test')).toBe('192.0.2.2')
    put('z.test.zone', `${HEAD}b A 192.0.2.3\n`)
    put('y.test.zone', HEAD)
    await zones.load()
    expect(fixture.lookup('a.z.test')).toBe('NXDOMAIN')
    expect(fixture.lookup('b.z.test')).toBe('192.0.2.3')
    expect([...zones.states].map(({ zone }) => zone)).toEqual(['z.test.', 'y.test.'])
    rmSync(join(directory, 'z.test.zone'))
    await zones.load()
    expect(fixture.lookup('b.z.test')).toBe('REFUSED')
    expect(fixture.lookup('ns1.y.test')).toBe('192.0.2.1')
    expect(events).toContain('zone_unloaded z.test.')
  })

  test('do not include a file with another name, which is logged once', async () => {
    put('z.test.zone', `${HEAD}$INCLUDE hosts\n`)
    for (const name of ['hosts', 'z.test.zone.new', 'z.test.zone.replaced', 'README']) put(name, '')
    using zones = files()
    await zones.load()
    await zones.watch()
    expect(events).toEqual(['zone_loaded z.test.'])
    put('db.example', HEAD)
    await eventually(() => expect(events).toContain('zone_file_skipped'))
    await zones.load()
    expect(events.filter((name) => name === 'zone_file_skipped')).toHaveLength(1)
  })

  test('are read again after a change of permissions', async () => {
    put('z.test.zone', HEAD)
    using zones = files()
    await zones.watch()
    const path = join(directory, 'z.test.zone')
    const { ctimeMs } = statSync(path)
    // File times are coarse.
    await eventually(() => {
      chmodSync(path, 0o640)
      expect(statSync(path).ctimeMs).not.toBe(ctimeMs)
    })
    await eventually(() => expect(events).toContain('zone_loaded z.test.'))
  })

  test('are reported when a record set is about to lose its last signature', async () => {
    const signatures = [
      ['SOA', '0105'],
      ['SOA', '0131'],
      ['NS', '0301'],
    ].map(
      ([type, day]) => `@ RRSIG ${type} 13 2 300 2030${day}000000 20300101000000 1 z.test. AAAA\n`,
    )
    put('z.test.zone', HEAD + signatures.join(''))
    const zones = files()
    await zones.load()
    const faultOn = (day: string) =>
      findSignatureFaults(zones.signatures, Date.parse(`2030-${day}`))[0]?.code
    expect(['01-24', '01-26', '02-01'].map(faultOn)).toEqual([
      undefined,
      'signatures_expiring',
      'signatures_expired',
    ])
    put('z.test.zone', HEAD)
    await zones.load()
    expect(faultOn('02-01')).toBeUndefined()
  })

  test('are read in their encoding: Latin-1 bytes are kept, UTF-16 is decoded', async () => {
    const text = `${HEAD}caf\u00e9 A 192.0.2.2\n\\\u00e9 A 192.0.2.3\n\\\\\u00e9 A 192.0.2.4\n`
    writeFileSync(join(directory, 'z.test.zone'), text, 'latin1')
    writeFileSync(join(directory, 'y.test.zone'), `\uFEFF${HEAD}a A 192.0.2.5\n`, 'utf16le')
    await files().load()
    expect(fixture.lookup('caf\\233.z.test')).toBe('192.0.2.2')
    expect(fixture.lookup('\\233.z.test')).toBe('192.0.2.3')
    expect(fixture.lookup('\\\\\\233.z.test')).toBe('192.0.2.4')
    expect(fixture.lookup('a.y.test')).toBe('192.0.2.5')
  })

  test('a file with errors leaves the previous version in service', async () => {
    put('z.test.zone', `${HEAD}a A 192.0.2.2\n`)
    const zones = files()
    await zones.load()
    put('z.test.zone', `${HEAD}a A 192.0.2\nb A x\n`)
    await zones.load()
    expect(fixture.lookup('a.z.test')).toBe('192.0.2.2')
    expect([...zones.states]).toEqual([{ zone: 'z.test.', records: 4, errors: 2 }])
    expect(events.filter((entry) => entry === 'zone_refused z.test.')).toHaveLength(2)
    const mistakes = [...zones.states].flatMap((state) => zones.errorsOf(state))
    expect(mistakes).toHaveLength(2)
    expect(mistakes[0]).toContain('z.test.zone:')
    put('z.test.zone', `${HEAD}a A 192.0.2.9\n`)
    await zones.load()
    expect(fixture.lookup('a.z.test')).toBe('192.0.2.9')
    expect([...zones.states][0]?.errors).toBe(0)
    expect([...zones.states].flatMap((state) => zones.errorsOf(state))).toEqual([])
  })

  test('a file with an invalid zone name affects no other zone, even when removed', async () => {
    put('z.test.zone', HEAD)
    put('a..b.zone', HEAD)
    put(`${'x'.repeat(64)}.zone`, HEAD)
    const zones = files()
    await zones.load()
    expect(fixture.lookup('ns1.z.test')).toBe('192.0.2.1')
    expect([...zones.states].map(({ zone, errors }) => `${zone} ${errors}`)).toContain(
      'a..b.zone 1',
    )
    rmSync(join(directory, 'a..b.zone'))
    await zones.load()
    expect([...zones.states].map(({ zone }) => zone)).not.toContain('a..b.zone')
    expect(fixture.lookup('ns1.z.test')).toBe('192.0.2.1')
  })

  test('of two files for one zone the first is served, the second after its removal', async () => {
    put('EXAMPLE.test.zone', `${HEAD}a A 192.0.2.2\n`)
    put('example.test.zone', `${HEAD}a A 192.0.2.3\n`)
    const zones = files()
    messages = []
    await zones.load()
    expect(fixture.lookup('a.example.test')).toBe('192.0.2.2')
    expect(messages).toEqual([
      'this file is ignored because EXAMPLE.test.zone already defines the zone example.test.',
    ])
    expect(events[1]).toBe('zone_refused example.test.zone')
    expect([...zones.states].map(({ zone, errors }) => `${zone} ${errors}`)).toEqual([
      'example.test. 0',
      'example.test.zone 1',
    ])
    rmSync(join(directory, 'EXAMPLE.test.zone'))
    await zones.load()
    expect(fixture.lookup('a.example.test')).toBe('192.0.2.3')
    expect([...zones.states]).toEqual([{ zone: 'example.test.', records: 4, errors: 0 }])
    expect(events).not.toContain('zone_unloaded example.test.')
  })

  test('duplicate files are also resolved when added and removed while watching', async () => {
    put('example.test.zone', `${HEAD}a A 192.0.2.3\n`)
    using zones = files()
    await zones.load()
    await zones.watch()
    put('EXAMPLE.test.zone', `${HEAD}a A 192.0.2.2\n`)
    await eventually(() => expect(fixture.lookup('a.example.test')).toBe('192.0.2.2'))
    // A load yields after each file, so the other file's state changes after the answer.
    const listZones = () => [...zones.states].map(({ zone }) => zone)
    await expect.poll(listZones).toContain('example.test.zone')
    rmSync(join(directory, 'EXAMPLE.test.zone'))
    await eventually(() => expect(fixture.lookup('a.example.test')).toBe('192.0.2.3'))
    await expect.poll(listZones).toEqual(['example.test.'])
  })

  test('a file that collides with a registry zone is rejected', async () => {
    put('nacos.zone', HEAD)
    put('pay.nacos.zone', HEAD)
    put('z.test.zone', HEAD)
    await files().load()
    expect(events).toEqual([
      'zone_refused nacos.',
      'zone_refused pay.nacos.',
      'zone_loaded z.test.',
    ])
  })

  test('a directory named like a zone file is an error for that zone only', async () => {
    mkdirSync(join(directory, 'y.test.zone'))
    put('z.test.zone', HEAD)
    await files().load()
    expect(events).toEqual(['zone_refused y.test.', 'zone_loaded z.test.'])
  })
})

describe('included files', () => {
  test('are read only from the zone directory and its subdirectories', async () => {
    mkdirSync(join(directory, 'parts'))
    writeFileSync(join(directory, '..', `${basename(directory)}-secret`), 'a A 192.0.2.66\n')
    symlinkSync(`../${basename(directory)}-secret`, join(directory, 'link.inc'))
    put('parts/hosts.inc', 'a A 192.0.2.7\n$INCLUDE more.inc\n')
    put('parts/more.inc', 'b A 192.0.2.8\n')
    put('z.test.zone', `${HEAD}$INCLUDE parts/hosts.inc\n`)
    await files().load()
    expect(fixture.lookup('a.z.test')).toBe('192.0.2.7')
    expect(fixture.lookup('b.z.test')).toBe('192.0.2.8')
    const wrong = [`../${basename(directory)}-secret`, 'link.inc', '/etc/passwd', 'gone', 'parts']
    put('y.test.zone', `${HEAD}${wrong.map((path) => `$INCLUDE ${path}\n`).join('')}`)
    messages = []
    await files().load()
    expect(messages.filter((entry) => entry.startsWith('y.test')).map(lineAndEnd)).toEqual([
      '5 is outside the zone directory (dns.zones_dir)',
      '6 is outside the zone directory (dns.zones_dir)',
      '7 is outside the zone directory (dns.zones_dir)',
      '8 no such file or directory',
      '9 is not a file',
    ])
    rmSync(join(directory, '..', `${basename(directory)}-secret`))
  })
})

function hosts(net: number): string {
  return Array.from({ length: 20_000 }, (_, i) => `h${i} A 10.${net}.${i >> 8}.${i & 255}\n`).join(
    '',
  )
}

describe('a large zone', () => {
  test('is parsed in a worker thread and replaced atomically', async () => {
    fixture = new DnsFixture({ bytes: 1 << 26 })
    put('z.test.zone', HEAD + hosts(1))
    const zones = files()
    // The event loop must keep running while the file is parsed.
    let turns = 0
    const ticking = setInterval(() => turns++, 1)
    await zones.load()
    expect(fixture.lookup('h19999.z.test')).toBe('10.1.78.31')
    put('z.test.zone', HEAD + hosts(2))
    await zones.load()
    clearInterval(ticking)
    expect(fixture.lookup('h19999.z.test')).toBe('10.2.78.31')
    expect(turns).toBeGreaterThan(2)
    put('z.test.zone', `${HEAD}${hosts(2)}x A 1.2.3\n`)
    await zones.load()
    expect([...zones.states]).toEqual([{ zone: 'z.test.', records: 20_003, errors: 1 }])
    zones[Symbol.dispose]()
  })

  test('passes its records to the change listener', async () => {
    const changes: string[] = []
    put('z.test.zone', `${HEAD}$GENERATE 1-3 g$ A 192.0.2.$\n`)
    using zones = new ZoneFiles({
      directory,
      table: fixture.table,
      telemetry: { event },
      onChange: (apex, records) =>
        changes.push(`${formatName(apex)} ${records && unpackRecords(records).length}`),
    })
    await zones.load()
    rmSync(join(directory, 'z.test.zone'))
    await zones.load()
    expect(changes).toEqual(['z.test. 6', 'z.test. undefined'])
  })
})

test('a missing directory means no zones', async () => {
  const zones = files(join(directory, 'absent'))
  await zones.load()
  expect([[...zones.states], events]).toEqual([[], ['zones_absent']])
})

test('zones are kept if the directory disappears, because it may be unmounted', async () => {
  const inner = join(directory, 'zones')
  mkdirSync(inner)
  writeFileSync(join(inner, 'z.test.zone'), HEAD)
  const zones = files(inner)
  await zones.load()
  rmSync(inner, { recursive: true })
  await zones.load()
  expect(fixture.lookup('ns1.z.test')).toBe('192.0.2.1')
  expect(events).toEqual(['zone_loaded z.test.', 'zones_unreadable'])
})

test('a zone that never loaded returns SERVFAIL until it is fixed', async () => {
  put('z.test.zone', 'nonsense')
  const zones = files()
  await zones.load()
  expect([fixture.query('z.test').rcode, fixture.query('a.b.z.test').rcode]).toEqual([2, 2])
  put('z.test.zone', HEAD)
  await zones.load()
  expect(fixture.lookup('ns1.z.test')).toBe('192.0.2.1')
})

test('zones are kept if the directory cannot be read', async () => {
  const inner = join(directory, 'zones')
  mkdirSync(inner)
  writeFileSync(join(inner, 'z.test.zone'), HEAD)
  const zones = files(inner)
  await zones.load()
  // Replace the directory with a file, which even root cannot list.
  rmSync(inner, { recursive: true })
  writeFileSync(inner, '')
  chmodSync(inner, 0)
  await zones.load()
  expect(fixture.lookup('ns1.z.test')).toBe('192.0.2.1')
  expect(events).toEqual(['zone_loaded z.test.', 'zones_unreadable'])
})

/** Returns zone files whose listener throws whenever the zone `bad.test.` changes. */
function failing(fault: Error): ZoneFiles {
  return new ZoneFiles({
    directory,
    table: fixture.table,
    telemetry: { event },
    onChange: (apex) => {
      if (formatName(apex) === 'bad.test.') throw fault
    },
  })
}

describe('an internal error', () => {
  test('is logged once; other zones and later reloads continue', async () => {
    put('bad.test.zone', HEAD)
    put('z.test.zone', HEAD)
    using zones = failing(new TypeError('no such thing'))
    await zones.load()
    await zones.watch()
    expect(events).toEqual(['zone_refused bad.test.', 'zone_loaded z.test.'])
    put('z.test.zone', `${HEAD}a A 192.0.2.9\n`)
    await eventually(() => expect(fixture.lookup('a.z.test')).toBe('192.0.2.9'))
    expect(events.filter((entry) => entry.startsWith('zone_refused'))).toHaveLength(1)
    rmSync(join(directory, 'bad.test.zone'))
    await zones.load()
    expect(events.at(-1)).toBe('zones_failed')
    await zones.load()
    expect(events.filter((entry) => entry === 'zones_failed')).toHaveLength(1)
  })

  test('is rethrown if it is an invariant violation', async () => {
    put('bad.test.zone', HEAD)
    await expect(failing(new InvariantError('broken')).load()).rejects.toThrow('broken')
  })
})
