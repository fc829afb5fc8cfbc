import { Instance } from './instance.ts'
import type { Check, Layout } from './plan.ts'
import { listAddresses } from './site.ts'

export interface Service {
  readonly name: string
  readonly layout: Layout
  readonly check: Check
  readonly instances: readonly Instance[]
}

/** The lab's services, each with three instances of equal weight. */
export class Services {
  readonly all: Service[] = []

  /** Starts the instances of a new service. */
  async add(layout: Layout, check: Check): Promise<Service> {
    const number = this.all.filter((other) => other.layout === layout).length
    const instances = listAddresses(layout, number).map((ip, i) => new Instance(ip, i))
    const service = { name: `${layout}-${number}`, layout, check, instances }
    this.all.push(service)
    await Promise.all(instances.map((instance) => instance.listen()))
    return service
  }
}
