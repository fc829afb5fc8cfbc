import type { AccessResponse, LeftoverGrantJson } from '../../../api/administration.ts'
import { callRoute } from '../../remote/api-client.ts'
import { formatRows } from '../format-output.ts'

const ADVICE = 'To remove one: cairn role revoke USER ROLE\n'

/** Lists the grants that seem to be left from deleted namespaces. Returns '' if there are none. */
export function describeLeftoverGrants({ leftoverGrants }: AccessResponse): string {
  const grants = (leftoverGrants ?? []).filter(({ state }) => state !== 'implicit')
  return formatGrants('\nRoles that may be left over from a deleted namespace:', grants)
}

/** Lists the grants for a namespace that is deleted or not yet created. */
export async function describeGrantsFor(url: string, id: string): Promise<string> {
  const { leftoverGrants } = await callRoute(url, 'GET /access')
  const grants = (leftoverGrants ?? []).filter(({ namespace }) => namespace === id)
  return formatGrants('These roles apply to any namespace with this ID:', grants)
}

function formatGrants(heading: string, grants: readonly LeftoverGrantJson[]): string {
  const rows = grants.map(({ account, role, namespace }) => ({
    user: account,
    role,
    namespace,
  }))
  return rows.length === 0 ? '' : `${heading}\n${formatRows(rows, 'table')}${ADVICE}`
}
