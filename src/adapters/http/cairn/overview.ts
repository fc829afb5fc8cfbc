import type { ProblemJson } from '../../../api/overview.ts'
import type { ServiceRef } from '../../../core/registry/state.ts'
import type { DegradedService } from '../../../engine/queries/overviews.ts'
import { apiEndpoint, type AnyEndpoint } from '../endpoint.ts'
import type { HttpDeps } from '../dependencies.ts'
import type { ServerProblem } from '../../../core/problems/server-condition.ts'
import { listsNamespaces } from '../auth-actions.ts'
import { formatAddress } from '../../../kernel/address.ts'
import { parseListLimit } from './limit-param.ts'
import { isoDateOrNull, jsonReply, withIsoSince } from './json-replies.ts'
import { nameStatusToJson } from './service-list.ts'
import { exactly } from './exact-fields.ts'

type OverviewCode = ServerProblem['code'] | DegradedService['code']

/** Severity of each problem code. The order of the keys is the sort order, most severe first. */
const LEVELS: Readonly<Record<OverviewCode, 'bad' | 'warn'>> = {
  no_majority: 'bad',
  no_instance: 'bad',
  no_healthy: 'bad',
  disk_full: 'bad',
  member_silent: 'bad',
  degraded: 'warn',
  unhealthy: 'warn',
  all_drained: 'warn',
  starting: 'warn',
  broken_zone: 'warn',
  open: 'warn',
}
const ORDER = Object.keys(LEVELS)

/**
 * Codes of the server problems that every user may see. Other server problems are shown only to
 * administrators.
 */
const PUBLIC_CODES: ReadonlySet<OverviewCode> = new Set<OverviewCode>(['no_majority', 'open'])

/**
 * Returns the endpoint for the console's overview: current problems, such as a full disk or a
 * service without healthy instances. Covers the server and every namespace that the caller may see.
 */
export function overviewEndpoint(deps: HttpDeps): AnyEndpoint {
  return apiEndpoint({
    route: 'GET /overview',
    parse: ({ params }) => parseListLimit(params),
    access: listsNamespaces,
    async handle(limit, grant) {
      const [{ troubled, canaries: running, ...totals }, { health }] = await Promise.all([
        deps.overviews.get(grant),
        deps.recentHealth(),
      ])
      const mayRead = (ref: ServiceRef): boolean =>
        grant.may({ verb: 'read', subject: 'naming', ...ref })
      const problems = health.problems.filter(
        ({ area, services = [] }) =>
          grant.isAdmin || (area === 'service' && services.every(mayRead)),
      )
      const concerns = deps.problems().filter(({ code }) => grant.isAdmin || PUBLIC_CODES.has(code))
      const needs = [
        ...concerns.map(serverProblemToJson),
        ...troubled.slice(0, limit).map(serviceProblemToJson),
      ]
        .toSorted((a, b) => ORDER.indexOf(a.code) - ORDER.indexOf(b.code))
        .slice(0, limit)
      const count = concerns.length + troubled.length
      const counts: Partial<Record<OverviewCode, number>> = {}
      for (const { code } of [...concerns, ...troubled]) counts[code] = (counts[code] ?? 0) + 1
      const canaries = running.length === 0 ? undefined : running.slice(0, limit)
      return jsonReply({
        ...totals,
        count,
        counts,
        needs,
        problems,
        canaries,
      })
    },
  })
}

function serverProblemToJson({ code, name, member, count, of, since }: ServerProblem): ProblemJson {
  const subject = { namespace: null, group: null, name: name ?? null, member, instance: null }
  return exactly({ code, level: LEVELS[code], ...subject, count, of, since: isoDateOrNull(since) })
}

function serviceProblemToJson(service: DegradedService): ProblemJson {
  const { code, ref, last, refused, well, unhealthy, draining, off, worst, failing } = service
  return exactly({
    code,
    level: LEVELS[code],
    ...ref,
    instance: last === undefined ? null : formatAddress(last.ip, last.port),
    refused,
    dnsAnswer: ['no_healthy', 'unhealthy', 'degraded'].includes(code)
      ? service.dnsAnswer
      : undefined,
    count: code === 'all_drained' ? draining + off : unhealthy,
    pending: service.pending,
    failing: failing.length === 0 ? undefined : failing.map(withIsoSince),
    of: well + unhealthy + draining + off,
    ...nameStatusToJson(worst),
  })
}
