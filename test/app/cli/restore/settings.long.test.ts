import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { expect, test } from 'vitest'
import { openBackup } from '../../../../src/adapters/backup/backup-directory.ts'
import { frameBackup } from '../../../../src/adapters/backup/stream-backup.ts'
import { writeBackup } from '../../../../src/adapters/backup/write-backup.ts'
import { makeBackup } from '../../../../src/app/cli/backup/make-backup.ts'
import { extractSettings, restoreBackup } from '../../../../src/app/cli/restore/restore-backup.ts'
import { readCommand } from '../../../../src/app/cli/parse-command.ts'
import { restoreWithSettings } from '../../../../src/app/cli/restore/settings.ts'
import { readIfPresent as readFile } from '../../../../src/app/cluster/member-certificates.ts'
import { REPLICA_DB_FILE } from '../../../../src/app/server/storage.ts'
import { listDirectory, readSettingsFiles } from '../../../../src/app/settings/files.ts'
import { resolveSettings } from '../../../../src/app/settings/read.ts'
import { packBundle, type SharedBundle } from '../../../../src/app/settings/shared-bundle.ts'
import { BUNDLE_PATH } from '../../../../src/core/store/backup-files.ts'
import { newTempDir } from '../../../contracts/temp-dir.ts'
import { EtcdProcess, hasEtcd, NO_ETCD } from '../../../support/etcd-process.ts'
import { freePort } from '../../../support/free-port.ts'
import { runCairn } from '../../../support/server.ts'

const NAME = 'cairn-2026-12-01T03-17-00Z.backup'
const MEMBER = {
  'cairn.toml': '[dns]\nzones_dir = "/etc/cairn/zones"\nttl = "7s"\n[backup]\ntime = "04:17"\n',
  'conf.d/cluster.toml': `[server]\nname = "b"\nlisten = ["10.0.0.2"]\n[log]\nlevel = "warn"
[cluster]\nmembers = ["b=10.0.0.2"]\netcd = ["https://10.0.0.2:2379"]\nfloating_address = "10.0.0.53"`,
  'conf.d/hook.toml':
    '[notify.team]\nurl = "https://hooks.example/"\nsecret_file = "/etc/cairn/key"',
  'etcd.yaml': 'name: b',
  key: 'hunter2',
  zones: undefined,
  'zones/a.test.zone': '$INCLUDE hosts',
  'zones/hosts': 'www A 192.0.2.1',
}

async function backupOf(texts: Record<string, string | Buffer | undefined>): Promise<string> {
  const files = Object.entries(texts).map(([path, content]) => {
    return {
      path,
      mode: 0o700,
      base64: content === undefined ? content : Buffer.from(content).toString('base64'),
    }
  })
  const path = join(newTempDir(), NAME)
  await writeBackup(frameBackup(['["a",1,"v"]\n'], files), path)
  return path
}

function bareHost(extra = '', env: Record<string, string> = {}) {
  const dir = newTempDir()
  const file = join(dir, 'cairn.toml')
  mkdirSync(join(dir, 'zones'))
  writeFileSync(
    file,
    `[server]\ndata_dir = "${dir}/data"\n[dns]\nzones_dir = "${dir}/zones"\n${extra}`,
  )
  const load = () => {
    const sources = {
      ...readSettingsFiles({ readFile, listDirectory }, file),
      env: {},
      flags: [],
      readFile,
    }
    const { mistakes, ...loaded } = resolveSettings(sources, { name: 'new', cores: 2 })
    expect(mistakes).toEqual([])
    return { ...loaded, file }
  }
  const parse = (...argv: string[]) =>
    readCommand({
      argv: [...argv, '--config', file],
      env,
      host: { name: 'new', cores: 2 },
      baseDir: '',
      build: { version: '0.1.0', node: '26.10.0', platform: 'linux-x64' },
      readFile,
      listDirectory,
    })
  const restore = async (target: string): Promise<string> => {
    const lines: string[] = []
    const command = parse('restore', target, '--with-settings')
    if (command.kind !== 'restore') throw new Error(JSON.stringify(command))
    await restoreWithSettings(command, (line) => lines.push(line))
    return lines.join('\n')
  }
  return { dir, parse, load, restore }
}

