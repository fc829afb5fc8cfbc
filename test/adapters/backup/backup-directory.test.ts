import { readdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { expect, test } from 'vitest'
import { frameBackup } from '../../../src/adapters/backup/stream-backup.ts'
import {
  addBackup,
  latestBackupTime,
  listBackups,
  openBackup,
} from '../../../src/adapters/backup/backup-directory.ts'
import { SqliteStore } from '../../../src/adapters/sqlite/sqlite-store.ts'
import { newTempDir } from '../../contracts/temp-dir.ts'

const OLD = 'cairn-2026-11-17T03-17-00Z.backup'
const LATEST = 'cairn-2026-11-18T03-17-05Z-0000000a.backup'
const FOREIGN = 'cairn-2026-11-19T03-17-05Z-0000000b.backup'

const placeAt = (path: string) => ({ path, id: '0000000a', isDefault: true })

function withBackups(): string {
  const folder = newTempDir()
  const files = {
    [OLD]: 'old',
    [LATEST]: 'latest',
    [`${LATEST}.part`]: 'l',
    'other.txt': 'no',
    [FOREIGN]: 'no',
  }
  for (const [name, content] of Object.entries(files)) writeFileSync(join(folder, name), content)
  return folder
}

test('lists only the backups in a directory, newest first', async () => {
  const folder = withBackups()
  const latest = { name: LATEST, at: new Date('2026-11-18T03:17:05Z'), bytes: 6 }
  const old = { name: OLD, at: new Date('2026-11-17T03:17:00Z'), bytes: 3 }
  expect(await listBackups(placeAt(folder), 10)).toEqual({ count: 2, backups: [latest, old] })
  expect(await listBackups(placeAt(folder), 1)).toEqual({ count: 2, backups: [latest] })
  expect(await listBackups(placeAt(join(folder, 'none')), 10)).toEqual({ count: 0, backups: [] })
})

test('only what is listed can be read', async () => {
  const folder = withBackups()
  const backup = await text(frameBackup(['["a",1,"v"]\n']))
  writeFileSync(join(folder, OLD), backup)
  expect(await text(await openBackup(placeAt(folder), OLD))).toBe(backup)
  for (const name of ['other.txt', FOREIGN, `${LATEST}.part`, `../${OLD}`, `./${OLD}`, '']) {
    await expect(openBackup(placeAt(folder), name)).rejects.toThrow('the backup does not exist')
  }
})

const dayOf = (day: number) => new Date(Date.UTC(2026, 11, day))
const nameOf = (day: number, rest = '-0000000a') => `cairn-2026-12-0${day}T00-00-00Z${rest}.backup`

/** Makes a backup on each of some days, of which two are kept, and returns the directory's files. */
async function rotate({ files = [''], days = [0], isDefault = true, isEmpty = false }) {
  const path = newTempDir()
  for (const name of files) writeFileSync(join(path, name), 'earlier')
  await using store = await SqliteStore.open(join(newTempDir(), 'durable.db'))
  const directory = { ...placeAt(path), isDefault, keep: 2, recipients: [] }
  for (const day of days) await addBackup(store, directory, { now: dayOf(day), isEmpty })
  return readdirSync(path).toSorted()
}

test('only the newest backups are retained, including those of 0.12.0', async () => {
  const files = ['mine.backup', nameOf(1, ''), `${nameOf(2)}.part`]
  expect(await rotate({ files, days: [3, 4, 5] })).toEqual([nameOf(4), nameOf(5), 'mine.backup'])
})

test('in a shared directory, the files of other servers stay', async () => {
  const files = [nameOf(1, ''), nameOf(2, '-0000000b'), `${nameOf(3, '-0000000b')}.part`]
  const left = await rotate({ files, days: [4, 5, 6], isDefault: false })
  expect(left).toEqual([...files, nameOf(5), nameOf(6)])
})

test('an empty store displaces only empty backups', async () => {
  const files = [nameOf(1), nameOf(2)]
  const empty = [4, 5].map((day) => nameOf(day, '-0000000a-empty'))
  expect(await rotate({ files, days: [3, 4, 5], isEmpty: true })).toEqual([...files, ...empty])
  expect(await rotate({ files: [...files, ...empty], days: [6] })).toEqual([nameOf(2), nameOf(6)])
})

test('a backup with a future date neither counts nor is deleted', async () => {
  const files = [nameOf(9)]
  expect(await rotate({ files, days: [1, 2, 3] })).toEqual([nameOf(2), nameOf(3), nameOf(9)])
  const place = placeAt(withBackups())
  expect(await latestBackupTime(place, new Date('2026-11-18'))).toEqual(
    new Date('2026-11-17T03:17Z'),
  )
})
