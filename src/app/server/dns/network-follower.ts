import { isDeepStrictEqual } from 'node:util'
import { readHostNameServers } from '../../../adapters/dns/forward/resolv-conf.ts'
import type { HostNetwork } from '../../../adapters/dns/host-network.ts'
import { localNets } from '../../../adapters/dns/local-addresses.ts'
import type { DnsWorkerPool } from '../../../adapters/dns/worker-pool.ts'
import type { ZoneTable } from '../../../core/dns/compile/zone-table.ts'
import { AddressSet } from '../../../core/dns/message/address-set.ts'
import type { KnownAskers } from '../../../core/dns/selection/asker.ts'
import type { EngineClock } from '../../../engine/ports.ts'
import { millis } from '../../../kernel/brand.ts'
import { CairnError } from '../../../kernel/errors.ts'
import type { Settings } from '../../settings/settings.ts'
import type { DnsForwarding } from './forwarding.ts'
import { listOtherNameServers } from './other-name-servers.ts'
import { listNameServers } from './settings.ts'
import { findSiteNetworks } from './site-networks.ts'
import type { DnsVisibility } from './visibility.ts'

const POLL_MS = millis(5_000)

interface NetworkFollowerDeps {
  readonly network: HostNetwork
  readonly workers: Pick<DnsWorkerPool, 'setNetworks' | 'updateListeners'>
  readonly forwarding: Pick<DnsForwarding, 'setAttached' | 'servers'>
  readonly visibility: Pick<DnsVisibility, 'setNearby'>
  readonly table: Pick<ZoneTable, 'setNameServers'>
  readonly clock: Pick<EngineClock, 'every'>
}

/** Keeps everything in DNS that depends on the host's addresses and name servers up to date. */
export class NetworkFollower implements Disposable {
  /** What the workers know of their askers, for the explainer. It is changed in place. */
  readonly askers: KnownAskers = { localNets: [], nameServers: [] }
  /** The clients that the workers exempt from the rate limit. */
  rateExempt: AddressSet = new AddressSet([])
  #settings: Settings
  readonly #deps: NetworkFollowerDeps
  #poll: Disposable | undefined
  #isPublished = false
  #members: readonly string[] = []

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

  /** Sets the hosts of the cluster's members. */
  setMembers(hosts: readonly string[]): void {
    this.#members = hosts
    if (this.#isPublished && this.#refreshAskers()) this.#isPublished = this.#publish()
  }

  update(): void {
    const { network, workers } = this.#deps
    const hasNewAddresses = network.refresh()
    const hasNewAskers = this.#refreshAskers()
    if (hasNewAddresses || hasNewAskers || !this.#isPublished) this.#isPublished = this.#publish()
    void workers.updateListeners()
  }

  [Symbol.dispose](): void {
    this.#poll?.[Symbol.dispose]()
  }

  /** Returns true if `askers` has changed. */
  #refreshAskers(): boolean {
    const { network, forwarding } = this.#deps
    const servers = [...forwarding.servers, ...readHostNameServers()]
    const hosts = { interfaces: network.interfaces, members: this.#members }
    const askers: KnownAskers = {
      localNets: localNets(network.interfaces),
      nameServers: listOtherNameServers(this.#settings, servers, hosts),
    }
    if (isDeepStrictEqual(askers, this.askers)) return false
    Object.assign(this.askers, askers)
    return true
  }

  /** Returns false if the DNS table has no space for the new addresses. */
  #publish(): boolean {
    const { network, workers, forwarding, visibility, table } = this.#deps
    const { nearby, mayForward, rateExempt } = findSiteNetworks(
      this.#settings.dns,
      network.attached,
    )
    this.rateExempt = new AddressSet(rateExempt)
    workers.setNetworks({ allow: mayForward, rateExempt, askers: this.askers })
    forwarding.setAttached(network.attached)
    visibility.setNearby(nearby)
    try {
      table.setNameServers(listNameServers(this.#settings, network.interfaces))
      return true
    } catch (error) {
      if (!(error instanceof CairnError)) throw error
      return false
    }
  }
}
