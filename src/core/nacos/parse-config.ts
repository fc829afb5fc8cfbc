import { invalid, type CairnError } from '../../kernel/errors.ts'
import type { ConfigPublication, Promotion } from '../config/mutations.ts'
import { parseConfigGroup, parseDataId } from '../config/ids.ts'
import {
  BETA,
  FORMAL,
  type ReleaseChannel,
  type ConfigRef,
  type ConfigDetails,
} from '../config/state.ts'
import { parseNamespaceId, PUBLIC_NAMESPACE, type NamespaceId } from '../registry/ids.ts'
import { paramOrAlias, optionalParam, parseFlag, type RequestParams } from './params.ts'
import type { ParamName } from './param-names.ts'
import { ResultError } from './result.ts'
import * as messages from './error-messages.ts'

/** The content types that Nacos supports. Any other type, or none, becomes `text`. */
export const CONTENT_TYPES: readonly string[] = [
  'properties',
  'xml',
  'json',
  'text',
  'html',
  'yaml',
  'toml',
  'unset',
]

const LABELS_MAX = 5
const LABEL_LENGTH = 64
const TAG_LENGTH = 16
/** Maximum number of beta addresses. */
const BETA_ADDRESSES_MAX = 1_000
/** Maximum total length of the beta addresses, which must fit in a header. */
const BETA_LENGTH_MAX = 16_384
/** Maximum lengths of a config's descriptive fields, in characters. */
const DETAIL_LENGTH = {
  desc: 128,
  use: 32,
  effect: 32,
  schema: 32_768,
  changeMessage: 512,
} as const

const MD5 = /^[\da-f]{32}$/i
/** MD5 of the empty string. */
const EMPTY_MD5 = 'd41d8cd98f00b204e9800998ecf8427e'

/** The options of a publish request that are sent as headers. */
export interface PublicationHeaders {
  readonly betaIps: string
  readonly casMd5: string
  /** If true, publishing fails if the release already exists. */
  readonly isNew?: boolean
}

/** The config parameter names and missing-parameter error of one API version. */
export interface ConfigParamNames {
  readonly group: 'group' | 'groupName'
  readonly namespace: 'tenant' | 'namespaceId'
  readonly labels: 'config_tags' | 'configTags'
  /** Name of the parameter that searches config content. It differs between v1 and v2. */
  readonly content: 'config_detail' | 'configDetail'
  missing(name: ParamName): CairnError
}

export const V1_CONFIG_PARAMS: ConfigParamNames = {
  group: 'group',
  namespace: 'tenant',
  labels: 'config_tags',
  content: 'configDetail',
  missing: (name) => invalid(messages.parameterMissing(name)),
}

export const V2_CONFIG_PARAMS: ConfigParamNames = {
  group: 'group',
  namespace: 'namespaceId',
  labels: 'configTags',
  content: 'config_detail',
  missing: (name) => new ResultError(10000, messages.typedParameterMissing(name)),
}

export const V3_CONFIG_PARAMS: ConfigParamNames = {
  ...V2_CONFIG_PARAMS,
  group: 'groupName',
  content: 'configDetail',
}

/**
 * Parses a namespace, accepting every spelling of the public namespace that any Nacos version
 * accepts.
 */
export function parseTenant(raw: string): NamespaceId {
  return /^(?:public|null)$/i.test(raw) ? PUBLIC_NAMESPACE : parseNamespaceId(raw)
}

export function parseConfigRef(
  params: RequestParams,
  names: ConfigParamNames = V1_CONFIG_PARAMS,
): ConfigRef {
  const dataId = parseDataId(requireParam(params, 'dataId', names))
  const group = parseConfigGroup(requireParam(params, names.group, names))
  return { namespace: parseTenant(optionalParam(params, names.namespace)), group, dataId }
}

export function parsePublication(
  params: RequestParams,
  headers: PublicationHeaders,
  names: ConfigParamNames = V1_CONFIG_PARAMS,
): ConfigPublication {
  const content = requireParam(params, 'content', names)
  // JSON can contain lone surrogates, which UTF-8 cannot, so they could not be stored or hashed.
  if (!content.isWellFormed()) throw invalid('content is not valid Unicode (unpaired surrogate)')
  if (content.trim() === '') throw invalid(`content is blank : ${content.slice(0, 100)}`)
  const channel = headers.betaIps === '' ? parseChannel(params) : BETA
  const type = optionalParam(params, 'type')
  return {
    channel,
    addresses: parseBetaAddresses(headers.betaIps),
    content,
    type: type === '' && channel.kind !== 'formal' ? '' : parseConfigType(type),
    encryptedDataKey: parseDataKey(optionalParam(params, 'encryptedDataKey')),
    details: {
      description: detail(params, 'desc'),
      use: detail(params, 'use'),
      effect: detail(params, 'effect'),
      schema: detail(params, 'schema'),
    },
    app: params.get('appName'),
    labels: params.has(names.labels) ? parseLabels(optionalParam(params, names.labels)) : undefined,
    expectedMd5: headers.isNew === true ? '' : readMd5(headers.casMd5),
    message: detail(params, 'changeMessage'),
  }
}

