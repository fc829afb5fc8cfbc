import { hash } from 'node:crypto'
import type { ConfigModel, ConfigStep, Publication } from './config.ts'
import type { Driver, Reply, Subject, View } from './driver.ts'

type Json = Readonly<Record<string, unknown>>

const BETA_IPS: Readonly<Record<string, string>> = { beta: '127.0.0.1', otherBeta: '127.0.0.9' }

/** A config that is read by queries, a listener, an HTTP client and an operator. */
export class ConfigSubject implements Subject<ConfigStep> {
  readonly model: ConfigModel
  readonly #driver: Driver
  readonly #name: string
  /** The content that the listener has. */
  #listened: string | undefined

  constructor(driver: Driver, name: string, model: ConfigModel) {
    this.#driver = driver
    this.#name = name
    this.model = model
  }

  async start(): Promise<void> {
    const md5 = this.#listened === undefined ? '' : hash('md5', this.#listened)
    const configListenContexts = [{ dataId: this.#name, group: 'G', tenant: '', md5 }]
    await this.#grpc('ConfigBatchListenRequest', { listen: true, configListenContexts })
  }

  async send(step: ConfigStep): Promise<boolean> {
    return (await this.#call(step)).isOk
  }

  async observe(): Promise<View> {
    const [query, tagged, http, admin, beta] = await Promise.all([
      this.#query(undefined),
      this.#query('blue'),
      this.#http('GET', 'v1', {}),
      this.#http('GET', 'v3', {}),
      this.#http('GET', 'beta', {}),
    ])
    // Like a client, the listener reads only after a push.
    if ((await this.#driver.connect('client', 'config')).pushes.splice(0).length > 0) {
      this.#listened = (await this.#query(undefined))?.content
      await this.start()
    }
    const { content, type, configTags } = (admin.data ?? {}) as Json
    return {
      query,
      tagged,
      listened: this.#listened,
      http: http.isOk ? http.data : undefined,
      admin: admin.isOk ? { content, type, labels: configTags || undefined } : undefined,
      beta: beta.isOk ? (beta.data as Json | null)?.['content'] : undefined,
    }
  }

  expect(): View {
    const { model } = this
    const query = model.read(false)
    const tagged = model.read(true)
    const content = query?.content
    return {
      query,
      tagged,
      listened: content,
      http: content,
      admin: model.formal,
      beta: model.beta,
    }
  }

  #call(step: ConfigStep): Promise<Reply> {
    const { api } = step
    if (step.verb === 'stopBeta') return this.#http('DELETE', 'beta', {})
    if (step.verb !== 'publish') {
      const tag = step.verb === 'removeTag' ? 'blue' : undefined
      if (api === 'grpc') return this.#grpc('ConfigRemoveRequest', { tag })
      return this.#http('DELETE', api, { tag })
    }
    const { channel, content, expected, type, labels } = step
    const casMd5 = expected && hash('md5', expected)
    const betaIps = BETA_IPS[channel]
    const tag = channel === 'tag' ? 'blue' : undefined
    const more = { type, tag, [api === 'v3' ? 'configTags' : 'config_tags']: labels }
    if (api !== 'grpc') return this.#http('POST', api, { content, ...more }, { casMd5, betaIps })
    const additionMap = { ...more, betaIps }
    return this.#grpc('ConfigPublishRequest', { content, casMd5, additionMap })
  }

  async #query(tag: string | undefined): Promise<(Publication & { isBeta: boolean }) | undefined> {
    const { isOk, data } = await this.#grpc('ConfigQueryRequest', { tag })
    const json = data as { content: string; contentType?: string; beta?: boolean }
    const { content, contentType: type = 'text', beta: isBeta = false } = json
    return isOk ? { content, type, isBeta } : undefined
  }

  async #grpc(type: string, body: object): Promise<Reply> {
    const client = await this.#driver.connect('client', 'config')
    const config = { dataId: this.#name, group: 'G', tenant: '' }
    const { json } = await client.request(type, { ...config, ...body })
    return { isOk: json['resultCode'] === 200, data: json }
  }

  #http(method: string, api: 'v1' | 'v3' | 'beta', params: object, headers = {}): Promise<Reply> {
    const path = {
      v1: '/v1/cs/configs',
      v3: '/v3/admin/cs/config',
      beta: '/v3/admin/cs/config/beta',
    }
    const config = { dataId: this.#name, [api === 'v1' ? 'group' : 'groupName']: 'G' }
    return this.#driver.http(`${method} ${path[api]}`, { ...config, ...params }, headers)
  }
}
