import { fileURLToPath } from 'node:url'
import { spawnSync } from 'node:child_process'
import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, relative } from 'node:path'
import { expect, test } from 'vitest'
import { RELOADABLE_SETTINGS } from '../../src/app/server/reload.ts'
import { listSettings } from '../../src/app/settings/list.ts'
import { resolveSettings } from '../../src/app/settings/read.ts'
import { parseToml } from '../../src/app/settings/toml.ts'
import { flagsOf, NODE_FLAGS } from '../support/node-flags.ts'
import { IS_LONG } from '../support/long.ts'

const SYSTEMD = new URL('../../systemd/', import.meta.url)
const UNIT = new URL('cairn.service', SYSTEMD)
const HOST = { name: 'vm1', cores: 4 }

/**
 * Settings that the package must set. `EXAMPLES` lists those shown with an example instead of a
 * default.
 */
const CHOSEN = ['server.data_dir', 'dns.port', 'dns.zones_dir']
const EXAMPLES = ['dns.reverse_zones', 'dns.namespace_aliases', 'dns.group_aliases']

const ETCD = new URL('cairn-etcd.service', SYSTEMD)

const unit = readFileSync(UNIT, 'utf8')
const etcd = readFileSync(ETCD, 'utf8')
const packaged = readFileSync(new URL('cairn.toml', SYSTEMD), 'utf8')

function settingsOf(text: string) {
  const file = parseToml('cairn.toml', text)
  if ('what' in file) throw new Error(`${file.where} ${file.what}`)
  return resolveSettings({ file, env: {}, flags: [] }, HOST)
}

test('the packaged settings file lists the settings that need no restart', () => {
  const [, said = ''] =
    / these settings: (.+?)\. Other/.exec(packaged.replaceAll('\n# ', ' ')) ?? []
  expect(said.split(', ')).toEqual([...RELOADABLE_SETTINGS])
})

test('the packaged settings are valid and override only the required defaults', () => {
  const { settings, rows, mistakes } = settingsOf(packaged)
  expect(mistakes).toEqual([])
  expect(rows.filter(({ origin }) => origin !== 'default').map(({ key }) => key)).toEqual(CHOSEN)
  expect(settings.dns.port).toBe(53)
})

test('the data directory is the state directory that systemd creates', () => {
  const name = /^StateDirectory=(.+)$/m.exec(unit)?.[1]
  expect(settingsOf(packaged).settings.server.dataDir).toBe(`/var/lib/${name}`)
  // Only the server may read the directory, because configs contain passwords.
  expect(unit).toContain('\nStateDirectoryMode=0700\n')
})

