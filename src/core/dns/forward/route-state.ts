import { formatName } from '../name.ts'
import type { ForwardRoute } from './routes.ts'
import { formatUpstream } from './upstream-address.ts'
import type { UpstreamFailure } from './upstream-failure.ts'
import { isCutOff, type Upstream } from './upstream.ts'

/** What one DNS worker knows about a route. Structured-cloneable. */
export interface RouteState {
  readonly suffix: string
  readonly upstreams: readonly UpstreamState[]
}

type Observed = 'tier' | 'failure' | 'rejectsProbeName' | 'measuredRttMs'
type Counted = 'answers' | 'successes' | 'errors' | 'timeouts'

export interface UpstreamState extends Readonly<Pick<Upstream, Observed | Counted>> {
  readonly server: string
  /** True if the worker can probe with a name that the server has answered. */
  readonly hasKnownName: boolean
}

export function describeRoute({ suffix, upstreams }: ForwardRoute): RouteState {
  return {
    suffix: formatName(suffix),
    upstreams: upstreams.map((upstream) => ({
      server: formatUpstream(upstream),
      tier: upstream.tier,
      failure: upstream.failure ?? (isCutOff(upstream, upstreams) ? 'refusing' : undefined),
      rejectsProbeName: upstream.rejectsProbeName,
      hasKnownName: upstream.lastAnswered !== undefined,
      measuredRttMs: upstream.measuredRttMs,
      answers: upstream.answers,
      successes: upstream.successes,
      errors: upstream.errors,
      timeouts: upstream.timeouts,
    })),
  }
}

/**
 * Returns why a route's server is down, given the view of each worker. A server that knows only
 * internal names can be judged only by the workers that have such a name.
 */
export function mergeFailures(views: readonly UpstreamState[]): UpstreamFailure | undefined {
  const isInternal = views.some(
    ({ hasKnownName, rejectsProbeName }) => hasKnownName && rejectsProbeName,
  )
  const judges = isInternal ? views.filter(({ hasKnownName }) => hasKnownName) : views
  return judges.find(({ failure }) => failure !== undefined)?.failure
}
