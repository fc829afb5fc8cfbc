import { matchesGlob, parseGlob, type Glob } from '../../kernel/glob.ts'
import { groupedName } from '../registry/state.ts'
import { isDubboConsumers } from '../registry/clients.ts'
import type { RemoteServiceRef } from './remote-instance.ts'

/**
 * Selects services by globs such as `*`, `orders` or `order-*`. A glob that contains `@@` also
 * matches the group.
 */
export class BridgeServiceFilter {
  readonly #names: readonly (Glob | undefined)[]
  readonly #grouped: readonly (Glob | undefined)[]

  constructor(patterns: readonly string[]) {
    this.#names = patterns.filter((text) => !isGrouped(text)).map(parseGlob)
    this.#grouped = patterns.filter(isGrouped).map(parseGlob)
  }

  has(ref: RemoteServiceRef): boolean {
    if (isDubboConsumers(ref)) return false
    if (this.#names.some((pattern) => matchesGlob(ref.name, pattern))) return true
    return this.#grouped.some((pattern) => matchesGlob(groupedName(ref), pattern))
  }
}

function isGrouped(pattern: string): boolean {
  return pattern.includes('@@')
}
