import { execFileSync } from 'node:child_process'
import {
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  truncateSync,
  writeFileSync,
} from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { sendRequest } from '../../support/send-request.ts'
import { makeDirectory, runCairn, TestServer } from '../../support/server.ts'

const STORED = join(import.meta.dirname, '../../released/0.5.0/stored.tar.gz')

test('services and configs are exported from a backup as its server would export them', async () => {
  const folder = makeDirectory()
  execFileSync('tar', ['xzf', STORED, '-C', folder])
  await using server = await TestServer.start({}, folder)
  const live = (line: string) => runCairn([...line.split(' '), '--server', server.url], { folder })
  const saved = (line: string) =>
    runCairn([...line.split(' '), '--from-backup', 'cairn.backup'], { folder })
  for (const line of ['export -n public', 'export web.nacos --owner shop']) {
    const [expected, actual] = await Promise.all([live(line), saved(line)])
    expect(actual).toMatchObject({ code: 0, stdout: expected.stdout })
  }

  // `live` is the DNS alias of the namespace prod.
  expect((await saved('config export cairn.backup -n live')).stderr).toContain('is the backup')
  expect(await saved('config export one.zip app.* -n live')).toMatchObject({
    stdout: 'one.zip: 1 config\n',
  })
  expect(await live('config import one.zip')).toMatchObject({ code: 0 })
  const response = await sendRequest(
    `${server.url}/nacos/v1/cs/configs?dataId=app.yaml&group=SHOP&show=all`,
  )
  expect(await response.json()).toMatchObject({
    content: 'v: 2\n',
    type: 'yaml',
    desc: 'Büro',
    configTags: 'red,grün',
  })

  truncateSync(join(folder, 'cairn.backup'), 10)
  expect((await saved('export')).stderr).toContain('is not a complete backup')
})

test("--secrets-dir lets the export of a backup restore the checks' secrets, without printing them", async () => {
  const folder = makeDirectory()
  await using server = await TestServer.start({}, folder)
  const run = (line: string) => runCairn(line.split(' '), { folder })
  const secrets = ['Bearer token-1', 'session=cookie-2', 'password-3']
  const file = `[service.web]
check = { type = "http", headers = { Authorization = "${secrets[0]}", cookie = "${secrets[1]}", Host = "web" } }
[service.db.clusters.east]
check = { type = "postgres", user = "monitor", password = "${secrets[2]}" }`
  writeFileSync(join(folder, 'first.toml'), file)
  expect(await run(`apply first.toml --server ${server.url}`)).toMatchObject({ code: 0 })
  await run(`backup first.backup --server ${server.url}`)
  const plain = await run('export --from-backup first.backup')
  expect(plain.stderr).toContain('add --secrets-dir')

  const { stdout, stderr } = await run('export --from-backup first.backup --secrets-dir secrets')
  expect(stderr).toBe('')
  for (const secret of secrets) expect(stdout + plain.stdout).not.toContain(secret)
  const files = readdirSync(join(folder, 'secrets')).map((name) => join(folder, 'secrets', name))
  expect(files.map((path) => statSync(path).mode & 0o777)).toEqual([0o600, 0o600, 0o600])

  // A link at the name of a secret's file is replaced, not followed.
  const [link = ''] = files
  rmSync(link)
  symlinkSync(join(folder, 'first.toml'), link)
  await run('export --from-backup first.backup --secrets-dir secrets')
  expect(readFileSync(join(folder, 'first.toml'), 'utf8')).toBe(file)

  writeFileSync(join(folder, 'copy.toml'), `group = "COPY"\n${stdout}`)
  expect(await run(`apply copy.toml --server ${server.url}`)).toMatchObject({ code: 0 })
  await run(`backup second.backup --server ${server.url}`)
  const lines = readFileSync(join(folder, 'second.backup'), 'utf8').split('\n')
  const copies = lines.filter((line) => /^\["service\/[^"]*COPY/.test(line)).join()
  for (const secret of secrets) expect(copies).toContain(secret)
})
