import {
  clientIdOf,
  type NamingClient,
  type PublishedInstance,
  type ClientSubscription,
} from '../registry/clients.ts'
import type { Instance } from '../registry/instance.ts'
import { groupedName, type ServiceRef } from '../registry/state.ts'
import { jsonString } from './json.ts'

/**
 * Encodes the response of GET /client. The client is either a gRPC connection or, if its ID
 * contains `#`, an instance address that sends heartbeats.
 */
export function clientJson(
  clientId: string,
  client: NamingClient | undefined,
  published: readonly PublishedInstance[],
): string {
  const [first] = published
  const isAddress = clientId.includes('#')
  return JSON.stringify({
    clientId,
    ephemeral: first?.instance.kind !== 'persistent',
    lastUpdatedTime: Math.max(0, ...published.map(({ instance }) => instance.since)),
    clientType: isAddress ? 'ipPort' : 'connection',
    clientIp: client?.ip ?? first?.instance.ip,
    clientPort: String(client?.port ?? first?.instance.port),
    connectType: isAddress ? null : 'GRPC',
    appName: client?.app ?? null,
    version: client?.agent ?? null,
  })
}

/** Encodes one of a client's subscriptions, with the field names of both v2 and v3. */
export function subscriptionJson({ ref, client }: ClientSubscription): string {
  return `{${serviceFields(ref)},"publisherInfo":null,"subscriberInfo":${subscriberJson(client)}}`
}

/** Encodes a client that subscribes to a service. */
export function subscriberJson({ id, ip, port, agent, app, reportedIp }: NamingClient): string {
  const address = `${ip}:${port}`
  const fields = { clientId: id, ip, port, app, appName: app, agent, addr: address, address }
  return JSON.stringify({ ...fields, reportedIp })
}

/**
 * Returns an encoder for a service's subscriber list, with the combined fields of Nacos 1.4, 2.5
 * and 3.0.
 */
export function subscriberEncoder(ref: ServiceRef): (client: NamingClient) => string {
  const { namespace: namespaceId, group: groupName } = ref
  const service = { namespaceId, groupName, serviceName: groupedName(ref) }
  return ({ ip, port, agent, app, reportedIp }) => {
    const addrStr = `${ip}:${port}`
    return JSON.stringify({ addrStr, agent, app, appName: app, ip, port, ...service, reportedIp })
  }
}

function serviceFields(ref: ServiceRef): string {
  const namespace = jsonString(ref.namespace)
  const group = jsonString(ref.group)
  return (
    `"namespace":${namespace},"namespaceId":${namespace},"group":${group},"groupName":${group},` +
    `"serviceName":${jsonString(ref.name)}`
  )
}

/** Encodes one of a client's registrations, with the field names of both v2 and v3. */
export function publicationJson({ ref, instance }: PublishedInstance): string {
  const { ip, port, cluster } = instance
  const address = `"ip":${jsonString(ip)},"port":${port}`
  return (
    `{${serviceFields(ref)},"registeredInstance":{${address},"cluster":${jsonString(cluster)}},` +
    `"publisherInfo":{"clientId":null,${address},"clusterName":${jsonString(cluster)}},` +
    '"subscriberInfo":null}'
  )
}

/** Encodes the client that registered an instance. */
export function publisherJson(instance: Instance): string {
  const { ip, port } = instance
  const cluster = jsonString(instance.cluster)
  return (
    `{"clientId":${jsonString(clientIdOf(instance))},"ip":${jsonString(ip)},"port":${port},` +
    `"cluster":${cluster},"clusterName":${cluster}}`
  )
}
