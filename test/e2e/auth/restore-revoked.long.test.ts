import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { readCommand } from '../../../src/app/cli/parse-command.ts'
import { restoreBackup } from '../../../src/app/cli/restore/restore-backup.ts'
import { AUDIT_RECORDS_MAX } from '../../../src/core/auth/audit-records.ts'
import { EtcdProcess, hasEtcd, NO_ETCD } from '../../support/etcd-process.ts'
import { runInProcess } from '../../support/in-process.ts'
import { sendRequest } from '../../support/send-request.ts'
import { eventually, makeDirectory, TestServer } from '../../support/server.ts'

/** A standalone server that is stopped for each restore. */
class Site implements AsyncDisposable {
  server: TestServer

  private constructor(server: TestServer) {
    this.server = server
  }

  static async start(...flags: readonly string[]): Promise<Site> {
    return new Site(await TestServer.start({ flags }))
  }

  async run(...lines: readonly string[]): Promise<string> {
    const { folder, http } = this.server
    let output = ''
    for (const line of lines) {
      const env = { CAIRN_HTTP_PORT: String(http) }
      const { code, stdout, stderr } = await runInProcess(line.split(' '), { folder, env })
      expect(code, `${line}: ${stderr}`).toBe(0)
      output += stdout
    }
    return output
  }

  async send(...requests: readonly string[]): Promise<void> {
    for (const request of requests) {
      const [method = '', path = ''] = request.split(' ')
      expect((await sendRequest(this.server.url + path, { method })).status, request).toBe(200)
    }
  }

  async canLogIn(name: string, password: string): Promise<boolean> {
    const url = `${this.server.url}/login?username=${name}&password=${password}`
    return (await sendRequest(url, { method: 'POST' })).status === 200
  }

  async listAccess(): Promise<readonly string[]> {
    const tables = await this.run('user list', 'role list', 'key list', 'zone key list')
    return tables.split('\n').toSorted()
  }

  async restore(words: string): Promise<string> {
    const { folder } = this.server
    await this.server.stop()
    const output = await runInProcess(`restore ${words}`.split(' '), { folder })
    expect(output.stderr).toBe('')
    this.server = await TestServer.start({}, folder)
    return output.stdout
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.server[Symbol.asyncDispose]()
  }
}

const addUser = (name: string): string =>
  `POST /cairn/v1/users?username=${name}&password=first-of-${name}`
const NEW_PASSWORD = 'PUT /cairn/v1/users/password?username=ops&newPassword=second-of-ops'

test('a restore holds back what was taken away, also after many other changes', async () => {
  await using site = await Site.start()
  await site.send(...['ops', 'apps', 'leaver'].map(addUser))
  await site.run('role grant ops admin', 'role grant apps admin', 'role grant leaver admin')
  await site.run('role grant apps reader@prod', 'role allow deploy prod:*:config/* rw')
  await site.run('role allow deploy dev:*:config/* rw', 'role grant apps deploy')
  await site.run('zone add lan', 'zone key add lan dhcp', 'zone key add lan acme --transfer')
  const id = /cairn_([\da-f]+)_/.exec(await site.run('key add apps'))?.[1]
  const before = await site.listAccess()
  await site.run('backup old.backup')

  await site.send(NEW_PASSWORD)
  await site.run('user delete leaver', `key delete ${id}`, 'role revoke apps admin')
  await site.run('role revoke apps reader@prod', 'role disallow deploy prod:*:config/* rw')
  await site.run('zone key delete dhcp', 'zone key set acme --types TXT --transfer=false')
  const after = await site.listAccess()
  await site.send(addUser('newcomer'))
  const newId = /cairn_([\da-f]+)_/.exec(await site.run('key add ops'))?.[1]
  await site.run('namespace add dev', 'zone key add lan later')
  for (let i = 0; i < AUDIT_RECORDS_MAX; i++)
    await site.send(`PUT /nacos/v1/console/namespaces?namespace=dev&namespaceShowName=n${i}`)

  // The second restore needs the revocations that the first has kept.
  const added = ['  the user newcomer', `  the API key ${newId} of ops`, '  the zone key later']
  for (const dropped of [added, []]) {
    const output = await site.restore('old.backup')
    expect(output.match(/^ {2}.*/gm)).toEqual([
      ...dropped,
      `  the API key ${id} of apps`,
      '  the role reader@prod of apps',
      '  the user leaver',
      '  the former password of ops, who keeps the present one',
      '  the role admin of apps',
      '  the permission prod:*:config/* rw of the role deploy',
      '  the wider limits of the zone key acme',
      '  the zone key dhcp',
    ])
    expect(output).toMatch(/intruder.*--with-credentials.*revoke again.*\nrestored /)
    expect(await site.listAccess()).toEqual(after)
    expect(await site.canLogIn('ops', 'second-of-ops')).toBe(true)
    expect(await site.canLogIn('ops', 'first-of-ops')).toBe(false)
  }

  expect(await site.restore('old.backup --with-credentials')).toContain('  the user leaver')
  expect(await site.listAccess()).toEqual(before)
  expect(await site.canLogIn('ops', 'first-of-ops')).toBe(true)
  // What is valid now has not ended, whatever was recorded before.
  expect(await site.restore('old.backup')).not.toContain('holds back')
  expect(await site.listAccess()).toEqual(before)
})

