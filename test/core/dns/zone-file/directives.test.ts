import { describe, expect, test } from 'vitest'
import { CairnError } from '../../../../src/kernel/errors.ts'
import { formatName, parseName } from '../../../../src/core/dns/name.ts'
import { typeName } from '../../../../src/core/dns/rdata/type-names.ts'
import { formatRdata } from '../../../../src/core/dns/rdata/rdata.ts'
import { readZone } from '../../../../src/core/dns/zone-file/read-zone.ts'
import {
  formatZoneError,
  type ZoneReadResult,
} from '../../../../src/core/dns/zone-file/diagnostics.ts'
import { IS_LONG } from '../../../support/long.ts'

const APEX = parseName('example.test.')

/** Four lines that form a minimal valid zone. Text that a test appends starts on line 5. */
const BASE_ZONE = '$TTL 60\n@ SOA ns h 1 2 3 4 5\n NS ns\nns A 192.0.2.1\n'

function read(text: string): ZoneReadResult {
  return readZone(BASE_ZONE + text, 'z', APEX)
}

/** Returns the records after the three of the base zone. */
function added(text: string): string[] {
  const { records, errors } = read(text)
  expect(errors.map(formatZoneError)).toEqual([])
  return records
    .slice(3)
    .map(
      ({ owner, ttl, type, rdata }) =>
        `${formatName(owner)} ${ttl} ${typeName(type)} ${formatRdata(type, rdata)}`,
    )
}

function errors(text: string): string[] {
  return read(text).errors.map(formatZoneError)
}

function warnings(text: string): string[] {
  return read(text).warnings.map(formatZoneError)
}

describe('$GENERATE', () => {
  test.each([
    ['1-3 g$ A 192.0.2.$', ['g1 A 192.0.2.1', 'g2 A 192.0.2.2', 'g3 A 192.0.2.3']],
    ['1-3/2 g${+10,3,x} MX "10 m$"', ['g00b MX 10 m1', 'g00d MX 10 m3']],
    ['1-1 g$ MX 10 m$', ['g1 MX 10 m1']],
    ['1-2 h$ TXT "a b $"', ['h1 TXT "a" "b" "1"', 'h2 TXT "a" "b" "2"']],
    ['2-2 h TXT "$$ \\$ $"', ['h TXT "$" "$" "2"']],
    ['2-2 h TXT "a b" "c $"', ['h TXT "a b" "c 2"']],
    ['17-17 ${0,3,n} CNAME b${0,7,N}.x', ['1.1 CNAME b1.1.0.0.x']],
    ['171-171 ${0,0,X} CNAME ${-1,4,o}', ['AB CNAME 0252']],
  ])('%s', (text, expected) => {
    const short = added(`$GENERATE ${text}`).map((line) =>
      line.replaceAll('.example.test.', '').replace(' 60 ', ' '),
    )
    expect(short).toEqual(expected)
  })

  test('accepts TTL and class, and the next line inherits its owner', () => {
    expect(added('$GENERATE 1-2 g$ 7 IN A 192.0.2.$\n TXT x')).toEqual([
      'g1.example.test. 7 A 192.0.2.1',
      'g2.example.test. 7 A 192.0.2.2',
      'g2.example.test. 60 TXT "x"',
    ])
  })

  test.runIf(IS_LONG)('generates up to 65,536 lines', () => {
    expect(added('$GENERATE 0-65535 g$ TXT x')).toHaveLength(65_536)
  })
})

function including(text: string, files: Readonly<Record<string, string>>): ZoneReadResult {
  return readZone(BASE_ZONE + text, 'z', APEX, (path, from) => {
    const file = from === undefined ? path : `${from}/${path}`
    const found = files[file]
    if (found === undefined) throw new CairnError('not_found', `there is no file ${file}`)
    return { file, text: found }
  })
}

function rrsig(type: string): string {
  return `RRSIG ${type} 5 3 1 1 1 1 . AAAA`
}

