import { CairnError } from '../../kernel/errors.ts'
import type { JsonObject } from '../../kernel/json.ts'
import { parseCheckOptions } from '../registry/checkers/check-json.ts'
import { CHECK_OPTIONS, parsePath } from '../registry/checkers/check-options.ts'
import type { OptionName } from '../registry/checkers/check-types.ts'
import type { NacosClusterUpdate } from '../registry/checkers/check-updates.ts'
import type { Checker } from '../registry/checkers/checker.ts'
import { isHiddenHeader } from '../registry/checkers/secret-headers.ts'
import { parseClusterName, parsePort, type ClusterName } from '../registry/ids.ts'
import type { ServiceRef } from '../registry/state.ts'
import { CHECKER_TEMPLATES } from './encode-cluster.ts'
import { parseJsonObject, scalarText } from './json.ts'
import {
  optionalParam,
  parseFlag,
  parseInteger,
  requiredParam,
  type RequestParams,
} from './params.ts'
import { parseMetadata, type MetadataLimits } from './parse-metadata.ts'
import { parseServiceRef } from './parse-service.ts'
import * as messages from './error-messages.ts'

export interface ClusterUpdate {
  readonly ref: ServiceRef
  readonly cluster: ClusterName
  readonly settings: NacosClusterUpdate
}

/** Parses PUT /cluster. */
export function parseClusterUpdate(params: RequestParams, limits: MetadataLimits): ClusterUpdate {
  const ref = parseServiceRef(params)
  const cluster = parseClusterName(requiredParam(params, 'clusterName'))
  const port = parsePort(requiredParam(params, 'checkPort'))
  const usesOwnPort = parseFlag(requiredParam(params, 'useInstancePort4Check'), false)
  const settings = {
    ...readChecker(requiredParam(params, 'healthChecker')),
    checkPort: usesOwnPort ? undefined : port,
    metadata: parseMetadata(optionalParam(params, 'metadata'), limits),
  }
  return { ref, cluster, settings }
}

/** The options of Cairn's checks that may be added to Nacos' `healthChecker`. */
const TIMING_OPTIONS: readonly OptionName[] = ['interval', 'timeout', 'rise', 'fall']
const CAIRN_OPTIONS = [...TIMING_OPTIONS, 'server_name', 'ca', 'verify'] as const

type Fields = ReadonlyMap<string, unknown>

/** Parses `healthChecker`. As in Nacos, unknown fields are ignored. */
function readChecker(text: string): Pick<NacosClusterUpdate, 'checker' | 'disablesTls'> {
  const fields: Fields = parseJsonObject(text) ?? new Map()
  const base = readNacosFields(fields)
  if (base === undefined) {
    const types = Object.keys(CHECKER_TEMPLATES)
    throw new CairnError('invalid_argument', messages.checkerIncorrect(types))
  }
  if (base.type === 'NONE') return { checker: base }
  const flag = fields.get('tls') ?? undefined
  const tls = flag === 'true' || flag === 'false' ? flag === 'true' : flag
  const isHttp = base.type === 'HTTP' || base.type === 'HTTPS'
  if (tls !== undefined && tls !== (base.type === 'HTTPS') && !(isHttp && tls === true)) {
    const message = 'the check option tls must be true or false, and true requires the type HTTP'
    throw new CairnError('invalid_argument', message)
  }
  const checker: Checker = isHttp && tls === true ? { ...base, type: 'HTTPS' } : base
  const options = parseCheckOptions(checker.type, cairnOptions(fields))
  return { checker: { ...checker, ...options }, disablesTls: tls === false }
}

/**
 * Returns the options that Nacos lacks. As in Nacos, a duration without a unit is in ms. Invalid
 * timing options are omitted, because clients may send such fields to Nacos, which ignores them.
 */
function cairnOptions(fields: Fields): JsonObject {
  const entries = CAIRN_OPTIONS.flatMap((name): [string, unknown][] => {
    const value = fields.get(name) ?? undefined
    const isMs =
      (name === 'interval' || name === 'timeout') && /^\d+$/.test(scalarText(value) ?? '')
    const option = isMs ? `${Number(value)}ms` : value
    const isIgnored = TIMING_OPTIONS.includes(name) && !CHECK_OPTIONS[name].parse(option)
    return value === undefined || isIgnored ? [] : [[name, option]]
  })
  return Object.fromEntries(entries)
}

/** Returns undefined if the type is unknown or a field is invalid. */
function readNacosFields(fields: Fields): Checker | undefined {
  const read = (name: string): string => scalarText(fields.get(name)) ?? ''
  const type = read('type')
  if (type === 'TCP' || type === 'NONE') return { type }
  if (type === 'MYSQL') {
    return { type, user: read('user'), password: read('pwd'), command: read('cmd') }
  }
  if (type !== 'HTTP' && type !== 'HTTPS') return undefined
  const expected = parseInteger(read('expectedResponseCode') || '200')
  const path = parsePath(read('path'))
  const headers = parseHeaders(read('headers'))
  const isValid = expected >= 100 && expected <= 599 && path !== undefined && headers !== undefined
  return isValid ? { type, path, headers, expected } : undefined
}

/**
 * Parses `name:value|name:value`. Returns undefined for characters that RFC 9110 §5.5 does not
 * allow.
 */
function parseHeaders(text: string): Checker<'HTTP'>['headers'] | undefined {
  const headers: (readonly [string, string])[] = []
  for (const piece of text.split('|')) {
    if (piece === '') continue
    const match = /^([\w!#$%&'*+.^`~-]+):(.*)$/.exec(piece.trim())
    if (match === null) return undefined
    const [, name = '', value = ''] = match
    const header = [name, value.trim()] as const
    if (!/^[\t -~]*$/.test(value) && !isHiddenHeader(header)) return undefined
    headers.push(header)
  }
  return headers
}
