import type { ZoneState } from '../../core/dns/zone/diagnostics.ts'
import type { ServerProblem } from '../../adapters/http/dependencies.ts'
import type { ListedMember } from '../../core/nacos/encode-members.ts'

interface ServerHealth {
  readonly canSave: boolean
  readonly members: readonly ListedMember[]
  readonly zones: readonly ZoneState[]
  /** The database files that this server writes, each with whether its disk is full. */
  readonly files: readonly (readonly [name: string, isFull: boolean])[]
  readonly isOpenToNetwork: boolean
}

/**
 * Returns warnings about the server itself: lost quorum, a full disk, unreachable members, invalid
 * zone files, or network access without authentication.
 */
export function serverWarnings(health: ServerHealth): readonly ServerProblem[] {
  const { canSave, members, zones, files, isOpenToNetwork } = health
  const unreachable = members.filter(({ state }) => state === 'DOWN')
  const single = { count: 1, of: 1 }
  return [
    ...(canSave
      ? []
      : [{ code: 'no_majority', count: unreachable.length, of: members.length } as const]),
    ...files.flatMap(([name, isFull]): readonly ServerProblem[] =>
      isFull ? [{ code: 'disk_full', name, ...single }] : [],
    ),
    ...unreachable.map(({ address: name, name: member, lastSeenAt: since }): ServerProblem => {
      return { code: 'member_silent', name, member, count: 1, of: members.length, since }
    }),
    ...zones.flatMap(({ zone, errors }): readonly ServerProblem[] =>
      errors === 0 ? [] : [{ code: 'broken_zone', name: zone, count: errors, of: errors }],
    ),
    ...(isOpenToNetwork ? [{ code: 'open', ...single } as const] : []),
  ]
}
