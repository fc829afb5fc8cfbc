/** The servers behind a round's instances, and the registrations of those that are ephemeral. */
import { NacosApi } from '../../../support/nacos-api.ts'
import { Backends } from '../../release/backends.ts'
import { metadataOf, type Condition, type Instance, type Layout, type Service } from './layout.ts'
import type { Ports } from './steps.ts'

const HOUR_MS = '3600000'

export class Servers implements Disposable {
  readonly #api: NacosApi
  readonly #layout: Layout
  readonly #backends: Readonly<Record<Service, Backends>>

  constructor(url: string, layout: Layout, { web, wiki, db }: Ports) {
    this.#api = new NacosApi(url)
    this.#layout = layout
    this.#backends = { web: new Backends(web), wiki: new Backends(wiki), db: new Backends(db) }
  }

  /** Starts or stops the server of an instance, or changes how it answers its check. */
  async put(instance: Instance, condition: Condition): Promise<void> {
    const { service, host, job } = instance
    const backends = this.#backends[service]
    instance.condition = condition
    if (condition === 'dead') return backends.stop(host)
    backends.behave(host, () => (condition === 'passing' ? 'pass' : 'fail'))
    if (backends.isRunning(host)) return
    if (job === 'primary' || job === 'replica') await backends.startPatroni(host, job)
    else await backends.start(host)
  }

  /** Starts an application that registers itself. It needs no heartbeat for an hour. */
  async startApplication(instance: Instance): Promise<void> {
    await this.put(instance, 'passing')
    await this.#sendRegistration('POST', instance)
    instance.isRegistered = true
  }

  async stopApplication(instance: Instance): Promise<void> {
    await this.#sendRegistration('DELETE', instance)
    instance.isRegistered = false
    await this.put(instance, 'dead')
  }

  [Symbol.dispose](): void {
    for (const backends of Object.values(this.#backends)) backends[Symbol.dispose]()
  }

  async #sendRegistration(method: string, instance: Instance): Promise<void> {
    const lease = {
      'preserved.heart.beat.timeout': HOUR_MS,
      'preserved.ip.delete.timeout': HOUR_MS,
    }
    const query = new URLSearchParams({
      serviceName: this.#layout.nameOf(instance.service),
      ip: instance.host,
      port: String(this.#backends[instance.service].port),
      clusterName: instance.cluster,
      metadata: JSON.stringify({ ...metadataOf(instance), ...lease }),
    })
    await this.#api.call(method, `/nacos/v1/ns/instance?${query.toString()}`)
  }
}
