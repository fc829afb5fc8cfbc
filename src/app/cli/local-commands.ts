/** The commands that `readCommand` turns into an action of their own, instead of a job. */
import { defineCommand, OUTPUT_FLAG, switchFlag, valueFlag } from './define-command.ts'
import type { CommandUsage } from './command-types.ts'

const SERVER_USAGE = defineCommand({
  name: 'server',
  summary: 'start the server (default command)',
  flags: {
    'check-config': switchFlag('validate the settings and zone files; exit 78 on errors'),
  },
  notes: `  --SECTION.KEY VALUE overrides a setting; see cairn help settings.
`,
})

const SETTINGS_USAGE = defineCommand({
  name: 'settings',
  summary: 'show every setting with its value and source',
  flags: OUTPUT_FLAG,
  notes: `  Each setting can be set in three ways, from lowest to highest precedence:
    dns.fail_open = false          in the settings file
    CAIRN_DNS_FAIL_OPEN=false      in the environment
    --dns.fail-open=false          on the command line
`,
})

export const BACKUP_USAGE: CommandUsage<string, 'with-settings'> = defineCommand({
  name: 'backup',
  synopsis: 'FILE',
  summary: 'back up a running or stopped server',
  flags: {
    'with-settings': switchFlag(
      'include /etc/cairn and the zone files; default: on, on the server',
    ),
  },
  notes: `  If the server is stopped, the data directory (server.data_dir) is read
  directly. It may be read-only. Ephemeral instances and service history are
  never included. If backup.recipients is set, the file is encrypted. With
  --server, the backup has the zone files, and the settings without secrets.
`,
})

export const RESTORE_USAGE: CommandUsage<
  string,
  'with-settings' | 'with-credentials' | 'settings-to' | 'identity' | 'force'
> = defineCommand({
  name: 'restore',
  synopsis: 'FILE',
  summary: 'replace all data with a backup',
  flags: {
    'with-settings': switchFlag(
      'also restore zone files and shared settings; default: on, on a new host',
    ),
    'with-credentials': switchFlag('also restore the access that was taken away after the backup'),
    'settings-to': valueFlag(
      'DIR',
      "extract the backup's settings to a new directory, and restore no data",
    ),
    identity: valueFlag('KEYFILE', 'the private age key for an encrypted backup'),
    force: switchFlag('restore even if the current data cannot be backed up first'),
    yes: switchFlag('do not ask for confirmation'),
  },
  notes: `  Stop a standalone server first. In a cluster, keep all members running. The
  current data is backed up to the data directory before it is replaced. To get
  back single services or configs, see --from-backup in cairn help export.
`,
})

export const LOCAL_COMMANDS: readonly CommandUsage[] = [
  SERVER_USAGE,
  SETTINGS_USAGE,
  BACKUP_USAGE,
  RESTORE_USAGE,
]
