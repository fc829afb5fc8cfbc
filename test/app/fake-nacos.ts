import { hashSync } from 'bcryptjs'
import { createServer, type Server } from 'node:http'
import type { AddressInfo } from 'node:net'

const TOKEN = 'eyJhbGciOiJIUzI1NiJ9'

/** What a real Nacos 2.5 or 3.0 answers to the calls of an import, for the things that it has. */
interface Contents {
  /** By `NAMESPACE/GROUP/DATAID`. */
  readonly configs: Map<string, Readonly<Record<string, string | null>>>
}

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
type Answers = Readonly<Record<string, (query: Query) => unknown>>

function wrap(data: unknown): unknown {
  return { code: 0, message: 'success', data }
}

function idOf(namespace: string = ''): string {
  return namespace === 'public' ? '' : namespace
}

/** As Nacos keeps the password `a-long-one`. */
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

function page(pageItems: readonly unknown[]): object {
  return { totalCount: pageItems.length, pageNumber: 1, pagesAvailable: 1, pageItems }
}

export class FakeNacos implements AsyncDisposable {
  readonly contents: Contents = { configs: new Map() }
  /** Every password is wrong. */
  refusesLogins = false
  /** Paths that it answers with 404. */
  lacks: RegExp | undefined
  readonly #server: Server
  readonly #answers: Answers

  constructor(version: 2 | 3) {
    this.#answers = version === 2 ? this.#v1() : this.#v3()
    this.#server = createServer((request, response) => {
      const { pathname, searchParams } = new URL(request.url ?? '', 'http://nacos')
      const isAbsent = this.lacks?.test(pathname) === true
      const answer = isAbsent ? undefined : this.#answers[pathname.replace('/nacos/', '')]
      const isLogin = pathname.endsWith('/login')
      const isIn = isLogin
        ? !this.refusesLogins
        : request.headers.authorization === `Bearer ${TOKEN}`
      response.statusCode = answer === undefined ? 404 : isIn ? 200 : 403
      const said = isIn ? answer?.(Object.fromEntries(searchParams)) : 'user not found!'
      response.end(said === undefined ? '' : JSON.stringify(said))
    })
  }

  async listen(): Promise<string> {
    await new Promise<void>((resolve) => this.#server.listen(0, '127.0.0.1', resolve))
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#server.closeAllConnections()
    await new Promise((resolve) => this.#server.close(resolve))
  }

  #names(namespace: string): readonly Readonly<Record<string, string>>[] {
    const paths = [...this.contents.configs.keys()].map((path) => path.split('/'))
    return paths.flatMap(([tenant, group = '', dataId = '']) => {
      return tenant === namespace ? [{ dataId, group, groupName: group }] : []
    })
  }

  #v1(): Answers {
    return {
      'v1/auth/login': () => ({ accessToken: TOKEN, tokenTtl: 18_000 }),
      'v1/console/namespaces': () => ({ code: 200, message: null, data: NAMESPACES }),
      'v1/cs/configs': ({ show, tenant = '', group, dataId, pageNo }) => {
        if (show === 'all') return this.contents.configs.get(`${tenant}/${group}/${dataId}`)
        const all = this.#names(tenant)
        const from = Number(pageNo) - 1
        return { totalCount: all.length, pageItems: all.slice(from, from + 1) }
      },
      'v1/ns/catalog/services': ({ namespaceId }) => {
        return { count: 1, serviceList: namespaceId === 'dev' ? [SERVICE] : [] }
      },
      'v1/ns/catalog/service': () => {
        const service = { ...SERVICE, selector: { type: 'none' } }
        return { service, clusters: [{ name: 'c1', ...CLUSTER, ...PORT }] }
      },
      'v1/ns/catalog/instances': () => ({ list: HOSTS, count: HOSTS.length }),
      'v1/auth/users': () => page(USERS),
      'v1/auth/roles': () => page(ROLES),
      'v1/auth/permissions': () => page(PERMISSIONS),
    }
  }

  #v3(): Answers {
    return {
      'v1/auth/login': () => ({ accessToken: TOKEN }),
      'v3/admin/core/namespace/list': () => {
        return wrap([{ namespace: 'public', namespaceShowName: 'public' }, DEV])
      },
      'v3/admin/cs/config/list': ({ namespaceId }) => {
        const all = this.#names(idOf(namespaceId))
        return wrap({ totalCount: all.length, pageItems: all })
      },
      'v3/admin/cs/config': ({ namespaceId, groupName, dataId }) => {
        return wrap(this.contents.configs.get(`${idOf(namespaceId)}/${groupName}/${dataId}`))
      },
      'v3/admin/ns/service/list': ({ namespaceId }) => {
        return wrap({ totalCount: 1, pageItems: namespaceId === 'dev' ? [SERVICE] : [] })
      },
      'v3/admin/ns/service': () => {
        const clusterMap = { c1: { clusterName: 'c1', ...CLUSTER, ...PORT_IN_V3 } }
        return wrap({ ...SERVICE, selector: { type: 'none' }, clusterMap })
      },
      'v3/admin/ns/instance/list': () => wrap(HOSTS),
      'v3/auth/user/list': () => wrap(page(USERS)),
      'v3/auth/role/list': () => wrap(page(ROLES)),
      'v3/auth/permission/list': () => wrap(page(PERMISSIONS)),
    }
  }
}
