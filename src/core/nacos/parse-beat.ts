import { CairnError } from '../../kernel/errors.ts'
import { parseClusterName, parseHost, parsePort, type ClusterName } from '../registry/ids.ts'
import { parseJson } from '../../kernel/json.ts'
import { JsonBody } from './body.ts'
import { parseJsonAsText } from './json.ts'
import { paramOrAlias, optionalParam, requiredParam, type RequestParams } from './params.ts'
import {
  parseRequestedKind,
  readInstance,
  type InstanceAddress,
  type ParsedInstance,
} from './parse-instance.ts'
import {
  checkJsonValueCount,
  maxMetadataJsonLength,
  type MetadataLimits,
} from './parse-metadata.ts'
import { parseServiceRef } from './parse-service.ts'
import * as messages from './error-messages.ts'

/** A heartbeat request. `json` is the body of a full beat, or '' for a light beat. */
export interface BeatRequest extends InstanceAddress {
  readonly json: string
}

/**
 * Maximum number of fields in a heartbeat's JSON, excluding metadata. Clients send about 10 fields,
 * with about 300 characters in total.
 */
const BASE_FIELDS_MAX = 32
const BASE_LENGTH_MAX = 4_096

/**
 * Parses a heartbeat request. The service name comes from the request parameters, never from the
 * `beat` JSON, because the Python client formats it differently in the two places (alibaba/nacos
 * #12161). For the instance address, the JSON takes precedence.
 */
export function parseBeat(params: RequestParams, limits: MetadataLimits): BeatRequest {
  const ref = parseServiceRef(params)
  const json = optionalParam(params, 'beat')
  const body = json === '' ? JsonBody.EMPTY : readBody(json, limits)
  const cluster = body.text('cluster').trim() || paramOrAlias(params, 'clusterName', 'cluster')
  const { kind, isKindNamed } = parseRequestedKind(body.text('ephemeral').trim())
  return {
    ref,
    kind,
    isKindNamed,
    ip: parseHost(body.text('ip').trim() || requiredParam(params, 'ip')),
    port: parsePort(body.text('port').trim() || requiredParam(params, 'port')),
    cluster: cluster === '' ? undefined : parseClusterName(cluster),
    json,
  }
}

function readBody(json: string, limits: MetadataLimits): JsonBody {
  const lengthMax = maxMetadataJsonLength(limits) + BASE_LENGTH_MAX
  if (json.length > lengthMax) {
    throw new CairnError('invalid_argument', messages.metadataTooLong('beat', lengthMax))
  }
  checkJsonValueCount(json, limits.keysMax + BASE_FIELDS_MAX, limits)
  return bodyOf(parseJson(json))
}

/**
 * Builds a healthy instance from the JSON body of a heartbeat. Needed only in the rare case that
 * the heartbeat's instance is not registered.
 */
export function instanceOfBeat(
  beat: BeatRequest,
  cluster: ClusterName,
  limits: MetadataLimits,
): ParsedInstance {
  const body = bodyOf(parseJsonAsText(beat.json))
  if (body.has('metadata') && body.object('metadata') === undefined) throw incorrect()
  return { ...readInstance(body, { ...beat, cluster }, limits), enabled: true, healthy: true }
}

function bodyOf(value: unknown): JsonBody {
  const body = JsonBody.of(value)
  if (body === undefined) throw incorrect()
  return body
}

/** Returns true for a full beat, which carries enough data to register the instance. */
export function isFullBeat(beat: BeatRequest): boolean {
  return beat.json !== ''
}

function incorrect(): CairnError {
  return new CairnError('invalid_argument', messages.BEAT_INCORRECT)
}