test("a member's backup gives a standalone server with its zones, shared settings and schedule", async () => {
  const { dir, load, restore } = bareHost()
  writeFileSync(join(dir, 'zones/own.test.zone'), '')
  const backup = await backupOf(MEMBER)
  expect(await restore(backup)).toMatch(
    /needs:\n {2}log.level = "warn"\n[^]*cluster init[^]*10\.0\.0\.53/,
  )
  expect(load().settings).toMatchObject({
    server: { name: 'new', listen: ['127.0.0.1', '::1'] },
    cluster: { etcd: [], floatingAddress: '10.0.0.53' },
    backup: { time: { hour: 4, minute: 17 } },
  })
  expect(readdirSync(join(dir, 'zones'))).toEqual(['a.test.zone', 'hosts', 'own.test.zone'])
  expect(existsSync(join(dir, 'etcd.yaml'))).toBe(false)
  expect(await restore(backup)).toContain('already match')
})

test('secrets that were copied into the data directory survive the next backup and restore', async () => {
  const first = bareHost(`[http]\nport = ${await freePort()}\n`)
  const second = bareHost()
  await first.restore(await backupOf(MEMBER))
  const target = join(newTempDir(), NAME)
  await makeBackup({ ...first.load(), target, urls: [], withSettings: true }, () => undefined)
  await second.restore(target)
  const [webhook] = second.load().settings.notify
  expect(webhook).toMatchObject({
    url: 'https://hooks.example/',
    secretFile: expect.stringContaining(second.dir),
  })
  expect(readFileSync(webhook?.secretFile ?? '', 'utf8')).toBe('hunter2')
})

test('what depends on a missing secret is left out with a warning', async () => {
  const { load, restore } = bareHost()
  const transfers = '[dns]\ntsig_keys_file = "/srv/keys"\ntransfer_allow = ["10.0.0.0/8"]'
  const printed = await restore(
    await backupOf({ ...MEMBER, key: undefined, 'conf.d/x.toml': transfers }),
  )
  expect(printed).toContain('lacks /etc/cairn/key; not restored: notify.team')
  expect(load().settings).toMatchObject({ notify: [], dns: { transferAllow: [] } })
})

test.each([
  [{}, 'has no settings'],
  [{ 'cairn.toml': '[dns]\nttl = "soon"' }, 'dns.ttl'],
])('nothing is restored from a backup without usable settings: %j', async (files, message) => {
  const { dir, restore } = bareHost()
  await expect(restore(await backupOf(files))).rejects.toThrow(message)
  expect(existsSync(join(dir, 'data'))).toBe(false)
})

test("a scheduled backup keeps a host's own schedule, and a download can lack the settings", async () => {
  const schedule = { time: '03:17', keep: 3 }
  const packed = await packBundle({
    values: { 'dns.fail_open': 'false' },
    contents: {},
    zones: [],
    omitted: [],
    schedule,
  })
  const backup = await backupOf({ [BUNDLE_PATH]: Buffer.from(packed, 'base64') })
  const { load, restore } = bareHost('[backup]\ntime = "off"\n')
  await restore(backup)
  expect(load().settings).toMatchObject({ dns: { failOpen: false }, backup: { time: 'off' } })
  expect(
    await text(
      await openBackup({ path: join(backup, '..'), id: undefined, isDefault: true }, NAME),
    ),
  ).toBe(readFileSync(await backupOf({}), 'utf8'))
})

async function scheduledBackupOf(bundle: Partial<SharedBundle>): Promise<string> {
  const packed = await packBundle({ values: {}, contents: {}, zones: [], omitted: [], ...bundle })
  return backupOf({ [BUNDLE_PATH]: Buffer.from(packed, 'base64') })
}

