import { nameKey } from '../name.ts'
import { TYPE } from '../protocol.ts'
import type { ForwardQuestion } from './question.ts'
import { isPrivateQuestion, isSpecialUse, type SpecialUseSettings } from './special-use-names.ts'
import { SuffixTable } from './suffix-table.ts'
import type { UpstreamAddress } from './upstream-address.ts'
import type { Upstream } from './upstream.ts'

/** The upstream servers that names below a suffix are forwarded to. */
export interface ForwardRoute {
  /** The domain suffix in wire format. For the default route, this is the root name. */
  readonly suffix: Uint8Array
  /** The upstreams, sorted by tier. */
  readonly upstreams: readonly Upstream[]
  /**
   * Returns true if queries for a lower-case name are forwarded through this route. Only records
   * for such names are accepted from the route's upstreams.
   */
  readonly isInBailiwick: (name: Uint8Array) => boolean
}

/** A route as the settings and resolv.conf describe it. Structured-cloneable. */
export interface RouteSettings {
  /** A domain such as `corp.example.`, or `.` for the default route. */
  readonly suffix: string
  readonly servers: readonly (UpstreamAddress &
    Pick<Upstream, 'tier' | 'isTrusted' | 'isPrivate' | 'isSecondOpinion'>)[]
}

export interface RouteRule {
  readonly suffix: Uint8Array
  readonly upstreams: readonly Upstream[]
}

/** Describes the names that are excluded from forwarding. */
export interface ForwardExclusions {
  /**
   * Returns true if the name is in a local zone. An upstream's CNAME chain is cut at such a name,
   * because local data takes precedence.
   */
  readonly isLocal: (name: Uint8Array) => boolean
  /** Decides which names are answered locally or kept private, unless a rule forwards them. */
  readonly reserved: SpecialUseSettings
}

/**
 * Routing table for DNS forwarding: conditional routes by suffix, plus a default route. The longest
 * suffix wins. A private question, such as the reverse lookup of 10.0.0.7, takes the default route
 * without its public servers.
 */
export class ForwardRoutes {
  readonly all: readonly ForwardRoute[]
  readonly #conditional: SuffixTable<ForwardRoute>
  readonly #default: ForwardRoute | undefined
  /** The default route with only its private servers. Undefined if it has none. */
  readonly #private: ForwardRoute | undefined
  readonly #exclusions: ForwardExclusions

  constructor(rules: readonly RouteRule[], exclusions: ForwardExclusions) {
    this.#exclusions = exclusions
    const bySuffix = new Map(rules.map((rule) => [nameKey(rule.suffix), this.#createRoute(rule)]))
    this.all = [...bySuffix.values()]
    this.#default = bySuffix.get('\0')
    this.#private = this.#default && withoutPublicServers(this.#default)
    const conditional = this.all.filter((route) => route !== this.#default)
    this.#conditional = new SuffixTable(conditional.map((route) => [route.suffix, route]))
  }

  /** Returns the conditional route for a name, or undefined if no rule matches. */
  findConditional(name: Uint8Array): ForwardRoute | undefined {
    return this.#conditional.find(name)
  }

  /** Returns the route for a lower-case, non-local name, or undefined if it is not forwarded. */
  routeOf(name: Uint8Array): ForwardRoute | undefined {
    const route = this.findConditional(name)
    return route ?? (isSpecialUse(name, this.#exclusions.reserved) ? undefined : this.#default)
  }

  /** Returns the route for a question, or undefined if it is not forwarded. */
  routeFor({ name, type, isParentSide }: ForwardQuestion): ForwardRoute | undefined {
    const isAbove = isParentSide === true && type === TYPE.DS
    const route = this.routeOf(isAbove ? name.subarray(1 + (name[0] ?? 0)) : name)
    if (route !== this.#default || route === this.#private) return route
    return isPrivateQuestion(name, type, this.#exclusions.reserved) ? this.#private : route
  }

  #isInBailiwick(route: ForwardRoute, name: Uint8Array): boolean {
    return this.routeOf(name) === route && !this.#exclusions.isLocal(name)
  }

  #createRoute({ suffix, upstreams }: RouteRule): ForwardRoute {
    const route: ForwardRoute = {
      suffix,
      upstreams,
      isInBailiwick: (name) => this.#isInBailiwick(route, name),
    }
    return route
  }
}

/** Returns the route itself if all of its servers are private, and undefined if none is. */
function withoutPublicServers(route: ForwardRoute): ForwardRoute | undefined {
  const upstreams = route.upstreams.filter(({ isPrivate }) => isPrivate)
  if (upstreams.length === 0) return undefined
  return upstreams.length === route.upstreams.length ? route : { ...route, upstreams }
}
