/** The fields that commands read from the responses of Nacos' APIs. `src/api` has Cairn's own. */

type Fields<Name extends string> = { readonly [Key in Name]?: unknown }

export type RawEnvelope = Fields<'code' | 'message' | 'data'>
/** The response for an unknown route. */
export type RawMissingRoute = Fields<'code' | 'path'>
export type RawPage = Fields<'totalCount' | 'count' | 'pageItems' | 'serviceList' | 'list'>

/** A config of the v3 API. */
export type RawConfig = Fields<
  | 'dataId'
  | 'groupName'
  | 'configTags'
  | 'content'
  | 'md5'
  | 'type'
  | 'desc'
  | 'appName'
  | 'modifyTime'
  | 'encryptedDataKey'
>
/** The attributes of a config that only the v1 API has. */
export type RawConfigDetails = Fields<'use' | 'effect' | 'schema'>
export type RawConfigName = Fields<'dataId' | 'group' | 'groupName'>
export type RawConfigChange = Fields<
  'id' | 'opType' | 'publishType' | 'grayName' | 'srcUser' | 'srcIp' | 'modifyTime'
>
export type RawBeta = Fields<'betaIps'>
export type RawImportResult = Fields<
  'succCount' | 'skipCount' | 'failData' | 'unrecognizedData' | 'invalidData'
>
export type RawImportItem = Fields<'group' | 'dataId' | 'itemName' | 'reason'>

export type RawServiceSummary = Fields<'name' | 'groupName' | 'ipCount' | 'healthyInstanceCount'>
export type RawCatalogService = Fields<'service' | 'clusters'>
export type RawService = Fields<'protectThreshold' | 'metadata' | 'selector' | 'clusterMap'>
export type RawSelector = Fields<'type' | 'expression'>
export type RawCluster = Fields<
  | 'name'
  | 'clusterName'
  | 'defaultCheckPort'
  | 'healthyCheckPort'
  | 'useIPPort4Check'
  | 'useInstancePortForCheck'
  | 'healthChecker'
  | 'metadata'
>
export type RawChecker = Fields<'type' | 'path'>
export type RawInstance = Fields<
  'ip' | 'port' | 'clusterName' | 'ephemeral' | 'weight' | 'enabled' | 'healthy' | 'metadata'
>
export type RawSubscriberList = Fields<'subscribers'>
export type RawSubscriber = Fields<'ip' | 'agent' | 'app' | 'appName'>

export type RawLogin = Fields<'accessToken'>
/** A user, a role binding or a permission. */
export type RawAuthRecord = Fields<'username' | 'password' | 'role' | 'resource' | 'action'>
export type RawNamespace = Fields<'namespace' | 'namespaceShowName' | 'namespaceDesc'>
export type RawServerState = Fields<'auth_enabled' | 'cairn_version'>
export type RawDistroOwner = Fields<'responsibleServer'>
