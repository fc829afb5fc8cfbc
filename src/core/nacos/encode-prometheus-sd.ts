import type { Instance, Metadata } from '../registry/instance.ts'
import { jsonString } from './json.ts'
import { formatAddress } from '../../kernel/address.ts'

/**
 * Matches characters that are invalid in a Prometheus label name. One invalid name makes Prometheus
 * reject the whole list.
 */
const INVALID_LABEL_CHARS = /[^a-zA-Z0-9_]/g

/** Encodes an instance as a Prometheus `http_sd` target, with the labels that Nacos uses. */
export function targetJson({ ip, port, cluster, metadata }: Instance): string {
  const labels = new Map([['__meta_clusterName', cluster as string]])
  return labeledTargetJson(ip, port, addMetadataLabels(labels, '', metadata))
}

/** Encodes a Prometheus `http_sd` target with the given labels. */
export function labeledTargetJson(
  ip: string,
  port: number,
  labels: ReadonlyMap<string, string>,
): string {
  const pairs = Array.from(labels, ([name, value]) => `${jsonString(name)}:${jsonString(value)}`)
  return `{"targets":[${jsonString(formatAddress(ip, port))}],"labels":{${pairs.join(',')}}}`
}

/** Adds metadata as Prometheus labels. If keys map to the same label name, the first wins. */
export function addMetadataLabels(
  labels: Map<string, string>,
  prefix: string,
  metadata: Metadata,
): ReadonlyMap<string, string> {
  for (const [key, value] of metadata) {
    const name = labelOf(prefix + key)
    if (!labels.has(name)) labels.set(name, value)
  }
  return labels
}

function labelOf(text: string): string {
  const name = text.replaceAll(INVALID_LABEL_CHARS, '_')
  return /^\d/.test(name) || name === '' ? `_${name}` : name
}
