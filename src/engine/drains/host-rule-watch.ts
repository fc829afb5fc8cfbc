import type { DrainedNewcomers } from '../../core/problems/facts.ts'
import { drainsOf } from '../../core/registry/drain-marks.ts'
import type { Instance } from '../../core/registry/instance.ts'
import { canonicalHostOf } from '../../core/registry/instances.ts'
import { millis } from '../../kernel/brand.ts'
import { CairnError } from '../../kernel/errors.ts'
import type { EngineClock } from '../ports.ts'
import type { Registry } from '../registry/registry.ts'
import { visitServices } from '../registry/visit-services.ts'
import { ScanQueue } from '../time/scan-queue.ts'
import type { HostRules } from './host-rules.ts'
import type { InstanceTarget } from './return-checks.ts'

/** Both findings concern days, so a scan of the registry per minute is prompt enough. */
const SCAN_MS = millis(60_000)
/** A maintenance rarely keeps a started application out of traffic for longer. */
const NEWCOMER_MS = 86_400_000
/** The number of such instances that are remembered. */
const NEWCOMERS_MAX = 1_000

interface Deps {
  readonly registry: Pick<Registry, 'snapshot' | 'find' | 'load'>
  readonly hostRules: Pick<HostRules, 'hosts' | 'setOccupied'>
  readonly clock: Pick<EngineClock, 'every' | 'after' | 'wall'>
  /** Returns false while this member may lack instances that others have. */
  readonly isReady: () => boolean
}

/**
 * A host's rule has no end, but its address may pass to another machine. This class looks for the
 * two signs of that. If the address has no instance, the rule gets an end. If an instance that has
 * registered under the rule stays drained for a day, the status asks a person.
 */
export class HostRuleWatch implements Disposable {
  readonly #deps: Deps
  readonly #scans: ScanQueue
  readonly #timer: Disposable
  #newcomers: readonly InstanceTarget[] = []
  #isScanning = false

  constructor(deps: Deps) {
    this.#deps = deps
    this.#scans = new ScanQueue(deps.clock)
    this.#timer = deps.clock.every(SCAN_MS, () => void this.#review())
  }

  /** Lists the instances that have registered under a rule, and are still drained a day later. */
  listNewcomers(): readonly DrainedNewcomers[] {
    const found = this.#newcomers.flatMap(({ ref, key }) => {
      const instance = this.#deps.registry.find(ref, key)
      return instance && this.#isNewcomer(instance) ? { ref, host: canonicalHostOf(instance) } : []
    })
    return Array.from(
      Map.groupBy(found, ({ host }) => host),
      ([host, all]) => ({ host, services: [...new Set(all.map(({ ref }) => ref))] }),
    )
  }

  [Symbol.dispose](): void {
    this.#timer[Symbol.dispose]()
  }

  async #review(): Promise<void> {
    const { hostRules, registry, isReady } = this.#deps
    const hosts = new Set(hostRules.hosts)
    if (hosts.size === 0) this.#newcomers = []
    if (hosts.size === 0 || this.#isScanning || registry.load.isLoading || !isReady()) return
    this.#isScanning = true
    try {
      const occupied = await this.#scan(hosts)
      for (const host of hosts) await hostRules.setOccupied(host, occupied.has(host))
    } catch (error) {
      // Without a quorum, the next scan retries.
      if (!(error instanceof CairnError)) throw error
    } finally {
      this.#isScanning = false
    }
  }

  /** Finds the newcomers, and returns those of `hosts` that have an instance. */
  async #scan(hosts: ReadonlySet<string>): Promise<ReadonlySet<string>> {
    const occupied = new Set<string>()
    const newcomers: InstanceTarget[] = []
    for (const namespace of this.#deps.registry.snapshot.namespaces.values()) {
      await visitServices(this.#scans, namespace, undefined, ({ ref, instances }) => {
        for (const instance of instances.list) {
          const host = canonicalHostOf(instance)
          if (!hosts.has(host)) continue
          occupied.add(host)
          if (newcomers.length < NEWCOMERS_MAX && this.#isNewcomer(instance))
            newcomers.push({ ref, key: instance.key })
        }
      })
    }
    this.#newcomers = newcomers
    return occupied
  }

  /**
   * Only a drain that comes from a rule has an `until`. Such an instance has never been in DNS, so
   * `outAt` is the time of its registration. Another `host drain` makes the drain an ordinary one.
   */
  #isNewcomer(instance: Instance): boolean {
    const { drain } = instance
    if (drain === undefined || drainsOf(instance)?.host?.until === undefined) return false
    return this.#deps.clock.wall() - drain.outAt >= NEWCOMER_MS
  }
}
