import { checkTimeoutMs } from '../../../src/core/health/check.ts'
import { parseCheck } from '../../../src/core/registry/checkers/check-json.ts'
import { STANDBY_KEY } from '../../../src/core/registry/instance.ts'
import { findService, type RegistryService } from '../../../src/core/registry/state.ts'
import type { Engine } from '../../../src/engine/engine.ts'
import type { Prober } from '../../../src/engine/ports.ts'
import { SeededRng } from '../../../src/kernel/rng.ts'
import { DnsFixture } from '../../core/dns/answer/fixture.ts'
import { instance, ref } from '../../core/registry/build.ts'
import { build } from '../../engine/build.ts'
import { toWrite } from '../../engine/grants.ts'
import { SimClock } from '../clock.ts'
import { Digest } from '../digest.ts'
import { SimZones } from '../ports.ts'
import { SimProber } from '../prober.ts'
import { SimRandom } from '../random.ts'
import { createCaller, type Caller, type CallerKind } from './callers.ts'
import { QueueingServer, type ServerTraits } from './queueing-server.ts'

const WEB = ref('web')
/** The check that the guide to health checks recommends. */
const CHECK = { type: 'http', path: '/healthz' }
const STANDBY = new Map([[STANDBY_KEY, 'true']])
const CALLERS = 20
/** A request fails if its response takes longer. */
const CALLER_TIMEOUT_MS = 3_000
/** Requests arrive in steps of this length. */
const STEP_MS = 10

export interface SiteOptions extends ServerTraits {
  readonly seed: number
  readonly instances: number
  /** The number of further instances that pass their checks and get no traffic. */
  readonly idleInstances: number
  readonly callers: CallerKind
}

export interface Requests {
  sent: number
  failed: number
}

/** One server of Cairn, a service whose instances have queues, and the callers of that service. */
export class Site implements Disposable {
  /** By IP address. */
  readonly servers: Map<string, QueueingServer> = new Map()
  readonly #options: SiteOptions
  readonly #clock = new SimClock()
  readonly #random: SimRandom
  readonly #dns: DnsFixture
  #member: Engine | undefined
  #callers: readonly Caller[] = []

  constructor(options: SiteOptions) {
    this.#options = options
    this.#random = new SimRandom(options.seed).fork('requests')
    this.#dns = new DnsFixture({ seed: options.seed, bytes: 1 << 20 })
  }

  async start(): Promise<void> {
    const { seed, instances, idleInstances, callers } = this.#options
    const clock = this.#clock
    const zones = new SimZones(new Digest(), clock, this.#dns.table)
    const ports = { zones, prober: this.#createProber(), rng: new SeededRng(seed) }
    const { member } = await build({ clock, ports })
    this.#member = member
    const check = { cluster: undefined, input: parseCheck(CHECK), isDryRun: false }
    await member.naming.services.setCheck(toWrite(WEB), check)
    for (let i = 1; i <= instances; i++) {
      const added = instance(i, { kind: 'persistent' })
      this.servers.set(added.ip, new QueueingServer(clock, this.#options))
      await member.naming.register(toWrite(WEB), added)
    }
    for (let i = 1; i <= idleInstances; i++) {
      const reason = i % 2 === 0 ? { enabled: false } : { metadata: STANDBY }
      const added = instance(instances + i, { kind: 'persistent', ...reason })
      await member.naming.register(toWrite(WEB), added)
    }
    const world = { clock, random: this.#random, dns: this.#dns, service: () => this.#service }
    this.#callers = Array.from({ length: CALLERS }, () => createCaller(callers, world))
  }

  /** Sends requests for some time. At a `load` of 1, they would keep every instance busy. */
  run(ms: number, load: number): Requests {
    const { instances, requestMs } = this.#options
    const perStep = (load * instances * STEP_MS) / requestMs
    const requests = { sent: 0, failed: 0 }
    let due = 0
    for (let elapsed = 0; elapsed < ms; elapsed += STEP_MS) {
      this.#clock.pass(STEP_MS)
      for (due += perStep; due >= 1; due--) {
        requests.sent++
        if (!this.#sendRequest()) requests.failed++
      }
    }
    return requests
  }

  [Symbol.dispose](): void {
    this.#member?.[Symbol.dispose]()
  }

  get #service(): RegistryService {
    const service = this.#member && findService(this.#member.registry.snapshot, WEB)
    if (service === undefined) throw new Error('the service does not exist')
    return service
  }

  /** Returns true if the request succeeds. */
  #sendRequest(): boolean {
    const address = this.#random.pick(this.#callers)()
    const tookMs = this.servers.get(address ?? '')?.request()
    return tookMs !== undefined && tookMs <= CALLER_TIMEOUT_MS
  }

  /** Returns a prober whose checks meet each server's queue as it is at that moment. */
  #createProber(): Prober {
    const prober = new SimProber(this.#clock)
    return {
      probe: (check, onResult) => {
        const found = this.servers.get(check.ip)?.check(checkTimeoutMs(check))
        if (found !== undefined) prober.targets.set(`${check.ip}:${check.port}`, found)
        return prober.probe(check, onResult)
      },
    }
  }
}
