import type { Env } from '../../settings/read.ts'
import type { CommandUsage } from '../command-types.ts'
import { unknownVerbMessage } from '../flags.ts'

const VERBS = ['start', 'retry', 'reload', 'stop'] as const

/** The file from which `cairn-register@.service` reads its environment. */
export const ENVIRONMENT_FILE = '/etc/cairn/register.env'

export const UNIT_USAGE: CommandUsage = {
  usage: 'unit SUBCOMMAND UNIT FILE',
  summary: 'register a systemd service; run by cairn-register@.service',
  details: `  To keep nginx.service in DNS, write the service file /etc/cairn/services/nginx.toml,
  set CAIRN_SERVER and CAIRN_KEY in ${ENVIRONMENT_FILE}, and run:

      systemctl enable --now cairn-register@nginx

  start     apply FILE and end this unit's drains; if the server is unreachable or the
            application is not yet listening, run retry in the background
  retry     like start, but keep trying in the foreground
  reload    like start, but try only once
  stop      drain the instances if others can take over, and wait at most 30 s for DNS
            caches to expire

  For the guide, see docs/services/ordinary-programs.md.
`,
  verbs: VERBS,
  flags: {},
}

export interface UnitArgs {
  readonly verb: (typeof VERBS)[number]
  /** The name of the application's unit, without `.service`. */
  readonly unit: string
  readonly file: string
  /** The environment that systemd provides. */
  readonly env: Env
}

/** Parses the arguments of `cairn unit`. Returns an error message if they are invalid. */
export function parseUnitCommand(
  [name = '', unit = '', file = '', ...rest]: readonly string[],
  _flags: ReadonlyMap<string, string>,
  env: Env,
): UnitArgs | string {
  const verb = VERBS.find((candidate) => candidate === name)
  if (verb === undefined) return unknownVerbMessage('unit', name, VERBS)
  if (unit === '' || file === '' || rest.length > 0) return `usage: cairn unit ${verb} UNIT FILE`
  return { verb, unit, file, env }
}
