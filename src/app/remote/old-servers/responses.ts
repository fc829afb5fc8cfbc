/**
 * The types of `src/api` in which a released server lacks fields. Those are optional here, so that
 * a command must allow for their absence, while the server must send them.
 */
import type * as cluster from '../../../api/cluster.ts'
import type * as configs from '../../../api/configs.ts'
import type * as dns from '../../../api/dns.ts'
import type * as overview from '../../../api/overview.ts'
import type { ApiResponses } from '../../../api/routes.ts'
import type * as services from '../../../api/services.ts'
import type { RiskReport } from '../../../api/risks.ts'

type Optional<T, Key extends keyof T> = Omit<T, Key> & Partial<Pick<T, Key>>
/** `T` with other types for some fields. A field that `T` lacks does not compile. */
type Replace<T, Fields extends Record<Exclude<keyof Fields, keyof T>, never>> = Fields &
  Omit<T, keyof Fields>

/** Complete since 0.5.0. */
export type ClusterProblemJson = Optional<
  cluster.ClusterProblemJson,
  'area' | 'effect' | 'members' | 'subjects'
>

export type ClusterHealthJson = Replace<
  cluster.ClusterHealthJson,
  { readonly problems: readonly ClusterProblemJson[] }
>

/** Complete since 0.4.0. */
export type MemberJson = Optional<
  cluster.MemberJson,
  | 'answersPerSecond'
  | 'certificateEndsAt'
  | 'commit'
  | 'freeBytes'
  | 'isSettled'
  | 'mayStop'
  | 'revision'
>

/** Complete since 0.5.0. `health` came with 0.4.0. */
export type ClusterResponse = Replace<
  Optional<cluster.ClusterResponse, 'floatingAddresses' | 'httpAddresses' | 'revision' | 'states'>,
  { readonly members: readonly MemberJson[]; readonly health?: ClusterHealthJson }
>

/** Complete since 0.5.0, which added `problems`. */
export type OverviewResponse = Optional<
  overview.OverviewResponse,
  'counts' | 'empty' | 'namespaces' | 'problems' | 'removed'
>

/** Complete since 0.4.0. */
export type ServiceSummaryJson = Optional<services.ServiceSummaryJson, 'status'>

/** Complete since 0.4.0. */
export type ServiceResponse = Optional<
  services.ServiceResponse,
  'hasRoleCheck' | 'owners' | 'protectThreshold' | 'status' | 'superseded' | 'usesRoles'
>

/** Complete since 0.3.0. */
export type ConfigResponse = Optional<configs.ConfigResponse, 'tagged'>

type Decision = NonNullable<dns.DnsExplainResponse['decided']>

/** Complete since 0.4.0. */
export type DnsExplainResponse = Replace<
  dns.DnsExplainResponse,
  { readonly decided?: Optional<Decision, 'healthy' | 'total' | 'ttl'> | undefined }
>

/** Complete since 0.6.0. */
type ForwardRouteJson = Optional<dns.ForwardRouteJson, 'down' | 'preferred'>

/** The response of each route, from a server of any release that has the route. */
export type Responses = Replace<
  ApiResponses,
  {
    'GET /cluster': ClusterResponse
    'GET /config': ConfigResponse
    'GET /dns/explain': DnsExplainResponse
    'GET /dns/forwarding': Replace<
      dns.ForwardingResponse,
      { readonly routes: readonly ForwardRouteJson[] }
    >
    'GET /overview': OverviewResponse
    'GET /service': ServiceResponse
    'POST /service/impact': Optional<services.ImpactResponse, keyof RiskReport>
    'PUT /service/metadata': ServiceResponse
    'GET /services': Replace<
      services.ServiceListResponse,
      { readonly services: readonly ServiceSummaryJson[] }
    >
  }
>
