import { DNS_PREFIX } from '../../../core/releases/kept-metadata.ts'
import { formatAddress } from '../../../kernel/address.ts'
import { asObject, parseJson, type JsonObject } from '../../../kernel/json.ts'
import type { Form } from '../../remote/api-client.ts'
import { hasChecks, hasSettings, sortedJson } from '../../remote/nacos-forms.ts'
import type { RemoteServiceDetail } from '../../remote/nacos-http.ts'
import type { ImportReport } from './report.ts'

// The import deletes nothing, because Cairn cannot tell what was removed in Nacos from what was
// added in Cairn. It names the differences instead.

const KEPT = 'which Nacos does not have. Use cairn service set to remove obsolete keys'

export function instanceLabel({ ip, port, clusterName }: Form): string {
  return `${formatAddress(ip ?? '', port ?? '')} in ${clusterName}`
}

/**
 * Warns about the parts of a service that only the destination has. `copied` is the source's
 * service, or undefined if the source has nothing to copy.
 */
export function warnOfServiceSurplus(
  path: string,
  existing: RemoteServiceDetail,
  copied: RemoteServiceDetail | undefined,
  report: ImportReport,
): void {
  const labels = new Set(copied?.instances.map(instanceLabel))
  for (const label of new Set(existing.instances.map(instanceLabel)).difference(labels)) {
    const remedy = 'cairn instance delete. Keep it if its application has moved to Cairn'
    report.warnOfSurplus(`instance ${path} ${label}`, remedy)
  }
  const clusters = new Set(copied?.clusters.map(({ clusterName }) => clusterName))
  for (const { clusterName } of existing.clusters.filter(hasChecks)) {
    if (clusters.has(clusterName)) continue
    report.warnOfSurplus(`the health check of cluster ${path} ${clusterName}`, 'cairn service set')
  }
  const sourceMetadata = metadataOf(copied?.settings)
  const keys = Object.keys(dnsMetadataOf(existing.settings))
  const kept = keys.filter((key) => !Object.hasOwn(sourceMetadata, key))
  if (kept.length > 0) report.warn(`service ${path} keeps ${kept.join(', ')}, ${KEPT}`)
  const isOverwritten = copied !== undefined && isDeclared(copied)
  if (!isOverwritten && hasSettings(withoutDnsKeys(existing.settings))) {
    const item = `the metadata, selector or protect threshold of service ${path}`
    report.warnOfSurplus(item, 'the console')
  }
}

/** Returns true if a service differs from the one that a registration creates. */
export function isDeclared({ settings, clusters }: RemoteServiceDetail): boolean {
  return hasSettings(settings) || clusters.some(hasChecks)
}

export function metadataOf(settings: Form | undefined): JsonObject {
  return asObject(parseJson(settings?.['metadata'] ?? ''))
}

export function dnsMetadataOf(settings: Form | undefined): JsonObject {
  const pairs = Object.entries(metadataOf(settings))
  return Object.fromEntries(pairs.filter(([key]) => key.startsWith(DNS_PREFIX)))
}

function withoutDnsKeys(settings: Form): Form {
  const pairs = Object.entries(metadataOf(settings))
  const others = pairs.filter(([key]) => !key.startsWith(DNS_PREFIX))
  return { ...settings, metadata: sortedJson(Object.fromEntries(others)) }
}
