import { copyFileSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { expect, test } from 'vitest'
import { readBackupFiles } from '../../../src/adapters/backup/read-backup.ts'
import { unpackBundle } from '../../../src/app/settings/shared-bundle.ts'
import { dataOf, dig, HAS_DIG } from '../../support/dig.ts'
import { sendRequest } from '../../support/send-request.ts'
import { eventually, makeDirectory, runCairn, TestServer } from '../../support/server.ts'

const ZONE = '$TTL 60\n@ SOA ns admin 1 60 60 60 60\n@ NS ns\nns A 10.0.0.1\n$INCLUDE more/hosts\n'
const SECRET = 'c2VjcmV0IGtleSE='
const NAMES = {
  'printer.office.example': '10.0.0.40',
  'nas.corp.example': '10.0.0.20',
  'shop.svc': '127.0.0.11',
  'www.corp.example': '127.0.0.11',
}

function write(path: string, text: string): void {
  mkdirSync(dirname(path), { recursive: true })
  writeFileSync(path, text)
}

/** A host as a package leaves it, with its settings in `etc`. */
class Host {
  readonly folder = makeDirectory()
  readonly zonesDir: string
  readonly #env = { CAIRN_CONFIG: join(this.folder, 'etc/cairn.toml') }

  constructor(zonesDir = 'etc/zones') {
    this.zonesDir = join(this.folder, zonesDir)
    mkdirSync(this.zonesDir, { recursive: true })
    mkdirSync(join(this.folder, 'etc/conf.d'), { recursive: true })
    write(this.#env.CAIRN_CONFIG, `[dns]\nzones_dir = "${this.zonesDir}"\n`)
  }

  start(): Promise<TestServer> {
    return TestServer.start({ env: this.#env, makesBackups: true }, this.folder)
  }

  async run(line: string, server?: TestServer): Promise<string> {
    const env = { ...this.#env, CAIRN_HTTP_PORT: String(server?.http ?? 1) }
    const { code, stdout, stderr } = await runCairn(line.split(' '), { folder: this.folder, env })
    expect(code, `${line}: ${stderr}`).toBe(0)
    return stdout
  }
}

async function startSite(host: Host): Promise<TestServer> {
  write(join(host.zonesDir, 'office.example.zone'), ZONE)
  write(join(host.zonesDir, 'more/hosts'), 'printer A 10.0.0.40\n')
  write(
    join(host.folder, 'etc/conf.d/site.toml'),
    `[dns]\nzone = "svc"\ntransfer_allow = ["10.0.0.0/8"]\ntsig_keys = { xfr = "${SECRET}" }\n`,
  )
  const server = await host.start()
  await host.run('record add nas.corp.example 10.0.0.20', server)
  await host.run('instance add shop 127.0.0.11:80 --check none', server)
  await host.run('record add www.corp.example ALIAS shop.svc', server)
  return server
}

async function expectAllNames({ dns }: TestServer): Promise<void> {
  const lookUp = (name: string): string => dataOf(dig(dns, name).answers).join().replace(/^A /, '')
  await eventually(() => expect(Object.keys(NAMES).map(lookUp)).toEqual(Object.values(NAMES)))
}

/** Restores on a host whose package has already started the server once. */
async function restoreOnNewHost(backup: string): Promise<string> {
  const host = new Host()
  await using blank = await host.start()
  await blank.stop()
  const output = await host.run(`restore ${backup}`)
  await using server = await host.start()
  await expectAllNames(server)
  return output + (await host.run('settings'))
}

test.skipIf(!HAS_DIG)(
  `a new host has every name from any backup that needs no flag (skipped without dig)`,
  async () => {
    const old = new Host()
    const safe = makeDirectory()
    await using first = await startSite(old)
    await first.stop()
    // A server that has no backup yet makes one soon after its start.
    rmSync(join(old.folder, 'data/backups'), { recursive: true, force: true })
    await using server = await old.start()
    await expectAllNames(server)
    await server.logged('backup_made')
    const [name = ''] = readdirSync(join(old.folder, 'data/backups'))
    copyFileSync(join(old.folder, 'data/backups', name), join(safe, 'nightly'))
    await old.run(`backup ${safe}/plain`, server)
    expect(await old.run(`backup ${safe}/remote --server ${server.url}`)).toContain(
      'not included: dns.tsig_keys\nnot included: dns.transfer_allow\n',
    )
    const stored = await sendRequest(`${server.url}/cairn/v1/backup?name=${name}`)
    writeFileSync(join(safe, 'download'), await stored.text())
    await server.stop()
    for (const part of ['etc', 'data']) rmSync(join(old.folder, part), { recursive: true })

    for (const backup of ['nightly', 'plain'])
      expect(await restoreOnNewHost(join(safe, backup))).toContain(
        'transfer_allow = ["10.0.0.0/8"]',
      )
    for (const backup of ['remote', 'download']) {
      const [bundle] = await readBackupFiles(join(safe, backup))
      expect(JSON.stringify(unpackBundle(bundle?.base64 ?? ''))).not.toContain(SECRET)
      // Without its key, a transfer would need no signature.
      expect(await restoreOnNewHost(join(safe, backup))).toMatch(
        /the backup lacks dns\.tsig_keys\n.*transfer_allow = \[\]/s,
      )
    }
  },
  180_000,
)

test.skipIf(!HAS_DIG)(
  `zone files outside the settings directory are backed up (skipped without dig)`,
  async () => {
    const old = new Host('bind')
    write(join(old.zonesDir, 'rndc.key'), 'of another program')
    await using server = await startSite(old)
    await server.stop()
    const path = join(makeDirectory(), 'backup')
    await old.run(`backup ${path}`)
    expect(readFileSync(path, 'utf8')).not.toContain('rndc.key')
    await restoreOnNewHost(path)
  },
)

test('a restore on the same server leaves its zone files alone, also if its database is lost', async () => {
  const host = new Host()
  await using server = await startSite(host)
  await server.stop()
  await host.run('backup old.backup')
  const hosts = join(host.zonesDir, 'more/hosts')
  write(hosts, 'printer A 10.0.0.41\n')
  expect(await host.run('restore old.backup')).toContain('are not restored; see --with-settings')
  rmSync(join(host.folder, 'data/durable.db'))
  await host.run('restore old.backup')
  expect(readFileSync(hosts, 'utf8')).toContain('10.0.0.41')
})

test('a server without a settings file gets its zone files back', async () => {
  const [folder, other] = [makeDirectory(), makeDirectory()]
  write(join(folder, 'zones/office.example.zone'), ZONE)
  write(join(folder, 'zones/more/hosts'), 'printer A 10.0.0.40\n')
  await using server = await TestServer.start({}, folder)
  const env = { CAIRN_HTTP_PORT: String(server.http) }
  await runCairn(['record', 'add', 'nas.lan', '10.0.0.20'], { folder, env })
  await runCairn(['backup', join(other, 'running')], { folder, env })
  await server.stop()
  await runCairn(['backup', join(other, 'stopped')], { folder, env })
  for (const name of ['running', 'stopped']) {
    const target = makeDirectory()
    expect(await runCairn(['restore', join(other, name)], { folder: target })).toMatchObject({
      code: 0,
    })
    expect(readFileSync(join(target, 'zones/more/hosts'), 'utf8')).toContain('printer')
  }
})

test('a host that has lost its whole data directory keeps its newer settings and zone files', async () => {
  const host = new Host()
  await using server = await startSite(host)
  await server.stop()
  const path = join(makeDirectory(), 'backup')
  await host.run(`backup ${path}`)
  const newer = {
    'etc/conf.d/views.toml': '[dns.namespace_networks]\npublic = "10.1.0.0/16"\n',
    'etc/zones/office.example.zone': `${ZONE}; newer\n`,
    'etc/zones/more/hosts': 'printer A 10.0.0.41\n',
  }
  for (const [name, text] of Object.entries(newer)) write(join(host.folder, name), text)
  const readAll = (): readonly string[] =>
    Object.keys(newer).map((name) => readFileSync(join(host.folder, name), 'utf8'))
  rmSync(join(host.folder, 'data'), { recursive: true })
  expect(await host.run(`restore ${path}`)).toMatch(
    /keeps its own.*\n {2}dns\.namespace_networks\n.*hosts\n.*example\.zone\n.*--with-settings/,
  )
  expect(readAll()).toEqual(Object.values(newer))
  await host.run(`restore ${path} --with-settings`)
  expect(readAll()).toEqual([expect.not.stringContaining('10.1'), ZONE, 'printer A 10.0.0.40\n'])
})
