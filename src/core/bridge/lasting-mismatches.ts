import type { Instance } from '../registry/instance.ts'
import { instanceAddress } from './address.ts'

type Addressed = Pick<Instance, 'ip' | 'port'>

interface Mismatch extends Addressed {
  readonly since: number
}

/**
 * Tracks the addresses on which a remote list disagrees with the exports. Lists lag behind writes
 * and do not say which writes they include, so only a mismatch that outlasts `graceMs` counts.
 */
export class LastingMismatches {
  readonly #graceMs: number
  #all: readonly Mismatch[] = []

  constructor(graceMs: number) {
    this.#graceMs = graceMs
  }

  /** When the newest mismatch began. Undefined if there is none. */
  get newestSince(): number | undefined {
    if (this.#all.length === 0) return undefined
    return this.#all.reduce((newest, { since }) => Math.max(newest, since), -Infinity)
  }

  /** Replaces the mismatches. An address that was already among them keeps its age. */
  update(instances: readonly Addressed[], now: number): void {
    const known = new Map(this.#all.map((mismatch) => [instanceAddress(mismatch), mismatch]))
    this.#all = instances.map(
      ({ ip, port }) => known.get(instanceAddress({ ip, port })) ?? { ip, port, since: now },
    )
  }

  /** Drops the mismatches at addresses that none of the instances has. */
  retain(instances: readonly Addressed[]): void {
    if (this.#all.length === 0) return
    const addresses = new Set(instances.map(instanceAddress))
    this.#all = this.#all.filter((mismatch) => addresses.has(instanceAddress(mismatch)))
  }

  listAt(now: number): readonly Addressed[] {
    return this.#all.filter(({ since }) => now - since >= this.#graceMs)
  }
}
