import { CairnError } from '../../kernel/errors.ts'
import {
  parseClusterName,
  parseHost,
  parsePort,
  type InstanceKey,
  type InstanceKind,
} from '../registry/ids.ts'
import { parseLeaseTimes } from '../registry/lease-times.ts'
import {
  NO_METADATA,
  type Registration,
  type InstancePatch,
  type Metadata,
} from '../registry/instance.ts'
import type { RegistryService, ServiceRef } from '../registry/state.ts'
import { countJsonValues, fieldMapOf, parseJsonArray, scalarText } from './json.ts'
import { resolveInstanceKey } from './find-instance.ts'
import { optionalParam, requiredParam, type RequestParams } from './params.ts'
import { parseKind, parsePatch, type InstanceAddress } from './parse-instance.ts'
import { parseMetadata, validateMetadata, type MetadataLimits } from './parse-metadata.ts'
import { parseServiceRef } from './parse-service.ts'
import * as messages from './error-messages.ts'

/** Maximum number of JSON values in the `instances` parameter. */
const VALUES_MAX = 1_000

/** A request to change the metadata of many instances. */
export interface MetadataBatch {
  readonly ref: ServiceRef
  /** Restricts the batch to ephemeral or persistent instances. Undefined means both. */
  readonly kind: InstanceKind | undefined
  /** The instances to change. Undefined means all of the selected kind. */
  readonly named: readonly InstanceAddress[] | undefined
  readonly metadata: Metadata
}

/** Parses PUT and DELETE /instance/metadata/batch. */
export function parseMetadataBatch(params: RequestParams, limits: MetadataLimits): MetadataBatch {
  const ref = parseServiceRef(params)
  const type = optionalParam(params, 'consistencyType')
  const kind = type === '' ? undefined : type === 'persist' ? 'persistent' : 'ephemeral'
  const instances = optionalParam(params, 'instances')
  const named = instances === '' ? undefined : parseNamed(ref, instances, kind)
  return { ref, kind, named, metadata: parseMetadata(requiredParam(params, 'metadata'), limits) }
}

function parseNamed(
  ref: ServiceRef,
  json: string,
  kind: InstanceKind | undefined,
): readonly InstanceAddress[] {
  const named = countJsonValues(json) > VALUES_MAX ? undefined : parseJsonArray(json)
  if (named === undefined) throw incorrect()
  return named.map((item) => {
    const fields = fieldMapOf(item)
    if (fields === undefined) throw incorrect()
    const text = (name: string): string => scalarText(fields.get(name)) ?? ''
    const ephemeral = text('ephemeral')
    const cluster = text('clusterName')
    return {
      ref,
      kind: kind ?? parseKind(ephemeral),
      isKindNamed: kind !== undefined || ephemeral !== '',
      ip: parseHost(text('ip')),
      port: parsePort(text('port')),
      cluster: cluster === '' ? undefined : parseClusterName(cluster),
    }
  })
}

/** Returns the keys of the instances that a metadata batch applies to. */
export function batchInstanceKeys(
  service: RegistryService | undefined,
  { kind, named }: MetadataBatch,
): readonly InstanceKey[] {
  if (named !== undefined)
    return [...new Set(named.map((address) => resolveInstanceKey(service, address)))]
  // Imported instances can be changed only at their source. Skip them so that they do not fail the
  // whole batch.
  const all = service?.instances.list.filter(({ copiedFrom }) => copiedFrom === undefined) ?? []
  return all
    .filter((instance) => kind === undefined || instance.kind === kind)
    .map(({ key }) => key)
}

/**
 * Returns a function that merges `input` into an instance's metadata, overwriting existing keys.
 * That function throws if the merged metadata exceeds `limits`.
 */
export function mergeMetadata(input: Metadata, limits: MetadataLimits): InstanceUpdater {
  return (before) => withMetadata(validateMetadata(new Map([...before.metadata, ...input]), limits))
}

export function removeMetadataKeys(keys: Metadata): InstanceUpdater {
  return (before) => withMetadata(new Map([...before.metadata].filter(([key]) => !keys.has(key))))
}

/** Computes the patch for an instance from its current state. */
export type InstanceUpdater = (before: Registration) => InstancePatch

function withMetadata(metadata: Metadata): InstancePatch {
  return { metadata, times: parseLeaseTimes(metadata) }
}

/**
 * Parses PUT and PATCH /instance. Omitted fields and metadata keys are left unchanged. Only PATCH
 * can change health.
 */
export function parseInstanceUpdate(
  params: RequestParams,
  limits: MetadataLimits,
  method: 'PUT' | 'PATCH',
): InstanceUpdater {
  const { metadata, times: _times, healthy, ...input } = parsePatch(params, limits)
  const health = method === 'PUT' || healthy === undefined ? {} : { healthy }
  const merge = mergeMetadata(metadata ?? NO_METADATA, limits)
  return (before) => ({ ...input, ...health, ...(metadata === undefined ? {} : merge(before)) })
}

/**
 * Returns the part of an update of `own` that the second entry of its address gets too, or
 * undefined if there is none. An update that takes the address offline always reaches the twin. One
 * that brings it back does so only if `own` was offline in the same way, because otherwise the twin
 * is offline for a reason of its own. Metadata and ordinary changes of weight never reach the twin,
 * so that a client does not replace the values of a service file.
 */
export function twinPatchOf(
  update: InstanceUpdater,
  own: Registration,
  twin: Registration,
): InstancePatch | undefined {
  const { enabled, weight } = update(own)
  const disables = enabled === false && twin.enabled
  const enables = enabled === true && !own.enabled && !twin.enabled
  const removesWeight = weight === 0 && twin.weight > 0
  const restoresWeight = weight !== undefined && weight > 0 && own.weight === 0 && twin.weight === 0
  const patch = {
    ...((disables || enables) && { enabled }),
    ...((removesWeight || restoresWeight) && { weight }),
  }
  return Object.keys(patch).length === 0 ? undefined : patch
}

function incorrect(): CairnError {
  return new CairnError('invalid_argument', messages.INSTANCES_INCORRECT)
}
