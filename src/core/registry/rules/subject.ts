/** What rules are about, and which of a subject's instances a rule covers. */
import { canonicalHost } from '../../../kernel/address.ts'
import type { InstanceKey } from '../ids.ts'
import type { AnyInstance, Instance } from '../instance.ts'
import { canonicalHostOf } from '../instances.ts'
import { findService, type ServiceRef, type Snapshot } from '../state.ts'
import { instanceRecordKey } from '../storage-format.ts'
import type { Rule } from './rule.ts'
import { containsScope } from './scopes.ts'

/** A host, or one address of a service. */
export interface Subject {
  /** The canonical spelling of the address or host name. */
  readonly host: string
  readonly address?: { readonly ref: ServiceRef; readonly port: Instance['port'] } | undefined
}

export interface InstanceTarget {
  readonly ref: ServiceRef
  readonly key: InstanceKey
}

export interface PlacedInstance extends InstanceTarget {
  readonly instance: Instance
}

export function hostSubject(host: string): Subject {
  return { host: canonicalHost(host) }
}

export function addressSubject(
  ref: ServiceRef,
  { ip, port }: Pick<Instance, 'ip' | 'port'>,
): Subject {
  return { host: canonicalHost(ip), address: { ref, port } }
}

/** Returns true if a rule covers an instance of its subject. */
export function covers(
  rule: Rule,
  ref: ServiceRef,
  { key, cluster, kind, registeredAt = 0 }: AnyInstance,
): boolean {
  const { host, upTo = Infinity } = rule
  if (registeredAt > upTo) return false
  if (host === undefined)
    return cluster === (rule.cluster ?? cluster) && kind === (rule.kind ?? kind)
  const isExempt = host.exempt.length > 0 && host.exempt.includes(instanceRecordKey(ref, key))
  return !isExempt && containsScope(host.scopes, ref)
}

/** Lists the instances of some subjects. All hosts among them share one pass over the registry. */
export function listInstancesOf(
  snapshot: Snapshot,
  subjects: readonly Subject[],
): readonly PlacedInstance[] {
  const hosts = new Set(subjects.flatMap(({ host, address }) => (address ? [] : host)))
  const found = hosts.size === 0 ? [] : listOnHosts(snapshot, hosts)
  for (const { host, address } of subjects) {
    const service = address && !hosts.has(host) && findService(snapshot, address.ref)
    if (!service) continue
    for (const instance of service.instances.list) {
      if (instance.port === address.port && canonicalHostOf(instance) === host)
        found.push({ ref: service.ref, key: instance.key, instance })
    }
  }
  return found
}

function listOnHosts({ namespaces }: Snapshot, hosts: ReadonlySet<string>): PlacedInstance[] {
  const found: PlacedInstance[] = []
  const groups = [...namespaces.values()].flatMap((namespace) =>
    Array.from(namespace.groups.values()),
  )
  for (const { services } of groups) {
    for (const { ref, instances } of services.values()) {
      for (const instance of instances.list) {
        if (hosts.has(canonicalHostOf(instance))) found.push({ ref, key: instance.key, instance })
      }
    }
  }
  return found
}
