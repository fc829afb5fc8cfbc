import type { EffectiveSetting } from '../../settings/read.ts'
import { unpackBundle, type SharedBundle } from '../../settings/shared-bundle.ts'
import { sanitizeForTerminal } from '../format-output.ts'
import { SCHEDULE_KEYS } from './install-shared-settings.ts'
import { hasKeepalived } from './keepalived.ts'
import { formatCommand } from '../../../kernel/command-line.ts'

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
  const bundle = unpackBundle(packed)
  const lines = listUncopied(bundle, rows)
  if (lines.length > 0) {
    lines.unshift('Not copied from that member. Set those that this host needs, and restart it:')
  }
  const floating = bundle.values['cluster.floating_address']?.replaceAll('"', '')
  if (floating !== undefined && !canFloat) {
    lines.push(
      'Warning: this host cannot hold the floating address without keepalived.',
      `  Install that package, and run: ${formatCommand('cluster float', [floating])}`,
    )
  }
  return lines.map(sanitizeForTerminal)
}

/** Returns one line for each of the sender's own settings that this host lacks. */
export function listUncopied(
  { unshared = {}, schedule }: SharedBundle,
  rows: readonly EffectiveSetting[],
): string[] {
  return rows.flatMap(({ key, formatted }) => {
    if (schedule !== undefined && SCHEDULE_KEYS.includes(key)) return []
    const value = unshared[key] ?? formatted
    const isOwnAddress = key === 'server.listen' && !/"(?:0\.0\.0\.0|::)"/.test(value)
    return value === formatted || HOST_KEYS.has(key) || isOwnAddress ? [] : `  ${key} = ${value}`
  })
}
