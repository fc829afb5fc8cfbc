/** How long a backup may take before it counts as missing. */
const GRACE_MS = 3_600_000

/** The state of a server's scheduled backups. Points in time are wall-clock ms. */
export interface BackupProgress {
  readonly hasLastFailed: boolean
  /** The start of the last successful backup, or 0. */
  readonly lastMadeAt: number
  readonly uptimeMs: number
  /** Returns the last scheduled time at or before `time`. */
  readonly lastDueAt: (time: number) => number
}

/** Returns true if the last scheduled backup has failed, or has not ended in time. */
export function isBackupOverdue(backups: BackupProgress | undefined, wall: number): boolean {
  if (backups === undefined) return false
  if (backups.hasLastFailed) return true
  if (backups.uptimeMs < GRACE_MS) return false
  return backups.lastMadeAt < backups.lastDueAt(wall - GRACE_MS) - GRACE_MS
}
