import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { describe, expect, onTestFinished, test } from 'vitest'
import { formatDefinition } from '../../../../src/app/cli/apply/format-toml.ts'
import { readServiceFiles } from '../../../../src/app/cli/apply/read-files.ts'
import { addressWarning } from '../../../../src/app/cli/services/address-warning.ts'
import { readCheckSpec } from '../../../../src/app/cli/services/check-spec.ts'
import type { JsonObject } from '../../../../src/kernel/json.ts'

const ROOT = join(import.meta.dirname, '../../../..')
const MANUAL = readFileSync(join(ROOT, 'docs/reference/service-files.md'), 'utf8')
const EXAMPLE = /```toml\n([^]*?)```/.exec(MANUAL)?.[1] ?? ''

type Files = Readonly<Record<string, string | Uint8Array>>

function writeFiles(files: Files): string {
  const directory = mkdtempSync(join(tmpdir(), 'cairn-files-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  for (const [name, content] of Object.entries({ 'secrets/monitor': 'pw\n', ...files })) {
    mkdirSync(dirname(join(directory, name)), { recursive: true })
    writeFileSync(join(directory, name), content)
  }
  return directory
}

async function read(
  files: Files,
  directory: string = writeFiles(files),
): Promise<{ readonly tables: JsonObject; readonly errors: readonly string[] }> {
  const { services, errors } = await readServiceFiles([directory], async () => 'fd00::9')
  return {
    tables: Object.fromEntries(
      services.map(({ ref, json }) => [`${ref.namespace}/${ref.group}/${ref.name}`, json]),
    ),
    errors: errors.map(({ where, what }) => `${where}: ${what}`.replaceAll(`${directory}/`, '')),
  }
}

function utf16(text: string): Buffer {
  return Buffer.from(text.replaceAll('\n', '\r\n'), 'utf16le')
}

describe('files as editors save them', () => {
  const TEXT = `${EXAMPLE}metadata.team = "größe 订单"\n`

  test.each<[string, (text: string) => string | Uint8Array]>([
    ['a byte order mark', (text) => `\uFEFF${text}`],
    ['CRLF', (text) => text.replaceAll('\n', '\r\n')],
    ['CR', (text) => text.replaceAll('\n', '\r')],
    ['UTF-16LE', (text) => utf16(`\uFEFF${text}`)],
    ['UTF-16BE', (text) => utf16(`\uFEFF${text}`).swap16()],
    ['no final newline', (text) => text.trimEnd()],
  ])('a file and its password file with %s have the same result', async (_, save) => {
    const plain = await read({ 'a.toml': TEXT })
    expect(plain.errors).toEqual([])
    expect(plain.tables['prod/shop/db']).toMatchObject({ check: { password: 'pw' } })
    expect(await read({ 'a.toml': save(TEXT), 'secrets/monitor': save('pw\n') })).toEqual(plain)
  })

  test.each([
    ['route = “a=b”', 'a.toml:2:.*typographic quote'],
    ['route = "a=b”', 'a.toml:2:.*typographic quote'],
    ['instances = [\n  ‘a:1’,\n]', 'a.toml:3:.*typographic quote'],
    ['ttl\u00A0= "5s"', 'a.toml:2:.*non-breaking'],
    ['instances = ["a:1"，"b:1"]', 'a.toml:2:.*full-width'],
    ['ttl = 5s', 'quote the value: ttl = "5s"'],
  ])('the error for %s has its cause and position', async (line, error) => {
    const { errors } = await read({ 'a.toml': `\uFEFF[service.a]\r\n${line}\r\n` })
    expect(errors).toEqual([expect.stringMatching(error)])
  })

  test('UTF-16 without a byte order mark is rejected', async () => {
    const { errors } = await read({ 'a.toml': utf16('[service.a]') })
    expect(errors).toEqual(['a.toml:1:2: not valid UTF-8; save the file as UTF-8'])
  })

  test('Latin-1 is rejected at its first invalid byte', async () => {
    const { errors } = await read({ 'a.toml': Buffer.from('[service.a]\n# größe', 'latin1') })
    expect(errors).toEqual(['a.toml:2:5: not valid UTF-8; save the file as UTF-8'])
  })

  test('backup, lock and hidden files are skipped, and a linked file is read once', async () => {
    const names =
      'a.toml a.toml~ a.toml.bak a.toml.dpkg-old #a.toml# .a.toml.swp ._a.toml .git/a.toml'
    const files = Object.fromEntries(names.split(' ').map((name) => [name, '[service.a]']))
    const directory = writeFiles({ ...files, 'more/B.TOML': '[service.b]' })
    symlinkSync('ann@host.1234', join(directory, '.#a.toml'))
    symlinkSync('a.toml', join(directory, 'link.toml'))
    symlinkSync('..', join(directory, 'more/loop'))
    const { tables, errors } = await read({}, directory)
    expect(errors).toEqual([])
    expect(Object.keys(tables)).toEqual(['public/DEFAULT_GROUP/a', 'public/DEFAULT_GROUP/b'])
  })

  test('a file that would be missed is an error, because pruning would remove its services', async () => {
    const directory = writeFiles({ 'a.toml': '', 'b.toml.txt': '' })
    symlinkSync('missing', join(directory, 'c.toml'))
    symlinkSync('unmounted', join(directory, 'team'))
    expect((await read({}, directory)).errors).toEqual([
      'b.toml.txt: remove the .txt extension',
      'c.toml: no such file',
      'team: no such file',
    ])
    expect((await read({})).errors).toEqual([expect.stringContaining('no .toml files')])
  })
})

test('all errors of all files are reported in order, each with its position', async () => {
  const { errors } = await read({
    'a.toml': `nmespace = "prod"
[service.web]
instancs = []
check = { type = "http", pth = "/", user = "u", ca_file = "none" }
names.a_b = "x=y"
split = { "v=1" = 60, "v=2" = 60 }
[[service.web.instances]]
address = "a:1"
[[service.web.instances]]
address = "http://a:1"
metadata = { version = 1.10, "dns.drain" = "true" }
[service.my.app]
ttl = 5
`,
    'b.toml': '\n[service.web]\ninstances = ["a:1",\n  "a", "a:1"]\n',
  })
  expect(errors).toEqual(
    [
      'a.toml:1:1: unknown key "nmespace", did you mean namespace?',
      'a.toml:3:1: service.web.instancs: unknown key "instancs", did you mean instances?',
      'a.toml:4:26: service.web.check.pth: unknown key "pth", did you mean path?',
      'a.toml:4:37: service.web.check.user: the check type http has no option "user"',
      'a.toml:4:49: service.web.check.ca_file: none: no such file',
      'a.toml:5:1: service.web.names.a_b: a name must be',
      'a.toml:6:1: service.web.split: the percentages add up to more than 100',
      'a.toml:10:1: service.web.instances.address: DNS cannot return a URL',
      'a.toml:11:14: service.web.instances.metadata.version: expected a string',
      'a.toml:11:30: service.web.instances.metadata.dns.drain: not allowed here',
      'a.toml:12:2: service.my.app: put a service name that contains a dot in quotes',
      'b.toml:2:2: service.web: already declared at a.toml:2:2',
      'b.toml:4:3: service.web.instances: expected "ADDRESS:PORT"',
      'b.toml:4:8: service.web.instances: a:1 is listed twice',
    ].map((text): unknown => expect.stringContaining(text)),
  )
})

test(':PORT is the local address, and GROUP@@ overrides the group of the file', async () => {
  const text = 'group = "a"\n[service."b@@web"]\ninstances = [":80", { address = ":81" }]'
  expect((await read({ 'a.toml': text })).tables).toEqual({
    'public/b/web': { instances: ['[fd00::9]:80', { address: '[fd00::9]:81' }] },
  })
})

test('exported text survives unchanged, whatever characters it has', async () => {
  const metadata = JSON.parse(String.raw`{"__proto__":"a","constructor":"\"\\\n\t'","a.b c":"😀#"}`)
  const table = { metadata: metadata as JsonObject }
  const { tables, errors } = await read({ 'a.toml': `[service.a]\n${formatDefinition(table)}` })
  expect(errors).toEqual([])
  expect(JSON.stringify(tables['public/DEFAULT_GROUP/a'])).toBe(JSON.stringify(table))
})

test('a service file and --check read a password file in the same way', async () => {
  const table = '[service.db]\ncheck = { type = "redis", password_file = "password" }'
  const directory = writeFiles({
    'db.toml': table,
    password: utf16('\uFEFF p w \r\n\r\n'),
    blank: '\n',
  })
  const check = { type: 'redis', password: 'p w' }
  expect(Object.values((await read({}, directory)).tables)).toEqual([{ check }])
  expect(readCheckSpec(`redis,password_file=${directory}/password`)).toEqual(check)
  expect(() => readCheckSpec(`redis,password_file=${directory}/blank`)).toThrow('is empty')
})

test('a service file and --check add a secret header from a file to the other headers', async () => {
  const table = 'check = { type = "http", headers = { Host = "a" }, authorization_file = "token" }'
  const directory = writeFiles({ 'web.toml': `[service.web]\n${table}`, token: 'Bearer t\n' })
  const check = { type: 'http', headers: { Host: 'a', Authorization: 'Bearer t' } }
  expect(Object.values((await read({}, directory)).tables)).toEqual([{ check }])
  const spec = { type: 'http', headers: { Host: 'a' }, authorization_file: `${directory}/token` }
  expect(readCheckSpec(JSON.stringify(spec))).toEqual(check)
  const twice = JSON.stringify({ ...spec, headers: { authorization: 'b' } })
  expect(() => readCheckSpec(twice)).toThrow(
    'either the header Authorization or authorization_file',
  )
})

test.each([
  [
    'check = { type = "PostgreSQL", interval = 5 }',
    'check = { type = "postgres", interval = "5s" }',
  ],
  ['check = { type = "http", status = "2XX" }', 'check = { type = "http", status = "2xx" }'],
  ['split = { "a=b" = "2.5%" }', 'split = { "a=b" = 2.5 }'],
])('%s means %s', async (loose, exact) => {
  const directory = writeFiles({ 'a.toml': `[service.a]\n${loose}\n[service.b]\n${exact}\n` })
  const { services, errors } = await readServiceFiles([directory], async () => '')
  expect(errors).toEqual([])
  expect(services[0]?.definition).toEqual(services[1]?.definition)
})

test.each([
  ['check = { type = "tcp", interval = 2000 }', 'must be a duration'],
  ['check = { type = "redis", password_file = "/dev/zero" }', '/dev/zero: larger than 4 MiB'],
])('%s is refused', async (line, message) => {
  const { errors } = await read({ 'a.toml': `[service.a]\n${line}\n` })
  expect(errors).toEqual([expect.stringContaining(message)])
})

test('an endless service file is refused', async () => {
  const { errors } = await readServiceFiles(['/dev/zero'], async () => '')
  expect(errors).toEqual([{ where: '/dev/zero', what: 'larger than 64 MiB' }])
})

test('only wildcard addresses, ranges and short host names get a warning', () => {
  const doubtful = ['0.0.0.0', '::', '10.0.0.1-5', 'web01', 'web01.']
  const hosts = [...doubtful, '', '10.0.0.0', '::1', '10-0-0-1.example']
  expect(hosts.filter((host) => addressWarning(host) !== undefined)).toEqual(doubtful)
})

test.each([
  ['web.yaml', 'service:\n  web: {}\n'],
  ['web.json', '{"service": {"name": "web"}}'],
  ['web.hcl', 'service {\n  name = "web"\n}\n'],
])('%s gets the advice to use TOML', async (name, text) => {
  const directory = writeFiles({ [name]: text })
  const renamed = writeFiles({ 'web.toml': `# Converted by renaming.\n${text}` })
  for (const path of [directory, join(directory, name), renamed]) {
    expect((await read({}, path)).errors).toEqual([expect.stringContaining('must be in TOML')])
  }
})
