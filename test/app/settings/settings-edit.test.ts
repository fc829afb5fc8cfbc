import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { editSettings } from '../../../src/app/settings/edit.ts'
import { parseToml } from '../../../src/app/settings/toml.ts'

const MEMBERS = { 'cluster.members': '["a=10.0.0.1"]' }

test.each([
  ['an empty file', '', '[cluster]\nmembers = ["a=10.0.0.1"]\n'],
  [
    'a section',
    '[cluster] # of two\n\n[dns]\n',
    '[cluster] # of two\nmembers = ["a=10.0.0.1"]\n\n[dns]\n',
  ],
  ['the last line', '[cluster]', '[cluster]\nmembers = ["a=10.0.0.1"]'],
  [
    'a default that is a comment',
    '[cluster]\n# All of them.\n#members = []\n\n[dns]\n#members = 1\n',
    '[cluster]\n# All of them.\nmembers = ["a=10.0.0.1"]\n\n[dns]\n#members = 1\n',
  ],
  [
    'a value in several lines',
    '[cluster]\nmembers = [ # old\n  "b=1",\n] # tail\nca = "x"\n',
    '[cluster]\nmembers = ["a=10.0.0.1"] # tail\nca = "x"\n',
  ],
  ['a key without a section', 'cluster.members = []\n', 'cluster.members = ["a=10.0.0.1"]\n'],
])('sets a value in %s', (_, text, edited) => {
  expect(editSettings('cairn.toml', text, MEMBERS)).toBe(edited)
})

test('the packaged settings keep every other line', () => {
  const path = new URL('../../../systemd/cairn.toml', import.meta.url)
  const text = readFileSync(path, 'utf8')
  const edited = editSettings('cairn.toml', text, { 'server.name': '"a"', 'http.port': '80' })
  const lines = text.split('\n')
  const changed = edited.split('\n').filter((line, at) => line !== lines[at])
  expect(changed).toEqual(['name = "a"', 'port = 80'])
})

test('a file in another encoding is not rewritten', () => {
  expect(() => editSettings('cairn.toml', '# f\uFFFDr alle', MEMBERS)).toThrow(
    'cairn.toml is not UTF-8 text; save it as UTF-8',
  )
})

test('a file that cannot be edited gives an error listing the values to set', () => {
  const inline = 'cluster = { ca = "x" }\n'
  expect(() => editSettings('cairn.toml', inline, MEMBERS)).toThrow(
    'set cluster.members = ["a=10.0.0.1"]',
  )
  expect(() => editSettings('cairn.toml', '[cluster', MEMBERS)).toThrow('cairn.toml:1:')
})

test('a value with replacement patterns such as $& is written literally', () => {
  const edited = editSettings('cairn.toml', '[server]\n#name = "x"\n', { 'server.name': '"$&"' })
  expect(parseToml('', edited)).toMatchObject({ tables: { server: { name: '$&' } } })
})
