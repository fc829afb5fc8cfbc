import { readWrittenBack } from '../routing/split-weights.ts'
import { CairnError } from '../../kernel/errors.ts'
import {
  parseClusterName,
  parseHost,
  parsePort,
  parseWeight,
  type ClusterName,
  type Host,
  type InstanceKind,
  type Port,
  type Weight,
} from '../registry/ids.ts'
import { parseLeaseTimes } from '../registry/lease-times.ts'
import type { Instance, InstancePatch, Metadata } from '../registry/instance.ts'
import type { ServiceRef } from '../registry/state.ts'
import {
  paramOrAlias,
  optionalParam,
  parseDecimal,
  parseFlag,
  requiredParam,
  type RequestParams,
} from './params.ts'
import { parseMetadata, type MetadataLimits } from './parse-metadata.ts'
import { parseServiceRef } from './parse-service.ts'
import { ResultError } from './result.ts'

/** An instance as a client describes it. Equivalent to the engine's `InstanceSpec`. */
export type ParsedInstance = Omit<Instance, 'key' | 'since' | 'drain'>

interface RequestedKind {
  /**
   * Whether the request refers to an ephemeral or a persistent instance. Holds the default if the
   * request has no `ephemeral` parameter.
   */
  readonly kind: InstanceKind
  readonly isKindNamed: boolean
}

/** Identifies the instance that a request refers to, which may not exist. */
export interface InstanceAddress extends RequestedKind {
  readonly ref: ServiceRef
  readonly ip: Host
  readonly port: Port
  /** The requested cluster, or undefined if the request names none. */
  readonly cluster: ClusterName | undefined
}

/** Reads an instance's fields from either request parameters or a JSON body. */
interface FieldSource {
  flag(name: 'enabled' | 'healthy', fallback: boolean): boolean
  decimal(name: 'weight', fallback: number): number
  pairs(name: 'metadata', limits: MetadataLimits): Metadata
}

type Identity = Pick<ParsedInstance, 'kind' | 'ip' | 'port' | 'cluster'>

/** Reads an instance's fields from `source`, using defaults for those that are absent. */
export function readInstance(
  source: FieldSource,
  { kind, ip, port, cluster }: Identity,
  limits: MetadataLimits,
): ParsedInstance {
  const sent = source.pairs('metadata', limits)
  const weight = source.decimal('weight', 1)
  const { metadata, ownWeight } = readWrittenBack(sent, weight)
  return {
    kind,
    ip,
    port,
    cluster,
    weight: readWeight(ownWeight ?? weight),
    enabled: source.flag('enabled', true),
    healthy: source.flag('healthy', true),
    metadata,
    times: parseLeaseTimes(metadata),
  }
}

/** Parses the instance that POST /instance registers. */
export function parseInstance(
  params: RequestParams,
  limits: MetadataLimits,
  defaultKind: InstanceKind = 'ephemeral',
): ParsedInstance {
  const identity = {
    kind: parseKind(optionalParam(params, 'ephemeral'), defaultKind),
    ip: parseHost(requiredParam(params, 'ip')),
    port: parsePort(requiredParam(params, 'port')),
    cluster: parseClusterName(paramOrAlias(params, 'clusterName', 'cluster')),
  }
  return readInstance(sourceOf(params), identity, limits)
}

function sourceOf(params: RequestParams): FieldSource {
  return {
    flag(name, fallback) {
      const text =
        name === 'enabled' ? paramOrAlias(params, name, 'enable') : optionalParam(params, name)
      return parseFlag(text, fallback)
    },
    decimal: (name, fallback) => parseDecimal(optionalParam(params, name) || String(fallback)),
    pairs: (name, limits) => parseMetadata(optionalParam(params, name), limits),
  }
}

/** Parses the target of PUT, PATCH and DELETE /instance. */
export function parseInstanceAddress(
  params: RequestParams,
  defaultKind: InstanceKind = 'ephemeral',
): InstanceAddress {
  return addressOf(params, paramOrAlias(params, 'clusterName', 'cluster'), defaultKind)
}

/** Parses GET /instance, which does not accept `cluster` as an alias of `clusterName`. */
export function parseInstanceQuery(params: RequestParams): InstanceAddress {
  return addressOf(params, optionalParam(params, 'clusterName'))
}

function addressOf(
  params: RequestParams,
  cluster: string,
  defaultKind: InstanceKind = 'ephemeral',
): InstanceAddress {
  const ref = parseServiceRef(params)
  const { kind, isKindNamed } = parseRequestedKind(optionalParam(params, 'ephemeral'), defaultKind)
  return {
    ref,
    kind,
    isKindNamed,
    ip: parseHost(requiredParam(params, 'ip')),
    port: parsePort(requiredParam(params, 'port')),
    cluster: cluster === '' ? undefined : parseClusterName(cluster),
  }
}

export function parsePatch(params: RequestParams, limits: MetadataLimits): InstancePatch {
  const weightText = optionalParam(params, 'weight')
  const enabled = paramOrAlias(params, 'enabled', 'enable')
  const healthy = optionalParam(params, 'healthy')
  const text = optionalParam(params, 'metadata')
  const sent = text === '' ? undefined : parseMetadata(text, limits)
  const weight = weightText === '' ? undefined : readWeight(parseDecimal(weightText))
  const { metadata, ownWeight } = sent === undefined ? {} : readWrittenBack(sent, weight)
  return {
    ...(weight === undefined || ownWeight !== undefined ? {} : { weight }),
    ...(enabled === '' ? {} : { enabled: parseFlag(enabled, true) }),
    ...(healthy === '' ? {} : { healthy: parseFlag(healthy, true) }),
    ...(metadata === undefined ? {} : { metadata, times: parseLeaseTimes(metadata) }),
  }
}

function readWeight(weight: number): Weight {
  try {
    return parseWeight(weight)
  } catch (error) {
    throw error instanceof CairnError ? new ResultError(21001, error.message) : error
  }
}

export function parseRequestedKind(ephemeral: string, defaultKind?: InstanceKind): RequestedKind {
  return { kind: parseKind(ephemeral, defaultKind), isKindNamed: ephemeral !== '' }
}

export function parseKind(
  ephemeral: string,
  defaultKind: InstanceKind = 'ephemeral',
): InstanceKind {
  return parseFlag(ephemeral, defaultKind === 'ephemeral') ? 'ephemeral' : 'persistent'
}