test.each([
  { values: { 'notify.team.url': '"https://hooks.example/"' } },
  { values: { 'dns.cookie_secret': `["${'ab'.repeat(16)}"]` } },
  { contents: { 'dns.tsig_keys_file': btoa(`transfer ${'ab'.repeat(16)}`) } },
])('a secret that is lost with the data directory is rewritten or unset: %j', async (bundle) => {
  const { dir, parse, restore } = bareHost()
  const backup = await scheduledBackupOf(bundle)
  await restore(backup)
  for (const next of [backup, await scheduledBackupOf({})]) {
    rmSync(join(dir, 'data'), { recursive: true })
    expect(parse('server').kind).toBe('fail')
    expect(parse('restore', next)).toMatchObject({ lostFiles: [expect.any(String)] })
    for (const line of ['join 10.0.0.1 --token t', 'sync a'])
      expect(parse('cluster', ...line.split(' '))).toMatchObject({ mistakes: [] })
    await restore(next)
    expect(parse('server').kind).toBe('serve')
  }
})

test('a missing secret outside the data directory stops a restore', () => {
  expect(bareHost('cookie_secret = "file:/nonexistent"').parse('restore', NAME).kind).toBe('fail')
})

test('settings that would be invalid stop a restore before it replaces data', async () => {
  const { dir, restore } = bareHost()
  const backup = await scheduledBackupOf({ contents: { 'notify.team.secret_file': btoa('x') } })
  await expect(restore(backup)).rejects.toThrow('url: is missing')
  expect(existsSync(join(dir, 'data'))).toBe(false)
})

test('a restore warns of omitted and broken zones', async () => {
  const { restore } = bareHost()
  const zones = [{ zone: 'b.test.', files: { 'b.test.zone': '' }, isBroken: true }]
  const backup = await scheduledBackupOf({ omitted: ['a.test.'], zones })
  expect(await restore(backup)).toMatch(/lacks a.test.\n.*b.test. had errors/)
  expect(await restore(await backupOf(MEMBER))).not.toContain('no backup schedule')
  expect(await restore(backup)).not.toContain('no backup schedule')
})

test('the replaced settings can be extracted or restored', async () => {
  const { dir, load, restore } = bareHost('ttl = "9s"\n')
  const target = join(dir, NAME)
  const directory = join(dir, 'saved')
  const replaceWith = async (backup: string): Promise<void> =>
    renameSync(/settings are backed up in (.*)/.exec(await restore(backup))?.[1] ?? '', target)
  await replaceWith(await backupOf(MEMBER))
  await extractSettings({ target, directory }, () => undefined)
  expect(readFile(join(directory, 'cairn.toml'))).toContain('ttl = "9s"')
  const { settings } = load()
  await replaceWith(await backupOf({ ...MEMBER, 'cairn.toml': '#', key: 'other' }))
  await restore(target)
  expect(load().settings).toEqual(settings)
  expect(readFile(settings.notify[0]?.secretFile ?? '')).toBe('hunter2')
})

test('zones are restored although the settings directory has another path', async () => {
  const old = bareHost(`[http]\nport = ${await freePort()}\n`)
  const fresh = bareHost()
  await old.restore(await backupOf(MEMBER))
  const target = join(newTempDir(), NAME)
  await makeBackup({ ...old.load(), target, urls: [], withSettings: true }, () => undefined)
  expect(await fresh.restore(target)).not.toContain('lacks')
  expect(readdirSync(join(fresh.dir, 'zones'))).toContain('a.test.zone')
})

test.skipIf(!hasEtcd)(
  `a restore into a cluster needs the member's directory and the operator's consent ${NO_ETCD}`,
  async () => {
    await using server = await EtcdProcess.start()
    const { dir, load, parse } = bareHost(
      `[http]\nport = ${await freePort()}\n[cluster]\netcd = ["${server.url}"]`,
    )
    const target = await backupOf({})
    const restore = (...flags: string[]) => {
      const command = parse('restore', target, ...flags)
      if (command.kind !== 'restore') throw new Error(JSON.stringify(command))
      return restoreBackup({ ...command, ask: () => Promise.resolve('') }, () => undefined)
    }
    // The member has never started.
    await expect(restore()).rejects.toThrow('cancelled')
    await expect(restore(`--server.data-dir=${dir}/data/`)).rejects.toThrow('cancelled')
    mkdirSync(join(dir, 'copy'))
    writeFileSync(join(dir, 'copy', REPLICA_DB_FILE), '')
    const copy = `--server.data-dir=${dir}/copy`
    await expect(restore(copy)).rejects.toThrow('is not the data directory of its member')
    const etcd = `--cluster.etcd=${load().settings.cluster.etcd.join()}`
    await expect(restore(copy, etcd)).rejects.toThrow('cancelled')
    expect(parse('restore', NAME)).toMatchObject({ mayAsk: true })
    for (const flag of ['-y', '--yes'])
      expect(parse('restore', flag, NAME)).toMatchObject({ mayAsk: false })
  },
)

