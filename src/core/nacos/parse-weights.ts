import { CairnError } from '../../kernel/errors.ts'
import {
  parseClusterName,
  parseHost,
  parsePort,
  parseWeight,
  type Weight,
} from '../registry/ids.ts'
import type { ServiceRef } from '../registry/state.ts'
import { JsonBody } from './body.ts'
import type { InstanceAddress } from './parse-instance.ts'
import { serviceRefOf } from './parse-service.ts'

/**
 * A request to change the weights of a service's instances, with the weights that the client last
 * saw.
 */
export interface SetWeightsRequest {
  readonly ref: ServiceRef
  readonly weights: readonly WeightChangeRequest[]
}

interface WeightChangeRequest {
  readonly address: InstanceAddress
  readonly from: Weight
  readonly to: Weight
}

/** Parses a JSON body of the form `{serviceName, weights: [{ip, port, cluster, from, to}]}`. */
export function parseWeights(text: string): SetWeightsRequest {
  const body = JsonBody.parse(text)
  const weights = body?.objects('weights') ?? []
  if (body === undefined || weights.length === 0) throw incorrect()
  const namespace = body.text('namespaceId')
  const group = body.text('groupName')
  const ref = serviceRefOf(namespace, group, body.text('serviceName'))
  return { ref, weights: weights.map((item) => parseWeightChange(ref, item)) }
}

function parseWeightChange(ref: ServiceRef, item: JsonBody): WeightChangeRequest {
  if (!item.has('from') || !item.has('to')) throw incorrect()
  const weightOf = (name: 'from' | 'to'): Weight => parseWeight(item.decimal(name, 0))
  return { address: parseAddressJson(item, ref), from: weightOf('from'), to: weightOf('to') }
}

/**
 * Parses `{ip, port, cluster}` into an address that matches an ephemeral or persistent instance.
 */
export function parseAddressJson(body: JsonBody, ref: ServiceRef): InstanceAddress {
  const cluster = body.text('cluster')
  return {
    ref,
    kind: 'ephemeral',
    isKindNamed: false,
    ip: parseHost(body.text('ip')),
    port: parsePort(body.text('port')),
    cluster: cluster === '' ? undefined : parseClusterName(cluster),
  }
}

function incorrect(): CairnError {
  const form = '{"serviceName":…,"weights":[{"ip":…,"port":…,"from":1,"to":2}]}'
  return new CairnError('invalid_argument', `expected a JSON body: ${form}`)
}
