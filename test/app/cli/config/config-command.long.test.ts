import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir, userInfo } from 'node:os'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { afterAll, beforeAll, expect, test, vi } from 'vitest'
import { ZipFile } from 'yazl'
import { runConfig } from '../../../../src/app/cli/config/commands.ts'
import { parseConfigCommand } from '../../../../src/app/cli/config/usage.ts'
import { HttpFixture } from '../../../adapters/http/fixture.ts'
import { ConfigApi } from '../../../../src/app/remote/api-client.ts'

const { username } = userInfo()
const fixture = new HttpFixture()
const dir = mkdtempSync(join(tmpdir(), 'cairn-config-'))
let url = ''
beforeAll(async () => {
  url = await fixture.server.listen({ host: '127.0.0.1', port: 0 })
})
afterAll(async () => {
  rmSync(dir, { recursive: true })
  await fixture[Symbol.asyncDispose]()
})

function waitForSignal(): Promise<true> {
  return Promise.withResolvers<true>().promise
}

function fileOf(name: string, text: string): string {
  const path = join(dir, name)
  writeFileSync(path, text)
  return path
}

/** Runs a config command and returns its output, followed by the exit code if it is not 0. */
async function cairn(line: string, flags: Readonly<Record<string, string>> = {}): Promise<string> {
  const args = parseConfigCommand(line.split(' '), new Map(Object.entries(flags)))
  if (typeof args === 'string') return args
  let printed = ''
  const write = (text: string): string => (printed += text)
  const code = await runConfig(args, { url, write, writeStderr: write, waitForSignal })
  return code === 0 ? printed : `${printed}exit ${code}`
}

interface Row {
  readonly id: string
  readonly name: string
  readonly type: string
  readonly what: string
  readonly user: string
}

async function rows(line: string): Promise<readonly Row[]> {
  return JSON.parse(await cairn(line, { output: 'json' })) as readonly Row[]
}

test('a config is set, read, compared, listed and rolled back', async () => {
  const first = fileOf('a.yaml', 'a: 1\nb: ü\r\n')
  const second = fileOf('b.yaml', 'a: 2\nb: ü\r\n')
  expect(await cairn(`set app.yaml ${first}`, { type: 'yaml' })).toContain('app.yaml')
  expect(await cairn('get app.yaml')).toBe('a: 1\nb: ü\r\n')
  expect(await cairn(`diff app.yaml ${first}`)).toBe('')
  expect(await cairn(`diff app.yaml ${second}`)).toMatch(
    /^--- app.yaml\n.*@@\n-a: 1\n.*\+a: 2\n.*exit 1$/s,
  )
  await cairn(`set app.yaml ${second}`)
  expect(await rows('list app*')).toMatchObject([{ name: 'app.yaml', type: 'yaml' }])
  const history = await rows('history app.yaml')
  expect(history.map(({ what }) => what)).toEqual(['changed', 'created'])
  expect(history.map(({ user }) => user)).toEqual([username, username])
  expect(await cairn(`rollback app.yaml ${history[0]?.id}`)).toContain('restores version 1\n')
  expect(await cairn('get app.yaml')).toBe('a: 1\nb: ü\r\n')
  await cairn('rollback app.yaml 2')
  expect(await cairn('get app.yaml')).toBe('a: 2\nb: ü\r\n')
  expect(await rows('history app.yaml')).toMatchObject([
    { version: 4, why: 'rolled back to version 2' },
    { version: 3, why: '' },
    { version: 2 },
    { version: 1 },
  ])
})

test.each(['', 'k2'])('a promotion warns only if it drops the data key (%j)', async (key) => {
  const publish = `POST /nacos/v1/cs/configs?dataId=secret${key}&group=DEFAULT_GROUP`
  await fixture.request(publish, 'content=1&encryptedDataKey=k1')
  await fixture.request(publish, `content=2&tag=blue&encryptedDataKey=${key}&force=true`)
  const output = await cairn(`gray promote secret${key}`, { tag: 'blue', force: 'true' })
  expect(output).toContain('promoted')
  expect(output.includes('without encryption')).toBe(key === '')
})

