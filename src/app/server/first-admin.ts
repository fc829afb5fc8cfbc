import { parseAccountName, type AccountName } from '../../core/auth/ids.ts'
import { internalGrant } from '../../engine/auth/authorizer.ts'
import { checkAdminPassword } from '../../engine/auth/account-admin.ts'
import type { Engine } from '../../engine/engine.ts'
import { CairnError, invalid, errorMessage } from '../../kernel/errors.ts'
import { readSecretFile } from '../settings/secret-file.ts'

/**
 * Reads the first administrator's name and password from the file named by the setting
 * `access.first_admin_file`. Throws unless the file has exactly one line of the form `NAME
 * PASSWORD`.
 */
export function readFirstAdmin(path: string): {
  readonly name: AccountName
  readonly password: string
} {
  const { value, defect } = readSecretFile(path)
  const [, name = '', password = ''] = /^([^\s\0]+)[ \t]+(.+)$/.exec(value) ?? []
  if (password === '')
    throw invalid(defect ?? 'expected one line with a name, a space and a password')
  checkAdminPassword(password)
  return { name: parseAccountName(name), password }
}

/**
 * Creates an administrator from the name and password in a file, unless one exists already. This
 * supports unattended installation.
 */
export async function addFirstAdmin(
  { accounts, accountAdmin }: Pick<Engine, 'accounts' | 'accountAdmin'>,
  path: string,
): Promise<void> {
  if (path === '' || accounts.hasAdministrator) return
  try {
    const { name, password } = readFirstAdmin(path)
    await accountAdmin.createFirstAdmin(internalGrant({ action: 'admin' }), name, password)
  } catch (error) {
    const isServerError = error instanceof CairnError && error.code !== 'invalid_argument'
    if (isServerError) throw error
    const message = `access.first_admin_file: ${path}: ${errorMessage(error)}`
    throw new CairnError('invalid_argument', message, { cause: error })
  }
}
