import { parseRoleName } from '../../../core/auth/ids.ts'
import { ADMIN_ROLE, builtInPermissions, STILL_OPEN_ROLE } from '../../../core/auth/roles.ts'
import { md5 } from '../../../kernel/hash.ts'
import { tryParse } from '../../../kernel/try-parse.ts'

const PREFIX = 'nacos-'
/** How much of an invalid name is kept, so that the prefix and the suffix fit. */
const STEM_MAX = 50

/**
 * Returns the name of a Nacos role in Cairn. A name that is invalid in Cairn, or that would grant
 * the permissions of a built-in role, is replaced. `all` holds the names of all Nacos roles. The
 * result is the same in every run, and differs from that of every other role.
 */
export function importedRoleName(role: string, all: ReadonlySet<string>): string {
  if (isOrdinary(role)) return role
  const prefixed = PREFIX + role
  if (isOrdinary(prefixed) && !all.has(prefixed)) return prefixed
  const stem = role.slice(0, STEM_MAX).replaceAll(/./gsu, (char) => (isOrdinary(char) ? char : '_'))
  return `${PREFIX}${stem}-${md5(role).slice(0, 8)}`
}

function isOrdinary(text: string): boolean {
  const isFree = tryParse(() => {
    const role = parseRoleName(text)
    return role !== ADMIN_ROLE && role !== STILL_OPEN_ROLE && builtInPermissions(role) === undefined
  })
  return isFree === true
}