test('fields that a command does not specify are preserved', async () => {
  const fields = 'desc=d&use=u&effect=e&schema=s&config_tags=t&appName=shop&encryptedDataKey=k'
  const name = 'dataId=kept&group=DEFAULT_GROUP'
  await fixture.request('POST /nacos/v1/cs/configs', `${name}&content=1&type=json&${fields}`)
  const about = (): Promise<unknown> => fixture.json(`GET /nacos/v1/cs/configs?${name}&show=all`)
  const before = { type: 'json', desc: 'd', use: 'u', effect: 'e', schema: 's', configTags: 't' }
  expect(await cairn(`set kept ${fileOf('kept', '1')}`)).not.toContain('warning')
  expect(await cairn(`set kept ${fileOf('kept', '2')}`, { force: 'true' })).toContain(
    'without encryption',
  )
  expect(await about()).toMatchObject({ ...before, content: '2', encryptedDataKey: '' })
  await cairn(`set kept ${fileOf('kept', '3')}`, { type: 'text' })
  expect(await about()).toMatchObject({ ...before, content: '3', type: 'text' })
  const [latest] = await rows('history kept')
  await cairn(`rollback kept ${latest?.id}`)
  expect(await about()).toMatchObject({ ...before, content: '2', encryptedDataKey: '' })
  await cairn('rollback kept 2')
  expect(await about()).toMatchObject({ content: '1', encryptedDataKey: 'k' })
})

test.each(['', 'old'])('a rollback restores the attributes "%s"', async (text) => {
  const name = `dataId=tagged${text.length}&group=DEFAULT_GROUP`
  for (const [content, value] of [text, 'new'].entries()) {
    const fields = `content=${content}&desc=${value}&appName=${value}&config_tags=${value}`
    const extra = `use=${value}&effect=${value}&schema=${value}`
    await fixture.request('POST /nacos/v1/cs/configs', `${name}&${fields}&${extra}`)
  }
  await cairn(`rollback tagged${text.length} 1`)
  expect(await fixture.json(`GET /cairn/v1/config?${name}&groupName=DEFAULT_GROUP`)).toMatchObject({
    about: {
      description: text,
      app: text,
      labels: [text].filter(Boolean),
      use: text,
      effect: text,
      schema: text,
    },
  })
})

test('syntax errors are reported, based on the config type or file extension', async () => {
  const file = fileOf('faulty', 'hosts: *.example.com')
  const warning = `warning: ${file}:1:8: not valid yaml: unknown anchor: a string that starts with * must be quoted; the config was published anyway\n`
  expect(await cairn(`set faulty ${file}`, { type: 'yaml' })).toContain(warning)
  expect(await cairn(`set faulty.yml ${file}`)).toContain(warning)
  expect(await cairn(`set faulty.txt ${file}`)).not.toContain('warning')
  expect(await cairn('get faulty')).toBe('hosts: *.example.com')
})

test('a text that does not parse replaces valid content only with --force', async () => {
  const [valid, cut] = [fileOf('valid', '{"pool": 2}'), fileOf('cut', '{"pool":')]
  await cairn(`set size.yaml ${valid}`)
  await expect(cairn(`set size.yaml ${cut}`)).rejects.toThrow(/cut:1:.*not valid yaml.*--force/s)
  await expect(cairn(`gray start size.yaml ${cut}`, { tag: 'blue' })).rejects.toThrow('--force')
  expect(await cairn('get size.yaml')).toBe('{"pool": 2}')
  expect(await cairn(`set size.yaml ${cut}`, { force: 'true' })).toContain('published anyway')
  // Content that never parsed, such as a template, needs no flag.
  expect(await cairn(`set size.yaml ${fileOf('template', 'a: {{ b')}`)).toContain(
    'published anyway',
  )
})

