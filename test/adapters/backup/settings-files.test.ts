import { createHash } from 'node:crypto'
import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import {
  openBackupFile,
  readBackup,
  readBackupFiles,
} from '../../../src/adapters/backup/read-backup.ts'
import {
  withFiles,
  extractFiles,
  readSettingsDirectory,
} from '../../../src/adapters/backup/settings-files.ts'
import { writeBackup } from '../../../src/adapters/backup/write-backup.ts'

function createPaths(): (path: string) => string {
  const root = mkdtempSync(join(tmpdir(), 'cairn-backup-'))
  onTestFinished(() => rmSync(root, { recursive: true }))
  return (path) => join(root, path)
}

function backupText(line: unknown): string {
  const text = `{"cairn_backup":1}\n${JSON.stringify(line)}\n`
  return `${text}{"sha256":"${createHash('sha256').update(text).digest('hex')}"}\n`
}

test('settings files keep their contents and modes, and the entries are unchanged', async () => {
  const at = createPaths()
  const secret = Buffer.from([0, 255, 10])
  mkdirSync(at('etc/data'), { recursive: true })
  mkdirSync(at('etc/keys'), { mode: 0o700 })
  writeFileSync(at('etc/keys/secret'), secret, { mode: 0o400 })
  writeFileSync(at('elsewhere.toml'), '[log]\n')
  symlinkSync(at('elsewhere.toml'), at('etc/cairn.toml'))
  symlinkSync(at(''), at('etc/parent'))
  writeFileSync(at('plain'), backupText(['key', 1, 'value']))
  const { files, skipped } = readSettingsDirectory(at('etc'), [at('etc/data')])
  expect(skipped).toEqual([at('etc/data'), at('etc/parent')])
  expect(
    await writeBackup(withFiles(openBackupFile(at('plain')), files), at('full')),
  ).toMatchObject({ lines: 1 })
  expect(await Array.fromAsync(readBackup(at('full')))).toEqual([
    { key: 'key', revision: 1, value: 'value' },
  ])

  extractFiles(await readBackupFiles(at('full')), at('new'))
  expect(readFileSync(at('new/cairn.toml'), 'utf8')).toBe('[log]\n')
  expect(readFileSync(at('new/keys/secret'))).toEqual(secret)
  const modes = ['new', 'new/keys', 'new/keys/secret'].map(
    (path) => statSync(at(path)).mode & 0o777,
  )
  expect(modes).toEqual([0o700, 0o700, 0o400])
  expect(() => extractFiles(files, at('etc'))).toThrow('already exists')
})

test.each([
  { path: '../outside', mode: 0o600 },
  { path: 'a/../../outside', mode: 0o600 },
  { path: '/outside', mode: 0o600 },
  { path: '', mode: 0o600 },
  { path: 'setuid', mode: 0o4755 },
])('a backup with the file $path is rejected', async (file) => {
  const at = createPaths()
  writeFileSync(at('backup'), backupText({ ...file, base64: '' }))
  await expect(readBackupFiles(at('backup'))).rejects.toThrow('invalid settings file')
})

test('a failed extraction leaves nothing behind', () => {
  const at = createPaths()
  const file = { path: 'twice', mode: 0o600, base64: '' }
  expect(() => extractFiles([file, file], at('new'))).toThrow('EEXIST')
  expect(readdirSync(at(''))).toEqual([])
})
