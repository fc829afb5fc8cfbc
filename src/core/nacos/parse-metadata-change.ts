import { CairnError } from '../../kernel/errors.ts'
import type { Metadata } from '../registry/instance.ts'
import type { ServiceRef } from '../registry/state.ts'
import { JsonBody } from './body.ts'
import type { InstanceAddress } from './parse-instance.ts'
import type { MetadataLimits } from './parse-metadata.ts'
import { serviceRefOf } from './parse-service.ts'
import { parseAddressJson } from './parse-weights.ts'

/**
 * A request to change a service's or instance's metadata, with the metadata that the client last
 * saw.
 */
export interface MetadataChangeRequest {
  readonly ref: ServiceRef
  /** The instance to change, or undefined for the service itself. */
  readonly address: InstanceAddress | undefined
  readonly from: Metadata
  readonly to: Metadata
}

/** Parses a JSON body of the form `{serviceName, instance: {ip, port, cluster}, from, to}`. */
export function parseMetadataChange(text: string, limits: MetadataLimits): MetadataChangeRequest {
  const body = JsonBody.parse(text)
  if (body?.object('from') === undefined || body.object('to') === undefined) {
    const form = '{"serviceName":…,"from":{…},"to":{…}}'
    throw new CairnError('invalid_argument', `expected a JSON body: ${form}`)
  }
  const namespace = body.text('namespaceId')
  const group = body.text('groupName')
  const ref = serviceRefOf(namespace, group, body.text('serviceName'))
  const instance = body.object('instance')
  return {
    ref,
    address: instance && parseAddressJson(instance, ref),
    from: body.pairs('from', limits),
    to: body.pairs('to', limits),
  }
}