describe('$INCLUDE', () => {
  test('origin, owner and TTL set in an included file end with that file', () => {
    const text = 'a 7 A 192.0.2.9\n$INCLUDE f sub\n A 192.0.2.8\nc A 192.0.2.7'
    const { records, errors } = including(text, { f: '$TTL 9\nx A 192.0.2.6\n$ORIGIN y\n@ TXT y' })
    expect(errors).toEqual([])
    expect(records.slice(3).map(({ owner, ttl }) => `${formatName(owner)} ${ttl}`)).toEqual([
      'a.example.test. 7',
      'x.sub.example.test. 9',
      'y.sub.example.test. 9',
      'a.example.test. 7',
      'c.example.test. 60',
    ])
  })

  test('the included file may provide the SOA and the TTL', () => {
    const files = { head: '$TTL 9\n@ SOA ns h 1 2 3 4 5\n', soa: '@ SOA ns h 1 2 3 4 7\n' }
    for (const [file, ttl] of [
      ['head', 9],
      ['soa', 7],
    ]) {
      const { records, errors } = readZone(`$INCLUDE ${file}\n@ NS x.`, 'z', APEX, (path) => ({
        file: path,
        text: files[path === 'soa' ? 'soa' : 'head'],
      }))
      expect(errors).toEqual([])
      expect(records.map((record) => record.ttl)).toEqual([ttl, ttl])
    }
  })

  test('errors name the file that contains them, the main file first', () => {
    const text = '$INCLUDE f\n$INCLUDE gone\nb A x\nns TXT (\n'
    const files = { f: '\n\na A x\n A 192.0.2.8\n$INCLUDE g\n', 'f/g': ' A 192.0.2.1\n' }
    expect(including(text, files).errors.map(formatZoneError)).toEqual([
      'z:6:10: there is no file gone',
      'z:7:5: "x" is not an IPv4 address',
      'z:8:8: an opening parenthesis is never closed',
      'f:3:5: "x" is not an IPv4 address',
      'f/g:1:2: the record has no owner name, and there is no previous owner',
    ])
  })

  test('nests at most eight files deep', () => {
    const reading = readZone(`${BASE_ZONE}$INCLUDE f`, 'z', APEX, () => ({
      file: 'f',
      text: 'a A 192.0.2.1\n$INCLUDE f\n',
    }))
    expect(reading.errors.map(formatZoneError)).toEqual([
      'f:2:10: $INCLUDE is nested more than 8 levels deep',
    ])
  })

  test('stops at the total size limit', () => {
    // Each file is included ten times by the one before.
    const reading = readZone(`${BASE_ZONE}$INCLUDE 1`, 'z', APEX, (path) => ({
      file: path,
      text: `;${'-'.repeat(100_000)}\n${`$INCLUDE ${Number(path) + 1}\n`.repeat(path === '7' ? 0 : 10)}`,
    }))
    expect(reading.errors.map(formatZoneError).slice(0, 1)).toEqual([
      'z:1:1: the zone has more than 268435456 characters',
    ])
  })
})

describe('record placement rules', () => {
  const ds = `1 8 2 ${'00'.repeat(32)}`
  test.each([
    ['d DNAME x.\nd DNAME y.', 'z:6:1: d.example.test. DNAME is a second DNAME at this name'],
    [
      'a.d A 192.0.2.1\nd DNAME x.',
      'z:5:1: a.d.example.test. A is below the DNAME of d.example.test. (RFC 6672 §2.4)',
    ],
    [
      'd DNAME x.\nd NS ns',
      'z:5:1: d.example.test. DNAME cannot coexist with a delegation (RFC 6672 §2.4)',
    ],
    [
      'a NSEC b A\na NSEC c A',
      'z:6:1: a.example.test. NSEC is a second record of this type at this name',
    ],
    ['*.w NS ns', 'z:5:1: *.w.example.test. NS: a wildcard cannot be delegated (RFC 4592 §4.2)'],
    [`@ DS ${ds}`, 'z:5:1: example.test. DS is not allowed at the apex (RFC 4035 §2.4)'],
    [
      '@ NSEC3PARAM 1 0 151 -',
      'z:5:1: example.test. NSEC3PARAM has 151 iterations, more than 150 (RFC 9276)',
    ],
  ])('%j is refused', (text, expected) => {
    expect(errors(text)).toContain(expected)
  })

  test('allows NSEC3 names below an apex DNAME, and does not warn of targets below a DNAME', () => {
    const text = `@ DNAME x.\n${'0'.repeat(32)} NSEC3 1 0 0 - ${'0'.repeat(32)} A\n`
    const found = readZone(
      BASE_ZONE.replace('NS ns', 'NS ns.x.').replace(/ns A.*/, '') + text,
      'z',
      APEX,
    )
    expect(found.errors).toEqual([])
    expect(warnings('d DNAME ns\nm MX 1 a.d')).toEqual([])
  })

  test('iterations that resolvers do not accept are reported once', () => {
    const hashed = `${'0'.repeat(32)} NSEC3 1 0 51 - ${'0'.repeat(32)} A`
    expect(warnings('@ NSEC3PARAM 1 0 50 -')).toEqual([])
    expect(warnings(`@ NSEC3PARAM 1 0 51 -\n${hashed}`)).toEqual([
      'z:5:1: example.test. NSEC3PARAM has 51 iterations, more than 50: many resolvers no longer validate the zone (RFC 9276)',
    ])
  })

  test('a DS without delegation is reported', () => {
    expect(warnings(`a DS ${ds}\nb DS ${ds}\nb NS x.`)).toEqual([
      'z:5:1: a.example.test. DS requires a delegation at the same name (RFC 4035 §2.4)',
    ])
  })

  test('each signature has the TTL of the RRset it covers', () => {
    expect(added(`a 7 A 192.0.2.1\na 7 ${rrsig('A')}\na 9 ${rrsig('NSEC')}\na 9 NSEC b A`)).toEqual(
      expect.arrayContaining([expect.stringContaining('a.example.test. 7 RRSIG A ')]),
    )
  })
})
