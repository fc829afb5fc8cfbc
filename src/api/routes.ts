import type { CanaryAction } from '../core/routing/canary.ts'
import type * as admin from './administration.ts'
import type * as bridges from './bridges.ts'
import type * as callers from './callers.ts'
import type * as cluster from './cluster.ts'
import type * as configs from './configs.ts'
import type * as definitions from './definitions.ts'
import type * as dns from './dns.ts'
import type * as history from './history.ts'
import type * as hosts from './hosts.ts'
import type * as overview from './overview.ts'
import type * as p from './params.ts'
import type * as primary from './primary.ts'
import type * as records from './records.ts'
import type * as risks from './risks.ts'
import type * as rules from './rules.ts'
import type * as services from './services.ts'
import type * as webhooks from './webhooks.ts'

type EmptyResponse = Readonly<Record<string, never>>

/**
 * The routes of `/cairn/v1`. The calls of the commands and the console are checked against this
 * table, and `npm run generate` derives the OpenAPI schemas from it. A route can have:
 *
 * - `params` in its query or form. A test compares them with what the route's parser reads.
 * - `headers` that it reads, and `parts` of a multipart form that are files.
 * - a JSON `body` instead of a form.
 * - a JSON `response`. A route without one returns a file or a stream.
 */
export interface ApiRoutes {
  'GET /dns/explain': {
    params: p.Limited & {
      name: string
      type?: string
      client?: string
      tcp?: boolean
      forward?: boolean
      typed?: boolean
    }
    response: dns.DnsExplainResponse
  }
  'GET /dns/busiest': { params: p.Limited; response: overview.TopNamesResponse }
  'GET /dns/zones': { response: dns.ZonesResponse }
  'GET /dns/forwarding': { response: dns.ForwardingResponse }
  'DELETE /dns/cache': { params: { name?: string }; response: dns.CacheFlushResponse }
  'GET /records': {
    params: p.Limited & {
      search?: string
      name?: string
      zone?: string
      type?: string
      after?: string
      count?: boolean
      notAskedFor?: p.Duration
    }
    response: records.RecordListResponse
  }
  'POST /record': { params: p.RecordSet; response: records.RecordEditResponse }
  'PUT /record': { params: p.RecordSet; response: records.RecordEditResponse }
  'DELETE /record': {
    params: p.Expecting & p.RecordWrite & { name: string; type?: string; values?: string }
    response: records.RecordEditResponse
  }
  'PUT /records/address': {
    params: p.Expecting & p.RecordWrite & { address: string; to: string }
    response: records.RecordChangeResponse
  }
  'DELETE /records/address': {
    params: p.Expecting & p.RecordWrite & { address: string }
    response: records.RecordChangeResponse
  }
  'POST /records/import': {
    params: p.RecordWrite & {
      content?: string
      files?: string
      domain?: string
      origin?: string
      owner?: string
      prune?: boolean
      force?: boolean
    }
    response: records.RecordImportResponse
  }
  'GET /records/export': { params: { zone?: string }; response: records.RecordExportResponse }
  'GET /records/history': {
    params: p.History & { name?: string }
    response: records.RecordHistoryResponse
  }
  'DELETE /records/lock': { response: { changed: boolean } }
  'GET /zones': { response: records.ZoneListResponse }
  'POST /zone': { params: p.Zone; response: records.RecordChangeResponse }
  'PUT /zone': { params: p.Zone; response: records.RecordChangeResponse }
  'DELETE /zone': {
    params: p.Expecting & p.RecordWrite & { name: string; keepRecords?: boolean }
    response: records.RecordChangeResponse
  }
  'GET /zone/keys': { response: records.ZoneKeyListResponse }
  'POST /zone/key': { params: p.ZoneKey & { zones: string }; response: records.NewZoneKeyResponse }
  'PUT /zone/key': {
    params: p.ZoneKey & { secret?: string }
    response: records.ZoneKeyRemovalResponse
  }
  'DELETE /zone/key': {
    params: { name: string; wait?: boolean }
    response: records.ZoneKeyRemovalResponse
  }
  'GET /series': { params: { minutes?: p.Integer }; response: overview.SeriesResponse }
  'GET /me': { params: Partial<p.Service>; response: admin.Me }
  'GET /overview': { params: p.Limited; response: overview.OverviewResponse }
  'GET /settings': { response: admin.SettingsResponse }
  'GET /namespaces': { response: readonly admin.NamespaceJson[] }
  'GET /services': {
    params: p.InNamespace &
      p.Limited & {
        search?: string
        groupName?: string
        state?: 'trouble' | 'unhealthy' | 'draining' | 'off' | 'empty'
        owner?: string
        skip?: p.Integer
        notAskedFor?: p.Duration
      }
    response: services.ServiceListResponse
  }
  'GET /services/search': {
    params: p.Limited & { search?: string; exceptNamespaceId?: string }
    response: services.ServiceSearchResponse
  }
  'GET /service': { params: p.Service & p.Limited; response: services.ServiceResponse }
  'GET /service/clients': { params: p.Service; response: services.ServiceClientsResponse }
  'GET /service/callers': {
    params: p.Service & p.Limited & { name?: string }
    response: callers.CallersResponse
  }
  'GET /service/proxies': { params: p.Service; response: callers.ProxiesResponse }
  'POST /instances/free': {
    params: { services: string; owner?: string; anyCause?: boolean }
    response: callers.FreeTimesResponse
  }
  'GET /record/callers': { params: p.Limited & { name: string }; response: callers.CallersResponse }
  'GET /host/lookups': { params: p.Limited & { ip: string }; response: callers.LookupsResponse }
  'DELETE /callers': { response: callers.CallersResetResponse }
  'PUT /service/weights': {
    params: p.Guarded
    body: services.SaveWeightsBody
    response: services.ServiceResponse
  }
  'PUT /service/metadata': {
    params: p.Guarded
    body: services.SaveMetadataBody
    response: services.ServiceResponse
  }
  'GET /service/routing': {
    params: p.Service & p.Limited & { metadata?: string; instances?: string }
    response: services.RoutingResponse
  }
  'POST /service/impact': {
    params: p.Service &
      p.Check &
      p.Guarded & {
        metadata?: string
        instances?: string
        remove?: boolean
        all?: boolean
        decision?: CanaryAction
        selector?: string
      }
    response: services.ImpactResponse
  }
  'POST /definitions/impact': {
    params: p.Guarded & {
      definitions: string
      owner?: string
      prune?: boolean
      force?: boolean
      wait?: boolean
    }
    response: risks.RiskReport
  }
  'POST /host/impact': {
    params: p.Host & p.Guarded & { undrain?: boolean }
    response: risks.RiskReport
  }
  'POST /namespace/impact': {
    params: p.InNamespace & p.Guarded & { alias?: string }
    response: risks.RiskReport
  }
  'PUT /service/canary': {
    params: p.Service & p.Expecting & p.Guarded & { decision: CanaryAction; selector?: string }
    response: services.CanaryResponse
  }
  'PUT /service/threshold': {
    params: p.Service & p.Expecting & p.Guarded & { protectThreshold: number }
    response: services.ThresholdResponse
  }
  'PUT /service/check': {
    params: p.Service & p.Check & p.Previewed & p.Expecting & p.Released & { check: string }
    response: services.CheckUpdateResponse
  }
  'POST /service/check/test': {
    params: p.Service & p.Check & { check: string; ip?: string; port?: p.Integer }
    response: services.CheckTestResponse
  }
  'GET /service/checks': { params: p.Service & p.Limited; response: services.ServiceChecksResponse }
  'DELETE /service/check': {
    params: p.Service & p.Previewed & p.Expecting & p.Released & { clusterName?: string }
    response: services.CheckUpdateResponse
  }
  'PUT /definitions': {
    params: p.Previewed & p.Released & { owner?: string; force?: boolean; progress?: boolean }
    body: definitions.ReleaseBody
    response: definitions.ReleaseResponse
  }
  'POST /definitions/export': {
    params: p.InNamespace & { services: string; owner?: string }
    response: definitions.ExportResponse
  }
  'PUT /service/policy': {
    params: p.Service &
      p.Check &
      p.Released & {
        metadata?: string
        protectThreshold?: number
        create?: boolean
        addresses?: string
      }
    response: services.PolicyResponse
  }
  'DELETE /service': {
    params: p.Service & p.Previewed & p.Guarded
    response: services.ServiceDeletionResponse
  }
  'DELETE /instance': {
    params: p.Instance & p.Previewed & p.Guarded & { ownUnit?: boolean }
    response: services.InstanceDeletionResponse
  }
  'PUT /service/definition': {
    params: p.Definition & { definition: string; owner?: string; prune?: boolean; force?: boolean }
    response: definitions.ApplyResponse
  }
  'GET /service/definition': {
    params: p.Service & { owner?: string }
    response: definitions.DefinitionResponse
  }
  'DELETE /service/definition': {
    params: p.Definition & { owner: string }
    response: definitions.ApplyResponse
  }
  'GET /service/primary': { params: p.Service; response: primary.PrimaryResponse }
  'PUT /service/primary': {
    params: p.Address & p.Expecting & { force?: boolean }
    response: primary.NamePrimaryResponse
  }
  'DELETE /service/superseded': { params: p.Address; response: services.ReinstateResponse }
  'GET /instance/checks': { params: p.Instance; response: services.InstanceChecksResponse }
  'PUT /instance': {
    params: p.Instance &
      p.InstanceValues &
      p.Check &
      p.Expecting &
      p.Released & { healthy?: boolean; pending?: boolean; pendingIfChecked?: boolean }
    response: services.RegisterResponse
  }
  'POST /instance/drain': {
    params: p.Instance &
      p.Guarded & { owner?: string; nacos?: boolean; ifReplaced?: boolean; ownUnit?: boolean }
    response: services.DrainResponse
  }
  'DELETE /instance/drain': {
    params: p.Instance & p.Undrain & p.Readiness & p.Guarded
    response: services.DrainResponse
  }
  'POST /instance/override': {
    params: p.Instance &
      p.InstanceValues &
      p.Guarded & { removeMetadata?: string; scope?: 'instance' | 'address'; for?: p.Duration }
    response: services.OverrideResponse
  }
  'DELETE /instance/override': {
    params: p.Instance & p.Guarded
    response: services.OverrideResponse
  }
  'GET /hosts': { params: p.Limited & { search?: string }; response: hosts.HostListResponse }
  'GET /host': { params: p.Host & p.Limited; response: hosts.HostResponse }
  'GET /rules': { params: Partial<p.Host> & p.Limited; response: rules.RulesResponse }
  'DELETE /host/drain': { params: p.Instance & p.Undrain; response: hosts.HostDrainResponse }
  'POST /hosts/drain': {
    params: p.Host & p.Guarded & { owner?: string; keep?: boolean; allowEmpty?: boolean }
    response: hosts.WholeHostDrainResponse
  }
  'DELETE /hosts/drain': {
    params: p.Host & p.Undrain & p.Readiness & p.Guarded
    response: hosts.WholeHostDrainResponse
  }
  'GET /host/traffic': { params: p.Host; response: hosts.HostTrafficResponse }
  'GET /targets': {
    params: { namespaceId?: string; groupName?: string; serviceName?: string }
    response: readonly { targets: readonly string[]; labels: Record<string, string> }[]
  }
  'GET /changes': {
    params: Partial<p.Service> & p.Limited & { before?: string }
    response: history.ChangesResponse
  }
  'GET /events': { params: p.InNamespace; headers: 'last-event-id' }
  'GET /service/history': {
    params: p.Service & p.History & { extraName?: string }
    response: history.HistoryResponse | history.ServiceHistoryResponse
  }
  'GET /history': { params: p.InNamespace & p.History; response: history.HistoryResponse }
  'POST /config/check': {
    params: { type?: string; dataId?: string; content?: string }
    response: configs.SyntaxCheckResponse
  }
  'GET /config/clients': { params: p.Config; response: configs.ConfigClientsResponse }
  'GET /configs/listened': {
    params: p.InNamespace & { ip: string }
    response: configs.ListenedConfigsResponse
  }
  'GET /configs': {
    params: p.InNamespace &
      p.Limited & {
        search?: string
        keyword?: string
        appName?: string
        configTags?: string
        groupName?: string
        text?: string
      }
    response: configs.ConfigListResponse
  }
  'GET /config': { params: p.Config; response: configs.ConfigResponse }
  'GET /config/tagged': { params: p.Config & { tag: string }; response: configs.ConfigText }
  'GET /config/promotion': { params: p.GrayRelease; response: configs.PromotionPreviewResponse }
  'POST /config/promote': {
    params: p.Promotion
    headers: 'casmd5'
    response: configs.PromotionResponse
  }
  'POST /config/merge': {
    params: p.Promotion & { content: string; type?: string }
    headers: 'casmd5'
    response: configs.PromotionResponse
  }
  'PUT /config/details': {
    params: p.Config & p.Expecting & { desc?: string; configTags?: string; appName?: string }
    response: EmptyResponse
  }
  'GET /config/versions': { params: p.Config & p.Limited; response: configs.ConfigVersions }
  'GET /config/version': {
    params: p.Config & { number?: p.Integer }
    response: configs.ConfigVersionResponse
  }
  'POST /import/check': {
    params: p.InNamespace & { force?: boolean }
    parts: 'file'
    response: configs.ImportCheckResponse
  }
  'POST /configs/unpack': { params: p.InNamespace; parts: 'file'; response: configs.UnpackResponse }
  'POST /configs/export': {
    params: p.InNamespace & {
      search?: string
      dataId?: string
      groupName?: string
      appName?: string
      configTags?: string
      types?: string
      configDetail?: string
      pageNo?: p.Integer
      pageSize?: p.Integer
      ids?: string
      export?: boolean
    }
  }
  'PUT /namespace/alias': {
    params: p.InNamespace & p.Expecting & p.Guarded & { alias?: string }
    response: admin.NamespaceAliasResponse
  }
  'PUT /namespace/strict': {
    params: p.InNamespace & { value?: boolean }
    response: { namespace: string; strict: boolean }
  }
  'GET /backups': { params: p.Limited; response: admin.BackupsResponse }
  'GET /backup': { params: { name?: string; clientEncrypts?: boolean } }
  'GET /cluster': { response: cluster.ClusterResponse }
  'GET /cluster/shared-settings': {
    params: { name?: string }
    response: cluster.SharedSettingsResponse
  }
  'GET /bridges/subscribers': { response: readonly bridges.BridgeSubscribersJson[] }
  'GET /bridges': { params: { queryHolders?: boolean }; response: readonly bridges.BridgeJson[] }
  'GET /webhooks': { response: webhooks.WebhooksResponse }
  'PUT /webhooks': { body: webhooks.SaveWebhookBody; response: EmptyResponse }
  'POST /webhooks/test': { params: { name: string }; response: webhooks.WebhookTestResponse }
  'DELETE /webhooks': { params: { name: string }; response: EmptyResponse }
  'GET /access': { response: admin.AccessResponse }
  'GET /access/changes': {
    params: p.Limited & { revocations?: boolean }
    response: admin.AuditResponse
  }
  'GET /users': { params: Partial<p.Username>; response: readonly admin.User[] }
  'GET /users/clients': { params: Partial<p.Username>; response: admin.CredentialClientsResponse }
  'POST /users': {
    params: p.Username & {
      role?: string
      password?: string
      hash?: string
      imported?: boolean
      admin?: boolean
    }
    response: EmptyResponse
  }
  'DELETE /users': { params: p.Username; response: EmptyResponse }
  'PUT /users/password': {
    params: p.Username & p.Expecting & { newPassword: string; oldPassword?: string }
    response: EmptyResponse
  }
  'POST /users/keys': {
    params: p.Username & { days?: p.Integer; desc?: string }
    response: admin.NewKeyResponse
  }
  'DELETE /users/keys': { params: p.Username & { id: string }; response: EmptyResponse }
  'GET /roles': { response: readonly admin.RoleJson[] }
  'POST /roles/users': { params: p.Username & { role: string }; response: admin.RoleChangeResponse }
  'DELETE /roles/users': {
    params: p.Username & { role: string }
    response: admin.RoleChangeResponse
  }
  'POST /roles/rights': { params: p.Right; response: admin.RoleChangeResponse }
  'DELETE /roles/rights': { params: p.Right; response: EmptyResponse }
  'POST /access/renew-keys': { response: EmptyResponse }
  'POST /access/close': { params: { namespaceId?: string }; response: EmptyResponse }
  'POST /access/open': { params: { namespaceId?: string }; response: EmptyResponse }
}

/** Maps the routes of `Table` that have `Part` to its type. */
export type PartOfRoutes<Table, Part extends string> = {
  [Route in keyof Table as Part extends keyof Table[Route] ? Route : never]: Table[Route][Part &
    keyof Table[Route]]
}

export type ApiResponses = PartOfRoutes<ApiRoutes, 'response'>
export type ApiBodies = PartOfRoutes<ApiRoutes, 'body'>
