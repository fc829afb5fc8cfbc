import { Agent, request } from 'node:http'
import { setTimeout as sleep } from 'node:timers/promises'
import { GrpcClient } from '../../adapters/grpc/client.ts'
import { host, of } from '../../adapters/grpc/requests.ts'
import { drawFrom } from './client.ts'

const TIMEOUT_MS = 3_000
/** The number of attempts that the Java client makes on one server after error responses. */
const TRIES = 4

/** The value of a resource. Undefined means that the resource does not exist. */
export type ResourceValue = number | undefined

/** The kind of resource that a single client changes through any member. */
export type ResourceKind = 'config' | 'namespace' | 'persistent' | 'ephemeral'

export interface TestResource {
  readonly kind: ResourceKind
  readonly id: number
}

/** The protocol through which a client writes to the members. */
export interface WriteTransport {
  /** Returns false if no member acknowledged the write. The write may still have been applied. */
  write(resource: TestResource, value: ResourceValue): Promise<boolean>
  /** Keeps an ephemeral instance with this value registered. Called every 5 s. */
  keep(resource: TestResource, value: ResourceValue): Promise<void>
  end(): void
}

const ipOf = (id: number): string => `10.9.${id >> 8}.${id & 255}`

interface HttpResult {
  readonly status: number
  readonly text: string
}

const reading = new Agent({ keepAlive: true })

/** Sends a request. On timeout, closes the connection as Nacos clients do and returns undefined. */
function call(agent: Agent, at: string, line: string, ms: number): Promise<HttpResult | undefined> {
  const [method = '', path = ''] = line.split(' ')
  return new Promise((resolve) => {
    const sent = request({ host: at, port: 8_848, method, path: `/nacos${path}`, agent }, (got) => {
      let text = ''
      got.setEncoding('utf8')
      got.on('data', (chunk: string) => (text += chunk))
      got.on('end', () => end({ status: got.statusCode ?? 0, text }))
      got.on('error', () => end(undefined))
    })
    const timer = setTimeout(() => end(undefined), ms)
    const end = (response: HttpResult | undefined): void => {
      clearTimeout(timer)
      if (response === undefined) sent.destroy()
      resolve(response)
    }
    sent.on('error', () => end(undefined))
    sent.end()
  })
}

