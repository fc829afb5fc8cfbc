import { array, assert, constantFrom, oneof, property, string } from 'fast-check'
import { expect, test } from 'vitest'
import { resolveSettings } from '../../../src/app/settings/read.ts'
import { locateTomlKeys } from '../../../src/app/settings/toml-positions.ts'

const TEXT = `# a comment with key = "value"
top = 1
[server] # [not.a.header]
name = "a # b = c" # tail
listen = [
  "127.0.0.1", # first
  '::1',
]
motd = """
[dns]
port = 1
"""
[ dns . inner ]
  "quoted key" = { a = 1, b = [ { c = 2 } ] }
http.port=8848
`

test.each([
  ['top', 2, 1, 2, 7],
  ['server', 3, 2, 3, 2],
  ['server.name', 4, 1, 4, 8],
  ['server.listen', 5, 1, 5, 10],
  ['server.motd', 9, 1, 9, 8],
  ['dns.inner', 13, 3, 13, 3],
  ['dns.inner.quoted key', 14, 3, 14, 18],
  ['dns.inner.quoted key.b', 14, 27, 14, 31],
  ['dns.inner.http.port', 15, 1, 15, 11],
])('%s is at %i:%i', (path, line, column, valueLine, valueColumn) => {
  const position = { line, column, value: { line: valueLine, column: valueColumn } }
  expect(locateTomlKeys(TEXT).get(path)).toEqual(position)
})

test('text inside strings is not treated as a key', () => {
  expect([...locateTomlKeys(TEXT).keys()].filter((key) => key.includes('port'))).toEqual([
    'dns.inner.http.port',
  ])
})

test('a byte order mark and Windows line ends do not hide a key', () => {
  const places = locateTomlKeys('\uFEFF[dns]\r\nport = 1\r\n')
  expect(places.get('dns.port')).toEqual({ line: 2, column: 1, value: { line: 2, column: 8 } })
})

test('valid settings are read without looking for positions, which would slow every command', () => {
  const file = {
    path: 'cairn.toml',
    tables: {
      dns: { ttl: '5s' },
      bridge: { old: { url: 'a' } },
      notify: { team: { url: 'https://hooks.example/' } },
    },
    get places(): never {
      throw new Error('looked for a position')
    },
  }
  const { mistakes, rows } = resolveSettings({ file, env: {}, flags: [] }, { name: 'a', cores: 2 })
  expect(mistakes).toEqual([])
  expect(() => rows.find(({ key }) => key === 'dns.ttl')?.origin).toThrow('looked for a position')
})

test('terminates on any input', async () => {
  const piece = constantFrom('[', ']', '{', '}', '"', "'", '"""', '=', '.', '\n', '#', ',', 'a')
  const noise = oneof(
    string(),
    array(piece).map((pieces) => pieces.join('')),
  )
  await assert(
    property(noise, (text) => {
      locateTomlKeys(text)
    }),
  )
})
