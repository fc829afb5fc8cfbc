import type { MetricCollectors } from './collectors.ts'

export interface ServiceHistoryStats {
  readonly bytes: number
  readonly lost: number
}

export function declareHistoryMetrics({
  gauge,
  counter,
}: MetricCollectors<ServiceHistoryStats>): void {
  gauge('cairn_history_bytes', 'Disk space used by the service history.', ({ bytes }) => bytes)
  counter(
    'cairn_history_lost_total',
    'Changes missing from the service history because the disk was full or too slow.',
    ({ lost }) => lost,
  )
}
