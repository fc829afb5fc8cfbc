import type { InstanceIdentityJson } from '../../../api/services.ts'
import { resolveCluster, findInstance } from '../../../core/nacos/find-instance.ts'
import type { InstanceAddress } from '../../../core/nacos/parse-instance.ts'
import type { Instance } from '../../../core/registry/instance.ts'
import { groupedName, type RegistryService, type ServiceRef } from '../../../core/registry/state.ts'
import { CairnError } from '../../../kernel/errors.ts'
import { formatAddress } from '../../../kernel/address.ts'
import { withoutDefaultGroup } from '../../../kernel/default-group.ts'

type InstanceSelector = Pick<InstanceAddress, 'ref' | 'ip' | 'port' | 'cluster'>
type InstanceLocation = Pick<Instance, 'ip' | 'port' | 'cluster'>

export function instanceNotFound({ ref, ip, port, cluster }: InstanceSelector): CairnError {
  const inCluster = cluster === undefined ? '' : ` in cluster ${cluster}`
  const service = `${withoutDefaultGroup(groupedName(ref))} in ${ref.namespace}`
  const message = `${service} has no instance ${formatAddress(ip, port)}${inCluster}`
  return new CairnError('not_found', message)
}

/** Formats an instance for the audit log as `namespace/group/service ip:port`. */
export function instanceAuditName(ref: ServiceRef, { ip, port }: InstanceLocation): string {
  return `${ref.namespace}/${ref.group}/${ref.name} ${formatAddress(ip, port)}`
}

export function instanceIdentityToJson(
  ref: ServiceRef,
  { ip, port, cluster }: InstanceLocation,
): InstanceIdentityJson {
  return { namespace: ref.namespace, service: groupedName(ref), ip, port, cluster }
}

/**
 * Returns all instances at an address, in every spelling, and in every cluster unless the request
 * names one. The instance that `requireInstance` would choose is first.
 */
export function listInstances(
  service: RegistryService | undefined,
  address: InstanceAddress,
): readonly Instance[] {
  const all = (service?.instances.atAddress(address) ?? []).filter(({ cluster, kind }) => {
    return (
      cluster === (address.cluster ?? cluster) && (!address.isKindNamed || kind === address.kind)
    )
  })
  const first = findInstance(service, address, resolveCluster(service, address))
  return first === undefined ? all : [first, ...all.filter((instance) => instance !== first)]
}

/** Like `listInstances`, but throws `not_found` if there is none. */
export function requireInstances(
  service: RegistryService | undefined,
  address: InstanceAddress,
): readonly [Instance, ...Instance[]] {
  const [first, ...others] = listInstances(service, address)
  if (first === undefined) throw instanceNotFound(address)
  return [first, ...others]
}

export function requireInstance(
  service: RegistryService | undefined,
  address: InstanceAddress,
): Instance {
  const instance = findInstance(service, address, resolveCluster(service, address))
  if (instance === undefined) throw instanceNotFound(address)
  return instance
}

export function noServiceError(): CairnError {
  return new CairnError('not_found', 'no such service', { reason: 'no_service' })
}
