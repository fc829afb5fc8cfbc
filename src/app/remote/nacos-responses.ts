/** The fields that commands read from the responses of Nacos' APIs. `src/api` has Cairn's own. */

type Fields<Name extends string> = { readonly [Key in Name]?: unknown }

export type RawEnvelope = Fields<'code' | 'message' | 'data'>
export type RawPage = Fields<'totalCount' | 'count' | 'pageItems' | 'serviceList' | 'list'>

/** A config of the v3 API. */
export type RawConfig = Fields<
  | 'dataId'
  | 'groupName'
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
export type RawConfigChange = Fields<
  'id' | 'opType' | 'publishType' | 'grayName' | 'srcUser' | 'srcIp' | 'modifyTime'
>
export type RawBeta = Fields<'betaIps'>
export type RawImportResult = Fields<'succCount' | 'skipCount' | 'failData' | 'unrecognizedData'>
export type RawImportItem = Fields<'group' | 'dataId' | 'itemName'>

/** A user, a role binding or a permission. */
export type RawAuthRecord = Fields<'username' | 'password' | 'role' | 'resource' | 'action'>
export type RawNamespace = Fields<'namespaceDesc'>
export type RawServerState = Fields<'auth_enabled'>
export type RawDistroOwner = Fields<'responsibleServer'>
