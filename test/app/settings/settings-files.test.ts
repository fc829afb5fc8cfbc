import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { readCommand, type Command } from '../../../src/app/cli/parse-command.ts'
import { planSettingEdits } from '../../../src/app/settings/edit.ts'
import { listDirectory } from '../../../src/app/settings/files.ts'

let dir = ''
beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), 'cairn-conf-'))
})
afterEach(() => rmSync(dir, { recursive: true }))

function write(files: Readonly<Record<string, string>>): void {
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(dir, name)), { recursive: true })
    writeFileSync(join(dir, name), text)
  }
}

function run(line: string, config = 'cairn.toml', env = {}): Command {
  return readCommand({
    argv: [...line.split(' '), '--config', config],
    env,
    host: { name: 'vm1', cores: 4 },
    baseDir: dir,
    build: { version: '0', node: '26', platform: 'x' },
    readFile: (path) => readFileSync(path, 'utf8'),
    listDirectory,
  })
}

function textOf(command: Command): string {
  return 'text' in command ? command.text.replaceAll(`${dir}/`, '') : ''
}

test('drop-ins override the main file and each other in name order, key by key', () => {
  write({
    'cairn.toml': '[dns]\nport = 53\nttl = 1\nzone = ["a.", "b."]\n[log]\nlevel = "warn"\n',
    'conf.d/20-late.toml': '[dns]\nttl = 3\n',
    'conf.d/10-early.toml': '[dns]\nttl = 2\nzone = ["c."]\n[log]\nlevel = "error"\n',
  })
  const text = textOf(run('settings', 'cairn.toml', { CAIRN_LOG_LEVEL: 'debug' }))
  expect(text).toMatch(/^dns\.port = 53 +# cairn\.toml:2:8$/m)
  expect(text).toMatch(/^dns\.ttl = "?3s?"? +# conf\.d\/20-late\.toml:2:7$/m)
  expect(text).toMatch(/^dns\.zone = \["c\."\] +# conf\.d\/10-early\.toml:3:8$/m)
  expect(text).toMatch(/^log\.level = "debug" +# CAIRN_LOG_LEVEL$/m)
  expect(textOf(run('server --check-config'))).toBe(
    'settings ok (cairn.toml, conf.d/10-early.toml, conf.d/20-late.toml)\n',
  )
})

test('named sections merge across files, and a new name overrides a former name', () => {
  write({
    'cairn.toml': '[bridge.old]\nurl = "http://127.0.0.1:1"\ngive = ["a"]\n',
    'conf.d/a.toml': '[bridge.old]\nexport = ["b"]\n[notify.team]\nurl = "https://example.com/"\n',
  })
  const text = textOf(run('settings'))
  expect(text).toMatch(/^bridge\.old\.export = \["b"\] +# conf\.d\/a\.toml:2:10$/m)
  expect(text.match(/bridge\.old\.url = /g)).toHaveLength(1)
  expect(text).toMatch(/notify\.team\.url = .* # conf\.d\/a\.toml:4:7$/m)
})

test('errors name the file and position, even if a later file overrides the value', () => {
  write({
    'cairn.toml': '',
    'conf.d/a.toml': '[dns]\nprot = 53\nttl = 0.5\n',
    'conf.d/b.toml': '[dns]\nttl = 5\n',
  })
  expect(run('server')).toMatchObject({ kind: 'fail', exitCode: 78 })
  expect(textOf(run('server'))).toMatch(
    /^conf\.d\/a\.toml:2:1 dns\.prot: unknown key.*\nconf\.d\/a\.toml:3:7 dns\.ttl: .*\n$/,
  )
})

test('a broken drop-in stops the server, but commands still use the other files', () => {
  write({ 'cairn.toml': '[http]\nport = 1234\n', 'conf.d/a.toml': '[dns]\nport = = 3\n' })
  symlinkSync('missing', join(dir, 'conf.d/b.toml'))
  expect(textOf(run('server'))).toMatch(/^conf\.d\/a\.toml:2:8 .*\nconf\.d\/b\.toml cannot be read/)
  expect(run('services')).toMatchObject({ kind: 'job', settings: { http: { port: 1234 } } })
})

test('only visible .toml files count, and only beside a file named cairn.toml', () => {
  write({
    'cairn.toml': '',
    'conf.d/.#a.toml': '=',
    'conf.d/a.toml~': '=',
    'conf.d/a.toml.part': '=',
  })
  expect(run('server').kind).toBe('serve')
  write({ 'trial.toml': '', 'conf.d/a.toml': '=' })
  expect(run('server', 'trial.toml').kind).toBe('serve')
})

test('a setting is edited in the last file that sets it, and a new one goes to a drop-in', () => {
  write({
    'cairn.toml': '[server]\nname = "a"\nlisten = ["::1"]\n',
    'conf.d/zz.toml': '# Mine.\nserver.listen = ["127.0.0.1"]\n',
  })
  const edits = { 'server.name': '"b"', 'server.listen': '["::"]', 'cluster.ca': '"/ca"' }
  expect(planSettingEdits(join(dir, 'cairn.toml'), 'cluster.toml', edits)).toEqual(
    new Map([
      [join(dir, 'cairn.toml'), '[server]\nname = "b"\nlisten = ["::1"]\n'],
      [join(dir, 'conf.d/zz.toml'), '# Mine.\nserver.listen = ["::"]\n'],
      [join(dir, 'conf.d/cluster.toml'), '[cluster]\nca = "/ca"\n'],
    ]),
  )
})

test("relative paths are resolved from the caller's directory, but defaults are not", () => {
  write({ 'cairn.toml': '[backup]\ndir = "old"\n' })
  expect(run('server --server.data-dir=data')).toMatchObject({
    settings: {
      server: { dataDir: join(dir, 'data') },
      dns: { zonesDir: './zones' },
      backup: { dir: 'old' },
    },
  })
})