test('the packaged settings name every key, with its doc line and its default', () => {
  const { rows, mistakes } = settingsOf(packaged.replaceAll(/^#(?=[a-z_]+ = )/gm, ''))
  expect(mistakes).toEqual([])
  expect(rows.filter(({ origin }) => origin === 'default')).toEqual([])
  const shown = new Map(rows.map((row) => [row.key, row.formatted]))
  const differs = new Set([...CHOSEN, ...EXAMPLES])
  for (const { key, doc, defaultText } of listSettings(HOST)) {
    expect(packaged).toContain(`# ${doc}\n`)
    if (differs.has(key)) continue
    expect(`${key} = ${shown.get(key)}`).toBe(`${key} = ${defaultText}`)
  }
})

test('the unit runs the public cairn command', () => {
  expect(unit).toContain('\nExecStart=/usr/bin/cairn server\n')
})

test("etcd runs with the server's permissions, and only if it is configured", () => {
  for (const line of ['User=cairn', 'DynamicUser=yes', 'StateDirectory=cairn', 'UMask=0077']) {
    expect(unit).toContain(`\n${line}\n`)
    expect(etcd).toContain(`\n${line}\n`)
  }
  expect(unit).toContain('\nWants=cairn-etcd.service\n')
  expect(etcd).toContain('\nConditionPathExists=/etc/cairn/etcd.yaml\n')
})

test('the unit does not restart after permanent errors, but does if a port is in use', () => {
  const codes = /^RestartPreventExitStatus=(.+)$/m.exec(unit)?.[1]?.split(' ')
  expect(codes).toEqual(['2', '69', '77', '78', '127'])
  expect(codes).not.toContain('75')
})

test('the unit may bind port 53 and may do nothing else', () => {
  expect(unit).toContain('\nCapabilityBoundingSet=CAP_NET_BIND_SERVICE\n')
  expect(unit).toContain('\nNoNewPrivileges=yes\n')
  expect(unit).toContain('\nDynamicUser=yes\n')
})

function filesIn(folder: string): readonly string[] {
  const entries = readdirSync(folder, { recursive: true, withFileTypes: true })
  const files = entries.filter((entry) => !entry.isDirectory())
  return files.map((entry) => relative(folder, join(entry.parentPath, entry.name)))
}

test.runIf(IS_LONG)(
  'the install and uninstall scripts handle the program, command, unit and settings',
  () => {
    const folder = mkdtempSync(join(tmpdir(), 'cairn-install-'))
    const install = fileURLToPath(new URL('install.sh', SYSTEMD))
    // Simulates root, with a restrictive umask, installing from a user's checkout.
    const TAR_OPTIONS = '--owner=someone:65534 --group=some:65534'
    const env = { ...process.env, DESTDIR: folder, TAR_OPTIONS }
    const script = ['-c', 'umask 077; exec sh "$0"', install]
    const { status, stderr } = spawnSync('sh', script, { env, encoding: 'utf8' })
    expect({ status, stderr }).toEqual({ status: 0, stderr: '' })
    const lib = join(folder, 'usr/lib/cairn')
    for (const path of ['.', 'cairn', 'main.js', 'node', 'package.json']) {
      const { uid, mode } = statSync(join(lib, path))
      const readable = path.includes('.') && path !== '.' ? 0o644 : 0o755
      expect([path, uid, mode & 0o777]).toEqual([path, process.getuid?.(), readable])
    }
    const command = join(folder, 'usr/bin/cairn')
    const options = { cwd: folder, encoding: 'utf8' } as const
    const checked = spawnSync(command, ['--check-config'], options)
    expect(checked.stdout, checked.stderr).toMatch(/^settings ok/)
    expect(flagsOf(readFileSync(command, 'utf8'))).toEqual(NODE_FLAGS)
    expect(readFileSync(join(folder, 'etc/cairn/cairn.toml'), 'utf8')).toBe(packaged)
    expect(filesIn(folder)).toContain('usr/lib/systemd/system/cairn-register@.service')
    const uninstall = (...flags: readonly string[]) =>
      spawnSync('sh', [fileURLToPath(new URL('uninstall.sh', SYSTEMD)), ...flags], { env }).status
    expect(uninstall()).toBe(0)
    expect(filesIn(folder)).toEqual(['etc/cairn/cairn.toml'])
    expect(uninstall('--purge')).toBe(0)
    expect(filesIn(folder)).toEqual([])
    rmSync(folder, { recursive: true })
  },
)

const hasSystemd = spawnSync('systemd-analyze', ['--version']).error === undefined
const NOTICE = '(skipped without systemd-analyze: apt-get install systemd)'

/** The errors that are expected without Cairn and without the template's dummy instance. */
const NOT_INSTALLED =
  /Command \/usr\/\S+ is not executable: No such file|Unit (?:i|test_instance)\.service not found/

function verify(file: string): readonly string[] {
  const { stdout, stderr } = spawnSync('systemd-analyze', ['verify', '--man=no', file], {
    encoding: 'utf8',
  })
  const lines = (stdout + stderr).split('\n').filter((line) => line !== '')
  // Ignore messages about the host's own units.
  return lines.filter((line) => line.includes('cairn') && !NOT_INSTALLED.test(line))
}

test('the unit lets password and config check threads lower their priority', () => {
  expect(unit).toContain('\nSystemCallFilter=setpriority\n')
})

const UNITS = [fileURLToPath(UNIT), fileURLToPath(ETCD)]

const ALL_UNITS = [
  ...UNITS,
  fileURLToPath(new URL('cairn-keepalived.service', SYSTEMD)),
  fileURLToPath(new URL('cairn-nginx.service', SYSTEMD)),
  ...['register', 'config'].map((name) =>
    fileURLToPath(new URL(`cairn-${name}@.service`, SYSTEMD)),
  ),
]

test.skipIf(!hasSystemd).each(ALL_UNITS)(
  `systemd understands every line of %s ${NOTICE}`,
  (path) => {
    expect(verify(path)).toEqual([])
  },
)

test.skipIf(!hasSystemd).each(UNITS)(
  `systemd rates the exposure of %s as low ${NOTICE}`,
  (path) => {
    const args = ['security', '--offline=true', '--threshold=20', path]
    expect(spawnSync('systemd-analyze', args)).toMatchObject({ status: 0 })
  },
)
