import {
  parseGroupName,
  parseNamespaceId,
  parseServiceName,
} from '../../../../src/core/registry/ids.ts'
import type { InstanceRole } from '../../../../src/core/registry/roles.ts'
import {
  findService,
  type ServiceRef,
  type ServiceSettings,
} from '../../../../src/core/registry/state.ts'
import type { DnsFixture } from './fixture.ts'

export function refOf(name: string, group = 'DEFAULT_GROUP', namespace = 'public'): ServiceRef {
  return {
    namespace: parseNamespaceId(namespace),
    group: parseGroupName(group),
    name: parseServiceName(name),
  }
}

export function withMetadata(metadata: Record<string, string>): Pick<ServiceSettings, 'metadata'> {
  return { metadata: new Map(Object.entries(metadata)) }
}

/** Assigns roles to a service's instances in order, or makes the roles unknown. */
export function setRoles(
  dns: DnsFixture,
  ref: ServiceRef,
  list: readonly InstanceRole[] | undefined,
): void {
  const { namespaces } = dns.snapshot
  const service = findService(dns.snapshot, ref)
  const namespace = namespaces.get(ref.namespace)
  const group = namespace?.groups.get(ref.group)
  if (!service || !namespace || !group) throw new Error('the service does not exist')
  const pairs = service.instances.list.flatMap(({ key }, i) =>
    list?.[i] ? [[key, list[i]] as const] : [],
  )
  const services = group.services.set(ref.name, { ...service, roles: list && new Map(pairs) })
  const groups = namespace.groups.set(ref.group, { services })
  dns.snapshot = {
    ...dns.snapshot,
    namespaces: namespaces.set(ref.namespace, { ...namespace, groups }),
  }
  dns.table.publish(ref, dns.snapshot)
}
