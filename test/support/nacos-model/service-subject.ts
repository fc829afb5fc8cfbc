import type { GrpcClient } from '../../adapters/grpc/client.ts'
import type { Driver, Reply, Subject, View } from './driver.ts'
import {
  describeInstance,
  isHttp,
  type Instance,
  type NamingModel,
  type NamingStep,
  type Target,
  type Values,
} from './naming.ts'

interface Host extends Omit<Instance, 'address' | 'cluster'> {
  readonly port: number
  readonly clusterName: string
}

const LIBRARY_HEADERS = { 'user-agent': 'Nacos-Java-Client:v1.4.8' }

/** A service that is read by a query, a subscriber, an HTTP client and an operator. */
export class ServiceSubject implements Subject<NamingStep> {
  readonly model: NamingModel
  readonly #driver: Driver
  readonly #name: string

  constructor(driver: Driver, name: string, model: NamingModel) {
    this.#driver = driver
    this.#name = name
    this.model = model
  }

  async start(): Promise<void> {
    await this.#grpc('reader', 'SubscribeServiceRequest', { subscribe: true, clusters: '' })
  }

  async send(step: NamingStep): Promise<boolean> {
    if (step.verb === 'close') {
      this.#driver.close(step.by)
      return true
    }
    return (await this.#call(step)).isOk
  }

  async observe(): Promise<View> {
    const [query, east, http, admin, service] = await Promise.all([
      this.#grpc('reader', 'ServiceQueryRequest', {}),
      this.#grpc('reader', 'ServiceQueryRequest', { cluster: 'east' }),
      this.#http('GET /v1/ns/instance/list', {}),
      this.#http('GET /v3/admin/ns/instance/list', { clusterName: 'DEFAULT' }),
      this.#http('GET /v3/admin/ns/service', {}),
    ])
    const { pushes } = await this.#client('reader')
    const { protectThreshold } = (service.data ?? {}) as { protectThreshold?: number }
    return {
      query: this.#describe(hostsIn(query.data)),
      east: this.#describe(hostsIn(east.data)),
      pushed: this.model.pushed && this.#describe(hostsIn(pushes.at(-1)?.json)),
      http: this.#describe((http.data as { hosts: Host[] }).hosts),
      admin: this.#describe(admin.isOk ? (admin.data as Host[]) : []),
      threshold: protectThreshold,
    }
  }

  expect(): View {
    const { model } = this
    return {
      query: describeAll(model.list()),
      east: describeAll(model.list('grpc', 'east')),
      pushed: model.pushed && describeAll(model.pushed),
      http: describeAll(model.list('http')),
      admin: describeAll(model.instances().filter(({ cluster }) => cluster === 'DEFAULT')),
      threshold: model.threshold,
    }
  }

  async #call(step: Exclude<NamingStep, { verb: 'close' }>): Promise<Reply> {
    if (step.verb === 'register') return this.#change(step.by, 'POST', step.instance)
    if (step.verb === 'deregister') return this.#change(step.by, 'DELETE', step.target)
    if (step.verb === 'batch') {
      const instances = step.instances.map((instance) => this.#toHost(instance))
      const body = { type: 'batchRegisterInstance', instances }
      return this.#grpc(step.by, 'BatchInstanceRequest', body)
    }
    if (step.verb === 'update') {
      const route = step.api === 'v1' ? 'PUT /v1/ns/instance' : 'PUT /v3/admin/ns/instance'
      return this.#http(route, this.#toParams({ ...step.target, ...step.values }))
    }
    if (step.verb === 'beat') {
      const params = this.#toParams(step.target)
      const body = { ip: params.ip, port: params.port, cluster: params.clusterName, weight: 1 }
      const serviceName = `DEFAULT_GROUP@@${this.#name}`
      const beat = step.isFull ? JSON.stringify({ ...body, serviceName }) : undefined
      const { data } = await this.#http('PUT /v1/ns/instance/beat', { ...params, beat })
      return { isOk: (data as { code: number }).code === 10_200, data }
    }
    if (step.verb === 'deleteService') return this.#http('DELETE /v3/admin/ns/service', {})
    const method = step.verb === 'createService' ? 'POST' : 'PUT'
    const params = { protectThreshold: step.threshold, ephemeral: step.ephemeral }
    return this.#http(`${method} /v3/admin/ns/service`, params)
  }

  #change(by: string, method: 'POST' | 'DELETE', target: Target): Promise<Reply> {
    if (isHttp(by)) {
      const params = { serviceName: this.#name, ...this.#toParams(target) }
      const headers = by === 'http' ? LIBRARY_HEADERS : {}
      return this.#driver.http(`${method} /v1/ns/instance`, params, headers)
    }
    return this.#grpc(by, target.ephemeral ? 'InstanceRequest' : 'PersistentInstanceRequest', {
      type: method === 'POST' ? 'registerInstance' : 'deregisterInstance',
      instance: this.#toHost(target),
    })
  }

  #toHost({ address, cluster, ...rest }: Target & Partial<Values>) {
    const port = this.#driver.server.ports[address]
    return { ip: '127.0.0.1', port, clusterName: cluster, ...rest }
  }

  #toParams(target: Target & Partial<Values>) {
    const { metadata, ...rest } = this.#toHost(target)
    return { ...rest, metadata: metadata && JSON.stringify(metadata) }
  }

  #describe(hosts: readonly Host[]): readonly string[] {
    const ports = Object.entries(this.#driver.server.ports)
    return describeAll(
      hosts.map((host) => {
        const address = ports.find(([, port]) => port === host.port)?.[0] ?? `${host.port}`
        return { ...host, address, cluster: host.clusterName }
      }),
    )
  }

  #client(name: string): Promise<GrpcClient> {
    return this.#driver.connect(name, 'naming')
  }

  async #grpc(by: string, type: string, body: object): Promise<Reply> {
    const service = { namespace: 'public', groupName: 'DEFAULT_GROUP', serviceName: this.#name }
    const { json } = await (await this.#client(by)).request(type, { ...service, ...body })
    return { isOk: json['resultCode'] === 200, data: json }
  }

  #http(request: string, params: object): Promise<Reply> {
    return this.#driver.http(request, { serviceName: this.#name, ...params })
  }
}

function hostsIn(message: unknown): readonly Host[] {
  return (message as { serviceInfo?: { hosts: Host[] } } | undefined)?.serviceInfo?.hosts ?? []
}

function describeAll(instances: readonly Instance[]): readonly string[] {
  return instances.map(describeInstance).toSorted()
}
