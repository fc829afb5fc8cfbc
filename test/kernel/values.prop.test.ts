import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { parseIpAddress, splitHostAndPort } from '../../src/kernel/address.ts'
import { parseCompactDuration, parseDuration } from '../../src/kernel/duration.ts'
import { parseIpBytes } from '../../src/kernel/ip.ts'
import { parseBoolean, parseChoice } from '../../src/kernel/keywords.ts'
import { parseSize } from '../../src/kernel/size.ts'
import { parseTime, parseTimeOfDay } from '../../src/kernel/time.ts'

const NOW = Date.UTC(2026, 11, 24, 14, 30)
const space = fc.constantFrom('', ' ')
const pad = (n: number): string => String(n).padStart(2, '0')

/** Generates a word of a table in mixed case, together with its meaning. */
function wordOf<T>(table: Readonly<Record<string, T>>): fc.Arbitrary<[string, T]> {
  const rows = Object.entries(table).flatMap(([words, meaning]) =>
    words.split(' ').map((word) => fc.tuple(fc.mixedCase(fc.constant(word)), fc.constant(meaning))),
  )
  return fc.oneof(...rows)
}

test('a duration is the sum of its terms', async () => {
  const unit = wordOf({
    's sec seconds': 1e3,
    'm min minute': 6e4,
    'h hr hours': 36e5,
    'd days': 864e5,
    'w week': 6048e5,
  })
  const term = fc.tuple(fc.nat(99_999), space, unit)
  await fc.assert(
    fc.property(fc.array(term, { minLength: 1, maxLength: 3 }), space, (terms, gap) => {
      const text = terms.map(([n, blank, [name]]) => `${n / 100}${blank}${name}`).join(gap)
      expect(parseDuration(text)).toBe(
        terms.reduce((sum, [n, , [, ms]]) => sum + (n * ms) / 100, 0),
      )
    }),
  )
})

test.each(['', '5', '1h30', '1h 30', '-1s', '1,5s', '0.5ms', '1 month', '1y', 's', '1s ', '1e3s'])(
  '%j is not a duration',
  (text) => expect(parseDuration(text)).toBeUndefined(),
)

test('a compact duration has no fractions, spaces or long units', () => {
  const texts = ['90', '1H30m', '5ms', '1.5h', '5 s', '1min', '1msec']
  expect(texts.map((text) => parseCompactDuration(text, 1) ?? 0)).toEqual([90, 54e5, 5, 0, 0, 0, 0])
})

test('a size is decimal unless its unit has an i', async () => {
  const unit = wordOf({
    'b bytes': 1,
    'k kb': 1e3,
    'm mb': 1e6,
    'g gb': 1e9,
    't tb': 1e12,
    'ki kib': 2 ** 10,
    'mi mib': 2 ** 20,
    'gi gib': 2 ** 30,
    'ti tib': 2 ** 40,
  })
  await fc.assert(
    fc.property(fc.nat(8_000), space, unit, (eighths, blank, [name, bytes]) => {
      expect(parseSize(`${eighths / 8}${blank}${name}`)).toBe(Math.floor((eighths * bytes) / 8))
    }),
  )
})

test.each(['', '512', '1iB', '-1M', '1,5G', '1Gbit', '999999999999T'])(
  '%j is not a size',
  (text) => {
    expect(parseSize(text)).toBeUndefined()
  },
)

test('a boolean or keyword means the same in any case, and nothing else is accepted', async () => {
  const booleans = wordOf({
    'true yes on t y 1': true,
    'false no off f n 0': false,
    'truee 2 nope': undefined,
  })
  const keywords = wordOf({
    'yaml yml': 'yaml',
    'off no false': 'off',
    info: 'info',
    '0 warn yam': undefined,
  })
  await fc.assert(
    fc.property(booleans, keywords, ([flag, value], [word, name]) => {
      expect(parseBoolean(flag)).toBe(value)
      expect(parseChoice(word, ['yaml', 'off', 'info'])).toBe(name)
    }),
  )
})

test('a time of day means the same on the 12-hour and the 24-hour clock', async () => {
  await fc.assert(
    fc.property(fc.nat(23), fc.nat(59), (hour, minute) => {
      const clock12 = `${hour % 12 || 12}:${pad(minute)} ${hour < 12 ? 'am' : 'PM'}`
      for (const text of [`${hour}:${pad(minute)}`, `${pad(hour)}:${pad(minute)}:00`, clock12]) {
        expect(parseTimeOfDay(text)).toBe((hour * 60 + minute) * 60_000)
      }
    }),
  )
})

test('every spelling of a UTC offset takes effect', async () => {
  await fc.assert(
    fc.property(fc.nat(1_439), fc.integer({ min: -48, max: 56 }), space, (ago, quarters, gap) => {
      const at = NOW - ago * 60_000
      const [date, time] = new Date(at + quarters * 900_000).toISOString().slice(0, 16).split('T')
      const sign = quarters < 0 ? '-' : '+'
      const hours = Math.floor(Math.abs(quarters) / 4)
      const minutes = (Math.abs(quarters) % 4) * 15
      const zones = [`${sign}${pad(hours)}:${pad(minutes)}`, `${sign}${pad(hours)}${pad(minutes)}`]
      if (minutes === 0) zones.push(`${sign}${pad(hours)}`, `${sign}${hours}`, `UTC${sign}${hours}`)
      const texts = zones.flatMap((zone) =>
        ['', `${date}T`, `${date} `].map((day) => `${day}${time}${gap}${zone}`),
      )
      for (const text of [...texts, `${ago} min ago`])
        expect([text, parseTime(text, NOW)]).toEqual([text, at])
    }),
  )
})

test.each(['2026-12-24T15:30[Europe/Paris]', '2026-12-24T15+00:30', '20261224T1430', 'now'])(
  '%s is the same point in time',
  (text) => expect(parseTime(text, NOW)).toBe(NOW),
)

test.each(['14:03 CET', '14:03[Europe/Paris]', '24:00', '13:00 pm', '2026-02-30', '9999999w'])(
  '%s is not a point in time',
  (text) => expect(parseTime(text, NOW)).toBeUndefined(),
)

test('an address keeps its bytes and its port, with or without brackets', async () => {
  await fc.assert(
    fc.property(fc.oneof(fc.ipV4(), fc.ipV6()), fc.integer({ min: 1, max: 65_535 }), (ip, port) => {
      const host = ip.includes(':') ? `[${ip}]` : ip
      expect(parseIpBytes(parseIpAddress(host) ?? '')).toEqual(parseIpBytes(ip))
      expect(splitHostAndPort(`${host}:${port}`)).toEqual({ host: ip, port })
      expect(splitHostAndPort(ip)).toEqual({ host: ip, port: undefined })
    }),
  )
})
