import { readFileSync } from 'node:fs'

const GUIDE = new URL('../../../docs/services/database-failover.md', import.meta.url)

/** The login of the account that `guideAccount` creates. */
export const GUIDE_LOGIN = { user: 'monitor', password: 'secret' } as const

/** Returns the failover guide's own statements for a monitor account. */
export function guideAccount(database: 'PostgreSQL' | 'MySQL' | 'MariaDB' | 'Redis'): string {
  const rows = readFileSync(GUIDE, 'utf8').split('\n')
  const statements = rows.find((row) => row.startsWith(`| ${database} |`))?.split('`')[3]
  if (statements === undefined) throw new Error(`the guide has no account for ${database}`)
  return statements
}
