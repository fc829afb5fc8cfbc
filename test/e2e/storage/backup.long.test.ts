import { spawnSync } from 'node:child_process'
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { freeHttpPort } from '../../support/free-port.ts'
import { NacosApi } from '../../support/nacos-api.ts'
import { sendRequest } from '../../support/send-request.ts'
import { eventually, MAIN, makeDirectory, runCairn, TestServer } from '../../support/server.ts'

const PERSISTENT = '&ephemeral=false'

function newTempDir(): string {
  const folder = makeDirectory()
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
  return folder
}

test('backs up a running server or a data directory, and restores with no server running', async () => {
  const port = `--http.port=${await freeHttpPort()}`
  await using first = await TestServer.start()
  await new NacosApi(first.url).register('orders', '10.0.0.1', 80, PERSISTENT)
  const folder = newTempDir()
  const made = await runCairn(['backup', 'all.backup', `--server=${first.url}`], { folder })
  expect(made).toMatchObject({ code: 0, stderr: '' })
  expect(made.stdout).toMatch(
    /^all\.backup: backup of http:\S+ and the shared settings.*\nnot included: secrets in/s,
  )
  const byPort = await runCairn(['backup', 'b', `--http.port=${first.http}`], { folder })
  expect(byPort).toMatchObject({ code: 0, stderr: '' })
  await first.stop()
  const backupFile = join(folder, 'one')
  const ofFolder = await runCairn(['backup', backupFile, port], { folder: first.folder })
  expect(ofFolder).toMatchObject({ code: 0, stderr: '' })
  expect(ofFolder.stdout).toMatch(
    /one: backup of \.\/data and \S+, \d+ bytes\nnot included: ephemeral .+\n$/,
  )

  const restored = await runCairn(['restore', 'all.backup', '--with-settings=false'], { folder })
  expect(restored).toEqual({
    code: 0,
    stdout: expect.stringMatching(/^restored 4 entries from all.backup to \.\/data\n/),
    stderr: '',
  })
  await expectReplaced(folder)
})

/**
 * Checks that the server has the restored data and that a restore backs up the data it replaces.
 */
async function expectReplaced(folder: string): Promise<void> {
  await using second = await TestServer.start({}, folder)
  const api = new NacosApi(second.url)
  expect(await api.listed('orders')).toEqual(['10.0.0.1'])
  await api.register('orders', '10.0.0.2', 80, PERSISTENT)
  const whileItRuns = await runCairn(['restore', 'one'], { folder })
  expect(whileItRuns).toMatchObject({ code: 75, stdout: '' })
  expect(whileItRuns.stderr).toMatch(
    /^cairn: data\/durable\.db is in use by another process: stop the running Cairn .*\n$/,
  )
  await second.stop()

  const restored = await runCairn(['restore', 'one'], { folder })
  const kept = readdirSync(join(folder, 'data')).find((name) => name.startsWith('replaced-'))
  expect(restored).toEqual({
    code: 0,
    stdout:
      `replacing 5 entries in ./data; they are backed up in data/${kept}\n` +
      'restored 5 entries from one to ./data\n' +
      'the settings in one are not restored; see --with-settings\n',
    stderr: '',
  })
  await using third = await TestServer.start({}, folder)
  expect(await new NacosApi(third.url).listed('orders')).toEqual(['10.0.0.1'])
}

test('failures are reported in one line, with a specific exit code', async () => {
  const folder = newTempDir()
  const port = `--http.port=${await freeHttpPort()}`
  const run = async (...flags: readonly string[]) => {
    const { code, stdout, stderr } = await runCairn(flags, { folder })
    expect(stdout).toBe('')
    return [code, stderr]
  }
  expect(await run('backup')).toEqual([2, expect.stringContaining('cairn backup FILE')])
  expect(await run('restore', 'none')).toEqual([4, expect.stringContaining('none does not exist')])
  expect(await run('backup', 'b', port)).toEqual([4, expect.stringContaining('cannot connect')])
  await using empty = await TestServer.start()
  await runCairn(['backup', 'empty', `--server=${empty.url}`], { folder })
  expect(await run('restore', 'empty')).toEqual([
    1,
    'cairn: empty contains no entries; nothing was restored\n',
  ])
  writeFileSync(join(folder, 'broken'), '{"cairn_backup":1}\n["a",1,"x"]\n')
  expect(await run('restore', 'broken')).toEqual([
    1,
    'cairn: broken is not a complete backup: the file is truncated\n',
  ])
  expect(readdirSync(folder)).toEqual(['broken', 'empty'])
})

