import type { GroupName, NamespaceId } from '../../core/registry/ids.ts'
import type { ServiceRef } from '../../core/registry/state.ts'
import type { Grant } from '../access/access.ts'
import type { KnowOneself, ListNamespaces, SeeChanges, SeeServices } from '../access/wanted.ts'

/** Whether a service may be seen. */
export type Sight = (service: Pick<ServiceRef, 'group' | 'name'>) => boolean

/**
 * What the client may see of a namespace; undefined: all. Rights are mostly about whole groups, and
 * services come by group: so one answer does for many.
 */
export function sightOf(
  grant: Grant<SeeServices | SeeChanges | KnowOneself | ListNamespaces>,
  namespace: NamespaceId,
): Sight | undefined {
  const need = { verb: 'read', subject: 'naming', namespace } as const
  if (grant.may(need)) return undefined
  let last: GroupName | undefined
  let isWhole = false
  return ({ group, name }) => {
    if (group !== last) isWhole = grant.may({ ...need, group })
    last = group
    return isWhole || grant.may({ ...need, group, name })
  }
}
