import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { SqliteStore } from '../../../../src/adapters/sqlite/sqlite-store.ts'
import { requireAuthOffline } from '../../../../src/app/cli/auth/require-auth-offline.ts'
import { DURABLE_DB_FILE } from '../../../../src/app/server/storage.ts'
import { CryptoRng } from '../../../../src/adapters/dns/forward/crypto-rng.ts'
import { ANONYMOUS, parseAccountName, parseRoleName } from '../../../../src/core/auth/ids.ts'
import {
  accountEntry,
  ACCOUNT_PREFIX,
  administratorsEntry,
  ADMINISTRATORS_KEY,
  readAccount,
  readAdministrators,
  roleEntry,
  ROLE_PREFIX,
} from '../../../../src/core/auth/storage-format.ts'
import {
  ANONYMOUS_ACCOUNT,
  METRICS_ROLE,
  stillOpenRole,
  STILL_OPEN_ROLE,
} from '../../../../src/core/auth/roles.ts'
import { newWriteId } from '../../../../src/core/store/ids.ts'
import { singleKeyRange } from '../../../../src/core/store/write.ts'

test('closes a stopped server, including namespaces that were open', async () => {
  const dir = mkdtempSync(join(tmpdir(), 'cairn-close-'))
  expect(await requireAuthOffline(dir)).toBe(false)
  const path = join(dir, DURABLE_DB_FILE)
  const ops = parseAccountName('ops')
  const roles = [STILL_OPEN_ROLE, METRICS_ROLE, parseRoleName('writer@prod')]
  {
    await using store = await SqliteStore.open(path)
    await store.commit({
      id: newWriteId(new CryptoRng()),
      expect: [],
      changes: [
        administratorsEntry({ names: new Set([ops, ANONYMOUS]) }),
        accountEntry({ ...ANONYMOUS_ACCOUNT, roles }),
        roleEntry(stillOpenRole(['dev'])),
      ],
    })
  }
  expect(await requireAuthOffline(dir)).toBe(true)
  {
    await using store = await SqliteStore.open(path)
    const valueOf = async (key: string): Promise<string> =>
      (await store.read(singleKeyRange(key))).entries[0]?.value ?? ''
    expect(readAdministrators(await valueOf(ADMINISTRATORS_KEY)).names).toEqual(new Set([ops]))
    const { roles } = readAccount(ANONYMOUS, await valueOf(ACCOUNT_PREFIX + ANONYMOUS))
    expect(roles).toEqual([METRICS_ROLE])
    expect(await valueOf(ROLE_PREFIX + STILL_OPEN_ROLE)).toBe('')
  }
  rmSync(dir, { recursive: true })
})
