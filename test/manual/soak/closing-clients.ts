import { createHash } from 'node:crypto'
import { Agent, request } from 'node:http'
import { setTimeout as sleep } from 'node:timers/promises'
import { GrpcClient } from '../../adapters/grpc/client.ts'
import { withToken } from '../../adapters/grpc/with-token.ts'

/** A client's server ports, namespace, address and token. */
export interface SoakClientOptions {
  readonly http: number
  readonly grpc: number
  readonly namespace: string
  readonly ip: string
  readonly token: string
}

/** A client that registers one instance of `shop` and listens to the config `live`. */
export interface SoakClient {
  /** MD5 of the latest content received. */
  readonly heard: string
  /** Number of failed responses. */
  readonly refused: number
}

const BEAT_MS = 5_000
const GROUP = 'DEFAULT_GROUP'
const agent = new Agent({ keepAlive: true })

export function md5(text: string): string {
  return createHash('md5').update(text).digest('hex')
}

/** A gRPC client that behaves like those of Nacos 2 and 3. */
export class GrpcSoakClient implements SoakClient {
  readonly #client: GrpcClient
  readonly #place: SoakClientOptions
  heard = ''
  refused = 0

  constructor(place: SoakClientOptions) {
    this.#place = place
    this.#client = new GrpcClient(place.grpc)
  }

  async start(): Promise<void> {
    const { namespace, ip } = this.#place
    this.#client.acknowledge = ({ type }) => {
      if (type === 'ConfigChangeNotifyRequest') void this.#read()
      return { resultCode: 200 }
    }
    this.#client.setUp({ abilityTable: {} })
    await this.#client.next()
    const service = { namespace, groupName: GROUP, serviceName: 'shop' }
    const instance = { ip, port: 80, weight: 1, healthy: true, enabled: true, ephemeral: true }
    await this.#request('InstanceRequest', { ...service, type: 'registerInstance', instance })
    await this.#request('SubscribeServiceRequest', { ...service, subscribe: true, clusters: '' })
    const config = { tenant: namespace, group: GROUP, dataId: 'live', md5: '' }
    await this.#request('ConfigBatchListenRequest', {
      listen: true,
      configListenContexts: [config],
    })
    await this.#read()
  }

  async #read(): Promise<void> {
    const config = { tenant: this.#place.namespace, group: GROUP, dataId: 'live' }
    const { content } = await this.#request('ConfigQueryRequest', config)
    this.heard = md5(String(content))
  }

  async #request(type: string, body: object): Promise<Record<string, unknown>> {
    const sent = this.#client.send(withToken(type, body, this.#place.token)).catch(() => undefined)
    const answer = await sent
    if (answer === undefined) {
      // As real clients do when a server is too busy to take a request.
      await sleep(1_000)
      return this.#request(type, body)
    }
    const { json } = answer
    if (json['resultCode'] !== 200) this.refused++
    return json
  }
}

/** A long-polling HTTP client that behaves like those of Nacos 1. */
export class HttpSoakClient implements SoakClient {
  readonly #place: SoakClientOptions
  heard = ''
  refused = 0

  constructor(place: SoakClientOptions) {
    this.#place = place
  }

  async start(): Promise<void> {
    const { namespace, ip } = this.#place
    const instance = `namespaceId=${namespace}&serviceName=shop&ip=${ip}&port=80`
    await this.#request('POST', `/nacos/v1/ns/instance?${instance}`)
    setInterval(() => void this.#request('PUT', `/nacos/v1/ns/instance/beat?${instance}`), BEAT_MS)
    void this.#listen()
  }

  async #listen(): Promise<never> {
    const { namespace } = this.#place
    const config = `tenant=${namespace}&group=${GROUP}&dataId=live`
    for (;;) {
      const content = await this.#request('GET', `/nacos/v1/cs/configs?${config}`)
      if (content !== undefined) this.heard = md5(content)
      const listened = ['live', GROUP, this.heard, namespace].join('\u0002')
      const form = new URLSearchParams({ 'Listening-Configs': `${listened}\u0001` }).toString()
      const changed = await this.#request('POST', '/nacos/v1/cs/configs/listener', form)
      if (changed === undefined) await sleep(1_000)
    }
  }

  /** Sends a request and returns the body, or undefined on failure. */
  #request(method: string, path: string, form: string = ''): Promise<string | undefined> {
    const headers = {
      accesstoken: this.#place.token,
      'content-type': 'application/x-www-form-urlencoded',
      'content-length': form.length,
      'long-pulling-timeout': '30000',
    }
    const to = { host: '127.0.0.1', port: this.#place.http, agent, method, path, headers }
    return new Promise((resolve) => {
      const fail = (): void => {
        this.refused++
        resolve(undefined)
      }
      const sent = request(to, (answer) => {
        let text = ''
        answer.on('data', (chunk: Buffer) => (text += chunk.toString()))
        answer.on('error', fail)
        answer.on('end', () => (answer.statusCode === 200 ? resolve(text) : fail()))
      })
      sent.on('error', fail)
      sent.end(form)
    })
  }
}
