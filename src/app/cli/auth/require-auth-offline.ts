import { existsSync } from 'node:fs'
import { join } from 'node:path'
import type { EntriesFile } from '../../../adapters/sqlite/entries-file.ts'
import {
  accountEntry,
  ACCOUNT_PREFIX,
  administratorsEntry,
  ADMINISTRATORS_KEY,
  readAccount,
  readAdministrators,
  ROLE_PREFIX,
} from '../../../core/auth/storage-format.ts'
import { ANONYMOUS } from '../../../core/auth/ids.ts'
import { METRICS_ROLE, STILL_OPEN_ROLE } from '../../../core/auth/roles.ts'
import { CairnError } from '../../../kernel/errors.ts'
import { singleKeyRange, type EntryChange } from '../../../core/store/write.ts'
import { DURABLE_DB_FILE } from '../../server/storage.ts'
import { withStoppedStore } from '../backup/stopped-store.ts'
import { saveAccessMode } from '../../server/access-mode.ts'

/**
 * Enables authentication by editing the database of a stopped server. The HTTP API cannot always be
 * used instead, because a server may refuse to start while authentication is disabled. Returns
 * false if there is no database.
 */
export async function requireAuthOffline(dataDir: string): Promise<boolean> {
  if (!existsSync(join(dataDir, DURABLE_DB_FILE))) return false
  await withStoppedStore(dataDir, closeAccess)
  saveAccessMode(dataDir, 'closed')
  return true
}

function closeAccess(file: EntriesFile): void {
  const [administrators] = file.page(singleKeyRange(ADMINISTRATORS_KEY)).values
  const [anonymous] = file.page(singleKeyRange(ACCOUNT_PREFIX + ANONYMOUS)).values
  const before = administrators === undefined ? undefined : readAdministrators(administrators)
  const names = new Set(before?.names)
  names.delete(ANONYMOUS)
  const changes: EntryChange[] = [
    administratorsEntry({ ...before, names }),
    { key: ROLE_PREFIX + STILL_OPEN_ROLE, value: undefined },
  ]
  if (anonymous !== undefined) {
    const account = readAccount(ANONYMOUS, anonymous)
    const roles = account.roles.filter((role) => role === METRICS_ROLE)
    changes.push(accountEntry({ ...account, roles }))
  }
  const [result] = file.write([{ expect: [], changes }])
  if (result === 'full') throw new CairnError('unavailable', 'the disk is full')
}