test('escape sequences in a config are not passed to the terminal', async () => {
  await cairn(`set esc ${fileOf('esc', '\u001b[2J')}`)
  expect(await cairn(`diff esc ${fileOf('plain', 'a\tb')}`)).toMatch(/\n-\?\[2J\n.*\+a\tb\n/s)
})

test('an archive exported from one namespace can be imported into another', async () => {
  await fixture.request(
    'POST /nacos/v1/console/namespaces',
    'customNamespaceId=dev&namespaceName=dev',
  )
  const text = fileOf('x', 'x')
  const zip = join(dir, 'x.zip')
  await cairn(`set one ${text}`)
  await cairn(`set two ${text}`, { group: 'G' })
  expect(await rows(`export ${zip} *o*`)).toEqual([{ file: zip, configs: 2 }])
  expect(await cairn(`export ${zip} *o*`)).toBe(`${zip}: 2 configs\n`)
  expect(JSON.parse(await cairn(`import ${zip}`, { namespace: 'dev', output: 'json' }))).toEqual([
    { imported: 2, skipped: 0 },
  ])
  await expect(cairn(`import ${zip}`, { namespace: 'dev' })).rejects.toThrow(/exists.*--policy/)
  expect(await cairn('get two', { namespace: 'dev', group: 'G' })).toBe('x')
  await expect(cairn(`import ${zip}`, { namespace: 'typo' })).rejects.toThrow(/does not exist/)
})

test('an encrypted config keeps its data key when its archive is imported again', async () => {
  const name = 'dataId=secret&group=DEFAULT_GROUP'
  await fixture.request('POST /nacos/v1/cs/configs', `${name}&content=x&encryptedDataKey=k`)
  const zip = join(dir, 'secret.zip')
  await cairn(`export ${zip} secret`)
  await cairn(`import ${zip}`, { policy: 'overwrite' })
  const read = async (): Promise<unknown> =>
    fixture.json(`GET /nacos/v1/cs/configs?${name}&show=all`)
  expect(await read()).toMatchObject({ content: 'x', encryptedDataKey: 'k' })
  // The stored key does not apply to different content.
  await fixture.request('POST /nacos/v1/cs/configs', `${name}&content=y&encryptedDataKey=l`)
  await expect(cairn(`import ${zip}`, { policy: 'overwrite' })).rejects.toThrow('is encrypted')
  expect(await read()).toMatchObject({ content: 'y', encryptedDataKey: 'l' })
})

test('an empty file in an archive stops the import, unless it is skipped', async () => {
  const packed = new ZipFile()
  packed.addBuffer(Buffer.from('x'), 'G/full')
  packed.addBuffer(Buffer.from(''), 'G/empty')
  packed.end()
  const zip = join(dir, 'empty.zip')
  writeFileSync(zip, await buffer(packed.outputStream))
  await expect(cairn(`import ${zip}`)).rejects.toThrow('G/empty: empty or missing file\nnothing')
  expect(await cairn(`import ${zip}`, { 'skip-invalid': 'true' })).toMatch(/^1 +0\n.*\nG\/empty/m)
})

test('archive entries that an import ignores are listed', async () => {
  const packed = new ZipFile()
  for (const name of ['G/in', 'G/in (1)', 'G/x/y', '.DS_Store']) {
    packed.addBuffer(Buffer.from('x'), name)
  }
  packed.end()
  const zip = join(dir, 'left.zip')
  writeFileSync(zip, await buffer(packed.outputStream))
  expect(await cairn(`import ${zip}`)).toBe(
    `IMPORTED  SKIPPED
1         0
NOT IMPORTED  REASON
G/in (1)      names may contain only letters, digits and - _ . :
G/x/y         not named GROUP/DATAID
.DS_Store     macOS or Windows metadata file
`,
  )
  const output = await cairn(`import ${zip}`, { policy: 'skip', output: 'json' })
  expect(JSON.parse(output)).toEqual([
    { imported: 0, skipped: 1, leftOut: ['G/in (1)', 'G/x/y', '.DS_Store'] },
  ])
})

test.each([
  ['a mistyped namespace', 'set a FILE', { namespace: 'typo' }, /namespace typo does not exist/],
  ['a mistyped namespace', 'list', { namespace: 'typo' }, /namespace typo does not exist/],
  [
    'another group',
    'get lone',
    { group: 'G' },
    /config lone does not exist in group G of namespace/,
  ],
  ['no config', 'history none', {}, /config none does not exist in group DEFAULT_GROUP/],
  ['GBK', 'set lone GBK', {}, /not valid UTF-8.*iconv/],
  ['an empty file', 'set lone EMPTY', {}, /cannot be empty/],
  ['no file', 'diff lone NONE', {}, /NONE: no such file/],
  ['a directory', 'import .', {}, /is a directory/],
  ['no match', 'export FILE none*', {}, /nothing to export/],
])('%s: `config %s` reports an error', async (_what, line, flags, message) => {
  await cairn(`set lone ${fileOf('FILE', 'x')}`)
  writeFileSync(join(dir, 'GBK'), Uint8Array.of(0xd6, 0xd0))
  fileOf('EMPTY', '')
  const words = line.replace(/FILE|GBK|EMPTY|NONE/, (name) => join(dir, name))
  await expect(cairn(words, flags)).rejects.toThrow(message)
  expect(await cairn('get lone')).toBe('x')
})

test('reports missing configs and usage errors', async () => {
  await expect(cairn('get none')).rejects.toMatchObject({ code: 'not_found' })
  await expect(cairn('rollback none 1')).rejects.toMatchObject({ code: 'not_found' })
  expect(await cairn('gte a')).toMatch(/did you mean get/)
  expect(await cairn('set a')).toBe('usage: cairn config set DATAID FILE')
  expect(await cairn('list', { output: 'xml' })).toBe('--output must be one of table, json, yaml')
})

test('a concurrent change is not overwritten', async () => {
  await cairn(`set busy ${fileOf('busy', '1')}`)
  using spy = vi.spyOn(ConfigApi.prototype, 'find')
  spy.mockImplementationOnce(async (dataId) => {
    const config = await new ConfigApi(url, '').find(dataId)
    await fixture.request(
      'POST /nacos/v1/cs/configs',
      'dataId=busy&group=DEFAULT_GROUP&content=other',
    )
    return config
  })
  await expect(cairn(`set busy ${fileOf('busy', '2')}`)).rejects.toMatchObject({ code: 'conflict' })
  expect(await cairn('get busy')).toBe('other')
})

test('watch prints the current state and later changes', async () => {
  await cairn(`set seen ${fileOf('seen', '1')}`)
  const args = parseConfigCommand(['watch', 'seen'], new Map([['output', 'json']]))
  if (typeof args === 'string') throw new Error(args)
  const lines: string[] = []
  const firstLine = Promise.withResolvers<void>()
  const write = (text: string): void => {
    lines.push(text)
    if (lines.length === 2) throw new Error('seen')
    firstLine.resolve()
  }
  const ended = runConfig(args, { url, write, writeStderr: write, waitForSignal })
  const isOver = expect(ended).rejects.toThrow('seen')
  await firstLine.promise
  await cairn(`set seen ${fileOf('seen', '2')}`)
  await isOver
  expect(lines.join('')).toMatch(
    /c4ca4238a0b923820dcc509a6f75849b[^]*c81e728d9d4c2f636f067f89cc14862c/,
  )
})

test('an import warns about cipher- configs', async () => {
  const zip = new ZipFile()
  zip.addBuffer(Buffer.from('secret'), 'SECRETS/cipher-aes-db')
  zip.addBuffer(Buffer.from('text'), 'cipher-group/plain')
  zip.end()
  const file = join(dir, 'cipher.zip')
  writeFileSync(file, await buffer(zip.outputStream))
  expect(await cairn(`import ${file}`)).toContain(
    'warning: the archive has cipher- configs (1, such as SECRETS/cipher-aes-db)',
  )
})

test('an export warns about cipher- configs', async () => {
  const zip = join(dir, 'exported-cipher.zip')
  await cairn(`set cipher-aes-key ${fileOf('ciphertext', 'P4zyWZ==')}`)
  expect(await cairn(`export ${zip} cipher-aes-key`)).toContain(
    'warning: the archive has cipher- configs (1, such as cipher-aes-key) but no data keys',
  )
})

test('a gray release is started, shown, stopped and promoted', async () => {
  await cairn(`set gray.json ${fileOf('formal', '{}')}`, { type: 'json' })
  const tagged = fileOf('tagged', '{"a":1}')
  const beta = fileOf('beta', '{')
  expect(await cairn(`gray start gray.json ${tagged}`, { tag: 'blue' })).toContain(
    'started the release for tag blue of gray.json',
  )
  expect(
    await cairn(`gray start gray.json ${beta}`, { ips: '10.0.0.7, ::1', force: 'true' }),
  ).toContain('not valid json')
  expect(JSON.parse(await cairn('gray show gray.json', { output: 'json' }))).toMatchObject([
    { rule: 'beta', match: ['10.0.0.7', '::1'], listeners: 0, version: 3 },
    { rule: 'tag', match: ['blue'], listeners: 0, version: 2 },
  ])
  expect(await cairn('gray show gray.json', { tag: 'blue' })).toBe('{"a":1}')
  expect(await cairn('gray show gray.json', { beta: 'true' })).toBe('{')
  await cairn('gray stop gray.json', { beta: 'true' })
  await cairn(`gray start gray.json ${beta}`, { tag: 'red', force: 'true' })
  await cairn('gray stop gray.json', { tag: 'red' })
  await expect(cairn('gray stop gray.json', { tag: 'red' })).rejects.toThrow('does not exist')
  expect(await cairn('get gray.json')).toBe('{}')
  await cairn('gray promote gray.json', { tag: 'blue' })
  expect(await cairn('get gray.json')).toBe('{"a":1}')
  expect(await cairn('gray show gray.json')).toBe('gray.json has no gray release\n')
  await expect(cairn(`gray start typo ${tagged}`, { tag: 'blue' })).rejects.toThrow('not found')
})

test('a promotion reverts a later publish only with --force', async () => {
  await cairn(`set late.txt ${fileOf('late-1', 'one')}`)
  await cairn(`gray start late.txt ${fileOf('late-2', 'two')}`, { tag: 'blue' })
  await cairn(`set late.txt ${fileOf('late-3', 'fix')}`)
  await expect(cairn('gray promote late.txt', { tag: 'blue' })).rejects.toThrow(
    /version 3.*--force/,
  )
  expect(await cairn('get late.txt')).toBe('fix')
  await cairn('gray promote late.txt', { tag: 'blue', force: 'true' })
  expect(await cairn('get late.txt')).toBe('two')
})

test.each([
  ['set a file', { tag: 'blue' }, '--tag applies only to config gray'],
  ['gray stop a', {}, 'config gray stop needs either --tag TAG or --beta'],
  ['gray start a file', { tag: 'Vipserver-Tag=blue' }, '--tag takes only the value'],
  ['gray stop a', { tag: ' ' }, '--tag cannot be empty'],
  ['gray stop a', { tag: 'blue', beta: 'true' }, 'needs either'],
  ['gray start a file', { beta: 'true' }, 'needs either --tag TAG or --ips'],
  ['gray start a file', { ips: '' }, '--ips must list IP addresses'],
])('config %s with %j cannot reach the formal release', async (line, flags, message) => {
  expect(await cairn(line, flags)).toContain(message)
})

test('a rollback brings a deleted config back with its attributes', async () => {
  const attributes = { description: 'Limits', app: 'shop', labels: 'blue,red' }
  await cairn(`set lost.txt ${fileOf('lost.txt', 'a')}`, attributes)
  await cairn('delete lost.txt')
  await cairn('rollback lost.txt 1')
  const shown = await fixture.text('GET /cairn/v1/config?groupName=DEFAULT_GROUP&dataId=lost.txt')
  expect(JSON.parse(shown)).toMatchObject({ about: { ...attributes, labels: ['blue', 'red'] } })
})
