import type { HostNetwork } from '../../../adapters/dns/host-network.ts'
import { attachedNets, localNets } from '../../../adapters/dns/local-addresses.ts'
import type { DnsWorkerPool } from '../../../adapters/dns/worker-pool.ts'
import type { ZoneTable } from '../../../core/dns/compile/zone-table.ts'
import { INTERNAL_NETWORKS } from '../../../core/dns/message/private-networks.ts'
import type { EngineClock } from '../../../engine/ports.ts'
import { millis } from '../../../kernel/brand.ts'
import { CairnError } from '../../../kernel/errors.ts'
import type { Settings } from '../../settings/settings.ts'
import { listAllowedNetworks } from './forward-settings.ts'
import type { DnsForwarding } from './forwarding.ts'
import { listNameServers } from './settings.ts'
import type { DnsVisibility } from './visibility.ts'

const POLL_MS = millis(5_000)

interface NetworkFollowerDeps {
  readonly network: HostNetwork
  readonly workers: Pick<DnsWorkerPool, 'setNetworks' | 'updateListeners'>
  readonly forwarding: Pick<DnsForwarding, 'setAttached'>
  readonly visibility: Pick<DnsVisibility, 'setNearby'>
  readonly table: Pick<ZoneTable, 'setNameServers'>
  readonly clock: Pick<EngineClock, 'every'>
}

/** Keeps everything in DNS that depends on the host's addresses up to date. */
export class NetworkFollower implements Disposable {
  /** The workers' `localNets` for the explainer. The array is changed in place. */
  readonly localNets: number[] = []
  #settings: Settings
  readonly #deps: NetworkFollowerDeps
  #poll: Disposable | undefined
  #isPublished = false

  constructor(settings: Settings, deps: NetworkFollowerDeps) {
    this.#settings = settings
    this.#deps = deps
  }

  start(): void {
    this.#poll = this.#deps.clock.every(POLL_MS, () => this.update())
  }

  /** Applies `dns.recursion_allow`, and reads the host's addresses again. */
  reload({ dns: { recursionAllow } }: Settings): void {
    this.#settings = { ...this.#settings, dns: { ...this.#settings.dns, recursionAllow } }
    this.#isPublished = false
    this.update()
  }

  update(): void {
    const { network, workers } = this.#deps
    if (network.refresh() || !this.#isPublished) this.#isPublished = this.#publish()
    void workers.updateListeners()
  }

  [Symbol.dispose](): void {
    this.#poll?.[Symbol.dispose]()
  }

  /** Returns false if the DNS table has no space for the new addresses. */
  #publish(): boolean {
    const { network, workers, forwarding, visibility, table } = this.#deps
    this.localNets.splice(0, Infinity, ...localNets(network.interfaces))
    const allow = listAllowedNetworks(this.#settings.dns, network.interfaces)
    workers.setNetworks({ allow, localNets: this.localNets })
    const attached = attachedNets(network.interfaces)
    forwarding.setAttached(attached)
    visibility.setNearby([...new Set([...INTERNAL_NETWORKS, ...attached, ...allow])])
    try {
      table.setNameServers(listNameServers(this.#settings, network.interfaces))
      return true
    } catch (error) {
      if (!(error instanceof CairnError)) throw error
      return false
    }
  }
}
