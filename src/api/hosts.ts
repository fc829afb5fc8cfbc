import type { InstanceJson, InstanceStateCode } from './services.ts'

export interface HostListResponse {
  /** The number of matching hosts, including those beyond the limit. */
  readonly count: number
  readonly hosts: readonly HostSummaryJson[]
}
/** An address or host name, with the number of its instances in each state. */
interface HostSummaryJson extends Readonly<Record<InstanceStateCode, number>> {
  readonly ip: string
}

export interface HostResponse {
  /** The number of instances, including those beyond the limit. */
  readonly count: number
  readonly instances: readonly HostInstanceJson[]
}
export interface HostInstanceJson extends Pick<
  InstanceJson,
  'ip' | 'port' | 'cluster' | 'isEphemeral' | 'state' | 'reason' | 'drain' | 'role' | 'copiedFrom'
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
