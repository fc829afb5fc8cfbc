import { sendRequest } from './send-request.ts'

/** Query parameters for an ephemeral instance that stays healthy for an hour without heartbeats. */
export const EPHEMERAL =
  '&ephemeral=true&metadata=preserved.heart.beat.timeout=3600000,preserved.ip.delete.timeout=3600000'

/** The few calls of the Nacos Open API that tests make by hand. */
export class NacosApi {
  readonly #url: string

  constructor(url: string) {
    this.#url = url
  }

  /**
   * Registers an instance, persistent unless `more` overrides that. Throws with the response on
   * failure.
   */
  async register(service: string, ip: string, port: number, more = ''): Promise<void> {
    const kind = more.includes('ephemeral=') ? '' : '&ephemeral=false'
    const query = `serviceName=${service}&ip=${ip}&port=${port}${more}${kind}`
    const response = await this.call('POST', `/nacos/v1/ns/instance?${query}`)
    if (response !== 'ok') throw new Error(`registration failed: ${response}`)
  }

  /** Returns the addresses of all listed instances, healthy or not. */
  async listed(service: string): Promise<readonly string[]> {
    const text = await this.call('GET', `/nacos/v1/ns/instance/list?serviceName=${service}`)
    const { hosts } = JSON.parse(text) as { hosts: readonly { ip: string }[] }
    return hosts.map(({ ip }) => ip).toSorted()
  }

  async call(method: string, path: string): Promise<string> {
    const response = await sendRequest(this.#url + path, { method })
    const text = await response.text()
    if (!response.ok) throw new Error(`${method} ${path}: ${response.status} ${text}`)
    return text
  }
}