test('only one backup is sent at a time, and the next may start when it ends', async () => {
  await using server = await TestServer.start()
  const api = new NacosApi(server.url)
  const metadata = `metadata=${'k'.repeat(100)}=${'v'.repeat(7_000)}`
  for (let i = 0; i < 2_000; i += 50) {
    await Promise.all(
      Array.from({ length: 50 }, (_, j) =>
        api.register(`s${i + j}`, '10.0.0.1', 80, `${PERSISTENT}&${metadata}`),
      ),
    )
  }
  // The backup exceeds the socket buffers, so it stays in progress until it is read.
  const slow = await sendRequest(`${server.url}/cairn/v1/backup`)
  const other = await sendRequest(`${server.url}/cairn/v1/backup`)
  expect([other.status, await other.json()]).toEqual([
    503,
    { code: 'overloaded', message: 'another backup is running' },
  ])
  await slow.body?.cancel()
  const folder = newTempDir()
  await eventually(async () => {
    const made = await runCairn(['backup', 'b', `--server=${server.url}`], { folder })
    expect(made).toMatchObject({ code: 0, stderr: '' })
  })
  expect(readFileSync(join(folder, 'b')).length).toBeGreaterThan(14_000_000)
})

test('a backup can include the settings, which a restore only extracts to a new directory', async () => {
  await using server = await TestServer.start()
  await new NacosApi(server.url).register('orders', '127.0.0.2', 80, PERSISTENT)
  const folder = newTempDir()
  const dropIn = `[http]\nport = ${server.http}\n`
  mkdirSync(join(folder, 'etc/conf.d'), { recursive: true })
  writeFileSync(join(folder, 'etc/cairn.toml'), '')
  writeFileSync(join(folder, 'etc/conf.d/port.toml'), dropIn)
  const run = (...args: string[]) => runCairn([...args, '--config=etc/cairn.toml'], { folder })
  mkdirSync(join(folder, 'etc/data'))
  const flags = [`--http.port=${server.http}`, '--server.data-dir=etc/data']
  const made = await run('backup', '--with-settings', 'all', ...flags)
  expect(made).toMatchObject({ code: 0, stderr: '' })
  expect(made.stdout).not.toContain('etc/data')
  expect(made.stdout).toContain('not included: ephemeral instances')

  writeFileSync(join(folder, 'etc/conf.d/port.toml'), '')
  const restored = await run('restore', 'all', '--with-settings=false')
  expect(restored.stdout).toMatch(/^restored 4 entries.+\nthe settings in all are not restored/)
  expect(await run('restore', 'all', '--settings-to=etc')).toMatchObject({
    stderr: expect.stringContaining('etc already exists'),
  })
  expect(readFileSync(join(folder, 'etc/conf.d/port.toml'), 'utf8')).toBe('')
  writeFileSync(join(folder, 'etc/cairn.toml'), 'invalid')
  expect(await run('restore', 'all', '--settings-to=saved')).toMatchObject({ code: 0 })
  expect(readFileSync(join(folder, 'saved/conf.d/port.toml'), 'utf8')).toBe(dropIn)
  expect(readdirSync(folder).toSorted()).toEqual(['all', 'data', 'etc', 'saved'])
})

const canMount = spawnSync('unshare', ['-rm', 'true']).status === 0

test.skipIf(!canMount)(
  'backs up a read-only data directory, with its write-ahead log',
  async () => {
    await using server = await TestServer.start()
    await new NacosApi(server.url).register('orders', '127.0.0.2', 80, PERSISTENT)
    await server.stop('SIGKILL')
    const target = newTempDir()
    const script = 'mount --bind -o ro data data && exec "$@"'
    const backup = [
      'backup',
      join(target, 'b'),
      '--server.data-dir=data',
      `--http.port=${server.http}`,
    ]
    const args = ['-rm', 'sh', '-c', script, 'sh', process.execPath, MAIN, ...backup]
    const made = spawnSync('unshare', args, { cwd: server.folder, encoding: 'utf8' })
    expect(made).toMatchObject({ status: 0, stderr: '' })
    expect(readdirSync(target)).toEqual(['b'])
    expect(readFileSync(join(target, 'b'), 'utf8')).toContain('127.0.0.2')
  },
)