/** Returns the value of a resource on a member, or `silent` if the member is unavailable. */
export async function read(
  { kind, id }: TestResource,
  at: string,
): Promise<ResourceValue | 'silent'> {
  const paths = {
    config: `/v1/cs/configs?dataId=c${id}&group=G`,
    namespace: `/v1/console/namespaces?show=all&namespaceId=n${id}`,
    persistent: `/v1/ns/instance/list?serviceName=p${id}`,
    ephemeral: `/v1/ns/instance/list?serviceName=e${id}`,
  }
  const response = await call(reading, at, `GET ${paths[kind]}`, 1_000)
  if (response === undefined || response.status === 503) return 'silent'
  const [, found] = /(?:^|"v":"|"namespaceShowName":")(\d+)(?:$|")/.exec(response.text) ?? []
  return found === undefined ? undefined : Number(found)
}

/** Imitates a Nacos 1.x client, which sends each request to a random member. */
export class HttpWriter implements WriteTransport {
  readonly #hosts: readonly string[]
  readonly #agent = new Agent({ keepAlive: true })

  constructor(hosts: readonly string[]) {
    this.#hosts = hosts
  }

  async write({ kind, id }: TestResource, value: ResourceValue): Promise<boolean> {
    const at = drawFrom(this.#hosts)
    const config = `/v1/cs/configs?dataId=c${id}&group=G`
    const isEphemeral = kind === 'ephemeral'
    const instance = `/v1/ns/instance?serviceName=${kind[0]}${id}&ip=${ipOf(id)}&port=80&ephemeral=${isEphemeral}`
    const isDone = async (line: string): Promise<boolean> => {
      const response = await call(this.#agent, at, line, TIMEOUT_MS)
      return response?.status === 200 && /^(?:ok|true$|.*"data":true)/.test(response.text)
    }
    if (kind === 'config') {
      return isDone(value === undefined ? `DELETE ${config}` : `POST ${config}&content=${value}`)
    }
    if (kind === 'namespace') {
      const space = `/v2/console/namespace?namespaceId=n${id}`
      if (value === undefined) return isDone(`DELETE ${space}`)
      if (await isDone(`POST ${space}&namespaceName=${value}`)) return true
      // Creation fails if the namespace exists, possibly from an earlier attempt.
      return (await read({ kind, id }, at)) === value
    }
    if (value === undefined) return isDone(`DELETE ${instance}`)
    return isDone(`POST ${instance}&metadata=v%3D${value}`)
  }

  async keep(resource: TestResource, value: ResourceValue): Promise<void> {
    if (value === undefined) return
    const instance = `serviceName=e${resource.id}&ip=${ipOf(resource.id)}&port=80`
    const line = `PUT /v1/ns/instance/beat?${instance}`
    const response = await call(this.#agent, drawFrom(this.#hosts), line, TIMEOUT_MS)
    if (response?.text.includes('20404') === true) await this.write(resource, value)
  }

  end(): void {
    this.#agent.destroy()
  }
}

/**
 * Imitates a Nacos 2.x client, which keeps one connection and switches members when a request
 * fails.
 */
export class GrpcWriter implements WriteTransport {
  readonly #hosts: readonly string[]
  /** Whether abandoned connections are always closed, which removes their ephemeral instances. */
  readonly #closes: boolean
  readonly #left: GrpcClient[] = []
  #connection: GrpcClient | undefined

  constructor(hosts: readonly string[], closes: boolean) {
    this.#hosts = hosts
    this.#closes = closes
  }

  async write({ kind, id }: TestResource, value: ResourceValue): Promise<boolean> {
    const config = { dataId: `c${id}`, group: 'G', tenant: '' }
    if (kind === 'config') {
      return value === undefined
        ? this.#send('ConfigRemoveRequest', config)
        : this.#send('ConfigPublishRequest', { ...config, content: `${value}` })
    }
    const isEphemeral = kind === 'ephemeral'
    const what = { ip: ipOf(id), port: 80, ephemeral: isEphemeral, metadata: { v: `${value}` } }
    const type = value === undefined ? 'deregisterInstance' : 'registerInstance'
    const payload = of(`${kind[0]}${id}`, { type, instance: host(id, what) })
    return this.#send(isEphemeral ? 'InstanceRequest' : 'PersistentInstanceRequest', payload)
  }

  async keep(resource: TestResource, value: ResourceValue): Promise<void> {
    const before = this.#connection
    // Switch away from a paused member immediately.
    for (let tries = 0; tries < 3; tries++) {
      if (await this.#send('HealthCheckRequest', {})) break
    }
    if (this.#connection !== before && value !== undefined) await this.write(resource, value)
  }

  end(): void {
    for (const client of [...this.#left, this.#connection]) client?.session.destroy()
  }

  async #send(type: string, body: object): Promise<boolean> {
    const connection = (this.#connection ??= await this.#connect())
    if (connection === undefined) return false
    for (let tries = 0; tries < TRIES; tries++) {
      const response = await inTime(connection.request(type, body))
      if (response === undefined) break
      if (response.type !== 'ErrorResponse') return response.json['resultCode'] === 200
    }
    this.#leave(connection)
    return false
  }

  async #connect(): Promise<GrpcClient | undefined> {
    const connection = new GrpcClient(9_848, 'http', drawFrom(this.#hosts))
    if ((await inTime(connection.request('ServerCheckRequest'))) === undefined) {
      this.#leave(connection)
      return undefined
    }
    connection.setUp()
    await sleep(100)
    return connection
  }

  /**
   * Abandons a connection. Real clients do not cancel pending requests, and some leave the
   * connection open.
   */
  #leave(connection: GrpcClient): void {
    this.#connection = undefined
    if (this.#closes || Math.random() < 0.5) connection.session.destroy()
    else this.#left.push(connection)
  }
}

async function inTime<T>(response: Promise<T>): Promise<T | undefined> {
  try {
    return await Promise.race([response, sleep(TIMEOUT_MS, undefined, { ref: false })])
  } catch {
    return undefined
  }
}
