import { expect, test } from 'vitest'
import { planRestoredAccess } from '../../../src/core/auth/restore-guard.ts'

type Records = Readonly<Record<string, unknown>>

const account = (stamp: string, ...roles: string[]): object => ({ stamp, roles, keys: [] })
const openExcept = (...except: string[]): object => ({ rights: [['*:*:*', 'rw', except]] })

const OPEN = { administrators: { names: ['anonymous', 'old'] }, 'account/old': account('1') }
const CLOSED = { administrators: { names: ['ops'] }, 'account/ops': account('2') }

function encode(records: Records): Map<string, string> {
  return new Map(Object.entries(records).map(([k, v]) => [`access/${k}`, JSON.stringify(v)]))
}

/** Returns the access records after the restore. */
function restore(current: Records, backup: Records, assumeClosed = false): Records {
  const store = encode(backup)
  for (const { key, value } of planRestoredAccess(encode(current), store, assumeClosed).changes) {
    if (value === undefined) store.delete(key)
    else store.set(key, value)
  }
  return Object.fromEntries([...store].map(([k, v]) => [k.slice('access/'.length), JSON.parse(v)]))
}

test.each<[string, Records, Records]>([
  ['an old backup in a new directory', {}, {}],
  ['a backup with authentication disabled in a new directory', {}, OPEN],
  ['an old backup on a server with authentication disabled', OPEN, {}],
  ['a backup that requires authentication on a server that does not', OPEN, CLOSED],
  [
    'a backup and a server that both require authentication',
    { administrators: { names: ['new'] } },
    CLOSED,
  ],
])('restores %s unchanged', (_, current, backup) => {
  expect(restore(current, backup)).toEqual(backup)
})

test.each<[string, Records]>([
  ['from before logins', {}],
  ['of an open server', { ...OPEN, 'account/ops': account('outdated') }],
])('a backup %s keeps the accounts and administrators of a closed server', (_, backup) => {
  expect(restore(CLOSED, backup)).toMatchObject({ ...backup, ...CLOSED })
})

test('a damaged list of administrators counts as closed', () => {
  const restored = restore({ administrators: { names: ['a b'] } }, {})
  expect(restored['administrators']).toEqual({ names: [] })
})

test('after the loss of a closed database, only the named administrators are restored', () => {
  expect(restore({}, OPEN, true)['administrators']).toEqual({ names: ['old'] })
  const withReader = { ...CLOSED, 'account/anonymous': account('-', 'reader@public') }
  expect(restore({}, withReader, true)).toEqual(withReader)
})

test.each([OPEN, CLOSED])('anonymous gains no role from a backup (%#)', (base) => {
  const backup = { ...base, 'account/anonymous': account('-', 'metrics', 'writer@prod') }
  expect(restore(CLOSED, backup)['account/anonymous']).toEqual(account('-', 'metrics'))
})

test('a namespace that was closed after the backup stays closed', () => {
  const base = { ...CLOSED, 'account/anonymous': account('-', 'still-open') }
  const current = { ...base, 'role/still-open': openExcept('prod', 'test') }
  expect(restore(current, { ...base, 'role/still-open': openExcept('prod') })).toEqual(current)
})

const BEFORE_ROTATION = { ...CLOSED, 'signing/old': 1 }

test.each<[string, Records]>([
  ['the same users', {}],
  ['a newer password', { 'account/ops': { ...account('3'), firstPasswordId: '2' } }],
])('a store with %s keeps its signing keys, and gets no ended one back', (_, changes) => {
  const current = { ...CLOSED, ...changes, 'signing/new': 2 }
  expect(restore(current, BEFORE_ROTATION)).toEqual({ ...CLOSED, 'signing/new': 2 })
  expect(planRestoredAccess(encode(current), encode(BEFORE_ROTATION), true).warning).toBeUndefined()
})

test.each<[string, Records]>([
  ['without users', {}],
  [
    'with its own first administrator',
    { ...CLOSED, 'account/ops': account('9'), 'signing/new': 2 },
  ],
])("a new host %s takes the backup's signing keys, and warns", (_, current) => {
  expect(restore(current, BEFORE_ROTATION)).toEqual(BEFORE_ROTATION)
  const { warning } = planRestoredAccess(encode(current), encode(BEFORE_ROTATION), true)
  expect(warning).toContain('Restart the older Java')
})

test('a browser that has signed out since the backup stays signed out', () => {
  const signedOut = { through: '', ids: ['a'] }
  const current = { ...CLOSED, 'account/ops': { ...account('2', 'reader'), signedOut } }
  expect(restore(current, CLOSED)['account/ops']).toEqual({ ...account('2'), signedOut })
})
