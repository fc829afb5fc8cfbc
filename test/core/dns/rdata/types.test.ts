import { spawnSync } from 'node:child_process'
import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { parseName } from '../../../../src/core/dns/name.ts'
import { TokenReader, type ZoneToken } from '../../../../src/core/dns/rdata/token-reader.ts'
import { parseSeconds } from '../../../../src/kernel/seconds.ts'
import { RDATA_SCHEMAS } from '../../../../src/core/dns/rdata/rdata-schemas.ts'
import { typeName, typeNumber } from '../../../../src/core/dns/rdata/type-names.ts'
import { formatRdata, parseRdata } from '../../../../src/core/dns/rdata/rdata.ts'
import { soaMinimum } from '../../../../src/core/dns/rdata/wire.ts'
import { ZoneDiagnostics } from '../../../../src/core/dns/zone-file/diagnostics.ts'
import { tokenize } from '../../../../src/core/dns/zone-file/tokenize.ts'
import { IS_LONG, runCount } from '../../../support/long.ts'
import { TYPE_CASES } from './type-cases.ts'

/** BIND's record checker. The comparison is skipped if it is not installed. */
const BIND = 'named-rrchecker'

const ORIGIN = parseName('example.test.')

function tokensOf(text: string): readonly ZoneToken[] {
  const errors = new ZoneDiagnostics('words')
  const tokens = Array.from(tokenize(text, errors)).flatMap((entry) => entry.tokens)
  if (errors.list().length > 0) throw new Error(errors.list()[0]?.message)
  return tokens
}

function parse(type: string, text: string): Uint8Array {
  return parseRdata(typeNumber(type) ?? -1, new TokenReader(tokensOf(text)), ORIGIN)
}

describe('each type parses and formats its fields', () => {
  test.for(TYPE_CASES)('%s %s', ([type, text, hex, canonical]) => {
    const rdata = parse(type, text)
    expect(rdata.toHex()).toBe(hex.replaceAll(' ', ''))
    const written = formatRdata(typeNumber(type) ?? -1, rdata)
    if (canonical !== undefined) expect(written).toBe(canonical)
    expect(parse(type, written)).toEqual(rdata)
  })

  test('the cases cover every type', () => {
    const covered = new Set(TYPE_CASES.map(([type]) => type))
    expect(Object.keys(RDATA_SCHEMAS).filter((type) => !covered.has(type))).toEqual([])
  })

  const isInstalled = spawnSync(BIND, ['-h']).error === undefined
  if (!isInstalled) console.warn(`${BIND} is not installed: the comparison with it is skipped`)

  test.skipIf(!IS_LONG || !isInstalled)('BIND parses our output to the same bytes', () => {
    const input = TYPE_CASES.map(([type, text]) => {
      const number = typeNumber(type) ?? -1
      return `IN ${type} ${formatRdata(number, parse(type, text))}\n`
    })
    // One shell runs all checks, because spawning from this process is much more expensive.
    const script = 'while read -r one; do printf "%s\\n" "$one" | "$0" -u || echo; done'
    const { stdout } = spawnSync('sh', ['-c', script, BIND], {
      encoding: 'utf8',
      input: input.join(''),
    })
    const bindOutput = stdout.trimEnd().split('\n')
    const differing = TYPE_CASES.filter(([, , hex], i) => {
      const [, octets] = /\\# \d+ ?(.*)/.exec(bindOutput[i] ?? '') ?? []
      return octets?.toLowerCase() !== hex.replaceAll(' ', '')
    })
    // Expected differences: a fingerprint and a hash of unusual length, and a parameter that BIND
    // 9.18 does not support.
    expect(differing.map(([type, text]) => `${type} ${text.slice(0, 20)}`)).toEqual([
      'SSHFP 1 1 aabb CC',
      'NSEC3 1 0 0 - 00',
      'HTTPS 1 . alpn=h2 no-defau',
    ])
  })

  test('the SOA minimum is its last field', () => {
    expect(soaMinimum(parse('SOA', 'a. b. 1 2 3 4 30'))).toBe(30)
  })
})

