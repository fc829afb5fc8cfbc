import { membersOf, textOf, type Members } from '../../core/registry/json.ts'
import { allPages } from '../config/api.ts'
import { undefinedIfGone, type Connection } from './nacos.ts'
import type { Kind, Report } from './report.ts'

const PAGE = 100

/** What both servers call it: with the path in Nacos 1 and 2, that in Nacos 3, and its members. */
const KINDS = {
  users: ['/v1/auth/users', '/v3/auth/user/list', ['username']],
  roles: ['/v1/auth/roles', '/v3/auth/role/list', ['role', 'username']],
  permissions: ['/v1/auth/permissions', '/v3/auth/permission/list', ['role', 'resource', 'action']],
} as const satisfies Partial<Record<Kind, readonly [string, string, readonly string[]]>>

type What = keyof typeof KINDS

/** Users with their passwords, roles and permissions. What is there already stays as it is. */
export async function copyUsers(from: Connection, to: Connection, report: Report): Promise<void> {
  for (const what of ['users', 'roles', 'permissions'] as const) {
    const known = new Set((await listAll(to, what)).map((one) => nameOf(what, one)))
    const listed = await listAll(from, what).catch(undefinedIfGone)
    if (listed === undefined) {
      report.refuse(what, 'list', `this Nacos has no list of ${what}: leave out --users`)
      return
    }
    for (const one of listed) {
      const name = nameOf(what, one)
      if (known.has(name)) {
        report.add(what, 'same')
        continue
      }
      await report.attempt(what, name, async () => {
        await make(to, what, one)
        report.add(what, 'created')
      })
    }
  }
}

async function make(to: Connection, what: What, one: Members): Promise<void> {
  const form = Object.fromEntries(KINDS[what][2].map((name) => [name, textOf(one[name])]))
  if (what === 'users') await to.own('users', { ...form, hash: textOf(one['password']) })
  // Also of a role that no user has now.
  else if (what === 'permissions') await to.own('roles/rights', form)
  else await to.send('POST', KINDS[what][0], form)
}

function nameOf(what: What, one: Members): string {
  return KINDS[what][2].map((name) => textOf(one[name])).join(' ')
}

async function listAll(server: Connection, what: What): Promise<readonly Members[]> {
  const [old, now] = KINDS[what]
  return allPages(async (pageNo) => {
    const query = { search: 'accurate', pageNo, pageSize: PAGE }
    const said = await server.read(old, query).catch(undefinedIfGone)
    return said ?? membersOf(await server.read(now, query))['data']
  })
}
