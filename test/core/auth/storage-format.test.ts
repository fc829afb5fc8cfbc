import { expect, test } from 'vitest'
import {
  ANONYMOUS,
  parseAccountName,
  parseRoleName,
  securityStamp,
} from '../../../src/core/auth/ids.ts'
import {
  accountEntry,
  administratorsEntry,
  roleEntry,
  encodeSigningKey,
  readAccount,
  readAdministrators,
  readRole,
  readSigningKey,
} from '../../../src/core/auth/storage-format.ts'
import { parseRight } from '../../../src/core/auth/permissions.ts'
import {
  isPermitted,
  canAccessNamespace,
  stillOpenRole,
  resolvePermissions,
} from '../../../src/core/auth/roles.ts'
import type { EntryChange } from '../../../src/core/store/write.ts'
import { millis } from '../../../src/kernel/brand.ts'

const textOf = ({ value }: EntryChange): string => value ?? ''

test('records survive a round trip', () => {
  const account = {
    name: parseAccountName('shop'),
    password: '$argon2id$x',
    stamp: securityStamp('s'),
    roles: [parseRoleName('client@prod')],
    keys: [{ id: 'a', hash: 'ff', endsAt: millis(5), note: 'CI' }],
  }
  expect(readAccount('shop', textOf(accountEntry(account)))).toEqual(account)
  const role = { name: parseRoleName('team'), rights: [parseRight('dev:*:config/*', 'r')] }
  expect(readRole('team', textOf(roleEntry(role)))).toEqual(role)
  const all = { names: new Set([ANONYMOUS]), opened: 'by_update' } as const
  expect(readAdministrators(textOf(administratorsEntry(all)))).toEqual(all)
  const partly = stillOpenRole(['prod'])
  expect(readRole(partly.name, textOf(roleEntry(partly)))).toEqual(partly)
  const key = { id: 'k', secret: new Uint8Array([1, 2]), from: millis(3) }
  expect(readSigningKey('k', encodeSigningKey(key))).toEqual(key)
})

test('an application may register, find services and read configs of its namespace', () => {
  const permissions = resolvePermissions(false, [parseRoleName('client@prod')], () => undefined)
  const service = { subject: 'naming', namespace: 'prod', group: 'g', name: 'n' } as const
  expect(isPermitted(permissions, { ...service, verb: 'write' })).toBe(true)
  expect(isPermitted(permissions, { ...service, subject: 'config', verb: 'read' })).toBe(true)
  expect(isPermitted(permissions, { ...service, subject: 'config', verb: 'write' })).toBe(false)
  expect(isPermitted(permissions, { ...service, namespace: 'dev', verb: 'read' })).toBe(false)
  expect(canAccessNamespace(permissions, 'prod')).toBe(true)
  expect(canAccessNamespace(permissions, 'dev')).toBe(false)
})

test('an undefined role grants nothing', () => {
  const permissions = resolvePermissions(false, [parseRoleName('team')], () => undefined)
  expect(permissions.permissions).toEqual([])
})
