import type { InstanceKind } from './ids.ts'
import type { Instance } from './instance.ts'
import type { ServiceRef } from './state.ts'

/**
 * Identifies a Nacos naming client. `ip` and `port` are those of its connection or of the socket on
 * which it receives pushes. The other details are self-reported.
 */
export interface NamingClient {
  /** The client ID, as `clientIdOf` returns it. */
  readonly id: string
  readonly ip: string
  readonly port: number
  /** The client's user agent, such as `Nacos-Java-Client:v2.5.1`. */
  readonly agent: string
  readonly app: string
  /** The address that a gRPC client reports as its own, if that is not `ip`. */
  readonly reportedIp?: string | undefined
}

/** Returns true for Nacos' Java client, on top of which Spring Cloud caches the instances. */
export function isJavaClient({ agent }: NamingClient): boolean {
  return agent.startsWith('Nacos-Java-Client')
}

/** Returns true for the entry that lists the consumers of a Dubbo interface. Nothing calls it. */
export function isDubboConsumers({ name }: { readonly name: string }): boolean {
  return name.startsWith('consumers:')
}

/** A client's subscription to a service. */
export interface ClientSubscription {
  readonly ref: ServiceRef
  readonly client: NamingClient
}

/** An instance together with the service it is registered in. */
export interface PublishedInstance {
  readonly ref: ServiceRef
  readonly instance: Instance
}

/** Returns the Nacos client ID of an instance: its connection ID, or else `ip:port#ephemeral`. */
export function clientIdOf({ connection, ip, port, kind }: Instance): string {
  return connection ?? `${ip}:${port}#${kind === 'ephemeral'}`
}

/**
 * Returns a predicate for the instances of a client. It runs on many instances, so it compares the
 * port first.
 */
export function belongsToClient(clientId: string): (instance: Instance) => boolean {
  const [, ip, digits, isEphemeral] = /^(.+):(\d+)#(true|false)$/.exec(clientId) ?? []
  if (ip === undefined) return ({ connection }) => connection === clientId
  const port = Number(digits)
  const kind: InstanceKind = isEphemeral === 'true' ? 'ephemeral' : 'persistent'
  return (instance) =>
    instance.port === port &&
    instance.ip === ip &&
    instance.kind === kind &&
    instance.connection === undefined
}
