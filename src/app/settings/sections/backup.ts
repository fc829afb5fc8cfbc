import type { TimeOfDay } from '../../../adapters/schedule/daily.ts'
import { integer, stringType, textType, type SettingType } from '../value-types.ts'
import type { DefineSetting } from '../define-setting.ts'

export interface BackupSettings {
  readonly time: TimeOfDay | 'off'
  readonly dir: string
  readonly keep: number
}

const TIME: SettingType<TimeOfDay | 'off'> = stringType(
  'a time such as 03:17, or off',
  (value) => {
    if (value === 'off') return value
    const [, hour, minute] = /^([01]\d|2[0-3]):([0-5]\d)$/.exec(value) ?? []
    return hour === undefined ? undefined : { hour: Number(hour), minute: Number(minute) }
  },
  (time) => `"${time === 'off' ? time : formatTimeOfDay(time)}"`,
)

/** Declares the `[backup]` settings for automatic daily backups. */
export function describeBackup(define: DefineSetting): BackupSettings {
  return {
    time: define('backup.time', TIME, 'off', {
      doc: 'Local time of the daily backup, such as 03:17. off: no scheduled backups.',
    }),
    dir: define('backup.dir', textType('a path', 4_096), 'backups', {
      doc: 'Directory for scheduled backups. A relative path is resolved from server.data_dir.',
    }),
    keep: define('backup.keep', integer(1, 10_000), 7, {
      doc: 'Number of scheduled backups to keep. Older ones are deleted.',
    }),
  }
}

/** Formats a time of day like `03:17`. */
export function formatTimeOfDay({ hour, minute }: TimeOfDay): string {
  return [hour, minute].map((value) => String(value).padStart(2, '0')).join(':')
}
