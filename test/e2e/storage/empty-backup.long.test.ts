import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { makeDirectory, runCairn, TestServer } from '../../support/server.ts'
import { Cluster } from '../../support/test-cluster.ts'

test('a new server with an administrator displaces no backup that was copied to it', async () => {
  const folder = makeDirectory()
  const backups = join(folder, 'data/backups')
  mkdirSync(backups, { recursive: true })
  const old = [1, 2, 3].map((day) => `cairn-2020-01-0${day}T03-17-00Z.backup`)
  for (const name of old) writeFileSync(join(backups, name), 'good')
  const options = { flags: ['--backup.keep=2'], makesBackups: true }
  await using server = await TestServer.start(options, folder)
  const add = ['user', 'add', 'ann', '--admin', '--generate', `--server=${server.url}`]
  expect(await runCairn(add, { folder })).toMatchObject({ code: 0 })
  await server.logged('backup_made')
  const names = readdirSync(backups).toSorted()
  expect(names).toEqual([...old, expect.stringMatching(/-empty\.backup$/)])
})

test("a new cluster's member displaces no backup, although the members have stored keys", async () => {
  const folder = makeDirectory()
  const backups = join(folder, 'data/backups')
  mkdirSync(backups, { recursive: true })
  const old = [1, 2, 3].map((day) => `cairn-2020-01-0${day}T03-17-00Z.backup`)
  for (const name of old) writeFileSync(join(backups, name), 'good')
  await using cluster = await Cluster.start(['b', 'c'])
  const flags = [...cluster.flagsOf('a'), '--backup.keep=2']
  await using member = await TestServer.start({ flags, makesBackups: true }, folder)
  await member.logged('backup_made')
  const names = readdirSync(backups).toSorted()
  expect(names).toEqual([...old, expect.stringMatching(/-empty\.backup$/)])
  expect(readFileSync(join(backups, names.at(-1) ?? ''), 'utf8')).toContain('["features/')
})
