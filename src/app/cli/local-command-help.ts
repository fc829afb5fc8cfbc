/** The help text of one CLI command. */
export interface CommandHelp {
  /** The command's syntax, as typed after `cairn`. */
  readonly usage: string
  /** One-line summary for the list of all commands. */
  readonly summary: string
  /** The rest of the command's help, already indented. */
  readonly details: string
}

/** Help for the commands that need no running server. */
export const LOCAL_COMMANDS: ReadonlyMap<string, CommandHelp> = new Map([
  [
    'server',
    {
      usage: 'server',
      summary: 'start the server (default command)',
      details: `  --check-config       validate the settings and zone files; exit 78 on errors
  --print-config       same as cairn settings
  --SECTION.KEY VALUE  override a setting; see cairn help settings
`,
    },
  ],
  [
    'settings',
    {
      usage: 'settings',
      summary: 'show every setting with its value and source',
      details: `  Each setting can be set in three ways, listed from lowest to highest precedence:
    dns.fail_open = false          in the settings file
    CAIRN_DNS_FAIL_OPEN=false      in the environment
    --dns.fail-open=false          on the command line

  -o, --output table|json|yaml
`,
    },
  ],
  [
    'backup',
    {
      usage: 'backup FILE',
      summary: 'back up the data of a running or stopped server',
      details: `  If the server is stopped, the data directory (server.data_dir) is read directly.
  It may be read-only. Ephemeral instances and service history are never included.

  --with-settings   include the directory of the settings file, normally /etc/cairn
`,
    },
  ],
  [
    'restore',
    {
      usage: 'restore FILE',
      summary: 'replace all data with a backup',
      details: `  Stop a standalone server first. In a cluster, keep all members running.
  The current data is backed up to the data directory before it is replaced.
  To get back single services or configs, see --from-backup in cairn help export.

  --with-settings     also restore the zones, the shared settings and the backup schedule
  --settings-to DIR   extract the backup's settings to a new directory, and restore no data
  -y, --yes           do not ask before replacing the data of a cluster
`,
    },
  ],
])
