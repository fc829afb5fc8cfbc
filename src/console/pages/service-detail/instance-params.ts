import type { ChangeJson } from '../../../api/history.ts'
import type {
  InstanceJson,
  ServiceResponse,
  ServiceClientsResponse,
} from '../../../api/services.ts'
import type { FreeTime } from './free-times.ts'
import { formatAddress } from '../../../kernel/address.ts'
import type { InstanceParams } from '../../../api/sent-params.ts'

/** Identifies a service, in the form of request parameters. */
export interface ServiceIdParams {
  readonly namespaceId: string
  readonly groupName: string
  readonly serviceName: string
}

/**
 * A service with the Nacos clients that subscribe to it on any cluster member. `users` holds the
 * subscribers and is undefined until they are loaded.
 */
export interface ServiceWithSubscribers extends ServiceResponse {
  readonly users: ServiceClientsResponse | undefined
  /** When the drained instances may be stopped. Undefined until the server has told. */
  readonly freeTimes: readonly FreeTime[] | undefined
}

/** The props of every tab on the service page. */
export interface ServiceTabProps {
  readonly serviceId: ServiceIdParams
  readonly service: ServiceWithSubscribers
  /** Reloads the service. */
  readonly refetch: () => void
}

/** The fields that identify an instance within its service. */
export type InstanceId = Pick<InstanceJson, 'ip' | 'port' | 'cluster' | 'isEphemeral'>

/** Returns the API parameters that identify an instance. */
export function instanceParamsOf(serviceId: ServiceIdParams, instance: InstanceId): InstanceParams {
  const { ip, port, cluster, isEphemeral } = instance
  return { ...serviceId, ip, port, clusterName: cluster, ephemeral: isEphemeral }
}

export function formatInstanceEndpoint({ ip, port }: Pick<InstanceJson, 'ip' | 'port'>): string {
  return formatAddress(ip, port)
}

/**
 * Returns a unique key for an instance. The key includes the Nacos cluster and the ephemeral flag,
 * because the same address can be registered more than once.
 */
export function instanceRowKey(instance: InstanceId): string {
  return `${formatInstanceEndpoint(instance)}/${instance.cluster}/${instance.isEphemeral}`
}

/**
 * Returns a predicate that matches the change events that may affect a service. Events that
 * summarize many changes carry no service name, so they always match.
 */
export function affectsService({
  groupName,
  serviceName,
}: ServiceIdParams): (change: ChangeJson) => boolean {
  return ({ subject, group, name }) =>
    name === '' ||
    ((subject === 'instance' || subject === 'service') &&
      group === groupName &&
      name === serviceName)
}
