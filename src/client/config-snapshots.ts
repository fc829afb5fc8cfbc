import type { ClientSnapshotStore } from './snapshot-store.ts'
import { groupedKeyOf } from './keys.ts'
import type { ConfigKey } from './transport.ts'
import { NacosError } from './errors.ts'
import { isDenied } from './login.ts'

/** On-disk snapshots of configs, which stand in for the servers during an outage. */
export class ConfigSnapshots {
  readonly #store: ClientSnapshotStore
  readonly #namespace: string

  constructor(store: ClientSnapshotStore, namespace: string) {
    this.#store = store
    this.#namespace = namespace || 'public'
  }

  save(config: ConfigKey, text: string | undefined): void {
    this.#store.save(text, 'configs', this.#namespace, groupedKeyOf(config))
  }

  /** Deletes a config's snapshot if the error of a read is a denial. */
  noteFailure(config: ConfigKey, error: unknown): void {
    if (isDenied(error)) this.save(config, undefined)
  }

  /** Returns a config's snapshot if there is one, and the error of a read is an outage. */
  recover(config: ConfigKey, error: unknown): string | undefined {
    this.noteFailure(config, error)
    if (!isOutage(error)) return undefined
    return this.#store.read('configs', this.#namespace, groupedKeyOf(config))
  }
}

function isOutage(error: unknown): boolean {
  return error instanceof NacosError && ['UNREACHABLE', 'TIMEOUT'].includes(error.code)
}
