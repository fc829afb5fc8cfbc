import { parseAccountName } from '../../../core/auth/ids.ts'
import { optionalParam } from '../../../core/nacos/params.ts'
import { dispatchByParams, endpoint, type AnyEndpoint } from '../endpoint.ts'
import type { HttpDeps } from '../dependencies.ts'
import { admin, open } from '../auth-actions.ts'
import type { AuthApiVersion } from './api-version.ts'

/** Name of the first administrator in every Nacos version. */
const ADMIN_NAME = parseAccountName('nacos')

const DENIAL_MESSAGE =
  'the first administrator must be created on the server host: run ' +
  '`cairn user add NAME --admin`, or set access.first_admin_file'

/**
 * Returns the endpoint that creates the first administrator. Nacos lets any client call it, so the
 * first caller could take over the server. Cairn therefore requires the operator's access key,
 * unless authentication is disabled.
 */
export function firstAdminEndpoint(
  { accounts, accountAdmin }: Pick<HttpDeps, 'accounts' | 'accountAdmin'>,
  path: `/${string}`,
  version: AuthApiVersion,
): AnyEndpoint {
  const route = `POST ${path}` as const
  const isAboutAccounts = true
  const create = endpoint({
    route,
    isAboutAccounts,
    parse: ({ params }) => optionalParam(params, 'password'),
    access: admin,
    refusal: DENIAL_MESSAGE,
    async handle(requested, grant) {
      const password = requested === '' ? accountAdmin.generatePassword() : requested
      const account = { name: ADMIN_NAME, password, roles: [], isAdmin: true }
      const outcome = await accountAdmin.create(grant, account)
      if (outcome === 'exists') return version.failure(`user '${ADMIN_NAME}' already exist!`)
      return version.data(JSON.stringify({ username: ADMIN_NAME, password }))
    },
  })
  const reject = endpoint({
    route,
    isAboutAccounts,
    parse: () => undefined,
    access: open,
    handle: () => version.adminExists,
  })
  return dispatchByParams(route, [[() => accounts.hasAdministrator, reject]], create)
}
