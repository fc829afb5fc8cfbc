import {
  parseAccountName,
  parseRoleName,
  type AccountName,
  type RoleName,
} from '../../../core/access/ids.ts'
import { actionOf, parseRight, resourceOf, type Right } from '../../../core/access/rights.ts'
import { ADMIN, builtInRights } from '../../../core/access/roles.ts'
import { required } from '../../../core/nacos/params.ts'
import { CairnError } from '../../../kernel/errors.ts'
import { endpoint, when, type Served } from '../endpoint.ts'
import type { Words } from '../messages/request.ts'
import type { HttpFront } from '../front.ts'
import { admin } from '../wants.ts'
import { DONE, show } from './show.ts'
import { done, last } from './users.ts'

type Front = Pick<HttpFront, 'accounts' | 'accountAdmin'>

/** Roles, for `cairn role`. */
export function roleEndpoints(front: Front): readonly Served[] {
  return [list(front), ...members(front), ...rights(front)]
}

/** All roles: those that accounts have, and those that were made by hand. */
function list({ accounts }: Front): Served {
  return endpoint({
    route: 'GET /roles',
    isAboutAccounts: true,
    parse: () => undefined,
    access: admin,
    answer(_, grant) {
      const users = new Map<RoleName, string[]>()
      for (const { name } of accounts.listRoles(grant)) users.set(name, [])
      for (const { name, roles } of accounts.list(grant)) {
        for (const role of roles) users.getOrInsertComputed(role, () => []).push(name)
      }
      const shown = [...users].map(([role, names]) => {
        return { role, rights: rightsOf(accounts, role), users: names }
      })
      return show(shown)
    },
  })
}

function rightsOf(accounts: Front['accounts'], role: RoleName): readonly object[] {
  const rights = accounts.role(role)?.rights ?? builtInRights(role) ?? []
  return rights.map((right) => {
    return { resource: resourceOf(right), action: actionOf(right), except: right.except }
  })
}

function members({ accountAdmin }: Front): readonly Served[] {
  const give = endpoint({
    route: 'POST /roles/users',
    isAboutAccounts: true,
    parse: userAndRole,
    access: admin,
    async answer({ name, role }, grant) {
      const outcome = await (role === ADMIN
        ? accountAdmin.setAdmin(grant, name, true)
        : accountAdmin.giveRole(grant, name, role))
      // The second time there is nothing to do.
      return done(outcome === 'not_found' ? outcome : 'done', name)
    },
  })
  const take = endpoint({
    route: 'DELETE /roles/users',
    isAboutAccounts: true,
    parse: userAndRole,
    access: admin,
    async answer({ name, role }, grant) {
      const outcome = await (role === ADMIN
        ? accountAdmin.setAdmin(grant, name, false)
        : accountAdmin.takeRole(grant, name, role))
      if (outcome === 'last_administrator') throw last(name)
      if (outcome === 'done') return DONE
      throw new CairnError('not_found', `there is no user ${name} with the role ${role}`)
    },
  })
  return [give, take]
}

function rights({ accountAdmin }: Front): readonly Served[] {
  const allow = endpoint({
    route: 'POST /roles/rights',
    isAboutAccounts: true,
    parse: roleAndRight,
    access: admin,
    answer: ({ role, right }, grant) => when(accountAdmin.addRight(grant, role, right), () => DONE),
  })
  const forbid = endpoint({
    route: 'DELETE /roles/rights',
    isAboutAccounts: true,
    parse: roleAndRight,
    access: admin,
    answer: ({ role, right }, grant) =>
      when(accountAdmin.removeRight(grant, role, right), (outcome) => {
        if (outcome === 'done') return DONE
        const what = `${resourceOf(right)} ${actionOf(right)}`
        throw new CairnError('not_found', `the role ${role} has no right ${what}`)
      }),
  })
  return [allow, forbid]
}

function userAndRole({ params }: Words): { readonly name: AccountName; readonly role: RoleName } {
  return {
    name: parseAccountName(required(params, 'username')),
    role: parseRoleName(required(params, 'role')),
  }
}

function roleAndRight({ params }: Words): { readonly role: RoleName; readonly right: Right } {
  return {
    role: parseRoleName(required(params, 'role')),
    right: parseRight(required(params, 'resource'), required(params, 'action')),
  }
}
