import type { RouteRule, RouteSettings } from '../../../core/dns/forward/routes.ts'
import {
  formatUpstream,
  parseUpstream,
  type UpstreamAddress,
} from '../../../core/dns/forward/upstream-address.ts'
import { Upstream } from '../../../core/dns/forward/upstream.ts'
import { parseName } from '../../../core/dns/name.ts'

/** The addresses and port on which this server listens. */
export interface ListenAddresses {
  readonly addresses: readonly string[]
  readonly port: number
}

/**
 * One DNS worker's upstream servers. Each route has its own `Upstream` objects, because a server
 * can work for one domain and fail for another. The objects survive changes to the routes.
 */
export class UpstreamList {
  #byKey = new Map<string, Upstream>()
  #lastId = 0
  /** The configured upstreams that are this server's own listen addresses. */
  own: ReadonlySet<string> = new Set()

  /** Builds the rules for the routes. `listening` is undefined until the sockets are open. */
  buildRules(
    routes: readonly RouteSettings[],
    listening: ListenAddresses | undefined,
  ): readonly RouteRule[] {
    // Canonicalize the configured addresses so that they compare equal to upstream addresses.
    const addresses = new Set(listening?.addresses.map((text) => parseUpstream(text)?.address))
    const isOwn = ({ address, port }: UpstreamAddress): boolean =>
      port === listening?.port && addresses.has(address)
    this.own = new Set(routes.flatMap(({ servers }) => servers.filter(isOwn).map(formatUpstream)))
    const previous = this.#byKey
    this.#byKey = new Map()
    return routes.map(({ suffix, servers }) => {
      // A resolv.conf often names Cairn beside other servers. Only Cairn alone is a failure.
      const used = servers.every(isOwn) ? servers : servers.filter((server) => !isOwn(server))
      const upstreams = used.map((server) => {
        const key = `${suffix} ${formatUpstream(server)} ${server.isTrusted}`
        const upstream = previous.get(key) ?? new Upstream(server, server.isTrusted)
        this.#byKey.set(key, upstream)
        upstream.id ||= ++this.#lastId
        upstream.tier = server.tier
        upstream.isPrivate = server.isPrivate
        upstream.isSecondOpinion = server.isSecondOpinion
        upstream.isOwn = isOwn(server)
        if (upstream.isOwn) upstream.failure = 'looping'
        return upstream
      })
      return { suffix: parseName(suffix), upstreams }
    })
  }
}
