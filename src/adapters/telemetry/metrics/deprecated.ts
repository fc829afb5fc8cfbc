import type { Registry } from 'prom-client'
import { createCollectors } from './collectors.ts'

/**
 * Help texts, by metric name, of metrics that earlier releases exported. They are still exported
 * with a constant value of 0.
 */
const DEPRECATED_METRICS: Readonly<Record<string, string>> = {
  cairn_dns_stranger_cut_total: 'Deprecated and always 0. Kept for existing queries.',
}

/** Declares the deprecated metrics, so that existing dashboards and alerts still find them. */
export function declareDeprecatedMetrics(registry: Registry): void {
  const { counter } = createCollectors(registry, () => 0)
  for (const [name, help] of Object.entries(DEPRECATED_METRICS)) counter(name, help, Number)
}
