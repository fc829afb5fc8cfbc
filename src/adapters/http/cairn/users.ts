import type { User } from '../../../api/administration.ts'
import { parseAccountName, parseBcrypt, parseRoleName } from '../../../core/auth/ids.ts'
import { ADMIN_ROLE } from '../../../core/auth/roles.ts'
import { bcryptSaltOf, isBcrypt, type Account } from '../../../core/auth/state.ts'
import {
  optionalParam,
  booleanParam,
  integerParam,
  requiredParam,
} from '../../../core/nacos/params.ts'
import { CairnError, invalid } from '../../../kernel/errors.ts'
import { md5 } from '../../../kernel/hash.ts'
import { millis } from '../../../kernel/brand.ts'
import { apiEndpoint, mapMaybePromise, type AnyEndpoint } from '../endpoint.ts'
import type { ApiRequest } from '../messages/request.ts'
import type { HttpDeps } from '../dependencies.ts'
import { admin } from '../auth-actions.ts'
import { isoDateOrNull, EMPTY_JSON_REPLY, jsonReply } from './json-replies.ts'
import { parsePrecondition } from '../precondition.ts'
import { isExternal } from '../../../core/auth/external-users.ts'
import { exactly } from './exact-fields.ts'

type UserDeps = Pick<
  HttpDeps,
  'accounts' | 'accountAdmin' | 'sessions' | 'clock' | 'credentialClients'
>

/** Maximum lifetime of an access key, in days. */
const DAYS_MAX = 36_500
const DAY_MS = 86_400_000

/** Returns the endpoints behind `cairn user`. */
export function cairnUserEndpoints(deps: UserDeps): readonly AnyEndpoint[] {
  return [
    ...accountEndpoints(deps),
    clientsEndpoint(deps),
    passwordEndpoint(deps),
    ...keyEndpoints(deps),
  ]
}

function accountEndpoints({
  accounts: accountEndpoints,
  accountAdmin,
}: UserDeps): readonly AnyEndpoint[] {
  const list = apiEndpoint({
    route: 'GET /users',
    isAboutAccounts: true,
    parse: ({ params }) => optionalParam(params, 'username'),
    access: admin,
    handle(name, grant) {
      const matches = accountEndpoints
        .list(grant)
        .filter((account) => name === '' || account.name === name)
      if (name !== '' && matches.length === 0) throw userNotFound(name)
      return jsonReply(
        matches.map((account) => userToJson(account, accountEndpoints.isAdmin(account.name))),
      )
    },
  })
  const create = apiEndpoint({
    route: 'POST /users',
    isAboutAccounts: true,
    parse({ params }) {
      const names = optionalParam(params, 'role').split(',').filter(Boolean)
      const roles = names.map(parseRoleName)
      return {
        name: parseAccountName(requiredParam(params, 'username')),
        password: optionalParam(params, 'password') || undefined,
        hash:
          optionalParam(params, 'hash') === ''
            ? undefined
            : parseBcrypt(optionalParam(params, 'hash')),
        ...(booleanParam(params, 'imported', false) && { isImported: true as const }),
        roles: roles.filter((role) => role !== ADMIN_ROLE),
        isAdmin: booleanParam(params, 'admin', false) || roles.includes(ADMIN_ROLE),
      }
    },
    access: admin,
    async handle(account, grant) {
      const outcome = await accountAdmin.create(grant, account)
      if (outcome === 'exists') {
        const message = `user ${account.name} already exists`
        throw new CairnError('conflict', message, { reason: 'user_exists', values: [account.name] })
      }
      return EMPTY_JSON_REPLY
    },
  })
  const remove = apiEndpoint({
    route: 'DELETE /users',
    isAboutAccounts: true,
    parse: parseUsername,
    access: admin,
    handle: (name, grant) =>
      mapMaybePromise(accountAdmin.remove(grant, name), (outcome) => {
        if (outcome === 'last_administrator') throw lastAdminError(name)
        return userChangeReply(outcome, name)
      }),
  })
  return [list, create, remove]
}

function clientsEndpoint({ credentialClients }: UserDeps): AnyEndpoint {
  return apiEndpoint({
    route: 'GET /users/clients',
    isAboutAccounts: true,
    parse: ({ params }) => optionalParam(params, 'username'),
    access: admin,
    async handle(name, grant) {
      const { clients, silent } = await credentialClients.list(grant, name)
      return jsonReply({
        clients: clients.map(({ account, key, address, program, at }) => {
          return { account, key, address, program, last: new Date(at).toISOString() }
        }),
        silentMembers: silent,
      })
    },
  })
}

