import { mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { expect, test } from 'vitest'
import { lastDue } from '../../../src/adapters/schedule/daily.ts'
import { SqliteStore } from '../../../src/adapters/sqlite/sqlite-store.ts'
import { BackupManager } from '../../../src/app/server/backups.ts'
import { isBackupOverdue } from '../../../src/engine/status/backup-deadline.ts'
import { resolveSettings, type Env } from '../../../src/app/settings/read.ts'
import type { DurableStore } from '../../../src/engine/ports.ts'
import { newTempDir } from '../../contracts/temp-dir.ts'
import { SimClock } from '../../sim/clock.ts'

const HOUR_MS = 3_600_000

function settingsIn(dataDir: string, more: Env = {}) {
  const env = { CAIRN_SERVER_DATA_DIR: dataDir, ...more }
  return resolveSettings({ file: undefined, env, flags: [] }, { name: 'vm1', cores: 2 }).settings
}

test('a failed backup is logged and counted, and the next one succeeds', async () => {
  const dir = newTempDir()
  await using store = await SqliteStore.open(join(dir, 'durable.db'))
  const events: string[] = []
  const event = (level: string, name: string): void => void events.push(`${level} ${name}`)
  // A file is in the place of the directory.
  const broken = join(dir, 'broken')
  writeFileSync(broken, '')
  await new BackupManager(settingsIn(broken), store, { event }, new SimClock()).create()
  const backups = new BackupManager(settingsIn(dir), store, { event }, new SimClock())
  await backups.create()
  expect(events).toEqual(['error backup_failed', 'info backup_made'])
  expect(backups.read()).toMatchObject({ made: 1, failed: 0 })
  expect(backups.read().lastBytes).toBeGreaterThan(0)
  expect(readdirSync(join(dir, 'backups'))).toHaveLength(1)
})

test('a stalled client does not block backups for other clients', async () => {
  await using store = await SqliteStore.open(join(newTempDir(), 'durable.db'))
  const clock = new SimClock()
  const backups = new BackupManager(settingsIn(''), store, { event: () => undefined }, clock)
  const stalled = backups.stream()
  clock.pass(4_999)
  expect(() => backups.stream()).toThrow('another backup is running')
  clock.pass(1)
  expect(await text(backups.stream())).toContain('sha256')
  expect(stalled.destroyed).toBe(true)
})

test('the cause of a truncated backup is logged', async () => {
  const store: DurableStore = {
    commit: () => Promise.resolve('conflict'),
    read: () => Promise.resolve({ entries: [], next: undefined }),
    watch: (_, onEvent) => {
      queueMicrotask(() => void onEvent({ kind: 'damaged', message: 'entry a is damaged' }))
      return { [Symbol.dispose]: () => undefined }
    },
  }
  const events: unknown[] = []
  const event = (...line: unknown[]): void => void events.push(line)
  const backups = new BackupManager(settingsIn(''), store, { event }, new SimClock())
  await expect(text(backups.stream())).rejects.toMatchObject({
    message: 'entry a is damaged',
    reason: 'damaged_file',
  })
  expect(events).toEqual([['error', 'backup_failed', { message: 'entry a is damaged' }]])
})

test('a backup missed while the server was down is made after startup', async () => {
  const dir = newTempDir()
  await using store = await SqliteStore.open(join(dir, 'durable.db'))
  mkdirSync(join(dir, 'backups'))
  writeFileSync(join(dir, 'backups/cairn-2026-11-17T03-17-00Z.backup'), '')
  const clock = new SimClock()
  const events: string[] = []
  const made = Promise.withResolvers<void>()
  const event = (level: string, name: string): void => {
    events.push(`${level} ${name}`)
    if (name === 'backup_made') made.resolve()
  }
  const settings = settingsIn(dir, { CAIRN_BACKUP_TIME: '03:17' })
  const first = new BackupManager(settings, store, { event }, clock)
  await first.start()
  clock.pass(10_000)
  await made.promise
  first.stop()
  expect(events).toEqual(['warn backup_late', 'info backup_made'])
  const second = new BackupManager(settings, store, { event }, clock)
  await second.start()
  clock.pass(60_000)
  second.stop()
  expect(events).toHaveLength(2)
})

test.each([
  ['03:17', true],
  ['off', false],
])('with backup.time %s, a failure makes the backup overdue: %s', async (time, isOverdue) => {
  const dir = newTempDir()
  await using store = await SqliteStore.open(join(dir, 'durable.db'))
  const settings = settingsIn(dir, { CAIRN_BACKUP_TIME: time })
  const clock = new SimClock()
  const backups = new BackupManager(settings, store, { event: () => undefined }, clock)
  writeFileSync(join(dir, 'backups'), '')
  await backups.create()
  expect(isBackupOverdue(backups.progress, clock.wall())).toBe(isOverdue)
  rmSync(join(dir, 'backups'))
  await backups.create()
  expect(isBackupOverdue(backups.progress, clock.wall())).toBe(false)
})

test('a missing backup is overdue an hour after the start or after its due time', async () => {
  const dir = newTempDir()
  await using store = await SqliteStore.open(join(dir, 'durable.db'))
  const clock = new SimClock()
  const settings = settingsIn(dir, { CAIRN_BACKUP_TIME: '03:17' })
  const nextDue = (): number =>
    lastDue({ hour: 3, minute: 17 }, new Date(clock.wall() + 24 * HOUR_MS)).getTime()
  clock.pass(nextDue() - clock.wall())
  const backups = new BackupManager(settings, store, { event: () => undefined }, clock)
  clock.pass(HOUR_MS - 1)
  expect(isBackupOverdue(backups.progress, clock.wall())).toBe(false)
  clock.pass(1)
  expect(isBackupOverdue(backups.progress, clock.wall())).toBe(true)
  await backups.create()
  clock.pass(nextDue() + HOUR_MS - 1 - clock.wall())
  expect(isBackupOverdue(backups.progress, clock.wall())).toBe(false)
  clock.pass(1)
  expect(isBackupOverdue(backups.progress, clock.wall())).toBe(true)
})
