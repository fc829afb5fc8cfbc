import { verifyPassword } from '../../../adapters/passwords/hashes.ts'
import { asObjects, asObject, asString, type JsonObject } from '../../../kernel/json.ts'
import { fetchAllPages } from '../../remote/api-client.ts'
import { totalOf, undefinedIfNotFound, type NacosHttpSession } from '../../remote/nacos-http.ts'
import type { ImportKind, ImportReport } from './report.ts'

const PAGE_SIZE = 100

/**
 * The name prefix of users that Nacos creates at their first LDAP login. Such users have a fixed
 * default password.
 */
const LDAP_PREFIX = 'LDAP_'
const DEFAULT_PASSWORD = 'nacos'

/**
 * For each kind of auth record, the API path in Nacos 1 and 2, the list path in Nacos 3, and the
 * fields that identify a record.
 */
const KINDS = {
  users: ['/v1/auth/users', '/v3/auth/user/list', ['username']],
  roles: ['/v1/auth/roles', '/v3/auth/role/list', ['role', 'username']],
  permissions: ['/v1/auth/permissions', '/v3/auth/permission/list', ['role', 'resource', 'action']],
} as const satisfies Partial<Record<ImportKind, readonly [string, string, readonly string[]]>>

type AuthKind = keyof typeof KINDS

/**
 * Copies users with their password hashes, roles and permissions. Existing records are left
 * unchanged.
 */
export async function copyUsers(
  from: NacosHttpSession,
  to: NacosHttpSession,
  report: ImportReport,
): Promise<void> {
  await warnOfLdapPasswords(to, report)
  for (const kind of ['users', 'roles', 'permissions'] as const) {
    const existing = new Set((await listAll(to, kind)).map((item) => nameOf(kind, item)))
    const listed = await listAll(from, kind).catch(undefinedIfNotFound)
    if (listed === undefined) {
      report.reject(kind, 'list', `this Nacos server cannot list ${kind}; omit --users`)
      return
    }
    const imported = new Set<string>()
    for (const item of listed) {
      const name = nameOf(kind, item)
      if (imported.has(name)) continue
      if (existing.has(name)) {
        report.add(kind, 'same')
        imported.add(name)
        continue
      }
      await report.attempt(kind, name, async () => {
        if (kind === 'users') await createUser(to, name, asString(item['password']), report)
        else await create(to, kind, item)
        report.add(kind, 'created')
        imported.add(name)
      })
    }
    const source = totalOf(await readPage(from, kind, 1))
    report.compare(kind, 'all namespaces', { source, imported: imported.size })
  }
}

async function createUser(
  to: NacosHttpSession,
  username: string,
  sourceHash: string,
  report: ImportReport,
): Promise<void> {
  const isLdap = username.startsWith(LDAP_PREFIX)
  const hash = isLdap ? '' : sourceHash
  await to.postCairn('users', { username, hash })
  const command = `cairn user password ${username}`
  if (hash === '') {
    const why = isLdap ? 'Cairn does not support LDAP' : 'Nacos did not return its hash'
    report.warn(`user ${username} has no password, because ${why}. Set one: ${command}`)
  } else if (verifyPassword(DEFAULT_PASSWORD, hash)) {
    report.warn(`user ${username} has the default password of Nacos. Change it: ${command}`)
  }
}

/**
 * Warns about each LDAP user that already has a password in Cairn. That password may be Nacos'
 * default, because earlier Cairn releases imported it.
 */
async function warnOfLdapPasswords(target: NacosHttpSession, report: ImportReport): Promise<void> {
  for (const user of asObjects(await target.readOwn('users'))) {
    const name = asString(user['name'])
    if (!name.startsWith(LDAP_PREFIX) || user['password'] !== true) continue
    report.warn(
      `user ${name} may have the default password of Nacos from an earlier import. ` +
        `Unless you have changed it, do so: cairn user password ${name}`,
    )
  }
}

async function create(to: NacosHttpSession, kind: AuthKind, item: JsonObject): Promise<void> {
  const form = Object.fromEntries(KINDS[kind][2].map((name) => [name, asString(item[name])]))
  // Cairn's own API also accepts a permission for a role that currently has no users.
  if (kind === 'permissions') await to.postCairn('roles/rights', form)
  else await to.send('POST', KINDS[kind][0], form)
}

function nameOf(kind: AuthKind, item: JsonObject): string {
  return KINDS[kind][2].map((name) => asString(item[name])).join(' ')
}

async function listAll(server: NacosHttpSession, kind: AuthKind): Promise<readonly JsonObject[]> {
  return fetchAllPages((pageNo) => readPage(server, kind, pageNo))
}

async function readPage(
  server: NacosHttpSession,
  kind: AuthKind,
  pageNo: number,
): Promise<unknown> {
  const [v1Path, v3Path] = KINDS[kind]
  const query = { search: 'accurate', pageNo, pageSize: PAGE_SIZE }
  const page = await server.read(v1Path, query).catch(undefinedIfNotFound)
  return page ?? asObject(await server.read(v3Path, query))['data']
}
