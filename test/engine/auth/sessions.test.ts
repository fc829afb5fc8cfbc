import { expect, test } from 'vitest'
import { parseAccountName } from '../../../src/core/auth/ids.ts'
import { SIGNING_KEY_PREFIX } from '../../../src/core/auth/storage-format.ts'
import type { StoreWrite } from '../../../src/core/store/write.ts'
import { internalGrant } from '../../../src/engine/auth/authorizer.ts'
import { NO_CREDENTIALS } from '../../../src/engine/auth/authenticator.ts'
import type { Engine } from '../../../src/engine/engine.ts'
import { CairnError } from '../../../src/kernel/errors.ts'
import { build } from '../build.ts'
import { MemoryEphemeralStore } from '../memory-ephemeral-store.ts'
import { MemoryStore } from '../memory-store.ts'

const ADMIN = internalGrant({ action: 'admin' })
const RIGHT = 'right secret'
const shop = parseAccountName('shop')

/** A store whose writes are asynchronous, like those of the disk store. */
class SlowStore extends MemoryStore {
  override async commit(write: StoreWrite): ReturnType<MemoryStore['commit']> {
    await new Promise<void>((resolve) => setImmediate(resolve))
    return super.commit(write)
  }
}

/** Builds a server that requires authentication, where `shop` can only log in. */
async function buildWithAuth(store: MemoryStore = new SlowStore()): Promise<Engine> {
  const { member } = await build({}, new MemoryEphemeralStore(), store)
  const account = { name: shop, password: RIGHT, roles: [], isAdmin: false }
  await member.accountAdmin.create(ADMIN, account)
  await member.anonymousAccess.close(ADMIN, undefined)
  return member
}

/** A member on the data of an older version, which has accounts but no signing key. */
async function withoutSigningKey(store: MemoryStore): Promise<Engine> {
  await buildWithAuth(store)
  for (const key of store.entries.keys())
    if (key.startsWith(SIGNING_KEY_PREFIX)) store.entries.delete(key)
  return (await build({}, new MemoryEphemeralStore(), store)).member
}

test('the first login needs no write', async () => {
  const store = new MemoryStore()
  const { sessions } = await buildWithAuth(store)
  store.fault = new CairnError('unavailable', 'the disk is full')
  expect((await sessions.login('shop', RIGHT, 'a')).token).toBeDefined()
})

test('a signing key is stored at startup if the accounts have none', async () => {
  const { accounts, sessions } = await withoutSigningKey(new MemoryStore())
  sessions.prepareSigningKey()
  await expect.poll(() => accounts.signingKeys).toHaveLength(1)
})

test('1,000 concurrent first logins create one signing key', async () => {
  const { accounts, sessions } = await withoutSigningKey(new SlowStore())
  const clients = Array.from({ length: 1_000 }, (_, i) => `client ${i}`)
  const begun = clients.map((client) => sessions.login('shop', RIGHT, client))
  expect(new Set((await Promise.all(begun)).map(({ account }) => account))).toEqual(new Set([shop]))
  expect(accounts.signingKeys).toHaveLength(1)
})

test("a user's own password changes are rate limited, an administrator's are not", async () => {
  const { access, audit, sessions } = await buildWithAuth()
  const credentials = { ...NO_CREDENTIALS, username: 'shop', password: RIGHT }
  const action = { action: 'change_password', account: shop } as const
  const grant = await access.authorize(action, 'a', credentials)
  const changes = Array.from({ length: 20 }, () =>
    sessions.changePassword(grant, 'new secret', RIGHT),
  )
  const outcomes = await Promise.allSettled(changes)
  expect(outcomes.filter(({ status }) => status === 'fulfilled')).toHaveLength(5)
  const kept = audit.list(ADMIN).filter(({ what }) => what === 'password_changed')
  expect(kept).toHaveLength(5)
  await expect(sessions.changePassword(grant, RIGHT, 'new secret')).rejects.toThrow(
    'try again in a minute',
  )
  expect(await sessions.changePassword(internalGrant(action), RIGHT, '')).toBe('done')
})
