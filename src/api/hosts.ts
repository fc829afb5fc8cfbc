import type { InstanceJson, InstanceStateCode } from './services.ts'

export interface HostListResponse {
  /** The number of matching hosts, including those beyond the limit. */
  readonly count: number
  readonly hosts: readonly HostSummaryJson[]
}
/** An address or host name, with the number of its instances in each state. */
interface HostSummaryJson extends Readonly<Record<InstanceStateCode, number>> {
  readonly ip: string
  /** How many of the `off` instances a drain has disabled. Absent if none. */
  readonly offDrained?: number | undefined
}

export interface HostResponse {
  /** The number of instances, including those beyond the limit. */
  readonly count: number
  readonly instances: readonly HostInstanceJson[]
  /** The addresses that the host's drain still covers, although their instances are gone. */
  readonly kept?: readonly HostAddressJson[]
}
export type HostAddressJson = Pick<
  HostInstanceJson,
  'namespace' | 'group' | 'name' | 'ip' | 'port' | 'cluster' | 'isEphemeral'
>
export interface HostDrainResponse {
  readonly changed: boolean
  /** Milliseconds until the instance has expired from DNS caches. */
  readonly clearInMs?: number
  /** Present if the member could not read the cluster's store, so a rule of `keep` may remain. */
  readonly mayBeKept?: true | undefined
}
export interface HostInstanceJson extends Pick<
  InstanceJson,
  | 'ip'
  | 'port'
  | 'cluster'
  | 'isEphemeral'
  | 'state'
  | 'reason'
  | 'drain'
  | 'isDrained'
  | 'isUnchecked'
  | 'role'
  | 'copiedFrom'
> {
  readonly namespace: string
  readonly group: string
  readonly name: string
  /** True if no other host has a healthy instance of the service. */
  readonly isLast: boolean
  /** The service's DNS names that would have no healthy instance without the host. Since 0.5.0. */
  readonly namesAtRisk?: readonly string[]
  /** Present if an override keeps the address offline after the application restarts. */
  readonly isKeptOffline?: true | undefined
  /** Present if a host drain has marked the instance with the metadata key `host-drain`. */
  readonly hasHostDrainKey?: true | undefined
}
