import { connectionId, parseWeight, type ConnectionId } from '../../../src/core/registry/ids.ts'
import type { Instance } from '../../../src/core/registry/instance.ts'
import type { Grant } from '../../../src/engine/auth/authorizer.ts'
import type { WriteService } from '../../../src/engine/auth/actions.ts'
import { millis } from '../../../src/kernel/brand.ts'
import { instance, ref } from '../../core/registry/build.ts'
import { toWrite } from '../../engine/grants.ts'
import { HEALTHY_TARGET, REFUSED } from '../prober.ts'
import { nacosInstance, type NacosService } from './nacos-service.ts'
import type { Side, Site } from './site.ts'

type Protocol = 'grpc' | 'http' | 'persistent'

const HEARTBEAT_MS = millis(5_000)
/** How long after its last heartbeat Nacos marks an instance unhealthy, and removes it. */
const UNHEALTHY_MS = 15_000
const REMOVE_MS = 30_000

/** An application at 10.0.0.n that registers on either side, and what operators do to it. */
export class Provider {
  readonly service: string
  readonly ip: string
  readonly protocol: Protocol
  /** The registries in which the application is registered. */
  readonly sides: Set<Side> = new Set()
  wasEdited = false
  readonly #site: Site
  readonly #spec: Instance
  readonly #grant: Grant<WriteService>
  readonly #remote: NacosService
  readonly #starts = { nacos: 0, cairn: 0 }

  constructor(site: Site, service: string, n: number, protocol: Protocol) {
    this.#site = site
    this.service = service
    this.protocol = protocol
    this.#spec = instance(n, { kind: protocol === 'persistent' ? protocol : 'ephemeral' })
    this.ip = this.#spec.ip
    this.#grant = toWrite(ref(service))
    this.#remote = site.nacos.service(service)
    site.clock.every(HEARTBEAT_MS, () => this.#keepAlive())
  }

  /** Returns true if the application is registered on a side, and an operator has disabled it. */
  isOfflineAt(side: Side): boolean {
    return (
      this.sides.has(side) && (side === 'nacos' ? this.#inNacos : this.#inCairn)?.enabled === false
    )
  }

  async register(side: Side): Promise<void> {
    const { naming, connections } = this.#site.cairn.member
    const isPersistent = this.protocol === 'persistent'
    if (side === 'nacos' && !this.#remote.accepts(isPersistent)) return
    this.sides.add(side)
    this.#starts[side] += 1
    if (side === 'nacos') {
      this.#remote.register(
        this.ip,
        nacosInstance(this.ip, isPersistent ? { persistent: true } : {}),
      )
    } else if (this.protocol === 'grpc') {
      const id = this.#connection
      connections.open(id, { id, ip: this.ip, port: 1, agent: '', app: '' })
      await connections.register(this.#grant, id, [this.#spec])
    } else await naming.register(this.#grant, this.#spec, { isFromLibrary: true })
  }

  async deregister(side: Side): Promise<void> {
    const { naming, connections } = this.#site.cairn.member
    this.sides.delete(side)
    if (side === 'nacos') this.#remote.deregister(this.ip)
    else if (this.protocol === 'grpc') {
      await connections.deregister(this.#grant, this.#connection, this.#spec.key)
      connections.close(this.#connection)
    } else await naming.deregister(this.#grant, this.#spec.key)
  }

  /** Stops the application. A persistent instance is always deregistered. */
  async stop(deregisters: boolean): Promise<void> {
    for (const side of this.sides) {
      if (deregisters || this.protocol === 'persistent') await this.deregister(side)
      else if (this.protocol === 'http') {
        if (side === 'nacos') this.#lapseInNacos()
      } else if (side === 'nacos') this.#remote.deregister(this.ip)
      else this.#site.cairn.member.connections.close(this.#connection)
    }
    this.sides.clear()
  }

  /** Edits the listed instance, even an export. The console sends all metadata back. */
  editInNacos(enabled: boolean, weight: number, isFromConsole: boolean): void {
    const listed = this.#inNacos
    if (listed === undefined) return
    this.wasEdited = true
    this.#remote.edit(this.ip, { enabled, weight, metadata: isFromConsole ? listed.metadata : {} })
  }

  async editInCairn(enabled: boolean, weight: number): Promise<void> {
    if (!this.sides.has('cairn')) return
    this.wasEdited = true
    const patch = { enabled, weight: parseWeight(weight) }
    await this.#site.cairn.member.naming.patch(this.#grant, this.#spec.key, patch)
  }

  /** Stores a persistent instance in Cairn, as `cairn import nacos` does. */
  async import(): Promise<void> {
    const listed = this.#inNacos
    if (listed?.persistent !== true) return
    const spec = { ...this.#spec, enabled: listed.enabled, weight: parseWeight(listed.weight) }
    await this.#site.cairn.member.naming.register(this.#grant, spec, { importMode: 'overwrite' })
  }

  get #inNacos(): NacosService['catalog'][number] | undefined {
    return this.#remote.catalog.find(({ ip }) => ip === this.ip)
  }

  get #inCairn(): Instance | undefined {
    return this.#site.cairn.member.registry.find(ref(this.service), this.#spec.key)
  }

  get #connection(): ConnectionId {
    return connectionId(`${this.#starts.cairn}_${this.ip}_1`)
  }

  #keepAlive(): void {
    // A retired persistent address keeps passing its checks.
    if (this.protocol === 'persistent') return
    const { member, prober } = this.#site.cairn
    prober.targets.set(`${this.ip}:8080`, this.sides.size > 0 ? HEALTHY_TARGET : REFUSED)
    if (this.sides.has('nacos') && !this.#remote.has(this.ip)) void this.register('nacos')
    if (!this.sides.has('cairn')) return
    if (this.protocol === 'http') void member.naming.fullBeat(this.#grant, this.#spec)
    else member.connections.recordActivity(this.#connection)
  }

  #lapseInNacos(): void {
    const { clock } = this.#site
    const start = this.#starts.nacos
    const isLapsing = (): boolean => start === this.#starts.nacos && this.#remote.has(this.ip)
    clock.at(clock.now() + UNHEALTHY_MS, () => {
      if (isLapsing()) this.#remote.register(this.ip, nacosInstance(this.ip, { healthy: false }))
    })
    clock.at(clock.now() + REMOVE_MS, () => {
      if (isLapsing()) this.#remote.deregister(this.ip)
    })
  }
}
