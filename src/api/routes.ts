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
import type * as primary from './primary.ts'
import type * as records from './records.ts'
import type * as risks from './risks.ts'
import type * as rules from './rules.ts'
import type * as services from './services.ts'
import type * as webhooks from './webhooks.ts'

type EmptyResponse = Readonly<Record<string, never>>

/** The JSON response of each route. `npm run generate` derives the OpenAPI schemas from it. */
export interface ApiResponses {
  'GET /dns/explain': dns.DnsExplainResponse
  'GET /dns/busiest': overview.TopNamesResponse
  'GET /dns/zones': dns.ZonesResponse
  'GET /dns/forwarding': dns.ForwardingResponse
  'DELETE /dns/cache': dns.CacheFlushResponse
  'GET /records': records.RecordListResponse
  'POST /record': records.RecordEditResponse
  'PUT /record': records.RecordEditResponse
  'DELETE /record': records.RecordEditResponse
  'PUT /records/address': records.RecordChangeResponse
  'DELETE /records/address': records.RecordChangeResponse
  'POST /records/import': records.RecordImportResponse
  'GET /records/export': records.RecordExportResponse
  'GET /records/history': records.RecordHistoryResponse
  'DELETE /records/lock': { changed: boolean }
  'GET /zones': records.ZoneListResponse
  'POST /zone': records.RecordChangeResponse
  'PUT /zone': records.RecordChangeResponse
  'DELETE /zone': records.RecordChangeResponse
  'GET /zone/keys': records.ZoneKeyListResponse
  'POST /zone/key': records.NewZoneKeyResponse
  'PUT /zone/key': records.ZoneKeyRemovalResponse
  'DELETE /zone/key': records.ZoneKeyRemovalResponse
  'GET /series': overview.SeriesResponse
  'GET /me': admin.Me
  'GET /overview': overview.OverviewResponse
  'GET /settings': admin.SettingsResponse
  'GET /namespaces': readonly admin.NamespaceJson[]
  'GET /services': services.ServiceListResponse
  'GET /services/search': services.ServiceSearchResponse
  'GET /service': services.ServiceResponse
  'GET /service/clients': services.ServiceClientsResponse
  'GET /service/callers': callers.CallersResponse
  'GET /service/proxies': callers.ProxiesResponse
  'POST /instances/free': callers.FreeTimesResponse
  'GET /record/callers': callers.CallersResponse
  'GET /host/lookups': callers.LookupsResponse
  'DELETE /callers': callers.CallersResetResponse
  'PUT /service/weights': services.ServiceResponse
  'PUT /service/metadata': services.ServiceResponse
  'GET /service/routing': services.RoutingResponse
  'POST /service/impact': services.ImpactResponse
  'POST /definitions/impact': risks.RiskReport
  'POST /host/impact': risks.RiskReport
  'POST /namespace/impact': risks.RiskReport
  'PUT /service/canary': services.CanaryResponse
  'PUT /service/threshold': services.ThresholdResponse
  'PUT /service/check': services.CheckUpdateResponse
  'POST /service/check/test': services.CheckTestResponse
  'GET /service/checks': services.ServiceChecksResponse
  'DELETE /service/check': services.CheckUpdateResponse
  'PUT /definitions': definitions.ReleaseResponse
  'POST /definitions/export': definitions.ExportResponse
  'PUT /service/policy': services.PolicyResponse
  'DELETE /service': services.ServiceDeletionResponse
  'DELETE /instance': services.InstanceDeletionResponse
  'PUT /service/definition': definitions.ApplyResponse
  'GET /service/definition': definitions.DefinitionResponse
  'DELETE /service/definition': definitions.ApplyResponse
  'GET /service/primary': primary.PrimaryResponse
  'PUT /service/primary': primary.NamePrimaryResponse
  'DELETE /service/superseded': services.ReinstateResponse
  'GET /instance/checks': services.InstanceChecksResponse
  'PUT /instance': services.RegisterResponse
  'POST /instance/drain': services.DrainResponse
  'DELETE /instance/drain': services.DrainResponse
  'POST /instance/override': services.OverrideResponse
  'DELETE /instance/override': services.OverrideResponse
  'GET /hosts': hosts.HostListResponse
  'GET /host': hosts.HostResponse
  'GET /rules': rules.RulesResponse
  'DELETE /host/drain': hosts.HostDrainResponse
  'POST /hosts/drain': hosts.WholeHostDrainResponse
  'DELETE /hosts/drain': hosts.WholeHostDrainResponse
  'GET /host/traffic': hosts.HostTrafficResponse
  'GET /targets': readonly { targets: readonly string[]; labels: Record<string, string> }[]
  'GET /changes': history.ChangesResponse
  'GET /service/history': history.HistoryResponse | history.ServiceHistoryResponse
  'GET /history': history.HistoryResponse
  'POST /config/check': configs.SyntaxCheckResponse
  'GET /config/clients': configs.ConfigClientsResponse
  'GET /configs/listened': configs.ListenedConfigsResponse
  'GET /configs': configs.ConfigListResponse
  'GET /config': configs.ConfigResponse
  'GET /config/tagged': configs.ConfigText
  'GET /config/promotion': configs.PromotionPreviewResponse
  'POST /config/promote': configs.PromotionResponse
  'POST /config/merge': configs.PromotionResponse
  'PUT /config/details': EmptyResponse
  'GET /config/versions': configs.ConfigVersions
  'GET /config/version': configs.ConfigVersionResponse
  'POST /configs/check-archive': configs.ArchiveCheckResponse
  'POST /configs/unpack': configs.UnpackResponse
  'PUT /namespace/alias': admin.NamespaceAliasResponse
  'PUT /namespace/strict': { namespace: string; strict: boolean }
  'GET /backups': admin.BackupsResponse
  'GET /cluster': cluster.ClusterResponse
  'GET /cluster/shared-settings': cluster.SharedSettingsResponse
  'GET /bridges/subscribers': readonly bridges.BridgeSubscribersJson[]
  'GET /bridges': readonly bridges.BridgeJson[]
  'GET /webhooks': webhooks.WebhooksResponse
  'PUT /webhooks': EmptyResponse
  'POST /webhooks/test': webhooks.WebhookTestResponse
  'DELETE /webhooks': EmptyResponse
  'GET /access': admin.AccessResponse
  'GET /access/changes': admin.AuditResponse
  'GET /users': readonly admin.User[]
  'GET /users/clients': admin.CredentialClientsResponse
  'POST /users': EmptyResponse
  'DELETE /users': EmptyResponse
  'PUT /users/password': EmptyResponse
  'POST /users/keys': admin.NewKeyResponse
  'DELETE /users/keys': EmptyResponse
  'GET /roles': readonly admin.RoleJson[]
  'POST /roles/users': admin.RoleChangeResponse
  'DELETE /roles/users': admin.RoleChangeResponse
  'POST /roles/rights': admin.RoleChangeResponse
  'DELETE /roles/rights': EmptyResponse
  'POST /access/renew-keys': EmptyResponse
  'POST /access/close': EmptyResponse
  'POST /access/open': EmptyResponse
}

/** The body of each route that reads JSON instead of a form. */
export interface ApiBodies {
  'PUT /definitions': definitions.ReleaseBody
  'PUT /service/weights': services.SaveWeightsBody
  'PUT /service/metadata': services.SaveMetadataBody
  'PUT /webhooks': webhooks.SaveWebhookBody
}
