import type { Explanation } from '../../../core/dns/explain/explainer.ts'
import { parseName } from '../../../core/dns/name.ts'
import { TYPE } from '../../../core/dns/protocol.ts'
import { isWildcard, listSuffixes, toNameText } from '../../../core/dns/stored/names.ts'
import { findClaimant, listServedSets } from '../../../core/dns/stored/record-tree.ts'
import type { RecordStore } from '../../../engine/records/record-store.ts'

/**
 * Says which stored record, stored zone or zone file answers the queried name. Returns undefined
 * for a service and a forwarded name.
 */
export function describeSource(
  store: RecordStore,
  explanation: Explanation,
): Explanation['source'] {
  const name = toNameText(parseName(explanation.name))
  const { kind, apex: zone } = store.sourceOf(name)
  const hidesRecord = store.table?.isHidden(name) === true
  const note = hidesRecord ? ', which hides the stored record' : ''
  if (kind === 'file') return { kind, zone, hidesRecord, text: `the zone file of ${zone}${note}` }
  if (kind === 'generated') {
    const text = `the service zone${note}`
    return hidesRecord ? { kind: 'service_zone', zone, hidesRecord, text } : undefined
  }
  const isOwn = explanation.location.kind !== 'elsewhere' || explanation.answers.length > 0
  const isDenied = explanation.rcode === 'NXDOMAIN' && explanation.answers.length === 0
  const record = isOwn ? describeRecord(store, name, kind === 'stored', isDenied) : undefined
  if (kind !== 'stored') return record && { ...record, hidesRecord }
  const text = record ? `${record.text} in the zone ${zone}` : `the stored zone ${zone}`
  return { kind: record?.kind ?? kind, zone, hidesRecord, text }
}

function describeRecord(
  { tree }: RecordStore,
  name: string,
  isInZone: boolean,
  isDenied: boolean,
): { readonly kind: 'stored' | 'reverse'; readonly text: string } | undefined {
  for (const suffix of listSuffixes(name)) {
    const closest = tree.nodes.get(suffix)
    const node = suffix === name ? closest : tree.nodes.get(`*.${suffix}`)
    const sets = node === undefined ? [] : listServedSets(node)
    if (node !== undefined && sets.some(({ type }) => type !== TYPE.SOA && type !== TYPE.NS)) {
      const target = findClaimant(node)
      if (target !== undefined && node.parent)
        return { kind: 'reverse', text: `the reverse record of ${target}` }
      const noun = isWildcard(node.name) ? 'wildcard' : 'record'
      const note = isDenied && suffix !== name ? ' (which never stands in for a service)' : ''
      return { kind: 'stored', text: `the stored ${noun} ${target ?? node.name}${note}` }
    }
    // In a zone, only the closest encloser's wildcard applies (RFC 4592).
    if (isInZone && closest !== undefined) break
  }
  return undefined
}
