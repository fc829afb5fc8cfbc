/**
 * Keeps an address in a name that fails open, while `apply` replaces its instances.
 *
 * Such a name may work, because only its check is wrong. Its new instances would then stay pending
 * for ever, and DNS returns no pending instance. Waiting for them is no better, because replacing a
 * dead instance must not wait. So they *stand in*: fail-open covers them like the ones that leave.
 */
import type { InstanceKey } from '../registry/ids.ts'
import type { Instance } from '../registry/instance.ts'
import { Instances } from '../registry/instances.ts'
import type { RegistryService } from '../registry/state.ts'
import { listAnswer, listLabels } from '../risks/service-view.ts'
import { keyOfDefinition, toUnchangedPut, type Plan } from './plan.ts'

interface Versions {
  readonly before: RegistryService | undefined
  readonly after: RegistryService | undefined
  /** The server's setting. */
  readonly failOpen: boolean
}

/** Returns the plan itself if it needs no stand-in. `after` is the result of the plan. */
export function withStandIns(plan: Plan, versions: Versions): Plan {
  const standIns = findStandIns(versions)
  if (standIns.size === 0) return plan
  const planned = new Map(plan.puts.map((put) => [keyOfDefinition(put.to), put]))
  for (const [key, instance] of standIns) {
    const put = planned.get(key) ?? toUnchangedPut(instance)
    planned.set(key, { ...put, to: { ...put.to, standsIn: true } })
  }
  return { ...plan, puts: [...planned.values()] }
}

function findStandIns({ before, after, failOpen }: Versions): ReadonlyMap<InstanceKey, Instance> {
  const found = new Map<InstanceKey, Instance>()
  if (before === undefined || after === undefined) return found
  const { list } = after.instances
  if (!list.some(mayStandIn)) return found
  const instances = Array.from(list, (one): Instance =>
    mayStandIn(one) ? { ...one, standsIn: true } : one,
  )
  const covered = { ...after, instances: Instances.of(instances) }
  for (const label of new Set(listLabels(before)).intersection(new Set(listLabels(after)))) {
    const present = listAnswer(before, label, failOpen)
    const failsOpen = present.length > 0 && !present.some(({ healthy }) => healthy)
    if (!failsOpen || listAnswer(after, label, failOpen).length > 0) continue
    for (const instance of listAnswer(covered, label, failOpen)) found.set(instance.key, instance)
  }
  return found
}

/**
 * Only a persistent instance can store the mark, and writing one with a rule could end the rule.
 */
function mayStandIn({ pending, kind, copiedFrom, ruled }: Instance): boolean {
  return pending === true && kind === 'persistent' && copiedFrom === undefined && !ruled
}
