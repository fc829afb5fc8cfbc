/**
 * Finds the names that are meant for a database's primary, and would return other servers after a
 * change. Their clients would then write to a replica. Such a name has an answer, so the
 * comparison of answers in `compare-name.ts` cannot see the harm.
 *
 * A name can keep replicas out in two ways, and a change can end either:
 *
 * 1. Its route selects the primary by role. The change removes or widens that route.
 * 2. Its MySQL check has the `read_only` query, which replicas fail. The change removes the query.
 *
 * A role route that loses its check returns nothing, which `no_healthy_instance` reports.
 */
import { routeOf } from '../dns/compile/service-block.ts'
import { isReadOnlyQuery } from '../registry/checkers/read-only-query.ts'
import { checkerOf } from '../registry/clusters.ts'
import type { Instance } from '../registry/instance.ts'
import { Instances } from '../registry/instances.ts'
import type { Route } from '../registry/routing.ts'
import type { RegistryService } from '../registry/state.ts'
import { withFinishedDrains } from '../routing/impact.ts'
import { allRolesOf } from '../routing/imported-routes.ts'
import { listHealthyAnswer, listLabels } from './service-view.ts'
import { trafficOf } from '../routing/traffic.ts'

/** The label of an extra name, or undefined for the service's own name. */
type Label = string | undefined

/**
 * Returns the labels of the names that would begin to return replicas. An unhealthy or drained
 * replica counts, because no guard stops its recovery or its undrain.
 */
export function findNamesWithReplicas(
  before: RegistryService,
  after: RegistryService,
): readonly Label[] {
  const keptLabels = new Set(listLabels(after))
  return listLabels(before).filter((label) => {
    if (!keptLabels.has(label)) return false
    return routeOf(before, label).isByRole
      ? widensRoleRoute(before, after, label)
      : dropsReadOnlyCheck(before, after, label)
  })
}

/**
 * Returns true if a name's route stops preferring the primary, and would select another server.
 *
 * While the name returns the primary, every other server is a wrong answer. While it does not, as
 * in an outage, only the known replicas are. The name may then move to a new database, and the
 * nodes of a Galera cluster, which are all rivals, may lose a role route that never suited them.
 */
function widensRoleRoute(before: RegistryService, after: RegistryService, label: Label): boolean {
  // A route that still prefers the primary may fall back to the replicas, as its author has asked.
  if (!prefersPrimary(routeOf(before, label)) || prefersPrimary(routeOf(after, label))) return false
  const roles = allRolesOf(before)
  const selected = listSelected(before, after, label)
  const primary = listHealthyAnswer(before, label).find(({ key }) => roles?.get(key) === 'primary')
  if (primary === undefined) return selected.some(({ key }) => roles?.get(key) === 'replica')
  const entriesOfPrimary = new Set(after.instances.atAddress(primary).map(({ key }) => key))
  return selected.some(({ key }) => !entriesOfPrimary.has(key))
}

export function prefersPrimary({ steps: [first = []] }: Route): boolean {
  return first.some(([key, value]) => key === 'role' && value === 'primary')
}

/** Returns true if a name would return a server that its check has found read-only. */
function dropsReadOnlyCheck(
  before: RegistryService,
  after: RegistryService,
  label: Label,
): boolean {
  const isReadOnly = (instance: Instance): boolean => isFoundReadOnly(before, instance)
  if (!before.instances.list.some(isReadOnly)) return false
  // A new role route says itself which servers the name should return.
  return !routeOf(after, label).isByRole && listSelected(before, after, label).some(isReadOnly)
}

/**
 * Returns the instances that a name's route selects after a change, healthy or not.
 *
 * Routes exclude an instance whose check fails with `read_only`. That failure lasts only if the
 * check after the change has the same query, because the first run of another check clears it.
 */
function listSelected(
  before: RegistryService,
  after: RegistryService,
  label: Label,
): readonly Instance[] {
  const list = after.instances.list.map((instance): Instance => {
    const staysExcluded = isFoundReadOnly(before, instance) && rejectsReadOnly(after, instance)
    return { ...instance, failure: staysExcluded ? 'read_only' : undefined }
  })
  const service = withFinishedDrains({ ...after, instances: Instances.of(list) })
  return trafficOf(service, routeOf(after, label), false).routed
}

/** Returns true if an instance fails the `read_only` query of a service's check. */
function isFoundReadOnly(service: RegistryService, { key }: Instance): boolean {
  const instance = service.instances.get(key)
  return instance?.failure === 'read_only' && rejectsReadOnly(service, instance)
}

function rejectsReadOnly({ settings }: RegistryService, { cluster }: Instance): boolean {
  const { checker } = checkerOf(settings, cluster)
  return checker.type === 'MYSQL' && isReadOnlyQuery(checker.command)
}
