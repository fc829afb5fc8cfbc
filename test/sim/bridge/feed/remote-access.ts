import { RemoteNacos } from '../../../../src/adapters/bridge/remote-nacos.ts'
import type { RemoteProtocols } from '../../../../src/adapters/bridge/remote-protocols.ts'
import { NacosError } from '../../../../src/client/errors.ts'
import type { NacosHttpRequest } from '../../../../src/client/http.ts'
import type { ClientRuntime } from '../../../../src/client/runtime.ts'
import type { NacosServerAddress } from '../../../../src/client/servers.ts'
import type {
  ConnectionListener,
  Transport,
  TransportConnection,
} from '../../../../src/client/transport.ts'
import type { ConfigRef } from '../../../../src/core/config/state.ts'
import { parseNamespaceId } from '../../../../src/core/registry/ids.ts'
import type { ServiceRef } from '../../../../src/core/registry/state.ts'
import { PLAIN_VERDICT, VERDICT_KEY } from '../../../../src/core/routing/source-verdict.ts'
import type { RemoteRegistry } from '../../../../src/engine/ports.ts'
import { millis } from '../../../../src/kernel/brand.ts'
import { ignore } from '../../../../src/kernel/errors.ts'
import { ref } from '../../../core/registry/build.ts'
import { publicationOf, refOf } from '../../../engine/configs.ts'
import { SharedConfigs } from '../../../engine/shared-configs.ts'
import type { SimClock } from '../../clock.ts'
import type { SimRandom } from '../../random.ts'
import { nacosInstance } from '../nacos-service.ts'
import { MEMBERS, type RemoteCluster, type Session } from './remote-cluster.ts'

export const NAMESPACES: readonly string[] = ['east', 'west']

export function serviceAt(path: string): ServiceRef {
  return { ...ref(nameIn(path)), namespace: parseNamespaceId(namespaceIn(path)) }
}

export function configAt(path: string): ConfigRef {
  return { ...refOf(nameIn(path)), namespace: parseNamespaceId(namespaceIn(path)) }
}

const namespaceIn = (path: string): string => path.split('/')[0] ?? ''
const nameIn = (path: string): string => path.split('/')[1] ?? ''

/**
 * Returns the port through which a bridge uses the cluster. The bridge's real adapter chooses the
 * members and keeps the connections. Only the wire formats are left out, and nothing is sent.
 */
export function connectTo(
  cluster: RemoteCluster,
  clock: SimClock,
  random: SimRandom,
): RemoteRegistry {
  const options = { url: MEMBERS.join(), username: '', password: '', ca: '' }
  const nacos = new RemoteNacos(options, runtimeOn(clock, random), protocolsOf(cluster))
  const listServices = async (scope: string) => {
    const sizes = (await nacos.read('services', { scope })) as [string, number][]
    return sizes.map(([path, size]) => ({ ref: serviceAt(path), instances: size, healthy: size }))
  }
  const listConfigs = async (scope: string) =>
    ((await nacos.read('configs', { scope })) as string[]).map(configAt)
  return {
    namespaces: async () =>
      ((await nacos.read('namespaces', {})) as string[]).map((id) => parseNamespaceId(id)),
    services: listServices,
    countServices: async (namespace) => (await listServices(namespace)).length,
    checkServer: () => nacos.checkServer(),
    subscribers: async () => [],
    connect: (namespace, listener) => nacos.connect(namespace, listener, async () => []),
    mirrorConfigs(namespace, listener) {
      const watcher = nacos.watchConfigs(namespace, listener)
      return {
        about: async () => ({ name: namespace, description: '' }),
        names: () => listConfigs(namespace),
        count: async () => (await listConfigs(namespace)).length,
        async read(config) {
          const content = await nacos.read('config', { scope: `${namespace}/${config.dataId}` })
          return typeof content === 'string' ? publicationOf(content) : undefined
        },
        watch: (configs) => watcher.watch(configs),
        [Symbol.dispose]: () => watcher[Symbol.dispose](),
      }
    },
    configNames: async () => [],
    openConfigs: () => new SharedConfigs(),
    [Symbol.dispose]: () => nacos[Symbol.dispose](),
  }
}

