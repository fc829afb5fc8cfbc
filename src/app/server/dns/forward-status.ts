import type { ForwardingResponse, ForwardRouteJson, UpstreamJson } from '../../../api/dns.ts'
import { readScalar, type Scalar } from '../../../core/dns/counters.ts'
import {
  mergeFailures,
  type RouteState,
  type UpstreamState,
} from '../../../core/dns/forward/route-state.ts'
import type { UpstreamFailure } from '../../../core/dns/forward/upstream-failure.ts'

/** Combines the routes and counters of all DNS workers. */
export function summarizeForwarding(
  states: readonly RouteState[],
  counters: readonly Float64Array[],
): ForwardingResponse {
  const sum = (scalar: Scalar): number =>
    readScalar(counters, scalar).reduce((total, value) => total + value, 0)
  const bySuffix = Map.groupBy(states, ({ suffix }) => suffix)
  const routes = Array.from(bySuffix, ([suffix, views]) => summarizeRoute(suffix, views))
  const down = routes.flatMap((route) => route.down)
  return {
    routes,
    servers: Array.from(groupByServer(states), ([server, views]) =>
      summarizeServer(server, views, down.find((each) => each.server === server)?.failure),
    ),
    cache: { hits: sum('cache_hits'), misses: sum('cache_misses'), entries: sum('cache_entries') },
  }
}

function groupByServer(states: readonly RouteState[]): Map<string, readonly UpstreamState[]> {
  const upstreams = states.flatMap((state) => state.upstreams)
  return Map.groupBy(upstreams, ({ server }) => server)
}

function summarizeRoute(suffix: string, states: readonly RouteState[]): ForwardRouteJson {
  const byServer = groupByServer(states)
  const upstreams = states[0]?.upstreams ?? []
  return {
    suffix,
    servers: [...byServer.keys()],
    preferred: upstreams
      .filter(({ tier }) => tier === upstreams[0]?.tier)
      .map(({ server }) => server),
    down: [...byServer].flatMap(([server, views]) => {
      const failure = mergeFailures(views)
      return failure === undefined ? [] : [{ server, failure }]
    }),
  }
}

function summarizeServer(
  server: string,
  views: readonly UpstreamState[],
  failure: UpstreamFailure | undefined,
): UpstreamJson {
  const sum = (pick: (view: UpstreamState) => number): number =>
    views.reduce((total, view) => total + pick(view), 0)
  const answers = sum((view) => view.answers)
  const stateIfUp = views.some(({ successes }) => successes > 0) ? 'well' : 'unused'
  const stateIfDown = failure === 'looping' ? 'looping' : 'silent'
  return {
    server,
    state: failure === undefined ? stateIfUp : stateIfDown,
    failure,
    // Average the workers' latencies, weighted by the number of responses that each received.
    tookMs:
      answers === 0 ? null : sum((view) => view.answers * (view.measuredRttMs ?? 0)) / answers,
    answers,
    errors: sum((view) => view.errors),
    silences: sum((view) => view.timeouts),
  }
}
