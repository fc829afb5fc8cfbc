/** The edits that delete an instance, or a service together with its instances. */
import type { InstanceAddress } from '../../core/nacos/parse-instance.ts'
import {
  instanceKey,
  splitInstanceKey,
  type ClusterName,
  type InstanceKey,
} from '../../core/registry/ids.ts'
import { isClosed, type Instance } from '../../core/registry/instance.ts'
import { serviceNotFound } from '../../core/registry/not-found.ts'
import type { RegistryService } from '../../core/registry/state.ts'
import { disable } from '../../core/routing/impact.ts'
import { CairnError } from '../../kernel/errors.ts'
import type { Naming } from '../naming/naming.ts'
import type { RuleEnds } from '../rules/rule-ends.ts'
import type { ServiceEdit } from './service-edit.ts'

/** The removals that share a transaction. */
const REMOVALS_AT_ONCE = 50

export interface DeletionDeps {
  readonly naming: Naming
  readonly ruleEnds: Pick<RuleEnds, 'afterDeletion'>
}

export interface InstanceDeletion extends InstanceAddress {
  readonly cluster: ClusterName
  /** True if the instance's own unit sends the request, so that it decides no contest. */
  readonly isByOwnUnit: boolean
}

/** Deletes the entries at an address, of both kinds unless the request names one. */
export function toInstanceDeletion(
  { naming, ruleEnds }: DeletionDeps,
  request: InstanceDeletion,
): ServiceEdit<void> {
  const { ip, port, cluster, isByOwnUnit } = request
  const kinds = request.isKindNamed ? [request.kind] : (['persistent', 'ephemeral'] as const)
  const select = (service: RegistryService | undefined): readonly Instance[] =>
    (service?.instances.atAddress(request) ?? []).filter(
      (instance) => instance.cluster === cluster && kinds.includes(instance.kind),
    )
  return {
    addresses: [request],
    needsNoQuorum: true,
    intend(service) {
      // The instance of a connected client stays.
      const leaving = select(service).filter((it) => it.connection === undefined || !isLive(it))
      // A service's only address counts as disabled, because the guard lets that pass.
      const hasOthers = service.instances.atAddress(request).length < service.instances.size
      if (hasOthers) return { removed: leaving }
      return { edit: (instance) => (leaving.includes(instance) ? disable(instance) : instance) }
    },
    async write(grant) {
      const found = select(naming.find(grant)).map(({ key }) => key)
      // A registration may not have reached this member yet.
      const keys = found.length > 0 ? found : kinds.map((it) => instanceKey(it, ip, port, cluster))
      // The durable write can fail, so it goes first.
      for (const key of keys.toSorted((a, b) => Number(isStored(b)) - Number(isStored(a))))
        await naming.deregister(grant, key, isByOwnUnit)
      if (!isByOwnUnit) await ruleEnds.afterDeletion(request.ref, keys)
    },
  }
}

/** Deletes a service. The outcome is the instances that were deleted with it. */
export function toServiceDeletion({
  naming,
  ruleEnds,
}: DeletionDeps): ServiceEdit<readonly Instance[]> {
  const deleted = new Set<Instance>()
  return {
    intend({ ref, instances }) {
      const live = instances.list.filter(isLive).length
      if (live === 0) return 'deletion'
      const count = `${live} instance${live === 1 ? '' : 's'}`
      const problem = `service ${ref.name} has ${count} of clients or bridges`
      throw new CairnError('conflict', `${problem}, which would create it again; stop them first`)
    },
    async write(grant) {
      const instances = naming.find(grant)?.instances.list ?? []
      for (let at = 0; at < instances.length; at += REMOVALS_AT_ONCE) {
        const batch = instances.slice(at, at + REMOVALS_AT_ONCE)
        await Promise.all(batch.map(async ({ key }) => naming.deregister(grant, key)))
        for (const instance of batch) deleted.add(instance)
      }
      const keys = Array.from(deleted, ({ key }) => key)
      await ruleEnds.afterDeletion(grant.action.service, keys)
      const outcome = await naming.services.deleteService(grant)
      if (outcome === 'not_found' && deleted.size === 0) throw serviceNotFound()
      if (outcome === 'not_empty')
        throw new CairnError(
          'conflict',
          'an instance has registered meanwhile, so the service stays',
        )
      return [...deleted]
    },
  }
}

function isStored(key: InstanceKey): boolean {
  return splitInstanceKey(key).kind === 'persistent'
}

/** Returns true if a client or a bridge would bring the instance back. */
function isLive(instance: Instance): boolean {
  if (instance.copiedFrom !== undefined) return true
  const isGone = isClosed(instance) || instance.unheardConnection !== undefined
  return instance.kind === 'ephemeral' && !isGone
}
