import { execFileSync, spawnSync } from 'node:child_process'
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { text } from 'node:stream/consumers'
import { describe, expect, test } from 'vitest'
import { openBackup } from '../../../src/adapters/backup/backup-directory.ts'
import { BackupIdentity } from '../../../src/adapters/backup/encryption.ts'
import { readBackup } from '../../../src/adapters/backup/read-backup.ts'
import { frameBackup } from '../../../src/adapters/backup/stream-backup.ts'
import { writeBackup } from '../../../src/adapters/backup/write-backup.ts'
import { makeBackup } from '../../../src/app/cli/backup/make-backup.ts'
import { AGE_RECIPIENT } from '../../../src/app/settings/age-recipient.ts'
import { listDirectory, readSettingsFiles } from '../../../src/app/settings/files.ts'
import { resolveSettings } from '../../../src/app/settings/read.ts'
import { newTempDir } from '../../contracts/temp-dir.ts'
import { HttpFixture } from '../http/fixture.ts'

const VALUE = '密码'.repeat(50_000)
const PLAIN = await text(frameBackup([`["a",1,"${VALUE}"]\n`]))
const NAME = 'cairn-2026-12-01T03-17-00Z.backup'

function setUp() {
  const dir = newTempDir()
  const key = join(dir, 'key')
  const path = join(dir, NAME)
  execFileSync('age-keygen', ['-o', key], { stdio: 'ignore' })
  const recipient = execFileSync('age-keygen', ['-y', key], { encoding: 'utf8' }).trim()
  const write = (plain: string) =>
    writeBackup(Readable.from([plain]), path, { recipients: [recipient] })
  const read = (file?: string) => Array.fromAsync(readBackup(path, BackupIdentity.at(file)))
  return { dir, key, path, recipient, write, read }
}

describe.skipIf(spawnSync('age', ['--version']).error !== undefined)('encrypted backups', () => {
  test("age and Cairn read each other's files", async () => {
    const { key, path, recipient, write, read } = setUp()
    await write(PLAIN)
    expect(execFileSync('age', ['-d', '-i', key, path], { encoding: 'utf8' })).toBe(PLAIN)
    execFileSync('age', ['-r', recipient, '-o', path], { input: PLAIN })
    expect(await read(key)).toMatchObject([{ key: 'a', value: VALUE }])
  })

  test('a missing, wrong or damaged key and a truncated file each have their reason', async () => {
    const { key, path, write, read } = setUp()
    await write(PLAIN)
    await expect(read()).rejects.toThrow('add --identity FILE')
    await expect(read(setUp().key)).rejects.toThrow('is not encrypted for any key')
    const whole = readFileSync(path)
    for (const length of [30, 175, 184 + 65_552, whole.length - 1]) {
      writeFileSync(path, whole.subarray(0, length))
      await expect(read(key)).rejects.toThrow('truncated or damaged')
    }
    writeFileSync(key, readFileSync(key, 'utf8').slice(0, -3))
    await expect(read(key)).rejects.toThrow(/has a damaged key$/)
  })

  test('an incomplete backup leaves no file', async () => {
    const { dir, write } = setUp()
    await expect(write(PLAIN.slice(0, -200))).rejects.toThrow('truncated')
    expect(readdirSync(dir)).toEqual(['key'])
  })

  test('the download of a stored backup is encrypted exactly once', async () => {
    const { dir, key, path, recipient, read } = setUp()
    writeFileSync(path, PLAIN)
    for (let round = 0; round < 2; round++) {
      writeFileSync(
        path,
        Buffer.concat(
          await (
            await openBackup({ path: dir, id: undefined, isDefault: true }, NAME, [recipient])
          ).toArray(),
        ),
      )
      await expect(read()).rejects.toThrow('is encrypted')
      expect(await read(key)).toHaveLength(1)
    }
  })

  test("a host without recipients encrypts a fetched backup for the server's", async () => {
    const { dir, key, path, recipient } = setUp()
    await using fixture = new HttpFixture({
      backupRecipients: [recipient],
      backup: () => Readable.from([PLAIN]),
    })
    const url = await fixture.server.listen({ host: '127.0.0.1', port: 0 })
    const readFile = () => `[server]\ndata_dir = "${dir}"`
    const files = readSettingsFiles({ readFile, listDirectory }, join(dir, 'cairn.toml'))
    const sources = { ...files, env: {}, flags: [], readFile }
    const { settings } = resolveSettings(sources, { name: 'remote', cores: 2 })
    await makeBackup(
      { settings, rows: [], file: undefined, target: path, urls: [url] },
      () => undefined,
    )
    expect(execFileSync('age', ['-d', '-i', key, path], { encoding: 'utf8' })).toBe(PLAIN)
    expect(readdirSync(dir).toSorted()).toEqual([NAME, 'key'])
  })

  test('the settings refuse a mistyped recipient, and do not quote a private key', () => {
    const { recipient } = setUp()
    const mistyped = recipient.slice(0, -1) + (recipient.endsWith('q') ? 'p' : 'q')
    const results = [recipient, mistyped, 'AGE-SECRET-KEY-1QQ'].map((value) =>
      AGE_RECIPIENT.parse({ form: 'toml', value }),
    )
    expect(results.map(({ ok }) => ok)).toEqual([true, false, false])
    expect(JSON.stringify(results)).not.toContain('SECRET')
  })
})
