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
export function describeSource(store: RecordStore, explanation: Explanation): string | undefined {
  const name = toNameText(parseName(explanation.name))
  const { kind, apex } = store.sourceOf(name)
  const hidden = store.table?.isHidden(name) === true ? ', which hides the stored record' : ''
  if (kind === 'file') return `the zone file of ${apex}${hidden}`
  if (kind === 'generated') return hidden === '' ? undefined : `the service zone${hidden}`
  const isOwn = explanation.location.kind !== 'elsewhere' || explanation.answers.length > 0
  const record = isOwn ? describeRecord(store, name, kind === 'stored') : undefined
  if (kind !== 'stored') return record
  return record === undefined ? `the stored zone ${apex}` : `${record} in the zone ${apex}`
}

function describeRecord(
  { tree }: RecordStore,
  name: string,
  isInZone: boolean,
): string | undefined {
  for (const suffix of listSuffixes(name)) {
    const closest = tree.nodes.get(suffix)
    const node = suffix === name ? closest : tree.nodes.get(`*.${suffix}`)
    const sets = node === undefined ? [] : listServedSets(node)
    if (node !== undefined && sets.some(({ type }) => type !== TYPE.SOA && type !== TYPE.NS)) {
      const target = findClaimant(node)
      if (target !== undefined)
        return node.parent ? `the reverse record of ${target}` : `the stored record ${target}`
      return `the stored ${isWildcard(node.name) ? 'wildcard' : 'record'} ${node.name}`
    }
    // In a zone, only the closest encloser's wildcard applies (RFC 4592).
    if (isInZone && closest !== undefined) break
  }
  return undefined
}
