import { expect, test } from 'vitest'
import {
  paramOrAlias,
  optionalParam,
  parseDecimal,
  parseFlag,
  parseInteger,
  parseParams,
  requiredParam,
} from '../../../src/core/nacos/params.ts'
import { catchCode, catchText } from './catch-error.ts'

test.each([
  ['the query overrides the form', 'ip=1', 'ip=2&port=3', { ip: '1', port: '3' }],
  ['the first of repeated names wins', 'ip=1&ip=2', '', { ip: '1' }],
  ['a plus is a space', 'ip=x+y', '', { ip: 'x y' }],
  ['percent escapes are UTF-8', 'ip=%C3%A9%20%E4%B8%AD', '', { ip: 'é 中' }],
  [
    'a stray percent is literal',
    'ip=50%&port=%zz&type=%4',
    '',
    { ip: '50%', port: '%zz', type: '%4' },
  ],
  ['a stray percent does not affect adjacent escapes', 'ip=100%+%41%zz', '', { ip: '100% A%zz' }],
  ['invalid UTF-8 becomes replacement characters', 'ip=%ff%41', '', { ip: '\uFFFDA' }],
  ['only the first equals sign divides', 'ip=b=c', '', { ip: 'b=c' }],
  ['a name without equals sign is blank', 'verbose&ip=1', '', { verbose: '', ip: '1' }],
  ['empty pieces are skipped', '&&ip=1&&', '&port=2&', { ip: '1', port: '2' }],
  ['unknown names are ignored', 'tool=x&ip=1&__proto__=y&toString=z', '', { ip: '1' }],
  [
    'a form of Go 1.x is not encoded at all',
    '',
    'beat={"ip":"1.1.1.1","metadata":{"a":"b%"}}&namespaceId=public',
    { beat: '{"ip":"1.1.1.1","metadata":{"a":"b%"}}', namespaceId: 'public' },
  ],
])('%s', (_name, query, form, expected) => {
  expect(Object.fromEntries(parseParams(query, form))).toEqual(expected)
})

test('a form of more than a thousand pairs is refused', () => {
  expect(catchCode(() => parseParams('a', 'a&'.repeat(1_000)))).toBe('too_large')
  expect(parseParams('', 'ip&'.repeat(1_000)).size).toBe(1)
  // Empty pairs also cost parsing time.
  expect(catchCode(() => parseParams('', '&'.repeat(1_001)))).toBe('too_large')
})

test('blank is absent, and values are trimmed', () => {
  const params = parseParams('ip=++&port=+80+&type=', '')
  expect(optionalParam(params, 'ip')).toBe('')
  expect(optionalParam(params, 'port')).toBe('80')
  expect(optionalParam(params, 'client')).toBe('')
  expect(catchText(() => requiredParam(params, 'type'))).toBe("Param 'type' is required.")
  expect(paramOrAlias(params, 'ip', 'port')).toBe('80')
})

test.each([
  ['groupName', 128],
  ['serviceName', 642],
  ['weight', 40],
  ['selector', 4_096],
] as const)('%s has at most %d characters, in any encoding', (name, max) => {
  const message = `Param '${name}' is illegal, the param length should not exceed ${max}.\n`
  for (const sign of ['x', '%41', '%E4%B8%AD']) {
    expect(parseParams(`${name}=${sign.repeat(max)}`, '').get(name)).toHaveLength(max)
    expect(catchText(() => parseParams('', `${name}=${sign.repeat(max + 1)}`))).toBe(message)
  }
})

test.each([
  ['true', true],
  ['True', true],
  ['ON', true],
  ['yes', true],
  ['t', true],
  ['Y', true],
  ['1', true],
  ['false', false],
  ['False', false],
  ['0', false],
  ['truee', false],
  ['off', false],
])('the flag %s is %s', (text, expected) => {
  expect(parseFlag(text, !expected)).toBe(expected)
})

test('an absent flag is its default', () => {
  expect(parseFlag('', true)).toBe(true)
  expect(parseFlag('', false)).toBe(false)
})

test.each([
  ['2147483647', 2_147_483_647],
  ['-1', -1],
  ['+7', 7],
])('the integer %s is read as Java reads it', (text, expected) => {
  expect(parseInteger(text)).toBe(expected)
})

test.each(['2147483648', '1.0', 'x', '0x10', ''])('%j is not an integer', (text) => {
  expect(catchText(() => parseInteger(text))).toBe(`For input string: "${text}"`)
})

test.each([
  ['1', 1],
  ['1.0', 1],
  ['.5', 0.5],
  ['1e2', 100],
  ['-0.5', -0.5],
])('the decimal %s is %d', (text, expected) => {
  expect(parseDecimal(text)).toBe(expected)
})

const NO_DECIMALS = ['NaN', 'Infinity', '0x1', '1,0', '1 0', 'e1', '1e999', '-1e999']

test.each(NO_DECIMALS)('%s is not a decimal', (text) => {
  expect(catchText(() => parseDecimal(text))).toBe(`For input string: "${text}"`)
})
