import type { EffectiveSetting } from '../../settings/read.ts'
import { unpackBundle } from '../../settings/shared-bundle.ts'
import { sanitizeForTerminal } from '../format-output.ts'
import { hasKeepalived } from './keepalived.ts'

/** The settings whose value on one host says nothing about another. */
const HOST_KEYS = new Set([
  'server.name',
  'server.data_dir',
  'server.start_empty',
  'access.first_admin_file',
  'dns.nsid',
  'dns.zones_dir',
  'cluster.members',
  'cluster.etcd',
  'cluster.ca',
  'cluster.cert',
  'cluster.key',
])

/** Returns the lines that tell the operator what a joining host probably still needs. */
export function adviseOnSettings(
  packed: string,
  rows: readonly EffectiveSetting[],
  canFloat: boolean = hasKeepalived(),
): readonly string[] {
  const { values, unshared = {} } = unpackBundle(packed)
  const lines = rows.flatMap(({ key, formatted }) => {
    const value = unshared[key] ?? formatted
    const isOwnAddress = key === 'server.listen' && !/"(?:0\.0\.0\.0|::)"/.test(value)
    return value === formatted || HOST_KEYS.has(key) || isOwnAddress ? [] : `  ${key} = ${value}`
  })
  if (lines.length > 0) {
    lines.unshift('Not copied from that member. Set those that this host needs, and restart it:')
  }
  const floating = values['cluster.floating_address']?.replaceAll('"', '')
  if (floating !== undefined && !canFloat) {
    lines.push(
      'Warning: this host cannot hold the floating address without keepalived.',
      `  Install that package, and run: cairn cluster float ${floating}`,
    )
  }
  return lines.map(sanitizeForTerminal)
}
