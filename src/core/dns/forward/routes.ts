import { latin1, lowerName, nameKey } from '../name.ts'
import type { ForwardQuestion } from './question.ts'
import type { UpstreamAddress } from './upstream-address.ts'
import type { Upstream } from './upstream.ts'

/** The upstream servers that names below a suffix are forwarded to. */
export interface ForwardRoute {
  /** The domain suffix in wire format. For the default route, this is the root name. */
  readonly suffix: Uint8Array
  /** The upstreams, sorted by tier. */
  readonly upstreams: readonly Upstream[]
  /**
   * Returns true if queries for `name` are forwarded through this route. Only records for such
   * names are accepted from the route's upstreams.
   */
  readonly isInBailiwick: (name: Uint8Array) => boolean
}

/** A route as the settings and resolv.conf describe it. Structured-cloneable. */
export interface RouteSettings {
  /** A domain such as `corp.example.`, or `.` for the default route. */
  readonly suffix: string
  readonly servers: readonly (UpstreamAddress & Pick<Upstream, 'tier' | 'isTrusted'>)[]
}

export interface RouteRule {
  readonly suffix: Uint8Array
  readonly upstreams: readonly Upstream[]
}

/** Predicates for names that are excluded from forwarding. */
export interface ForwardExclusions {
  /**
   * Returns true if the name is in a local zone. An upstream's CNAME chain is cut at such a name,
   * because local data takes precedence.
   */
  readonly isLocal: (name: Uint8Array) => boolean
  /** Returns true for a special-use name, which is answered locally unless a rule forwards it. */
  readonly isReserved: (name: Uint8Array) => boolean
}

/**
 * Routing table for DNS forwarding: conditional routes by suffix, plus a default route. The longest
 * suffix wins.
 */
export class ForwardRoutes {
  readonly #bySuffix = new Map<string, ForwardRoute>()
  readonly #default: ForwardRoute | undefined
  readonly #exclusions: ForwardExclusions

  constructor(rules: readonly RouteRule[], exclusions: ForwardExclusions) {
    this.#exclusions = exclusions
    for (const rule of rules) this.#bySuffix.set(nameKey(rule.suffix), this.#createRoute(rule))
    this.#default = this.#bySuffix.get('\0')
  }

  get all(): readonly ForwardRoute[] {
    return [...this.#bySuffix.values()]
  }

  /** Returns the conditional route for a lower-case name, or undefined if no rule matches. */
  findConditional(name: Uint8Array): ForwardRoute | undefined {
    if (this.#bySuffix.size === 1 && this.#default !== undefined) return undefined
    const route = findBySuffix(this.#bySuffix, latin1(name))
    return route === this.#default ? undefined : route
  }

  /** Returns the route for a lower-case, non-local name, or undefined if it is not forwarded. */
  routeOf(name: Uint8Array): ForwardRoute | undefined {
    const route = this.findConditional(name)
    return route ?? (this.#exclusions.isReserved(name) ? undefined : this.#default)
  }

  /** Returns the route for a question, or undefined if it is not forwarded. */
  routeFor({ name, isParentSide }: ForwardQuestion): ForwardRoute | undefined {
    return this.routeOf(isParentSide ? name.subarray(1 + (name[0] ?? 0)) : name)
  }

  #isInBailiwick(route: ForwardRoute, name: Uint8Array): boolean {
    return this.routeOf(name) === route && !this.#exclusions.isLocal(name)
  }

  #createRoute({ suffix, upstreams }: RouteRule): ForwardRoute {
    const route: ForwardRoute = {
      suffix,
      upstreams,
      isInBailiwick: (name) => this.#isInBailiwick(route, lowerName(name)),
    }
    return route
  }
}

/** Returns the value for a name or its closest ancestor. All names are given as their `nameKey`. */
export function findBySuffix<T>(bySuffix: ReadonlyMap<string, T>, name: string): T | undefined {
  for (let at = 0; at < name.length; at += 1 + name.charCodeAt(at)) {
    const value = bySuffix.get(name.slice(at))
    if (value !== undefined) return value
  }
  return undefined
}
