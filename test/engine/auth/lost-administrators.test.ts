import { expect, test } from 'vitest'
import { ANONYMOUS, parseAccountName } from '../../../src/core/auth/ids.ts'
import { ADMINISTRATORS_KEY } from '../../../src/core/auth/storage-format.ts'
import { newWriteId } from '../../../src/core/store/ids.ts'
import { internalGrant } from '../../../src/engine/auth/authorizer.ts'
import type { Engine } from '../../../src/engine/engine.ts'
import { SeededRng } from '../../../src/kernel/rng.ts'
import { build } from '../build.ts'
import { MemoryEphemeralStore } from '../memory-ephemeral-store.ts'
import { MemoryStore } from '../memory-store.ts'

const ADMIN = internalGrant({ action: 'admin' })
const ops = parseAccountName('ops')

/**
 * Builds a server that requires authentication, then overwrites its administrator list with
 * `value`.
 */
async function buildWithAuth(
  value: string | undefined,
): Promise<{ store: MemoryStore; member: Engine }> {
  const store = new MemoryStore()
  const { member } = await build({}, new MemoryEphemeralStore(), store)
  const account = { name: ops, password: 'ops secret', roles: [], isAdmin: true }
  await member.accountAdmin.create(ADMIN, account)
  await member.accountAdmin.setAdmin(ADMIN, ANONYMOUS, false)
  const id = newWriteId(new SeededRng(2))
  await store.commit({ id, expect: [], changes: [{ key: ADMINISTRATORS_KEY, value }] })
  return { store, member }
}

test.each([['{"names":["a b"]}'], ['{'], [undefined]])(
  'a running server still requires auth if the administrator list becomes %s',
  async (value) => {
    const { accounts } = (await buildWithAuth(value)).member
    expect([accounts.isOpen, accounts.isAdmin(ops)]).toEqual([false, true])
  },
)

test('a server with a corrupt administrator list starts locked and can be repaired', async () => {
  const { store } = await buildWithAuth('{"names":["a b"]}')
  const { member } = await build({}, new MemoryEphemeralStore(), store)
  await member.anonymousAccess.initialize({
    isLocal: false,
    mayBeOpen: false,
    isNew: false,
    isMember: false,
  })
  const { access, accounts, accountAdmin, anonymousAccess } = member
  expect([accounts.isOpen, anonymousAccess.isLocked]).toEqual([false, true])
  expect(() => access.authorize({ action: 'admin' }, 'a')).toThrow('unknown user!')
  expect(member.durable.unreadable).toBe(1)
  // With the operator's key.
  await accountAdmin.setAdmin(ADMIN, ops, true)
  expect(store.entries.get(ADMINISTRATORS_KEY)?.value).toBe('{"names":["ops"]}')
})

test('a closed member writes the list of administrators back if the store loses it', async () => {
  const { store, member } = await buildWithAuth('{"names":["ops"]}')
  member.anonymousAccess.watch(() => undefined)
  const id = newWriteId(new SeededRng(3))
  await store.commit({ id, expect: [], changes: [{ key: ADMINISTRATORS_KEY, value: undefined }] })
  await expect.poll(() => store.entries.get(ADMINISTRATORS_KEY)?.value).toBe('{"names":["ops"]}')
})

test('a server that was closed starts closed on data without a list of administrators', async () => {
  const { member } = await build(
    {},
    new MemoryEphemeralStore(),
    (await buildWithAuth(undefined)).store,
  )
  const surroundings = { isLocal: true, mayBeOpen: true, isNew: true, isMember: false }
  await member.anonymousAccess.initialize({ ...surroundings, wasClosed: true })
  expect(member.accounts.isOpen).toBe(false)
})

test.each([false, true])(
  'a closed server that starts empty on loopback opens only with allow_unauthenticated (%s)',
  async (mayBeOpen) => {
    const { member } = await build()
    const conditions = { isLocal: true, mayBeOpen, isNew: true, isMember: false }
    await member.anonymousAccess.initialize({ ...conditions, wasClosed: true })
    expect(member.accounts.isOpen).toBe(mayBeOpen)
  },
)
