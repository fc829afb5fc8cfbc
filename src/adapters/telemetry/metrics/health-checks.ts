import type { ProbeStats } from '../../../engine/health/probe-driver.ts'
import type { MetricCollectors } from './collectors.ts'

export function declareCheckMetrics({
  gauge,
  counter,
  histogram,
}: MetricCollectors<ProbeStats>): void {
  gauge('cairn_check_targets', 'Instances that have health checks.', ({ targets }) => targets)
  gauge('cairn_checks_running', 'Health checks in progress.', ({ running }) => running)
  gauge(
    'cairn_checks_cut_off',
    '1 while health checks time out on so many hosts that this server may be isolated.',
    ({ isIsolated }) => Number(isIsolated),
  )
  counter(
    'cairn_checks_total',
    'Completed health checks, by type and result.',
    ({ results }) => results,
    'type',
    'result',
  )
  histogram(
    'cairn_check_late_seconds',
    'Delay between the scheduled and the actual start of a health check.',
    ({ delays }) => [delays],
  )
}
