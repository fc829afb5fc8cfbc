import { isDeepStrictEqual } from 'node:util'
import { readResolvConf, type ResolvConf } from '../../../adapters/dns/forward/resolv-conf.ts'
import type { ForwardRouting } from '../../../adapters/dns/forward/worker-settings.ts'
import type { DnsWorkerPool } from '../../../adapters/dns/worker-pool.ts'
import type { ForwardingResponse } from '../../../api/dns.ts'
import { ForwardedDomains } from '../../../core/dns/forward/forwarded-domains.ts'
import type { UpstreamAddress } from '../../../core/dns/forward/upstream-address.ts'
import type { EngineClock, Telemetry } from '../../../engine/ports.ts'
import { millis } from '../../../kernel/brand.ts'
import { findShadowedRules } from '../../settings/forward-warnings.ts'
import type { Settings } from '../../settings/settings.ts'
import { buildRouting } from './forward-settings.ts'
import { summarizeForwarding } from './forward-status.ts'
import { formatAddress } from '../../../kernel/address.ts'

/** DHCP clients and VPNs often replace resolv.conf by renaming, which only polling detects. */
const POLL_MS = millis(5_000)

interface DnsForwardingDeps {
  readonly workers: Pick<DnsWorkerPool, 'setRouting' | 'askForwarders' | 'counters'>
  readonly clock: Pick<EngineClock, 'every'>
  readonly telemetry: Pick<Telemetry, 'event'>
}

/** The main thread's side of forwarding. Keeps the workers' routes equal to the settings. */
export class DnsForwarding implements Disposable {
  readonly domains: ForwardedDomains = new ForwardedDomains()
  readonly #deps: DnsForwardingDeps
  #settings: Settings['dns']
  #routing: ForwardRouting | undefined
  /** The last usable content of `dns.resolv_conf`. */
  #file: ResolvConf | undefined
  #isFileRefused = false
  #attached: readonly string[] = []
  #poll: Disposable | undefined
  #loggedDown: ReadonlySet<string> = new Set()

  constructor(settings: Settings['dns'], deps: DnsForwardingDeps) {
    this.#deps = deps
    this.#settings = settings
    this.reload(settings)
  }

  get isEnabled(): boolean {
    return this.#routing?.isEnabled === true
  }

  /** The domains of all routes. */
  get suffixes(): readonly string[] {
    return this.#routing?.routes.map(({ suffix }) => suffix) ?? []
  }

  /** The upstream servers of all routes. A server can appear several times. */
  get servers(): readonly UpstreamAddress[] {
    return this.#routing?.routes.flatMap((route) => route.servers) ?? []
  }

  get upstreams(): readonly string[] {
    return [...new Set(this.servers.map(({ address, port }) => formatAddress(address, port)))]
  }

  reload(settings: Settings['dns']): void {
    // The zone of services changes only at a restart.
    this.#settings = { ...settings, zone: this.#settings.zone }
    this.#isFileRefused = false
    this.#poll?.[Symbol.dispose]()
    if (settings.resolvConf === undefined) this.#file = undefined
    else this.#poll = this.#deps.clock.every(POLL_MS, () => this.#update())
    this.#update()
  }

  /** Sets the networks of the host's addresses, whose upstream servers count as private. */
  setAttached(networks: readonly string[]): void {
    this.#attached = networks
    this.#update()
  }

  /** Logs the rules that the zone files leave without effect. */
  checkRules(zones: readonly string[]): void {
    for (const message of findShadowedRules(this.#settings, zones)) {
      const where = this.#settings.zonesDir
      this.#deps.telemetry.event('warn', 'setting_suspicious', { where, message })
    }
  }

  /** Returns the status of the upstream servers and the cache, over all workers. */
  async read(): Promise<ForwardingResponse> {
    const { workers } = this.#deps
    const routes = this.#routing?.routes ?? []
    const replies = routes.length > 0 ? await workers.askForwarders({}) : []
    const states = replies.flatMap(({ state }) => state)
    const hasDefault = routes.some(({ suffix }) => suffix === '.')
    const usesOldServers = this.#isFileRefused && this.#file !== undefined
    const emptyResolvConf = hasDefault && !usesOldServers ? undefined : this.#settings.resolvConf
    const summary = summarizeForwarding(states, workers.counters)
    this.#logChanges(summary)
    return { ...summary, emptyResolvConf, failure: replies.find((each) => each.failure)?.failure }
  }

  /** Drops a domain from the cache of every worker. Returns the number of dropped answers. */
  async flush(domain: string): Promise<number> {
    const replies = await this.#deps.workers.askForwarders({ flush: domain })
    return replies.reduce((sum, { flushed = 0 }) => sum + flushed, 0)
  }

  [Symbol.dispose](): void {
    this.#poll?.[Symbol.dispose]()
  }

  #logChanges({ servers }: ForwardingResponse): void {
    const { telemetry } = this.#deps
    for (const { server: upstream, failure } of servers) {
      if (this.#loggedDown.has(upstream) === (failure !== undefined)) continue
      if (failure === undefined) telemetry.event('info', 'dns_upstream_up', { upstream })
      else telemetry.event('warn', 'dns_upstream_down', { upstream, failure })
    }
    this.#loggedDown = new Set(servers.filter((each) => each.failure).map(({ server }) => server))
  }

  #update(): void {
    if (this.#settings.resolvConf !== undefined) this.#readFile(this.#settings.resolvConf)
    const routing = buildRouting(this.#settings, this.#file, this.#attached)
    if (isDeepStrictEqual(routing, this.#routing)) return
    this.#routing = routing
    this.domains.set(routing.domains)
    this.#deps.workers.setRouting(routing)
  }

  #readFile(path: string): void {
    const file = readResolvConf(path)
    if (file === undefined && !this.#isFileRefused) {
      const message = `${path} is unreadable or has no nameserver line`
      this.#deps.telemetry.event('error', 'file_refused', { setting: 'dns.resolv_conf', message })
    }
    this.#isFileRefused = file === undefined
    this.#file = file ?? this.#file
  }
}