function runtimeOn(clock: SimClock, random: SimRandom): ClientRuntime {
  return {
    now: () => clock.now(),
    after(ms, run) {
      const timer = clock.after(millis(ms), run)
      return () => timer[Symbol.dispose]()
    },
    random: () => random.between(0, 999) / 1_000,
    firstServerIndex: (count) => random.between(0, count - 1),
    hold: () => ignore,
    address: () => undefined,
    transports: () => [],
  }
}

const refuse = (): Promise<never> => Promise.reject(new NacosError('UNREACHABLE', 'not simulated'))

function protocolsOf(cluster: RemoteCluster): RemoteProtocols {
  return {
    grpc: ({ settings }) => transportTo(cluster, settings.namespace),
    http: () => ({ openNaming: refuse, openConfigs: refuse }),
    requests: ({ host }) => ({
      async request(request) {
        const text = JSON.stringify(respond(cluster, host, request) ?? null)
        return { status: 200, text, localAddress: '' }
      },
    }),
  }
}

function respond(cluster: RemoteCluster, member: string, request: NacosHttpRequest): unknown {
  const { services, configs } = cluster.dataAt(member)
  const { path, query: { scope = '*' } = {} } = request
  cluster.lastRead = member
  if (path.endsWith('/state')) return { cairn_outnumbered: String(cluster.isOutnumbered(member)) }
  cluster.authorize(scope)
  const isListed = (at: string): boolean => namespaceIn(at) === scope
  if (path === 'namespaces') return NAMESPACES.filter((namespace) => cluster.allows(namespace))
  if (path === 'configs') return [...configs.keys()].filter(isListed)
  if (path === 'config') return configs.get(scope)
  for (const at of cluster.denied) if (isListed(at)) cluster.authorize(at)
  return [...services].filter(([at]) => isListed(at)).map(([at, { length }]) => [at, length])
}

function transportTo(cluster: RemoteCluster, namespace: string): Transport {
  const open = (
    server: NacosServerAddress,
    listener: ConnectionListener,
    pushes: Pick<Session, 'pushList' | 'pushNotice'>,
  ): { session: Session; base: TransportConnection } => {
    cluster.dataAt(server.host)
    const session: Session = {
      ...pushes,
      member: server.host,
      lists: new Map(),
      digests: new Map(),
      redirect: (host) => listener.onRedirect(host),
      end: () => listener.onEnd(new Error('the connection was dropped')),
    }
    cluster.sessions.add(session)
    const close = (): void => void cluster.sessions.delete(session)
    return { session, base: { server, localAddress: '', close } }
  }
  return {
    async openNaming(server, listener) {
      let sequence = 0
      const pushList = (path: string, addresses: readonly string[]): void => {
        session.lists.set(path, addresses)
        const metadata = { [VERDICT_KEY]: PLAIN_VERDICT }
        const instances = addresses.map((ip) => nacosInstance(ip, { metadata }))
        listener.onInstances(serviceAt(path), instances, ++sequence)
      }
      const { session, base } = open(server, listener, { pushList, pushNotice: ignore })
      return {
        ...base,
        async subscribe({ name }) {
          const path = `${namespace}/${name}`
          const { services } = cluster.dataAt(server.host)
          cluster.authorize(path)
          pushList(path, services.get(path) ?? [])
        },
        unsubscribe: async ({ name }) => void session.lists.delete(`${namespace}/${name}`),
        setInstances: refuse,
        setPersistent: refuse,
      }
    },
    async openConfigs(server, listener) {
      const pushNotice = (path: string): void => listener.onChange(configAt(path))
      const { session, base } = open(server, listener, { pushList: ignore, pushNotice })
      return {
        ...base,
        async listen(configs) {
          cluster.authorize(namespace)
          for (const { config, md5 } of configs)
            session.digests.set(`${namespace}/${config.dataId}`, md5)
          cluster.publish()
        },
        get: refuse,
        publish: refuse,
        remove: refuse,
        unlisten: refuse,
      }
    },
  }
}
