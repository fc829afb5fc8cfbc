import { createHash } from 'node:crypto'
import { copyFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { BACKUP_HEADER } from '../../../src/core/store/backup-lines.ts'
import { EtcdProcess, hasEtcd, NO_ETCD } from '../../support/etcd-process.ts'
import { sendRequest } from '../../support/send-request.ts'
import { eventually, makeDirectory, runCairn, TestServer } from '../../support/server.ts'

const CONFIG = '/nacos/v1/cs/configs?dataId=app&group=g'
const LOGIN = 'username=ops&password=ops-password'

async function post(server: TestServer, path: string): Promise<void> {
  expect((await sendRequest(server.url + path, { method: 'POST' })).status).toBe(200)
}

/** Publishes a config, and writes `old.backup` as a version without logins would have. */
async function saveOldBackup(server: TestServer): Promise<void> {
  await post(server, `${CONFIG}&content=old`)
  const lines = (await (await sendRequest(`${server.url}/cairn/v1/backup`)).text()).split('\n')
  const entries = lines.filter((line) => line.startsWith('["') && !line.startsWith('["access/'))
  const text = `${[BACKUP_HEADER, ...entries].join('\n')}\n`
  const sha256 = createHash('sha256').update(text).digest('hex')
  writeFileSync(join(server.folder, 'old.backup'), `${text}${JSON.stringify({ sha256 })}\n`)
  await post(server, `${CONFIG}&content=new`)
}

async function requireLogin(server: TestServer): Promise<void> {
  await post(server, `/cairn/v1/users?${LOGIN}&admin=true`)
  await post(server, '/cairn/v1/access/close')
}

async function restore({ folder }: TestServer, ...flags: string[]): Promise<string> {
  const { code, stdout, stderr } = await runCairn(['restore', 'old.backup', ...flags], { folder })
  expect([code, stderr]).toEqual([0, ''])
  return stdout
}

async function anonymousStatus({ url }: TestServer): Promise<number> {
  return (await sendRequest(url + CONFIG)).status
}

async function expectRestoredAndSecured(server: TestServer): Promise<void> {
  await eventually(async () => {
    expect(await (await sendRequest(`${server.url}${CONFIG}&${LOGIN}`)).text()).toBe('old')
  })
  expect(await anonymousStatus(server)).toBe(403)
}

test('a closed server stays closed and keeps its accounts after an old backup is restored', async () => {
  await using before = await TestServer.start()
  await saveOldBackup(before)
  await requireLogin(before)
  await before.stop()
  expect(await restore(before)).toContain('it stays enabled on this server')
  await using after = await TestServer.start({}, before.folder)
  await expectRestoredAndSecured(after)
})

test.each([
  { database: 'missing', content: undefined, isClosed: true, status: 403 },
  { database: 'empty', content: '', isClosed: false, status: 200 },
  { database: 'damaged', content: 'x'.repeat(8_192), isClosed: true, status: 403 },
])(
  'a restore with the database $database keeps the access mode (closed: $isClosed)',
  async ({ content, isClosed, status }) => {
    await using before = await TestServer.start()
    await saveOldBackup(before)
    if (isClosed) await requireLogin(before)
    await before.stop()
    const dataDir = join(before.folder, 'data')
    rmSync(join(dataDir, 'durable.db'))
    if (content !== undefined) writeFileSync(join(dataDir, 'durable.db'), content)
    await restore(before)
    const movedAside = readdirSync(dataDir).filter((name) => /\.damaged-.*Z$/.test(name))
    expect(movedAside).toHaveLength(content === undefined ? 0 : 1)
    await using after = await TestServer.start({}, before.folder)
    expect(await anonymousStatus(after)).toBe(status)
  },
)

test('an old backup restored into a new directory starts open', async () => {
  await using source = await TestServer.start()
  await saveOldBackup(source)
  const folder = makeDirectory()
  copyFileSync(join(source.folder, 'old.backup'), join(folder, 'old.backup'))
  await runCairn(['restore', 'old.backup'], { folder })
  await using server = await TestServer.start(
    { flags: ['--access.allow-unauthenticated=false'] },
    folder,
  )
  expect(await anonymousStatus(server)).toBe(200)
})

test.skipIf(!hasEtcd)(
  `a cluster still requires authentication when members start after a restore ${NO_ETCD}`,
  async () => {
    await using etcd = await EtcdProcess.start()
    const etcdFlag = `--cluster.etcd=${etcd.url}`
    const start = (name: string, folder?: string): Promise<TestServer> =>
      TestServer.start({ flags: [`--server.name=${name}`, etcdFlag] }, folder)
    await using a = await start('a')
    await saveOldBackup(a)
    await requireLogin(a)
    await restore(a, `--http.port=${a.http}`, etcdFlag)
    await expectRestoredAndSecured(a)
    await a.stop()
    await using joined = await start('b')
    await using restarted = await start('a', a.folder)
    for (const member of [joined, restarted]) await expectRestoredAndSecured(member)
  },
)
