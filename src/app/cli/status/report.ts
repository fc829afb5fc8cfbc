import type { Me, VisibleNamespace } from '../../../api/administration.ts'
import type {
  ClusterHealthJson,
  ClusterProblemJson,
  ClusterResponse,
} from '../../../api/cluster.ts'
import type { OverviewResponse, ProblemJson } from '../../../api/overview.ts'
import { asObject, asObjects, asString, asStrings, type Unvalidated } from '../../../kernel/json.ts'
import { callCairnApi, getCairnApi } from '../../remote/api-client.ts'

/** A service whose worst name is not `ok`. */
export interface TroubledName {
  readonly name: string
  readonly group: string
  readonly namespace: string
  readonly namespaceName: string
  readonly extraName: string | undefined
  readonly status: string
  readonly reasons: readonly string[]
  readonly since: string | null
}

/** What `cairn status` shows, and prints as JSON. */
export interface StatusReport {
  readonly status: 'ok' | 'warning' | 'error'
  /** The verdict on the server or the cluster. */
  readonly verdict: string
  readonly services: Readonly<Record<'total' | 'down' | 'degraded' | 'stopped', number>>
  readonly problems: readonly Unvalidated<ClusterProblemJson>[]
  /** Most severe first, up to `NAMES_MAX`. */
  readonly names: readonly TroubledName[]
  /** True if other hosts can use the server without authentication. */
  readonly isOpen: boolean
}

const NAMES_MAX = '500'
const HIDDEN = 'Only an administrator can see its problems'
const CANNOT_WRITE = 'Failing: writes are rejected, and database names can fail'

// A server of 0.4.0 counts these two problems in its overview, but does not describe them.
const OLD_DISK_FULL: Unvalidated<ClusterProblemJson> = {
  code: 'disk_full',
  severity: 'error',
  message: "The server's disk is full.",
  advice: 'Free space on its host. For the usage',
  command: 'df -h',
}
const OLD_ZONE_BROKEN: Unvalidated<ClusterProblemJson> = {
  code: 'zone_broken',
  severity: 'warning',
  message: 'A zone file has errors.',
  advice: "Find the errors on the server's host",
  command: 'cairn server --check-config',
}

export async function fetchStatusReport(
  url: string,
  firstResponse: AbortSignal | null,
): Promise<StatusReport> {
  const me = asObject<Me>(await callCairnApi(url, 'GET', 'me', {}, firstResponse))
  const [overview, cluster] = await Promise.all([
    getCairnApi(url, 'overview', { limit: NAMES_MAX }).then(asObject<OverviewResponse>),
    me.isAdmin === true ? getCairnApi(url, 'cluster') : undefined,
  ])
  return buildStatusReport(me, overview, cluster)
}

/** Combines the server's responses. `cluster` is undefined unless the user is an administrator. */
export function buildStatusReport(
  me: Unvalidated<Me>,
  overview: Unvalidated<OverviewResponse>,
  cluster: unknown,
): StatusReport {
  const health = asObject<ClusterHealthJson>(asObject<ClusterResponse>(cluster).health)
  const count = (...codes: readonly ProblemJson['code'][]): number =>
    codes.reduce((sum, code) => sum + Number(asObject(overview.counts)[code] ?? 0), 0)
  const isOld = overview.problems === undefined
  const problems: StatusReport['problems'] = [
    ...asObjects<ClusterProblemJson>(health.problems ?? overview.problems),
    ...(isOld && count('disk_full') > 0 ? [OLD_DISK_FULL] : []),
    ...(isOld && count('broken_zone') > 0 ? [OLD_ZONE_BROKEN] : []),
  ]
  const services = {
    total: Number(overview.services) + Number(overview.removed ?? 0),
    down: count('no_instance', 'no_healthy'),
    degraded: count('degraded', 'unhealthy'),
    stopped: count('all_drained', 'starting'),
  }
  const names = asObjects<ProblemJson>(overview.needs)
    .filter(({ namespace }) => namespace !== null)
    .map((need) => readName(need, me))
  const cannotWrite = me.canSave === false
  const isError =
    cannotWrite || services.down > 0 || problems.some(({ severity }) => severity === 'error')
  const verdict = asString(health.verdict) || (cannotWrite ? CANNOT_WRITE : HIDDEN)
  return {
    status: isError ? 'error' : problems.length + names.length > 0 ? 'warning' : 'ok',
    verdict: isOld ? `${verdict}. Servers before 0.5.0 report only some problems.` : verdict,
    services,
    problems,
    names,
    isOpen: count('open') > 0,
  }
}

function readName(need: Unvalidated<ProblemJson>, me: Unvalidated<Me>): TroubledName {
  const namespace = asString(need.namespace)
  const declared = asObjects<VisibleNamespace>(me.namespaces).find(({ id }) => id === namespace)
  return {
    name: asString(need.name),
    group: asString(need.group),
    namespace,
    namespaceName: asString(declared?.name) || namespace,
    extraName: asString(need.extraName) || undefined,
    status: asString(need.status),
    reasons: asStrings(need.reasons),
    since: asString(need.since) || null,
  }
}
