import { parseName } from '../name.ts'

/**
 * The domains of `dns.forward_zones` that can take names from a local zone. One instance per
 * thread. Matching does not allocate, because every denial of a local name needs it.
 */
export class ForwardedDomains {
  /** Lower-case wire names, longest first. */
  #domains: readonly Uint8Array[] = []

  set(domains: readonly string[]): void {
    this.#domains = domains.map((text) => parseName(text)).toSorted((a, b) => b.length - a.length)
  }

  /** Returns the length of the longest domain that contains the name `key[0, length)`, or 0. */
  match(key: Uint8Array, length: number): number {
    let at = 0
    for (const domain of this.#domains) {
      while (length - at > domain.length) at += 1 + (key[at] ?? 0)
      if (length - at < domain.length) continue
      let same = 0
      while (same < domain.length && key[at + same] === domain[same]) same++
      if (same === domain.length) return same
    }
    return 0
  }
}