test('users that an earlier restore has removed return, but not with an ended password', async () => {
  await using site = await Site.start()
  await site.run('record add nas.lan 10.0.0.5', 'backup empty.backup')
  await site.send(addUser('ops'), addUser('apps'))
  await site.run('backup users.backup')
  await site.send(NEW_PASSWORD)
  await site.restore('empty.backup')
  expect(await site.restore('users.backup')).toContain('password of ops, who gets no password')
  expect(await site.canLogIn('apps', 'first-of-apps')).toBe(true)
  expect(await site.canLogIn('ops', 'first-of-ops')).toBe(false)
})

test('a zone key that an earlier restore has removed returns, although its limits were changed', async () => {
  await using site = await Site.start()
  await site.run('zone add lan', 'backup a.backup', 'zone key add lan dhcp', 'backup b.backup')
  await site.run('zone key set dhcp --transfer')
  await site.restore('a.backup')
  expect(await site.restore('b.backup')).not.toContain('holds back')
  expect(await site.run('zone key list')).toContain('dhcp')
})

test('anonymous gets the role metrics back only on a new host, or with --with-credentials', async () => {
  await using old = await Site.start()
  await using site = await Site.start()
  const path = join(makeDirectory(), 'old.backup')
  const scrape = async (): Promise<number> =>
    (await sendRequest(`${site.server.url}/metrics`)).status
  for (const each of [old, site]) {
    await each.send(addUser('ops'))
    await each.run('role grant ops admin', 'auth enable --yes')
  }
  await old.run('role grant anonymous metrics', `backup ${path}`)
  expect(await scrape()).not.toBe(200)
  await site.restore(path)
  expect(await scrape()).toBe(200)
  await site.run('role revoke anonymous metrics')
  await site.restore(path)
  expect(await scrape()).not.toBe(200)
  await site.restore(`${path} --with-credentials`)
  expect(await scrape()).toBe(200)
})

test('another server takes everything, whatever has happened to its own users', async () => {
  await using old = await Site.start()
  await using site = await Site.start()
  const path = join(makeDirectory(), 'old.backup')
  await old.send(addUser('ops'), addUser('apps'))
  await old.run(`backup ${path}`)
  await site.send(addUser('ops'), addUser('apps'), NEW_PASSWORD)
  await site.run('user delete apps')
  expect(await site.restore(path)).not.toContain('holds back')
  for (const name of ['ops', 'apps'])
    expect(await site.canLogIn(name, `first-of-${name}`)).toBe(true)
})

test.skipIf(!hasEtcd)(
  `a cluster lists what it holds back before it asks, and sees a revocation meanwhile ${NO_ETCD}`,
  async () => {
    await using etcd = await EtcdProcess.start()
    const etcdFlag = `--cluster.etcd=${etcd.url}`
    await using site = await Site.start(etcdFlag)
    await site.send(...['ops', 'apps', 'leaver'].map(addUser))
    await site.run('backup old.backup', 'user delete leaver')
    const { folder, http } = site.server
    const command = readCommand({
      argv: [
        'restore',
        'old.backup',
        etcdFlag,
        `--http.port=${http}`,
        `--server.data-dir=${folder}/data`,
      ],
      env: {},
      host: { name: 'a', cores: 2 },
      build: { version: '0.0.0', node: '', platform: '' },
      baseDir: folder,
      readFile: () => undefined,
      listDirectory: () => [],
    })
    if (command.kind !== 'restore') throw new Error(JSON.stringify(command))
    const refusal = restoreBackup({ ...command, ask: () => Promise.resolve('') }, () => undefined)
    await expect(refusal).rejects.toThrow('cancelled')
    expect(
      readdirSync(join(folder, 'data')).filter((name) => /^re(?:store|placed)/.test(name)),
    ).toEqual([])
    const lines: string[] = []
    const ask = async (): Promise<string> => {
      expect(lines.slice(-2)).toEqual(['  the user leaver', expect.stringContaining('--with-cred')])
      await site.run('user delete apps')
      return 'y'
    }
    await restoreBackup({ ...command, ask }, (line) => lines.push(line))
    expect(lines).toContain('  the user apps')
    await eventually(async () => expect(await site.run('auth log')).toContain('old.backup'))
    expect((await site.run('user list')).match(/^(?:ops|apps|leaver)/gm)).toEqual(['ops'])
  },
)
