/** Tells a restore on a new host, which also needs the settings, from one that rewinds a server. */
import { statSync } from 'node:fs'
import { join } from 'node:path'
import type { EntriesFile } from '../../../adapters/sqlite/entries-file.ts'
import { assertUnusedDirectory } from '../../../adapters/sqlite/missing-store.ts'
import { sqlitePageEntries } from '../../../adapters/sqlite/worker-messages.ts'
import { hasSameOrigin } from '../../../core/auth/restore-audit.ts'
import { ignore } from '../../../kernel/errors.ts'
import { isSetupKey } from '../../server/setup-keys.ts'
import { DURABLE_DB_FILE } from '../../server/storage.ts'
import { isMissing } from '../backup/make-backup.ts'
import { withStoppedStore } from '../backup/stopped-store.ts'
import { BackupSummary } from '../backup/summary.ts'
import type { RestoreArgs } from './restore-backup.ts'

/**
 * Returns true if a backup has settings, and this host is new: a standalone server that has never
 * run, or that has stored nothing but users of its own. A server whose database is lost or damaged
 * is not new, because its settings may be newer than the backup's.
 */
export async function needsSettings({ settings, target, identity }: RestoreArgs): Promise<boolean> {
  if (settings.cluster.etcd.length > 0 || isMissing(target)) return false
  // The restore itself reports a database that cannot be read.
  const current = await readUnusedStore(settings.server.dataDir).catch(ignore)
  if (current === undefined) return false
  const backup = await BackupSummary.read(target, identity)
  return backup.hasFiles && !hasSameOrigin(current, backup)
}

/** Returns undefined if the store has any data besides that of a new server. */
async function readUnusedStore(dataDir: string): Promise<BackupSummary | undefined> {
  const path = join(dataDir, DURABLE_DB_FILE)
  if ((statSync(path, { throwIfNoEntry: false })?.size ?? 0) > 0)
    return await withStoppedStore(dataDir, summarizeSetup)
  assertUnusedDirectory(path)
  return new BackupSummary()
}

function summarizeSetup(file: EntriesFile): BackupSummary | undefined {
  const summary = new BackupSummary()
  for (let from: string | undefined = ''; from !== undefined;) {
    const page = file.page({ from, to: undefined })
    for (const entry of sqlitePageEntries(page)) {
      if (!isSetupKey(entry.key)) return undefined
      summary.add(entry)
    }
    from = page.next
  }
  return summary
}
