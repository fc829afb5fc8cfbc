/** The HTTP requests of applications and operators. */
import type { ServiceResponse } from '../../../src/api/services.ts'
import { eventually } from '../../support/eventually.ts'
import { sendRequest } from '../../support/send-request.ts'
import type { Place } from './model.ts'

export type Params = Readonly<Record<string, string | number | boolean | undefined>>

export interface Reply {
  readonly status: number
  readonly text: string
}

export const OK = 200
export const REFUSED = 409
export const UNAVAILABLE = 503
const NOT_FOUND = 404
const PORT = 8_080
/** With these, an ephemeral instance stays healthy for an hour without heartbeats. */
const LEASE = {
  'preserved.heart.beat.timeout': '3600000',
  'preserved.ip.delete.timeout': '3600000',
}

export class Api {
  readonly #url: string
  readonly #headers: Readonly<Record<string, string>>

  constructor(url: string, key?: string) {
    this.#url = url
    this.#headers = key === undefined ? {} : { authorization: `Bearer ${key}` }
  }

  /** Sends a request once. `route` is a method and a path below `/cairn/v1` or `/nacos`. */
  async sendOnce(route: string, params: Params = {}, body?: object): Promise<Reply> {
    const [method = '', path = ''] = route.split(' ')
    const query = new URLSearchParams()
    for (const [name, value] of Object.entries(params))
      if (value !== undefined) query.set(name, String(value))
    const isNacos = path.startsWith('/nacos/')
    const response = await sendRequest(
      `${this.#url}${isNacos ? '' : '/cairn/v1'}${path}?${query.toString()}`,
      {
        method,
        // Cairn treats client libraries in a way of their own.
        headers: isNacos ? { 'user-agent': 'Nacos-Java-Client:v1.4.6' } : this.#headers,
        body: body === undefined ? null : JSON.stringify(body),
      },
    )
    return { status: response.status, text: await response.text() }
  }

  /** Repeats a request while the server is unavailable, as it may be after losing a member. */
  send(route: string, params?: Params, body?: object): Promise<Reply> {
    return eventually(async () => {
      const reply = await this.sendOnce(route, params, body)
      if (reply.status === UNAVAILABLE) throw new Error(`${route}: ${reply.text}`)
      return reply
    })
  }

  /** Returns the body of the response. Throws unless the request succeeds. */
  async call(route: string, params?: Params, body?: object): Promise<string> {
    const { status, text } = await this.send(route, params, body)
    if (status !== OK) throw new Error(`${route} failed with ${status}: ${text}`)
    return text
  }

  async register(place: Place, enabled: boolean = true): Promise<void> {
    await this.call('POST /nacos/v1/ns/instance', { ...registrationOf(place), enabled })
  }

  async deregister(place: Place): Promise<void> {
    await this.call('DELETE /nacos/v1/ns/instance', addressOf(place))
  }

  /** Disables an instance as a script does before it stops the application. */
  async runStopHook(place: Place, method: 'PUT' | 'PATCH'): Promise<void> {
    const params = method === 'PUT' ? registrationOf(place) : addressOf(place)
    await this.call(`${method} /nacos/v1/ns/instance`, { ...params, enabled: false })
  }

  async findService(serviceName: string): Promise<ServiceResponse | undefined> {
    const { status, text } = await this.send('GET /service', { serviceName })
    if (status === NOT_FOUND) return undefined
    if (status !== OK) throw new Error(`GET /service failed with ${status}: ${text}`)
    return JSON.parse(text) as ServiceResponse
  }

  /** Creates a user who may change all services, and returns the user's key. */
  async addUser(username: string): Promise<string> {
    await this.call('POST /users', { username, password: 'a-long-password', role: 'writer@public' })
    return (JSON.parse(await this.call('POST /users/keys', { username })) as { key: string }).key
  }
}

export function addressOf({ service, ip, cluster, isEphemeral }: Place): Params {
  return { serviceName: service, ip, port: PORT, clusterName: cluster, ephemeral: isEphemeral }
}

function registrationOf(place: Place): Params {
  return { ...addressOf(place), metadata: JSON.stringify({ ...LEASE, version: place.version }) }
}
