import {
  mergeDubboMapping,
  DUBBO_MAPPING_GROUP,
  type DubboApplication,
} from '../../core/bridge/dubbo.ts'
import type { DataId } from '../../core/config/ids.ts'
import type { ConfigName } from '../../core/config/state.ts'
import { errorMessage } from '../../kernel/errors.ts'
import type { ConfigSide } from '../ports.ts'
import { isUnreachable } from './errors.ts'

/**
 * Config access to one of the two bridged registries. `guests` are the Dubbo applications copied
 * into it from the other registry.
 */
export interface ExchangeSide {
  readonly side: ConfigSide
  readonly guests: readonly DubboApplication[]
}

/** Copies Dubbo's discovery configs to whichever side of a bridge lacks them. */
export class DubboExchange {
  readonly #local: ExchangeSide
  readonly #remote: ExchangeSide
  /** Applications whose metadata configs already exist on both sides. */
  readonly #copied: WeakSet<DubboApplication>
  /** Messages for the configs that could not be copied. */
  readonly errors: string[] = []

  constructor(local: ExchangeSide, remote: ExchangeSide, copied: WeakSet<DubboApplication>) {
    this.#local = local
    this.#remote = remote
    this.#copied = copied
  }

  /**
   * Copies missing Dubbo interface mappings and application metadata in both directions.
   * `remoteMappings` maps each interface name to the content of its remote mapping config.
   * `localNames` lists the interfaces that have a local mapping config.
   */
  async run(
    remoteMappings: ReadonlyMap<DataId, string>,
    localNames: Iterable<DataId>,
  ): Promise<void> {
    const local = this.#local
    const remote = this.#remote
    for (const dataId of new Set([...remoteMappings.keys(), ...localNames])) {
      const config = { group: DUBBO_MAPPING_GROUP, dataId }
      await this.#attempt(async () => {
        const localText = await local.side.read(config)
        const remoteText = remoteMappings.get(dataId)
        await mergeMapping(config, local, localText, remoteText)
        await mergeMapping(config, remote, remoteText, localText)
      })
    }
    for (const app of local.guests) await this.#attempt(() => this.#copy(app, remote, local))
    for (const app of remote.guests) await this.#attempt(() => this.#copy(app, local, remote))
  }

  async #copy(application: DubboApplication, from: ExchangeSide, to: ExchangeSide): Promise<void> {
    if (this.#copied.has(application)) return
    for (const config of application.details) {
      if ((await to.side.read(config)) !== undefined) continue
      const text = await from.side.read(config)
      if (text === undefined) return
      await to.side.publish(config, text, undefined)
    }
    this.#copied.add(application)
  }

  async #attempt(run: () => Promise<void>): Promise<void> {
    try {
      await run()
    } catch (error) {
      if (isUnreachable(error)) throw error
      this.errors.push(errorMessage(error))
    }
  }
}

/**
 * Adds bridged applications to one registry's Dubbo interface mapping. `current` is the mapping's
 * content in that registry, and `incoming` is its content in the other registry. A conflicting
 * write is retried at the next synchronization.
 */
async function mergeMapping(
  config: ConfigName,
  { side, guests }: ExchangeSide,
  current: string | undefined,
  incoming: string | undefined,
): Promise<void> {
  const text = mergeDubboMapping(current, incoming, (name) =>
    guests.some((app) => app.name === name),
  )
  if (text !== undefined) await side.publish(config, text, current)
}
