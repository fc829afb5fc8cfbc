import { expect, test } from 'vitest'
import { findSyntaxError } from '../../../src/adapters/config-syntax/syntax-errors.ts'

/** Each case has a content type, a text and the position of its error (undefined if valid). */
const CASES: readonly (readonly [string, string, string | undefined])[] = [
  ['json', '{"a": [1, 2.5e3, "x", null]}', undefined],
  ['json', '"text"', undefined],
  ['json', '{"a":}', '1:6'],
  ['json', '{\n  "a": 1,\n}', '3:1'],
  ['json', '{"password": "secret" "b": 2}', '1:23'],
  ['json', '{"a": tru}', '1:10'],
  ['json', '{\n  "password": "secret", "b": NaN,\n  "c": "secret"\n}', '2:30'],
  ['json', '{"a": "\\q"}', '1:9'],
  ['json', '[1, 2', '1:6'],
  ['json', '{} x', '1:4'],
  ['json', '\uFEFF{}', '1:1'],
  ['yaml', 'a: 1\nb:\n  - &x {c: d}\n  - *x\n---\nspring: true\n', undefined],
  ['yaml', 'base: &b {x: 1}\nc:\n  <<: *b\n', undefined],
  ['yaml', 'a: b: c', '1:4'],
  ['yaml', 'a: 1\nb: 2\na: 3\n', '3:1'],
  ['yaml', 'a: [1, 2\nb: 3', '1:4'],
  ['yaml', 'a: > secret', '1:6'],
  ['yaml', 'a:\n\t- 1', '2:1'],
  // SnakeYAML gives the same results for the following cases.
  ['yaml', 'hosts: *.example.com', '1:8'],
  ['yaml', 'a: *b\nb: &b 1', '1:4'],
  ['yaml', 'a: &b 1\n---\na: *b', '3:4'],
  ['yaml', 'a: &b [*b]\n*b : 1', undefined],
  ['yaml', 'cron: 0 0 * * *', undefined],
  ['yaml', 'a:\tb', '1:3'],
  ['yaml', 'a: [1,\t2]', '1:7'],
  ['yaml', 'a: b\n\t\nc: d', '2:1'],
  ['yaml', 'a: "b"\t# c', '1:7'],
  ['yaml', 'a: b\t# c\td\ne: "f\tg"\nh: |\n  i\tj\n', undefined],
  ['yaml', 'a: "http:\\/\\/b"', '1:10'],
  ['yaml', 'a: "\\\\/\\n"\nb: \'\\/\'', undefined],
  ['yaml', 'a: b\nc: \u0007', '2:4'],
  ['yaml', 'a: ü 😀\n# c', undefined],
  ['yaml', 'a: [b, c]#d', undefined],
  ['yaml', "a:\n  b: \"c\n  d\"\n  e: 'f''\r\ng' # h\n", undefined],
  ['yaml', 'a:\n  b: [\n  c, # ]\n  it\'s,\n  {d: "]\n"}\n  ]\n  e: {\nf: [1]\n}', undefined],
  ['yaml', '- [[1]\n, 2]\n- "a\\\nb"', undefined],
  ['yaml', 'a: "b\nc"\nd: 1\nd: 2', '4:1'],
  ['yaml', 'a: "b\nc: "d"', '1:4'],
  ['yaml', 'a: "b\n---\nc"', '1:4'],
  ['yaml', 'a: [\nb,\nc', '1:4'],
  ['toml', 'a = 1\n[b]\nc = "d"\n', undefined],
  ['toml', 'a = 1\nb = \n', '2:5'],
  ['toml', 'id = 1234567890123456789', undefined],
  ['xml', '<?xml version="1.0"?>\n<a b="c"><!-- d --><e/></a>', undefined],
  ['xml', '<a>\n<b></a>', '2:4'],
  ['xml', '', '1:1'],
  ['xml', '<a b="c & d"/>', '1:11'],
  ['xml', '<a b="<"/>', '1:7'],
  ['xml', '<a>&nbsp;</a>', '1:4'],
  ['xml', '<!DOCTYPE a [<!ENTITY b "c">]><a>&b;</a>', undefined],
  ['xml', '<a/><b/>', '1:5'],
  ['properties', 'a=1\n# b\nc : d\\\n  e\nf=\\u00e4\\\\u', undefined],
  ['properties', 'a=1\nb=\\u12\n', '2:3'],
  ['properties', '# C:\\users\n  ! \\u\r\na=b', undefined],
  ['properties', 'a=C:\\users', '1:5'],
  ['properties', '\uFEFFa=b', '1:1'],
  ['yaml', '\uFEFFa: b', undefined],
  ['properties', 'a=b\\\n# C:\\users', '2:5'],
  ['properties', 'a=b#\\u', '1:5'],
  ['yaml', 'a: !Ref b\nc: !!null\nd: !Map\n  e: 1\nf: "!g"\nh: !Text ""', undefined],
  ['text', '{', undefined],
]

test.each(CASES)('%s %j: %s', (type, text, place) => {
  const fault = findSyntaxError(type, text)
  expect(fault && `${fault.line}:${fault.column}`).toBe(place)
  if (fault !== undefined) expect(fault.reason).toMatch(/^[^\n]{5,120}$/)
  // The error must not quote the content, which may hold a password.
  expect(fault?.reason ?? '').not.toContain('secret')
})

test.each([
  ['a:\n\tb: 2', '2:1 tab'],
  ['a:\n    b: 1\n  c: 2', '3:1 indent'],
  ['- a\nb: 1', '2:1 indent'],
  ['a: 1\n- b', '2:1 indent'],
  ['a: 1\n  b: 2', '2:1 below_value'],
  ['a: 1\nb:2', '2:1 no_colon'],
  ['a: 1\nb:2\nc: 3', '2:1 no_colon'],
  ['url: http://a: b', '1:6 colon_in_value'],
  ["a: 'it's'", '1:8 after_value'],
  ['a: - b', '1:4 list_in_line'],
  ['a: "b\nc: 1\nd: 2', '1:4 quote'],
  ['a: 1\nb: {c: [1, 2}', '2:8 bracket'],
  ['a: }', '1:4 closes_nothing'],
  ['a: @b', '1:4 sign'],
  ['password: !Secret123', '1:11 tag'],
  ['a: 1\nb: !Secret123 # c\nd: 2', '2:4 tag'],
  ['a: "C:\\dir"', '1:7 escape'],
])('%j: %s', (text, expected) => {
  const { line, column, code } = findSyntaxError('yaml', text) ?? {}
  expect(`${line}:${column} ${code}`).toBe(expected)
})

test.each([
  ['{"a":}', '1:6 json_value'],
  ['{\n"a": 1,\n}', '3:1 json_name'],
  ['{"a" 1}', '1:6 json_colon'],
  ['{"a": 1 "b": 2}', '1:9 json_comma'],
  ['{"a": "b\n"}', '1:9 json_line'],
  ['{"a": "b', '1:9 json_end'],
  ['{} {}', '1:4 json_rest'],
])('%j: %s', (text, expected) => {
  const { line, column, code } = findSyntaxError('json', text) ?? {}
  expect(`${line}:${column} ${code}`).toBe(expected)
})
