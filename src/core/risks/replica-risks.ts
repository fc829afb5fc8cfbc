/**
 * Finds the names that return only a database's primary, and would return other servers after a
 * change. Their clients would then write to a replica. Such a name keeps answering, so the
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
import type { RegistryService } from '../registry/state.ts'
import { isInService, withFinishedDrains } from '../routing/impact.ts'
import { allRolesOf } from '../routing/imported-routes.ts'
import { planServiceRoute, routedInstances } from '../routing/route-plan.ts'
import { listHealthyAnswer, listLabels } from './service-view.ts'

/** The label of an extra name, or undefined for the service's own name. */
type Label = string | undefined

/**
 * Returns the labels of the names that would begin to return replicas. An unhealthy replica counts,
 * because it may recover. A drained or disabled replica does not.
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

/** Returns true if a name returns only the primary, and its new route selects another server. */
function widensRoleRoute(before: RegistryService, after: RegistryService, label: Label): boolean {
  // A route that stays may fall back to the replicas, as its author has asked.
  if (JSON.stringify(routeOf(after, label)) === JSON.stringify(routeOf(before, label))) return false
  const [primary, ...others] = listHealthyAnswer(before, label)
  if (primary === undefined || others.length > 0) return false
  if (allRolesOf(before)?.get(primary.key) !== 'primary') return false
  const entriesOfPrimary = new Set(after.instances.atAddress(primary).map(({ key }) => key))
  return listSelected(before, after, label).some(({ key }) => !entriesOfPrimary.has(key))
}

/** Returns true if a working name would return a server that its check has found read-only. */
function dropsReadOnlyCheck(
  before: RegistryService,
  after: RegistryService,
  label: Label,
): boolean {
  const isReadOnly = (instance: Instance): boolean => isFoundReadOnly(before, instance)
  if (!before.instances.list.some(isReadOnly)) return false
  if (listHealthyAnswer(before, label).length === 0) return false
  // A new role route says itself which servers the name should return.
  return !routeOf(after, label).isByRole && listSelected(before, after, label).some(isReadOnly)
}

/**
 * Returns the instances that a name would return after a change, if they were healthy.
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
  const plan = planServiceRoute(service, routeOf(after, label), false)
  return routedInstances(service.instances.list, plan).filter(isInService)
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
