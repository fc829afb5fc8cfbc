import type { Registry } from 'prom-client'
import { createCollectors } from './collectors.ts'

/** The metrics that earlier releases exported, with their types. Their value is always 0. */
const DEPRECATED_METRICS: Readonly<Record<string, 'counter' | 'gauge'>> = {
  cairn_dns_stranger_cut_total: 'counter',
  cairn_dns_forward_queued: 'gauge',
  cairn_dns_journal_entries: 'gauge',
  cairn_dns_journal_bytes: 'gauge',
}
const HELP = 'Deprecated and always 0. Kept for existing queries.'

/** Declares the deprecated metrics, so that existing dashboards and alerts still find them. */
export function declareDeprecatedMetrics(registry: Registry): void {
  const declare = createCollectors(registry, () => 0)
  for (const [name, type] of Object.entries(DEPRECATED_METRICS)) declare[type](name, HELP, Number)
}
