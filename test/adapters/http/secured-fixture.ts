import { ANONYMOUS, parseAccountName, parseRoleName } from '../../../src/core/auth/ids.ts'
import { parseRight } from '../../../src/core/auth/permissions.ts'
import { internalGrant } from '../../../src/engine/auth/authorizer.ts'
import { HttpFixture } from './fixture.ts'

const ADMIN = internalGrant({ action: 'admin' })
const PASSWORD = 'right secret'

/** Returns the query string that authenticates a request as this account. */
export function as(account: string): string {
  return `username=${account}&password=${PASSWORD}`
}

/**
 * Starts a server that requires authentication, with the administrator `ops` and accounts that have
 * one permission each.
 */
export async function securedFixture(
  permissions: Readonly<Record<string, string>>,
  overrides?: ConstructorParameters<typeof HttpFixture>[0],
): Promise<HttpFixture> {
  const fixture = new HttpFixture(overrides)
  const { accountAdmin } = fixture.member
  const password = PASSWORD
  const ops = { name: parseAccountName('ops'), password, roles: [], isAdmin: true }
  await accountAdmin.create(ADMIN, ops)
  for (const [account, right] of Object.entries(permissions)) {
    const role = parseRoleName(`role-of-${account}`)
    await accountAdmin.addPermission(ADMIN, role, parseRight(right, 'rw'))
    const name = parseAccountName(account)
    await accountAdmin.create(ADMIN, { name, password, roles: [role], isAdmin: false })
  }
  await accountAdmin.setAdmin(ADMIN, ANONYMOUS, false)
  return fixture
}
