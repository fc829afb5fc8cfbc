import { CairnError } from '../../../kernel/errors.ts'
import { callRoute, withFailover } from '../../remote/api-client.ts'
import { isLocalServerUrl } from '../../server/operator-key.ts'
import { unpackBundle } from '../../settings/shared-bundle.ts'
import type { CommandContext } from '../command-types.ts'
import { installBundle } from './install-shared-settings.ts'
import { describeBrokenZone, listBrokenZones } from './broken-zones.ts'
import { warn } from '../changes.ts'

/** Runs `cairn cluster sync`, which fetches a member's shared settings through the local server. */
export async function syncSharedSettings(member: string, context: CommandContext): Promise<number> {
  const { url, local, write } = context
  if (!isLocalServerUrl(url)) {
    const message = 'run this as root on the receiving member, without --server or CAIRN_SERVER'
    throw new CairnError('permission_denied', message)
  }
  // Only the local server accepts the operator key, even if it is not the best of a list.
  const response = await withFailover(undefined, () => {
    return callRoute(url, 'GET /cluster/shared-settings', { name: member })
  })
  const bundle = unpackBundle(response.packed)
  // A member that makes no backups may have no space for them.
  const changes = installBundle({ ...bundle, schedule: undefined }, local)
  const heading =
    changes.length === 0 ? `The files already match ${member}.` : `Copied from ${member}:`
  const lines = [heading, ...changes.map((change) => `  ${change}`)]
  lines.push('Zone files apply at once. To apply changed settings: systemctl restart cairn')
  write(`${lines.join('\n')}\n`)
  warn(
    context,
    ...listBrokenZones(bundle, local.settings.cluster.mayDiffer).map(describeBrokenZone),
  )
  return 0
}