describe('each type rejects invalid data', () => {
  test.each([
    ['A', '', 'address is missing'],
    ['A', '1.2.3', 'not an IPv4 address'],
    ['A', '010.0.0.1', 'not an IPv4 address'],
    ['A', '1.2.3.4 5', 'unexpected "5"'],
    ['AAAA', '1.2.3.4', 'not an IPv6 address'],
    ['AAAA', '::1%eth0', 'not an IPv6 address'],
    ['NS', 'a..b', 'empty label'],
    ['MX', 'mail', 'preference must be'],
    ['MX', '65536 mail', 'preference must be'],
    ['MX', '10', 'mail exchange is missing'],
    ['SRV', '0 0 http t.', 'port must be'],
    ['SOA', 'a. b. 1h 1 1 1 1', 'serial must be'],
    ['SOA', 'a. b. 1 1 1 1h30 1', 'expire must be'],
    ['SOA', 'a. b. 1 1 1 1', 'minimum is missing'],
    ['TXT', '', 'text is missing'],
    ['TXT', `"${'x'.repeat(256)}"`, '256 bytes long'],
    ['TXT', `${'x'.repeat(255)} `.repeat(256), 'longer than 65535'],
    ['TXT', 'a\\25', 'three digits'],
    ['CAA', '256 issue x', 'flags must be'],
    ['CAA', '0 "is sue" x', 'tag must be'],
    ['CAA', '0 "" x', 'tag must be'],
    ['CAA', '0 issue', 'value is missing'],
    ['TYPE65280', '0A', 'must use the generic form'],
    ['TYPE65280', '"\\#" 0', 'must use the generic form'],
    ['TYPE65280', '\\# 2 0A', 'declared length is 2'],
    ['TYPE65280', '\\# 1 0', 'pairs of hex'],
    ['A', '\\# 3 0a0b0c', 'too short'],
    ['A', '\\# 5 0a0b0c0d0e', 'too long'],
    ['NS', '\\# 2 c00c', 'compressed'],
    ['NS', `\\# 260 ${'0161'.repeat(129)}0000`, 'longer than 255'],
    ['MX', '\\# 4 000a0161', 'too short'],
    ['HINFO', 'PC', 'operating system is missing'],
    ['DS', '1 8 2 00', 'must be 32 bytes, got 1'],
    ['DS', '1 FOO 2 00', 'unknown algorithm "FOO"'],
    ['DS', '1 256 2 00', 'unknown algorithm "256"'],
    ['TLSA', '3 1 1 0', 'pairs of hex'],
    ['SSHFP', '1 1', 'fingerprint is missing'],
    ['DNSKEY', '257 3 8 A', 'must be base64'],
    ['DNSKEY', '257 3 8 AB==C', 'must be base64'],
    ['RRSIG', 'NOPE 5 3 1 1 1 1 . AAAA', 'unknown record type "NOPE"'],
    ['RRSIG', 'A 5 3 1 20230229000000 1 1 . AAAA', 'must be YYYYMMDDHHmmSS'],
    ['RRSIG', 'A 5 3 1 20231301000000 1 1 . AAAA', 'must be YYYYMMDDHHmmSS'],
    ['RRSIG', 'A 5 3 1 20230101250000 1 1 . AAAA', 'must be YYYYMMDDHHmmSS'],
    ['NSEC', 'a. NOPE', 'unknown record type "NOPE"'],
    ['NSEC', '\\# 4 00000100', 'must not end in zero'],
    ['NSEC', '\\# 7 00000140 000140', 'out of order'],
    ['NSEC3', '1 0 0 aab 00 A', 'salt must be'],
    ['NSEC3', '1 0 0 - w A', 'next hash must be'],
    ['NSEC3', '1 0 0 - 01 A', 'next hash must be'],
    ['LOC', '91 N 0 E 0', 'latitude must have the form'],
    ['LOC', '90 0 1 N 0 E 0', 'more than 90'],
    ['LOC', '1 60 N 0 E 0', 'latitude must have the form'],
    ['LOC', '1 1 1 1 N 0 E 0', 'latitude must have the form'],
    ['LOC', '1 N 1 E -100001', 'altitude must be'],
    ['LOC', '1 N 1 E 0 90000001m', 'size must be'],
    // RFC 9460 appendix D.3
    ['SVCB', '1 foo. ( key123=abc key123=def )', 'appears twice'],
    ['SVCB', '1 foo. mandatory', 'unknown parameter ""'],
    ['SVCB', '1 foo. alpn', 'must be 1 to 255'],
    ['SVCB', '1 foo. port', 'port must be'],
    ['SVCB', '1 foo. ipv4hint', 'not an IPv4'],
    ['SVCB', '1 foo. ipv6hint', 'not an IPv6'],
    ['SVCB', '1 foo. alpn=h2 no-default-alpn=abc', 'must not have a value'],
    ['SVCB', '1 foo. mandatory=key123', 'key123 is missing'],
    ['SVCB', '1 foo. mandatory=mandatory', 'other keys'],
    ['SVCB', '1 foo. ( mandatory=key123,key123 key123=abc )', 'each once'],
    ['SVCB', '1 foo. no-default-alpn', 'requires alpn'],
    ['SVCB', '1 foo. key65535=x', 'is reserved'],
    ['SVCB', '1 foo. key65536=x', 'unknown parameter "key65536"'],
    ['SVCB', '1 foo. key01=x', 'unknown parameter "key01"'],
    ['SVCB', '1 foo. nope=x', 'unknown parameter "nope"'],
    ['SVCB', '1 foo. alpn= "h2"', 'must be 1 to 255'],
    ['SVCB', '1 foo. alpn=a\\\\b', 'may be escaped'],
    ['SVCB', '\\# 11 000100 0003 0000 0001 0000', 'out of order'],
    ['SVCB', '\\# 13 000100 000b 0001 61 000a 0000 00', 'too short'],
  ])('%s %s: %s', (type, text, why) => {
    expect(() => parse(type, text)).toThrow(why)
  })

  test('arbitrary data either round-trips or is rejected cleanly', async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 80 }), (rdata) => {
        for (const type of Object.keys(RDATA_SCHEMAS)) {
          let written: string
          try {
            written = formatRdata(typeNumber(type) ?? -1, rdata)
          } catch (error) {
            expect(error).toMatchObject({ code: 'invalid_argument' })
            continue
          }
          expect(parse(type, written)).toEqual(rdata)
        }
      }),
      { numRuns: runCount(700, 40) },
    )
  })
})

describe('type names', () => {
  test('convert to numbers and back', () => {
    for (const name of Object.keys(RDATA_SCHEMAS)) {
      expect(typeName(typeNumber(name.toLowerCase()) ?? -1)).toBe(name)
    }
    expect(typeName(731)).toBe('TYPE731')
    expect(typeNumber('type731')).toBe(731)
    expect(typeNumber('TYPE65536')).toBeUndefined()
    expect(typeNumber('NOPE')).toBeUndefined()
    expect(typeNumber('constructor')).toBeUndefined()
  })
})

describe('durations', () => {
  test.each([
    ['0', 0],
    ['90', 90],
    ['1h30m', 5400],
    ['1W2D3H4M5S', 788_645],
    ['2w', 1_209_600],
    ['4294967295', 4_294_967_295],
    ['4294967296', undefined],
    ['9'.repeat(400), undefined],
    ['', undefined],
    ['h', undefined],
    ['1h30', undefined],
    ['1x', undefined],
    ['1hh', undefined],
    ['-1', undefined],
    ['1.5h', undefined],
  ])('%s', (text, seconds) => {
    expect(parseSeconds(text)).toBe(seconds)
  })
})
