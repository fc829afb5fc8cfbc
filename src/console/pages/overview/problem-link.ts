import type { ClusterProblemJson } from '../../../api/cluster.ts'

/** The page on which an operator can see or repair a problem. */
interface ProblemLink {
  readonly path: readonly string[]
  readonly query?: Readonly<Record<string, string>>
  /** What the page shows, which tells this link from the others for a screen reader. */
  readonly subject: string | undefined
}

/** The pages other than Cluster, which shows every problem of a server, by the problems' codes. */
const PAGES: readonly (readonly [codes: RegExp, page: string])[] = [
  [/^(?:bridge|webhook)_/, 'integrations'],
  [/^(?:zone_broken|zone_unserved|upstream_down|forwarding_down|forwarding_failing)$/, 'dns'],
  [/^(?:records_unserved|records_hidden|zone_unfinished|update_key_rejected)$/, 'records'],
  [/^(?:credentials_expired|credentials_outdated|sso_role_empty|namespace_unmatched)$/, 'people'],
]

export function problemLinkOf(problem: ClusterProblemJson): ProblemLink {
  const { code, area, subjects, members, detail = '', services: [service] = [] } = problem
  const subject = subjects[0] ?? members[0]
  if (code === 'host_down') return { path: ['hosts', ...subjects], subject }
  // The next problems have no subjects. Their detail begins with a name, as in `a.lan, b.lan`.
  const [first = ''] = detail.split(/[, ]/)
  if (code === 'alias_broken' || code === 'delegation_unforwarded')
    return { path: ['records'], query: { search: first }, subject: first }
  // The name was that of a record or of a service, and the DNS page explains both.
  if (code === 'deleted_in_use') return { path: ['dns'], query: { name: first }, subject: first }
  if (area === 'service' && service !== undefined) {
    const { namespace, group, name } = service
    return { path: ['services', group, name], query: { namespace }, subject: subjects[0] ?? name }
  }
  const [, page = 'cluster'] = PAGES.find(([codes]) => codes.test(code)) ?? []
  return { path: [page], subject }
}