/** Parses a request to promote the release that `tag` or `beta=true` selects. */
export function parsePromotion(params: RequestParams, casMd5: string): Promotion {
  return {
    channel: parseGrayChannel(params),
    md5: optionalParam(params, 'md5') || undefined,
    expectedMd5: readMd5(casMd5),
    message: detail(params, 'changeMessage'),
    isForced: false,
  }
}

/** Parses the choice of a tagged release or the beta release. */
export function parseGrayChannel(params: RequestParams): ReleaseChannel {
  const tagged = parseChannel(params)
  const isBeta = parseFlag(optionalParam(params, 'beta'), false)
  if (isBeta === (tagged.kind === 'tag')) throw invalid('specify either tag or beta=true')
  return isBeta ? BETA : tagged
}

/** Parses an update of a config's descriptive fields. Absent fields are left unchanged. */
export function parseDetails(
  params: RequestParams,
  names: ConfigParamNames,
): Partial<ConfigDetails> {
  return {
    ...(params.has('desc') ? { description: detail(params, 'desc') } : {}),
    ...(params.has(names.labels)
      ? { labels: parseLabels(optionalParam(params, names.labels)) }
      : {}),
  }
}

/**
 * Parses the MD5 that a compare-and-swap publish expects the config to have. Returns undefined if
 * none is given. Returns '' if the config must not exist yet: Dubbo sends `0` for this, and other
 * clients send the MD5 of an empty string.
 */
function readMd5(text: string): string | undefined {
  if (text === '') return undefined
  return MD5.test(text) && text !== EMPTY_MD5 ? text : ''
}

export function parseConfigType(text: string): string {
  return CONTENT_TYPES.includes(text) ? text : 'text'
}

/**
 * Returns the tagged release channel named by the `tag` parameter. Without a tag, returns the
 * channel of the formal (regular) release.
 */
export function parseChannel(params: RequestParams): ReleaseChannel {
  const tag = optionalParam(params, 'tag')
  if (tag === '') return FORMAL
  if (tag.length > TAG_LENGTH) throw invalid(`too long tag, over ${TAG_LENGTH}`)
  if (!/^[\w\-.:]+$/.test(tag)) throw invalid(`invalid tag : ${tag}`)
  return { kind: 'tag', tag }
}

/** Returns the self-reported author of a change, for clients that are not logged in. */
export function parseAuthor(params: RequestParams): string {
  return paramOrAlias(params, 'src_user', 'srcUser') || optionalParam(params, 'username')
}

/** Returns a required parameter. v1 allows it to be empty. */
function requireParam(params: RequestParams, name: ParamName, names: ConfigParamNames): string {
  const value = params.get(name)
  if (value === undefined || (value === '' && names !== V1_CONFIG_PARAMS)) throw names.missing(name)
  return value
}

/**
 * Validates an encrypted data key. It must be printable ASCII because clients receive it in a
 * header.
 */
function parseDataKey(text: string): string {
  if (/^[ -~]*$/.test(text)) return text
  throw invalid('invalid encryptedDataKey : only ASCII without control characters')
}

function parseBetaAddresses(header: string): readonly string[] {
  if (header.length > BETA_LENGTH_MAX) throw invalid(`too long betaIps, over ${BETA_LENGTH_MAX}`)
  const addresses = header
    .split(',', BETA_ADDRESSES_MAX + 1)
    .map((address) => address.trim())
    .filter(Boolean)
  if (addresses.length <= BETA_ADDRESSES_MAX) return addresses
  throw invalid(`too many betaIps, over ${BETA_ADDRESSES_MAX}`)
}

export function parseLabels(text: string): readonly string[] {
  const labels = text.split(',').filter(Boolean)
  if (labels.length > LABELS_MAX) throw invalid(`too much config_tags, over ${LABELS_MAX}`)
  const isLong = labels.some((label) => label.length > LABEL_LENGTH)
  if (isLong) throw invalid(`too long tag, over ${LABEL_LENGTH}`)
  return labels
}

function detail(params: RequestParams, name: keyof typeof DETAIL_LENGTH): string {
  const text = optionalParam(params, name)
  const max = DETAIL_LENGTH[name]
  if (text.length > max) throw invalid(`too long ${name}, over ${max}`)
  return text
}
