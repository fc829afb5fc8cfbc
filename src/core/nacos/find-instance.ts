import {
  DEFAULT_CLUSTER,
  instanceKey,
  type ClusterName,
  type Host,
  type InstanceKey,
  type InstanceKind,
} from '../registry/ids.ts'
import type { Instance } from '../registry/instance.ts'
import type { RegistryService } from '../registry/state.ts'
import type { InstanceAddress } from './parse-instance.ts'

/**
 * Returns the instance at an address. Prefers the request's spelling of the address, and then the
 * requested kind (ephemeral or persistent).
 */
export function findInstance(
  service: RegistryService | undefined,
  address: InstanceAddress,
  cluster: ClusterName,
): Instance | undefined {
  if (service === undefined) return undefined
  const exact = findAsSpelled(service, address, cluster)
  if (exact !== undefined) return exact
  const others = service.instances.atAddress(address).filter((other) => other.cluster === cluster)
  return others.find(({ kind }) => kind === address.kind) ?? others[0]
}

function findAsSpelled(
  { instances }: RegistryService,
  { kind, ip, port }: InstanceAddress,
  cluster: ClusterName,
): Instance | undefined {
  const other: InstanceKind = kind === 'ephemeral' ? 'persistent' : 'ephemeral'
  return (
    instances.get(instanceKey(kind, ip, port, cluster)) ??
    instances.get(instanceKey(other, ip, port, cluster))
  )
}

/** Returns the host as it is registered with this kind, port and cluster, or else as given. */
export function registeredSpelling(
  service: RegistryService | undefined,
  location: Pick<Instance, 'kind' | 'ip' | 'port' | 'cluster'>,
): Host {
  const { kind, ip, port, cluster } = location
  if (service?.instances.get(instanceKey(kind, ip, port, cluster)) !== undefined) return ip
  const others = service?.instances.atAddress(location)
  return others?.find((other) => other.kind === kind && other.cluster === cluster)?.ip ?? ip
}

/** Returns the key of an instance, with the host as it is registered. */
export function registeredKey(
  service: RegistryService | undefined,
  location: Pick<Instance, 'kind' | 'ip' | 'port' | 'cluster'>,
): InstanceKey {
  const { kind, port, cluster } = location
  return instanceKey(kind, registeredSpelling(service, location), port, cluster)
}

/**
 * Returns the cluster that a request refers to. If it names none, this is `DEFAULT`, unless the
 * address exists in exactly one other cluster and not in `DEFAULT`. Python clients register with a
 * cluster but omit it from heartbeats, which in Nacos creates a second instance.
 */
export function resolveCluster(
  service: RegistryService | undefined,
  address: InstanceAddress,
): ClusterName {
  if (address.cluster !== undefined) return address.cluster
  if (service === undefined) return DEFAULT_CLUSTER
  if (findAsSpelled(service, address, DEFAULT_CLUSTER) !== undefined) return DEFAULT_CLUSTER
  const all = service.instances.atAddress(address)
  const exact = all.filter(({ ip }) => ip === address.ip)
  const clusters = new Set((exact.length > 0 ? exact : all).map(({ cluster }) => cluster))
  const [first = DEFAULT_CLUSTER] = clusters
  return clusters.size > 1 ? DEFAULT_CLUSTER : first
}

/**
 * Returns true if a request certainly refers to an ephemeral instance. That is the case if it
 * specifies `ephemeral=true`. It is also the case if it defaults to ephemeral and an ephemeral
 * instance exists at its address.
 */
export function targetsEphemeral(
  service: RegistryService | undefined,
  address: InstanceAddress,
): boolean {
  if (address.kind !== 'ephemeral') return false
  if (address.isKindNamed) return true
  return findInstance(service, address, resolveCluster(service, address))?.kind === 'ephemeral'
}

/**
 * Returns the key of the instance that a request refers to. If the request does not specify
 * ephemeral or persistent, an existing instance of either kind matches, with the default kind
 * preferred.
 */
export function resolveInstanceKey(
  service: RegistryService | undefined,
  address: InstanceAddress,
): InstanceKey {
  const cluster = resolveCluster(service, address)
  const instance = address.isKindNamed ? undefined : findInstance(service, address, cluster)
  return instance?.key ?? registeredKey(service, { ...address, cluster })
}

/**
 * Returns the entry of the other kind at an instance's address, if the request names no kind. Such
 * a request means the address, so taking it offline must cover both entries.
 */
export function findTwin(
  service: RegistryService | undefined,
  { isKindNamed }: InstanceAddress,
  { kind, ip, port, cluster }: Instance,
): Instance | undefined {
  if (isKindNamed) return undefined
  const otherKind = kind === 'ephemeral' ? 'persistent' : 'ephemeral'
  return service?.instances.get(instanceKey(otherKind, ip, port, cluster))
}
