import { expect, test } from 'vitest'
import { findEmptyRoles, readExternalUser } from '../../../src/core/auth/external-users.ts'
import { parseAccountName, parseRoleName } from '../../../src/core/auth/ids.ts'
import { internalGrant } from '../../../src/engine/auth/authorizer.ts'
import type { Session } from '../../../src/engine/auth/sessions.ts'
import { build, type EngineFixture } from '../build.ts'
import { resolveSettings } from '../../../src/app/settings/read.ts'

const ADMIN = internalGrant({ action: 'admin' })
const ALICE = parseAccountName('alice')
const roles = new Map([
  ['ops', [parseRoleName('admin')]],
  ['dev', [parseRoleName('reader@public')]],
])

async function signIn(member: EngineFixture['member'], changes: object = {}): Promise<Session> {
  const claims = { iss: 'https://id.test', sub: '1', email: 'alice', groups: ['dev'], ...changes }
  const user = readExternalUser(claims, { usernameClaim: 'email', groupsClaim: 'groups', roles })
  return await member.sessions.loginExternal(user, '10.0.0.1')
}

test('each sign-in sets the roles, and writes only if they have changed', async () => {
  const { member } = await build()
  expect(await signIn(member, { groups: 'ops' })).toMatchObject({ isAdmin: true })
  expect(await signIn(member)).toMatchObject({ isAdmin: false })
  for (const email of ['renamed', 'no\tname'])
    expect(await signIn(member, { email })).toMatchObject({ account: ALICE })
  expect(member.audit.list(ADMIN).map(({ subject }) => subject)).toEqual([
    'alice reader@public',
    'alice admin',
  ])
})

test('a user who has lost all groups loses the account and its sessions', async () => {
  const { member } = await build()
  const { token = '' } = await signIn(member, { groups: ['ops'] })
  await expect(signIn(member, { groups: ['sales'] })).rejects.toThrow('no group of alice')
  expect(member.accounts.isAdmin(ALICE)).toBe(false)
  await expect(member.sessions.renew(token, '')).rejects.toThrow('sign in again')
})

test.each([
  [{ sub: '2', email: 'local' }, 'belongs to another account'],
  [{ sub: '2', email: 'anonymous' }, 'belongs to another account'],
  [{ sub: '2' }, 'belongs to another account'],
  [{ iss: 'https://other.test' }, 'belongs to another account'],
  [{ sub: '2', email: 'ｌｏｃａｌ' }, 'can be mistaken'],
  [{ sub: '2', email: 'local', groups: [] }, 'no group'],
  [{ sub: '2', email: 'bob', email_verified: false }, 'not verified'],
  [{ sub: '2', groups: ['/ops'] }, 'sent ["/ops"]'],
  [{ sub: '2', groups: undefined }, 'no claim groups'],
  [{ sub: '2', groups: undefined, _claim_names: { groups: 'src1' } }, 'only a link'],
])('the claims %j change no account', async (claims, reason) => {
  const { member } = await build()
  const local = { name: parseAccountName('local'), password: undefined, roles: [], isAdmin: true }
  await member.accountAdmin.create(ADMIN, local)
  await signIn(member)
  const before = member.accounts.list(ADMIN)
  await expect(signIn(member, claims)).rejects.toThrow(reason)
  expect(member.accounts.list(ADMIN)).toEqual(before)
})

test('a single sign-on account gets no password, key or further role', async () => {
  const { member } = await build()
  const { accountAdmin } = member
  await signIn(member)
  for (const change of [
    async () => accountAdmin.setPassword(ADMIN, ALICE, 'a long password'),
    async () => accountAdmin.addKey(ADMIN, ALICE, { endsAt: undefined, note: '' }),
    async () => accountAdmin.assignRole(ADMIN, ALICE, parseRoleName('writer@public')),
    async () => accountAdmin.setAdmin(ADMIN, ALICE, true),
  ])
    await expect(change()).rejects.toThrow('is a single sign-on account')
})

test('people with unusual names each get an account of their own', async () => {
  const { member } = await build()
  const names = ["o'b@x.test", 'o+b@x.test', 'o_b@x.test', `a${'𠀀'.repeat(40)}`]
  const accounts = []
  for (const email of names) accounts.push((await signIn(member, { sub: email, email })).account)
  expect(new Set(accounts).size).toBe(names.length)
  expect(accounts[0]).toMatch(/^o_b@x\.test-[\da-f]{8}$/)
})

test('a mapped role that grants nothing is found', async () => {
  const names = ['admin', 'Admin', 'metrics', 'writer', 'writer@dev'].map(parseRoleName)
  const rules = { roles: new Map([['ops', names]]) }
  expect(findEmptyRoles(rules, (await build()).member.accounts)).toEqual(['Admin', 'writer'])
})

test.each([
  ['common', 1],
  ['organizations', 1],
  ['0a1b-2c3d', 0],
])("Entra ID's tenant %s causes %i warnings", (tenant, count) => {
  const env = { CAIRN_OIDC_ISSUER: `https://login.microsoftonline.com/${tenant}/v2.0` }
  const { warnings } = resolveSettings({ file: undefined, env, flags: [] }, { name: 'a', cores: 1 })
  expect(warnings).toHaveLength(count)
})

test('an unverified address gives no roles either', () => {
  const claims = {
    iss: 'https://id.test',
    sub: '1',
    name: 'al',
    email: 'ops',
    email_verified: false,
  }
  const rules = { usernameClaim: 'name', groupsClaim: 'email', roles }
  expect(() => readExternalUser(claims, rules)).toThrow('not verified')
  expect(readExternalUser(claims, { ...rules, groupsClaim: 'groups' }).name).toBe('al')
})

test('while an address cannot be checked, only a known user signs in', async () => {
  const { member } = await build()
  await signIn(member)
  const signInUnchecked = (sub: string, email: string): Promise<Session> => {
    const claims = { iss: 'https://id.test', sub, email, groups: ['dev'] }
    const user = readExternalUser(claims, { usernameClaim: 'email', groupsClaim: 'groups', roles })
    return member.sessions.loginExternal({ ...user, emailCheckFailure: 'UserInfo failed' }, '')
  }
  expect(await signInUnchecked('1', 'alice')).toMatchObject({ account: ALICE })
  await expect(signInUnchecked('2', 'bob')).rejects.toThrow('is verified: UserInfo failed')
})
