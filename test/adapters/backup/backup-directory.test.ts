import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { expect, test } from 'vitest'
import { frameBackup } from '../../../src/adapters/backup/stream-backup.ts'
import { listBackups, openBackup } from '../../../src/adapters/backup/backup-directory.ts'
import { newTempDir } from '../../contracts/temp-dir.ts'

const OLD = 'cairn-2026-11-17T03-17-00Z.backup'
const LATEST = 'cairn-2026-11-18T03-17-05Z.backup'

function withBackups(): string {
  const folder = newTempDir()
  const files = { [OLD]: 'old', [LATEST]: 'latest', [`${LATEST}.part`]: 'l', 'other.txt': 'no' }
  for (const [name, content] of Object.entries(files)) writeFileSync(join(folder, name), content)
  return folder
}

test('lists only the backups in a directory, newest first', async () => {
  const folder = withBackups()
  const latest = { name: LATEST, at: new Date('2026-11-18T03:17:05Z'), bytes: 6 }
  const old = { name: OLD, at: new Date('2026-11-17T03:17:00Z'), bytes: 3 }
  expect(await listBackups(folder, 10)).toEqual({ count: 2, backups: [latest, old] })
  expect(await listBackups(folder, 1)).toEqual({ count: 2, backups: [latest] })
  expect(await listBackups(join(folder, 'none'), 10)).toEqual({ count: 0, backups: [] })
})

test('only what is listed can be read', async () => {
  const folder = withBackups()
  const backup = await text(frameBackup(['["a",1,"v"]\n']))
  writeFileSync(join(folder, OLD), backup)
  expect(await text(await openBackup(folder, OLD))).toBe(backup)
  for (const name of ['other.txt', `${LATEST}.part`, `../${OLD}`, `./${OLD}`, '']) {
    await expect(openBackup(folder, name)).rejects.toThrow('the backup does not exist')
  }
})
