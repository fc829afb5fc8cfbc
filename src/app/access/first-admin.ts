import { readFileSync } from 'node:fs'
import { parseAccountName } from '../../core/access/ids.ts'
import { ownGrant } from '../../engine/access/access.ts'
import type { Member } from '../../engine/member.ts'
import { CairnError, invalid, messageOf } from '../../kernel/errors.ts'

/**
 * Adds the administrator that a file names, if there is none: for machines set up without hands.
 */
export async function addFirstAdmin(
  { accounts, accountAdmin }: Pick<Member, 'accounts' | 'accountAdmin'>,
  path: string,
): Promise<void> {
  if (path === '' || accounts.hasAdministrator) return
  try {
    const [, name = '', password = ''] =
      /^(\S+)[ \t]+(.+?)\r?\n?$/.exec(readFileSync(path, 'utf8')) ?? []
    if (password === '') throw invalid('it has no name and password')
    const account = { name: parseAccountName(name), password, roles: [], isAdmin: true }
    const grant = ownGrant({ action: 'admin' })
    const outcome = await accountAdmin.create(grant, account)
    if (outcome === 'exists') await accountAdmin.setAdmin(grant, account.name, true)
  } catch (error) {
    const isOurs = error instanceof CairnError && error.code !== 'invalid_argument'
    if (isOurs) throw error
    throw invalid(`access.first_admin_file: ${path}: ${messageOf(error)}`)
  }
}
