import { domainToASCII } from 'node:url'
import type { SeriesResponse } from '../../../api/overview.ts'
import { formatName, lowerName, parseName } from '../../../core/dns/name.ts'
import { optionalParam, integerParam, type RequestParams } from '../../../core/nacos/params.ts'
import { splitGroupedName } from '../../../core/registry/ids.ts'
import type { DnsSeriesResult } from '../../../engine/queries/dns-series.ts'
import { invalid } from '../../../kernel/errors.ts'
import { apiEndpoint, type AnyEndpoint } from '../endpoint.ts'
import type { HttpDeps, TopNamesWithServices } from '../dependencies.ts'
import { admin, metrics, listsNamespaces } from '../auth-actions.ts'
import { mayReadExplainedService } from './dns-explain.ts'
import { parseListLimit } from './limit-param.ts'
import { jsonReply, isoDate } from './json-replies.ts'
import { exactly } from './exact-fields.ts'

export function dnsStateEndpoints(deps: HttpDeps): readonly AnyEndpoint[] {
  return [
    // The zones loaded from files, with their errors.
    apiEndpoint({
      route: 'GET /dns/zones',
      parse: () => undefined,
      access: admin,
      handle: (_input) => jsonReply({ zones: deps.zones() }),
    }),
    // The upstream servers for forwarded names, with their status.
    apiEndpoint({
      route: 'GET /dns/forwarding',
      parse: () => undefined,
      access: admin,
      handle: async (_input) => jsonReply(await deps.forwarding()),
    }),
    apiEndpoint({
      route: 'DELETE /dns/cache',
      parse: ({ params }) => parseDomain(optionalParam(params, 'name').trim()),
      access: admin,
      handle: async (domain, grant) => jsonReply(await deps.flushCache(grant, domain)),
    }),
    topNamesEndpoint(deps),
    seriesEndpoint(deps),
  ]
}

/** Normalizes the domain of a flush. Rejects a URL or a pattern, which would match nothing. */
function parseDomain(text: string): string {
  if (text === '') return '.'
  if (/[\s*:/@,]/.test(text))
    throw invalid(`name must be a domain such as example.com, got ${text}`)
  return formatName(lowerName(parseName(/\P{ASCII}/u.test(text) ? domainToASCII(text) : text)))
}

/**
 * Returns the endpoint that lists the most queried DNS names. A caller sees only the names of
 * services that it may read. Names that belong to no service, such as forwarded names, are visible
 * only to administrators.
 */
function topNamesEndpoint(deps: HttpDeps): AnyEndpoint {
  return apiEndpoint({
    route: 'GET /dns/busiest',
    parse: ({ params }) => parseListLimit(params),
    access: listsNamespaces,
    async handle(limit, grant) {
      const { seconds, names, silent, uncountedPerSecond } = await deps.topNames(grant)
      const rows = names
        .filter(({ service }) =>
          service === undefined ? grant.isAdmin : mayReadExplainedService(grant, service),
        )
        .slice(0, limit)
        .map(topNameToJson)
      return jsonReply({
        seconds: Math.round(seconds),
        names: rows,
        isUnreliable: uncountedPerSecond > (rows.at(-1)?.perSecond ?? 0) || undefined,
        silentMembers: silent,
      })
    },
  })
}

function topNameToJson({ name, service, ...usage }: TopNamesWithServices['names'][number]) {
  const perSecond = Number(usage.perSecond.toPrecision(3))
  if (service === undefined) return { name, perSecond, service: null }
  const { namespace } = service
  return { name, perSecond, service: { namespace, ...splitGroupedName(service.name) } }
}

const MINUTES_MAX = 60

/**
 * Returns the endpoint with DNS statistics of all members for up to the last hour. Requires
 * permission to read metrics.
 */
function seriesEndpoint(deps: HttpDeps): AnyEndpoint {
  return apiEndpoint({
    route: 'GET /series',
    parse: ({ params }) => parseMinutes(params),
    access: metrics,
    handle: async (minutes, grant) => jsonReply(seriesToJson(await deps.series(grant, minutes))),
  })
}

function seriesToJson({
  from,
  completeFrom,
  took,
  delay,
  total,
  silent,
  ...stats
}: DnsSeriesResult): SeriesResponse {
  return exactly({
    from: isoDate(from),
    completeFrom: completeFrom === undefined ? undefined : isoDate(completeFrom),
    ...stats,
    tookMs: took.map(toRoundedMs),
    delayMs: delay.map(toRoundedMs),
    total: {
      answers: total.answers,
      failed: total.failed,
      tookMs: toRoundedMs(total.took),
      delayMs: toRoundedMs(total.delay),
    },
    silentMembers: silent,
  })
}

/** Converts seconds to milliseconds, rounded to three significant digits. */
function toRoundedMs(seconds: number | null): number | null {
  return seconds && Number((seconds * 1_000).toPrecision(3))
}

function parseMinutes(params: RequestParams): number {
  const minutes = integerParam(params, 'minutes') ?? MINUTES_MAX
  if (minutes >= 1 && minutes <= MINUTES_MAX) return minutes
  throw invalid(`minutes must be between 1 and ${MINUTES_MAX}, got ${minutes}`)
}