function passwordEndpoint({ sessions }: UserDeps): AnyEndpoint {
  return apiEndpoint({
    route: 'PUT /users/password',
    isAboutAccounts: true,
    parse: (request) => ({
      name: parseUsername(request),
      password: requiredParam(request.params, 'newPassword'),
      old: optionalParam(request.params, 'oldPassword'),
      check: parsePrecondition(request.params),
    }),
    access: ({ name }) => ({ action: 'change_password', account: name }),
    handle: async ({ name, password, old, check }, grant) => {
      const outcome = await sessions.changePassword(grant, password, old, (account) =>
        check({ passwordVersion: passwordVersionOf(account) }),
      )
      return userChangeReply(outcome, name)
    },
  })
}

function keyEndpoints({ accountAdmin, clock }: UserDeps): readonly AnyEndpoint[] {
  const add = apiEndpoint({
    route: 'POST /users/keys',
    isAboutAccounts: true,
    parse: (request) => ({
      name: parseUsername(request),
      days: parseDays(request),
      note: optionalParam(request.params, 'desc'),
    }),
    access: admin,
    async handle({ name, days, note }, grant) {
      const endsAt = days === undefined ? undefined : millis(clock.wall() + days * DAY_MS)
      const key = await accountAdmin.addKey(grant, name, { endsAt, note })
      if (key === undefined) throw userNotFound(name)
      return jsonReply({ key, ends: isoDateOrNull(endsAt) })
    },
  })
  const remove = apiEndpoint({
    route: 'DELETE /users/keys',
    isAboutAccounts: true,
    parse: (request) => ({ name: parseUsername(request), id: requiredParam(request.params, 'id') }),
    access: admin,
    handle: ({ name, id }, grant) =>
      mapMaybePromise(accountAdmin.removeKey(grant, name, id), (outcome) => {
        if (outcome === 'done') return EMPTY_JSON_REPLY
        throw new CairnError('not_found', `user ${name} does not exist or has no API key ${id}`)
      }),
  })
  return [add, remove]
}

function parseUsername({ params }: ApiRequest): Account['name'] {
  return parseAccountName(requiredParam(params, 'username'))
}

/** Parses a key's lifetime in days. Returns undefined, meaning no expiry, if `text` is empty. */
function parseDays({ params }: ApiRequest): number | undefined {
  const days = integerParam(params, 'days')
  if (days === undefined || (days > 0 && days <= DAYS_MAX)) return days
  throw invalid(`days must be between 1 and ${DAYS_MAX}, got ${days}`)
}

/** The stamp is random and changes with the password, so its hash reveals nothing. */
function passwordVersionOf({ stamp }: Account): string {
  return md5(String(stamp))
}

function userToJson(account: Account, isAdmin: boolean): User {
  const { name, roles, password, keys, isImported } = account
  const importedSalt = account.importedSalt ?? bcryptSaltOf(password)
  return exactly({
    name,
    roles: isAdmin ? [ADMIN_ROLE, ...roles] : roles,
    password: password !== undefined,
    passwordVersion: passwordVersionOf(account),
    ...((isImported === true || isBcrypt(account)) && { imported: true }),
    ...(isExternal(account) && { sso: true }),
    ...(importedSalt !== undefined && { importedSalt }),
    keys: keys.map(({ id, note, endsAt }) => ({ id, note, ends: isoDateOrNull(endsAt) })),
  })
}

export function userChangeReply(
  outcome: 'done' | 'not_found',
  name: string,
): typeof EMPTY_JSON_REPLY {
  if (outcome === 'not_found') throw userNotFound(name)
  return EMPTY_JSON_REPLY
}

export function userNotFound(name: string): CairnError {
  const message = `user ${name} does not exist`
  return new CairnError('not_found', message, { reason: 'no_user', values: [name] })
}

export function lastAdminError(name: string): CairnError {
  const advice = 'add another administrator first'
  const message = `${name} is the last administrator who can log in: ${advice}`
  return new CairnError('conflict', message, { reason: 'last_admin', values: [name] })
}
