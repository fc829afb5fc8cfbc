import type { MetricCollectors } from './collectors.ts'

export interface BackupStats {
  readonly made: number
  readonly failed: number
  /** Unix time of the last scheduled backup, or 0 if there is none. */
  readonly lastSeconds: number
  readonly lastBytes: number
}

export function declareBackupMetrics({ gauge, counter }: MetricCollectors<BackupStats>): void {
  counter(
    'cairn_backups_total',
    'Scheduled backups, by result.',
    ({ made, failed }) => ({ made, failed }),
    'result',
  )
  gauge(
    'cairn_backup_last_timestamp_seconds',
    'Unix time of the last scheduled backup, or 0 if there is none.',
    ({ lastSeconds }) => lastSeconds,
  )
  gauge(
    'cairn_backup_last_bytes',
    'Size of the last scheduled backup.',
    ({ lastBytes }) => lastBytes,
  )
}