test("the environment may name a member's only data directory, as in the container image", () => {
  const env = { CAIRN_SERVER_DATA_DIR: newTempDir() }
  const { dir, parse } = bareHost('[cluster]\netcd = ["http://127.0.0.1:1"]', env)
  expect(parse('restore', NAME)).toMatchObject({ memberDataDir: env.CAIRN_SERVER_DATA_DIR })
  mkdirSync(join(dir, 'data'))
  expect(parse('restore', NAME)).toMatchObject({ memberDataDir: join(dir, 'data') })
})

test('the old keys of a backup give their values to the current keys', async () => {
  const toml = 'access.login_life = "5m"\n[bridge.old]\nurl = "a"\ntake = ["orders"]'
  const values = {
    'access.login_life': '"5m"',
    'bridge.old.url': '"a"',
    'bridge.old.take': '["orders"]',
  }
  const expected = { access: { loginMs: 300_000 }, bridge: [{ take: ['orders'] }] }
  const [fromFiles, fromSchedule] = [bareHost(), bareHost()]
  expect(await fromFiles.restore(await backupOf({ 'cairn.toml': toml }))).toContain(
    'cairn.toml:1:1 access.login_life: is an old key; rename it to access.token_ttl',
  )
  await fromSchedule.restore(await scheduledBackupOf({ values }))
  for (const host of [fromFiles, fromSchedule]) {
    expect(host.load()).toMatchObject({ settings: expected, warnings: [] })
  }
})

test.each([
  ['files', () => backupOf({ 'cairn.toml': 'dns.journal_max = 5' })],
  ['schedule', () => scheduledBackupOf({ unshared: { 'dns.journal_max': '5' } })],
])('a restore from %s only warns of an old key without effect', async (_, make) => {
  const output = await bareHost().restore(await make())
  expect(output).toMatch(/warning: in the backup, .*dns\.journal_max: has no effect/)
  expect(output).not.toContain('dns.journal_max = 5')
})

test('an invalid value under an old key stops the restore, like one under the current key', async () => {
  const backup = await backupOf({ 'cairn.toml': 'access.login_life = "soon"' })
  await expect(bareHost().restore(backup)).rejects.toThrow('access.login_life: ')
})

test("an invalid value of the former host's own setting is named", async () => {
  const backup = await backupOf({ 'cairn.toml': 'log.level = "loud"' })
  expect(await bareHost().restore(backup)).toMatch(/warning: in the backup, .* log\.level: /)
})

test.each([
  ['files', () => backupOf({ 'cairn.toml': 'dns.ttl = "7s"\ndns.novel = 1\nlog.novel = 2' })],
  [
    'schedule',
    () =>
      scheduledBackupOf({
        values: { 'dns.ttl': '"7s"', 'dns.novel': '1' },
        unshared: { 'log.novel': '2' },
      }),
  ],
])('a restore from %s names unknown keys, restores the rest and exits with 1', async (_, make) => {
  const { dir, load } = bareHost()
  const config = `--config=${join(dir, 'cairn.toml')}`
  const { code, stderr } = await runCairn(['restore', await make(), '--with-settings', config])
  expect([code, stderr]).toEqual([1, expect.stringContaining('know: dns.novel, log.novel;')])
  expect(load().rows.find(({ key }) => key === 'dns.ttl')?.formatted).toBe('"7s"')
  expect(readdirSync(join(dir, 'data'))).not.toEqual([])
})
