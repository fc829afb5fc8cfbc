import { hashSync } from 'bcryptjs'
import { once } from 'node:events'
import { createServer, type Server, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { md5 } from '../../../../src/kernel/hash.ts'
import { RecordedServer } from '../../../client/recorded-server.ts'
import { freeHttpPort } from '../../../support/free-port.ts'

const TOKEN = 'eyJhbGciOiJIUzI1NiJ9'

/** The data that the fake Nacos server returns to an import. */
interface Contents {
  /** By `NAMESPACE/GROUP/DATAID`. An encrypted config has `plainText` beside its `content`. */
  readonly configs: Map<string, Readonly<Record<string, string | null>>>
  /** The instances of the services in the group G of the namespace dev, by service name. */
  readonly services: Map<string, readonly Host[]>
  readonly users: { readonly username: string; readonly password: string }[]
  readonly roles: Readonly<Record<'role' | 'username', string>>[]
  readonly permissions: Readonly<Record<'role' | 'resource' | 'action', string>>[]
}

export interface Host {
  readonly ip: string
  readonly port: number
  readonly clusterName: string
  readonly weight: number
  readonly healthy: boolean
  readonly enabled: boolean
  readonly ephemeral: boolean
}

interface Page {
  readonly totalCount: number
  readonly pageItems: readonly object[]
}

class NotFound extends Error {}

const DEV = { namespace: 'dev', namespaceShowName: 'Development', namespaceDesc: 'tests' }
const NAMESPACES = [{ namespace: '', namespaceShowName: 'public', namespaceDesc: 'Default' }, DEV]
const SERVICE = { name: 'db', groupName: 'G', protectThreshold: 0.4, metadata: { team: 'x' } }
const HOST = { ip: '10.1.0.1', port: 5432, clusterName: 'c1', weight: 2.0, metadata: { a: '1' } }
const HOSTS = [
  { ...HOST, healthy: true, enabled: false, ephemeral: false },
  { ...HOST, ip: '10.1.0.2', healthy: true, enabled: true, ephemeral: true },
]

const CHECKER = { type: 'MYSQL', user: 'u', pwd: 'a"b', cmd: 'select 1' }
const CLUSTER = { healthChecker: CHECKER, metadata: {} }
const PORT = { defaultCheckPort: 81, useIPPort4Check: false }
const PORT_IN_V3 = { healthyCheckPort: 81, useInstancePortForCheck: false }

type Query = Readonly<Record<string, string>>
type Handlers = Readonly<Record<string, (query: Query) => unknown>>

function wrap(data: unknown): unknown {
  return { code: 0, message: 'success', data }
}

function idOf(namespace: string = ''): string {
  return namespace === 'public' ? '' : namespace
}

/** The bcrypt hash of the password `a-long-one`, as Nacos stores it. */
const HASH = hashSync('a-long-one', 4)
const USERS = [
  { username: 'nacos', password: HASH },
  { username: 'shop', password: HASH },
]
const ROLES = [
  { role: 'ROLE_ADMIN', username: 'nacos' },
  { role: 'buyers', username: 'shop' },
]
const PERMISSIONS = [{ role: 'buyers', resource: 'dev:*:*', action: 'rw' }]

/** Imitates the responses of Nacos 2.5 or 3.0 to the requests of an import. */
export class FakeNacos implements AsyncDisposable {
  readonly contents: Contents = {
    configs: new Map(),
    services: new Map([['db', HOSTS]]),
    users: [...USERS],
    roles: [...ROLES],
    permissions: [...PERMISSIONS],
  }
  /** If true, every login fails. */
  rejectsLogins = false
  /** Paths for which the server responds with 404. */
  missingPaths: RegExp | undefined
  /** Selects entries that the listings leave out although the totals count them. */
  omits: (entry: object) => boolean = () => false
  /** Runs before each request. If it returns true, it has taken over the response. */
  intercept: (url: string, response: ServerResponse) => boolean = () => false
  #grpc: RecordedServer | undefined
  readonly #server: Server
  readonly #handlers: Handlers

  constructor(version: 2 | 3) {
    this.#handlers = version === 2 ? this.#v1() : this.#v3()
    this.#server = createServer((request, response) => {
      if (this.intercept(request.url ?? '', response)) return
      const { pathname, searchParams } = new URL(request.url ?? '', 'http://nacos')
      const isAbsent = this.missingPaths?.test(pathname) === true
      const handler = isAbsent ? undefined : this.#handlers[pathname.replace('/nacos/', '')]
      const isLogin = pathname.endsWith('/login')
      const isAuthorized = isLogin
        ? !this.rejectsLogins
        : request.headers.authorization === `Bearer ${TOKEN}` ||
          searchParams.get('accessToken') === TOKEN
      response.statusCode = handler === undefined ? 404 : isAuthorized ? 200 : 403
      try {
        const body = isAuthorized ? handler?.(Object.fromEntries(searchParams)) : 'user not found!'
        response.end(body === undefined ? '' : JSON.stringify(body))
      } catch (error) {
        if (!(error instanceof NotFound)) throw error
        response.statusCode = 404
        response.end(JSON.stringify({ code: 30_000, message: 'server error', data: error.message }))
      }
    })
  }

  /** Also opens the gRPC port, which answers every config query with `queryResponse`. */
  async listenWithGrpc(queryResponse: object): Promise<string> {
    const port = await freeHttpPort()
    const success = { resultCode: 200, errorCode: 0, success: true }
    const answers = {
      ServerCheckRequest: [
        'ServerCheckResponse',
        JSON.stringify({ ...success, connectionId: '1' }),
      ],
      HealthCheckRequest: ['HealthCheckResponse', JSON.stringify(success)],
      ConfigQueryRequest: ['ConfigQueryResponse', JSON.stringify({ ...success, ...queryResponse })],
    } as const
    this.#grpc = await RecordedServer.start(answers, port + 1_000)
    return this.listen(port)
  }

  async listen(port: number = 0): Promise<string> {
    await once(this.#server.listen(port, '127.0.0.1'), 'listening')
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#grpc?.[Symbol.asyncDispose]()
    this.#server.closeAllConnections()
    await new Promise((resolve) => this.#server.close(resolve))
  }

  #names(namespace: string): readonly Readonly<Record<string, string>>[] {
    const paths = [...this.contents.configs.keys()].map((path) => path.split('/'))
    return paths.flatMap(([tenant, group = '', dataId = '']) => {
      return tenant === namespace ? [{ dataId, group, groupName: group }] : []
    })
  }

  /** The details of a config. Like Nacos, it decrypts the content but not `md5` or the data key. */
  #config(path: string): object | undefined {
    const { plainText, ...stored } = this.contents.configs.get(path) ?? {}
    const { content } = stored
    if (typeof content !== 'string') return undefined
    return { ...stored, content: plainText ?? content, md5: md5(content) }
  }

  #beta(path: string): object | undefined {
    const { betaIps } = this.contents.configs.get(path) ?? {}
    return betaIps === undefined ? undefined : { betaIps }
  }

  /** Returns a config's history, from a field such as `I tag_a,D tag_a`, oldest first. */
  #history(path: string): readonly Readonly<Record<string, string>>[] {
    const changes = this.contents.configs.get(path)?.['history']?.split(',') ?? []
    const entries = changes.map((change, index) => {
      const [operation = '', grayName = ''] = change.split(' ')
      const publishType = grayName === '' ? 'formal' : 'gray'
      return { id: `${index}`, opType: operation.padEnd(10), publishType, grayName }
    })
    return entries.toReversed()
  }

  #services(namespace: string): readonly object[] {
    if (namespace !== 'dev') return []
    return [...this.contents.services].map(([name, hosts]) => ({
      name,
      groupName: 'G',
      ipCount: hosts.length,
      healthyInstanceCount: hosts.filter(({ healthy }) => healthy).length,
    }))
  }

  #hosts(serviceName: string = ''): readonly Host[] {
    return this.contents.services.get(serviceName.replace('G@@', '')) ?? []
  }

  /** Nacos 2 and 3 show only the clusters that have instances. `port` applies to the cluster c1. */
  #clusters(serviceName: string | undefined, port: object): readonly [string, object][] {
    const names = new Set(this.#hosts(serviceName).map(({ clusterName }) => clusterName))
    return [...names].map((name) => {
      if (name === 'c1') return [name, { ...CLUSTER, ...port }]
      return [name, { healthChecker: { type: name === 'unchecked' ? 'NONE' : 'TCP' } }]
    })
  }

  #instances({ serviceName, clusterName = 'DEFAULT' }: Query): readonly Host[] {
    const hosts = this.#hosts(serviceName).filter((host) => host.clusterName === clusterName)
    if (hosts.length === 0) throw new NotFound(`cluster ${clusterName} is not found!`)
    return hosts.filter((host) => !this.omits(host))
  }

  #page(items: readonly object[], { pageNo, pageSize }: Query): Page {
    const end = Number(pageNo) * Number(pageSize)
    const pageItems = items.slice(end - Number(pageSize), end).filter((item) => !this.omits(item))
    return { totalCount: items.length, pageItems }
  }

  #v1(): Handlers {
    return {
      'v1/auth/login': () => ({ accessToken: TOKEN, tokenTtl: 18_000 }),
      'v1/auth/users/login': () => ({ accessToken: TOKEN, tokenTtl: 18_000 }),
      'v1/console/namespaces': () => ({ code: 200, message: null, data: NAMESPACES }),
      'v1/cs/configs': (query) => {
        const { show, tenant = '', group, dataId } = query
        if (query['beta'] === 'true') {
          return { code: 200, data: this.#beta(`${tenant}/${group}/${dataId}`) ?? null }
        }
        if (show === 'all') return this.#config(`${tenant}/${group}/${dataId}`)
        return this.#page(this.#names(tenant), query)
      },
      'v1/cs/history': (query) => {
        const { tenant = '', group, dataId } = query
        return this.#page(this.#history(`${tenant}/${group}/${dataId}`), query)
      },
      'v1/ns/catalog/services': (query) => {
        const { totalCount, pageItems } = this.#page(
          this.#services(idOf(query['namespaceId'])),
          query,
        )
        return { count: totalCount, serviceList: pageItems }
      },
      'v1/ns/catalog/service': ({ serviceName }) => ({
        service: { ...SERVICE, selector: { type: 'none' } },
        clusters: this.#clusters(serviceName, PORT).map(([name, rest]) =>
          Object.assign({ name }, rest),
        ),
      }),
      'v1/ns/catalog/instances': (query) => {
        const list = this.#instances(query)
        return { list, count: list.length }
      },
      'v1/auth/users': (query) => this.#page(this.contents.users, query),
      'v1/auth/roles': (query) => this.#page(this.contents.roles, query),
      'v1/auth/permissions': (query) => this.#page(this.contents.permissions, query),
    }
  }

  #v3(): Handlers {
    return {
      'v1/auth/login': () => ({ accessToken: TOKEN }),
      'v3/auth/user/login': () => ({ accessToken: TOKEN, tokenTtl: 18_000 }),
      'v3/admin/core/namespace/list': () => {
        return wrap([{ namespace: 'public', namespaceShowName: 'public' }, DEV])
      },
      'v3/admin/cs/config/list': (query) => {
        return wrap(this.#page(this.#names(idOf(query['namespaceId'])), query))
      },
      'v3/admin/cs/config': ({ namespaceId, groupName, dataId }) => {
        const config = this.#config(`${idOf(namespaceId)}/${groupName}/${dataId}`)
        if (config === undefined) throw new NotFound('Config not exist')
        return wrap(config)
      },
      'v3/admin/cs/config/beta': ({ namespaceId, groupName, dataId }) => {
        const beta = this.#beta(`${idOf(namespaceId)}/${groupName}/${dataId}`)
        if (beta === undefined) throw new NotFound('Config is not in beta.')
        return wrap({ grayName: 'beta' })
      },
      'v3/admin/cs/history/list': (query) => {
        const { namespaceId, groupName, dataId } = query
        const entries = this.#history(`${idOf(namespaceId)}/${groupName}/${dataId}`)
        const basics = entries.map(({ grayName: _grayName, ...basic }) => basic)
        return wrap(this.#page(basics, query))
      },
      'v3/admin/cs/history': ({ namespaceId, groupName, dataId, nid }) => {
        const entries = this.#history(`${idOf(namespaceId)}/${groupName}/${dataId}`)
        return wrap(entries.find(({ id }) => id === nid) ?? {})
      },
      'v3/admin/ns/service/list': (query) => {
        return wrap(this.#page(this.#services(idOf(query['namespaceId'])), query))
      },
      'v3/admin/ns/service': ({ serviceName }) => {
        const clusterMap = Object.fromEntries(
          this.#clusters(serviceName, PORT_IN_V3).map(([clusterName, rest]) => {
            return [clusterName, { clusterName, ...rest }]
          }),
        )
        return wrap({ ...SERVICE, selector: { type: 'none' }, clusterMap })
      },
      'v3/admin/ns/instance/list': (query) => wrap(this.#instances(query)),
      'v3/auth/user/list': (query) => wrap(this.#page(this.contents.users, query)),
      'v3/auth/role/list': (query) => wrap(this.#page(this.contents.roles, query)),
      'v3/auth/permission/list': (query) => wrap(this.#page(this.contents.permissions, query)),
    }
  }
}
