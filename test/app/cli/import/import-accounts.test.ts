import { hashSync } from 'bcryptjs'
import { expect, test } from 'vitest'
import { importedRoleName } from '../../../../src/app/cli/import/role-names.ts'
import { parseAccountName, parseRoleName } from '../../../../src/core/auth/ids.ts'
import { builtInPermissions } from '../../../../src/core/auth/roles.ts'
import { FakeNacos } from './fake-nacos.ts'
import { ImportTarget } from './import-target.ts'

const password = hashSync('a-long-one', 4)

function containing(text: string): unknown {
  return expect.stringContaining(text)
}

test('reserved and invalid role names become distinct ordinary names', () => {
  const odd = [
    'admin',
    'metrics',
    'still-open',
    'writer@prod',
    'reader@*',
    'a b',
    'a,b',
    '🦊'.repeat(40),
  ]
  const kept = ['nacos-admin', '开发', 'ROLE_ADMIN', 'a_b']
  const all = new Set([...odd, ...kept])
  const names = Array.from(all, (role) => importedRoleName(role, all))
  expect(new Set(names).size).toBe(all.size)
  expect(names.slice(odd.length)).toEqual(kept)
  for (const name of names.slice(0, odd.length)) {
    expect(name).toMatch(/^nacos-/)
    expect(builtInPermissions(parseRoleName(name))).toBeUndefined()
  }
})

test.each(['a b', 'a/b', 'a\n', 'a\u200b', 'a\u3164', 'a\ufe0f', 'a\u202e'])(
  '%j is no user name',
  (name) => {
    expect(() => parseAccountName(name)).toThrow('illegal')
  },
)

test("the roles of a Nacos user never reach Cairn's own users or anonymous clients", async () => {
  await using nacos = new FakeNacos(2)
  await using target = await ImportTarget.start()
  await target.http.text('POST /cairn/v1/users', 'username=lee&password=another-one')
  await target.http.text('POST /cairn/v1/roles/rights', 'role=buyers&resource=prod:*:*&action=r')
  for (const username of ['lee', 'anonymous']) {
    nacos.contents.users.push({ username, password })
    nacos.contents.roles.push({ role: 'buyers', username })
  }
  expect(await target.runJson({ url: await nacos.listen(), users: 'true' })).toMatchObject({
    result: 1,
    refused: [
      { what: 'user anonymous' },
      { what: 'role buyers lee', why: containing('cairn role grant lee buyers') },
      { what: 'role buyers anonymous' },
    ],
    warnings: [containing('buyers prod:*:* r is in Cairn'), containing('user lee already exists')],
  })
  expect(await target.http.json('GET /cairn/v1/users?username=lee')).toMatchObject([{ roles: [] }])
})

test('a repeated import adds roles to imported users, and finds permissions unchanged', async () => {
  await using nacos = new FakeNacos(2)
  await using target = await ImportTarget.start()
  const flags = { url: await nacos.listen(), users: 'true' }
  for (const resource of [':*:*', 'public:*:*', '/v3/admin/core/namespace']) {
    nacos.contents.permissions.push({ role: 'buyers', resource, action: 'r' })
  }
  expect(await target.runJson(flags)).toMatchObject({ result: 0 })
  await target.http.text('PUT /cairn/v1/users/password', 'username=shop&newPassword=a-newer-one')
  nacos.contents.roles.push({ role: 'sellers', username: 'shop' })
  const { result, imported } = await target.runJson(flags)
  expect(result).toBe(0)
  expect(imported).toContainEqual(expect.objectContaining({ what: 'roles', created: 1, same: 2 }))
  expect(imported).toContainEqual(
    expect.objectContaining({ what: 'permissions', created: 0, same: 3 }),
  )
})

test("the import warns when Cairn's own users gain permissions through a role's name", async () => {
  await using nacos = new FakeNacos(2)
  await using target = await ImportTarget.start()
  const flags = { url: await nacos.listen(), users: 'true' }
  const roleWarnings = async (resource: string): Promise<readonly string[]> => {
    nacos.contents.permissions.push({ role: 'sellers', resource, action: 'r' })
    const { warnings } = await target.runJson(flags)
    return (warnings as string[]).filter((warning) => warning.startsWith('role '))
  }
  nacos.contents.roles.push({ role: 'sellers', username: 'shop' })
  expect(await roleWarnings('dev:*:*')).toEqual([])
  expect(await roleWarnings('test:*:*')).toEqual([])
  await target.http.text('POST /cairn/v1/users', 'username=lee&password=another-one')
  await target.http.text('POST /nacos/v1/auth/roles', 'role=sellers&username=lee')
  expect(await roleWarnings('prod:*:*')).toEqual([
    'role sellers already exists in Cairn and gains the permission prod:*:* r, ' +
      'which now also applies to: lee',
  ])
})
