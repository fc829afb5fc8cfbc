import {
  dubboApplicationOf,
  DUBBO_MAPPING_GROUP,
  type DubboApplication,
} from '../../core/bridge/dubbo.ts'
import type { BridgeName, NamespaceId } from '../../core/registry/ids.ts'
import type { Instance } from '../../core/registry/instance.ts'
import { serviceId, type ServiceRef } from '../../core/registry/state.ts'
import { errorMessage } from '../../kernel/errors.ts'
import type { EngineClock, RemoteConfigs, RemoteRegistry } from '../ports.ts'
import { DubboExchange } from './dubbo-exchange.ts'
import type { LocalConfigs } from './local-configs.ts'

/** How often local and remote Dubbo configs are compared when idle. */
const IDLE_INTERVAL_MS = 30_000
/**
 * How often local and remote Dubbo configs are compared shortly after a Dubbo application has
 * changed, when new interface mappings are likely to appear.
 */
const BUSY_INTERVAL_MS = 3_000
const BUSY_FOR_MS = 15_000
/** Minimum delay between comparisons triggered by local changes. */
const MIN_INTERVAL_MS = 1_000
/** Maximum number of remote interface mappings held in memory. */
const INTERFACES_MAX = 20_000

export interface DubboConfigsDeps {
  readonly clock: Pick<EngineClock, 'now'>
  readonly ownConfigs: LocalConfigs
}

interface BridgedApplication extends DubboApplication {
  readonly ref: ServiceRef
}

/**
 * Keeps Dubbo 3 discovery configs available on both sides of a bridge, so that consumers can find a
 * bridged application. It copies the application's interface mappings and, with some Dubbo
 * settings, its metadata. Entries are never removed, as in Dubbo itself.
 */
export class DubboConfigs implements Disposable {
  readonly #namespace: NamespaceId
  readonly #remote: Pick<RemoteRegistry, 'configNames' | 'openConfigs'>
  readonly #deps: DubboConfigsDeps
  readonly #bridge: BridgeName
  /** Imported (`here`) and exported (`there`) Dubbo applications, by service id. */
  readonly #applications = {
    here: new Map<string, BridgedApplication>(),
    there: new Map<string, BridgedApplication>(),
  }
  #copied = new WeakSet<DubboApplication>()
  #remoteConfigs: RemoteConfigs | undefined
  #nextAt = 0
  #busyUntil = 0
  #endedAt = -Infinity
  /**
   * The change counter of the local interface mappings at the last comparison. A different value
   * triggers a new comparison.
   */
  #changes = 0
  #isRunning = false
  #error: string | undefined

  constructor(
    namespace: NamespaceId,
    remote: Pick<RemoteRegistry, 'configNames' | 'openConfigs'>,
    deps: DubboConfigsDeps,
    bridge: BridgeName,
  ) {
    this.#namespace = namespace
    this.#remote = remote
    this.#deps = deps
    this.#bridge = bridge
  }

  /** Records the instances of a service that were imported (`here`) or exported (`there`). */
  record(
    side: 'here' | 'there',
    ref: ServiceRef,
    instances: readonly Pick<Instance, 'metadata'>[],
  ): void {
    const applications = this.#applications[side]
    const id = serviceId(ref)
    const application = dubboApplicationOf(ref, instances)
    if (application === undefined) applications.delete(id)
    else if (applications.get(id)?.revisions !== application.revisions) {
      applications.set(id, { ...application, ref })
      this.#nextAt = this.#deps.clock.now()
      this.#busyUntil = this.#nextAt + BUSY_FOR_MS
    }
  }

  /** Yields the services that Dubbo consumers may fail to find, with the reason. */
  *errors(): Iterable<{ readonly ref: ServiceRef; readonly reason: string }> {
    if (this.#error === undefined) return
    const reason = `Dubbo consumers may not find this service: ${this.#error}`
    for (const applications of Object.values(this.#applications)) {
      for (const { ref } of applications.values()) yield { ref, reason }
    }
  }

  /** Makes the next tick check again whether both sides have each application's metadata. */
  recheck(): void {
    this.#copied = new WeakSet()
    this.#nextAt = 0
  }

  tick(): void {
    const { here, there } = this.#applications
    const now = this.#deps.clock.now()
    const { changes } = this.#deps.ownConfigs.mappingsIn(this.#namespace)
    const changedAt = changes === this.#changes ? Infinity : this.#endedAt + MIN_INTERVAL_MS
    const dueAt = Math.min(this.#nextAt, changedAt)
    if (this.#isRunning || here.size + there.size === 0 || now < dueAt) return
    this.#changes = changes
    this.#isRunning = true
    void this.#exchange().then((error) => this.#finishExchange(error))
  }

  [Symbol.dispose](): void {
    this.#remoteConfigs?.[Symbol.dispose]()
  }

  #finishExchange(error: string | undefined): void {
    const now = this.#deps.clock.now()
    this.#isRunning = false
    this.#error = error
    this.#endedAt = now
    this.#nextAt = now + (now < this.#busyUntil ? BUSY_INTERVAL_MS : IDLE_INTERVAL_MS)
  }

  /** Synchronizes both sides once. Resolves with the first error message, if any; never rejects. */
  async #exchange(): Promise<string | undefined> {
    const { ownConfigs } = this.#deps
    this.#remoteConfigs ??= this.#remote.openConfigs(this.#namespace)
    const remote = this.#remoteConfigs
    const local = ownConfigs.sideOf(this.#namespace, this.#bridge)
    const exchange = new DubboExchange(
      { side: local, guests: [...this.#applications.here.values()] },
      { side: remote, guests: [...this.#applications.there.values()] },
      this.#copied,
    )
    try {
      const names = await this.#remote.configNames(this.#namespace, DUBBO_MAPPING_GROUP)
      const texts = await remote.readContents(DUBBO_MAPPING_GROUP, names.slice(0, INTERFACES_MAX))
      await exchange.run(texts, ownConfigs.mappingsIn(this.#namespace).names)
      const excess = names.length - INTERFACES_MAX
      return (
        exchange.errors[0] ??
        (excess > 0 ? `the number of Dubbo interfaces exceeds the limit by ${excess}` : undefined)
      )
    } catch (error) {
      return errorMessage(error)
    }
  }
}
