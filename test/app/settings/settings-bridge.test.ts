import { expect, test } from 'vitest'
import { resolveSettings } from '../../../src/app/settings/read.ts'
import { parseToml } from '../../../src/app/settings/toml.ts'

const HOST = { name: 'vm1', cores: 4 }

function read(text: string): ReturnType<typeof resolveSettings> {
  const file = parseToml('cairn.toml', text)
  if ('what' in file) throw new Error(file.what)
  return resolveSettings({ file, env: {}, flags: [] }, HOST)
}

function errorsIn(text: string): readonly string[] {
  return read(text).mistakes.map(({ where, what }) => `${where} ${what}`)
}

test('each [bridge.NAME] section defines a remote registry', () => {
  const { settings, rows, mistakes } = read(`
[bridge.old-nacos]
url = "http://10.0.0.5:8848,http://10.0.0.6:8848"
namespaces = ["public", "prod"]
keep = "2h"
[bridge.second]
url = "10.0.1.5"
`)
  expect(mistakes).toEqual([])
  expect(settings.bridge).toMatchObject([
    { name: 'old-nacos', namespaces: ['public', 'prod'], take: ['*'], keepMs: 7_200_000 },
    { name: 'second', url: '10.0.1.5', place: 'near', servicesMax: 10_000 },
  ])
  expect(rows).toContainEqual(
    expect.objectContaining({ key: 'bridge.second.url', origin: 'cairn.toml:7:7' }),
  )
})

test('there are no bridges without a section', () => {
  expect(read('').settings.bridge).toEqual([])
})

test.each([
  ['[bridge.old]\ntake = ["a"]', '2:8 bridge.old.url: is missing'],
  ['[bridge.old]\nurl = "a"\nplace = "here"', '3:9 bridge.old.place: expected near'],
  ['[bridge.old]\nurl = "a"\nconfig = "no"', '3:1 bridge.old.config: unknown key'],
  ['[bridge.old]\nurl = "a b"', '2:7 bridge.old.url: expected URLs such as http://10.0.0.5:8848'],
  ['[bridge.old]\nurl = "a"\nusername = "b"', 'username and password_file must be set together'],
  [
    '[bridge.a]\nurl = "a"\nconfigs = "follow"\n[bridge.b]\nurl = "b"\nconfigs = "follow"',
    '6:11 bridge.b.configs: bridge.a already mirrors configs in the same namespace',
  ],
  ['[bridge.Old]\nurl = "a"', 'bridge.Old: the name must be 1 to 32 lowercase letters'],
  ['[bridge]\nurl = "a"', '2:1 bridge.url: the section needs a name: use [bridge.NAME]'],
])('%j: %s', (text, error) => {
  expect(errorsIn(text).join('\n')).toContain(error)
})

test('credentials in the URL are rejected and redacted', () => {
  const [error = ''] = errorsIn('[bridge.old]\nurl = "http://ann:secret@10.0.0.5:8848"')
  expect(error).toContain('got "http://…@10.0.0.5:8848"')
})
