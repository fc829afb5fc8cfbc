import type { Env } from '../../settings/read.ts'
import type { CommandUsage } from '../command-types.ts'
import type { FlagValues } from '../flags.ts'
import { defineCommand, parseArguments } from '../define-command.ts'

type Verb = 'start' | 'retry' | 'reload' | 'stop'

/** The file from which `cairn-register@.service` reads its environment. */
export const ENVIRONMENT_FILE = '/etc/cairn/register.env'

export const UNIT_USAGE: CommandUsage<Verb> = defineCommand({
  name: 'unit',
  summary: 'register a systemd service; run by cairn-register@.service',
  subcommands: {
    start: { synopsis: 'UNIT FILE', summary: "apply FILE and end this unit's drains" },
    retry: { synopsis: 'UNIT FILE', summary: 'like start, but keep trying in the foreground' },
    reload: { synopsis: 'UNIT FILE', summary: 'like start, but try only once' },
    stop: {
      synopsis: 'UNIT FILE',
      summary:
        'drain the instances if others can take over, and wait at most 145 s for their callers',
    },
  },
  notes: [
    {
      verbs: 'all',
      text: `  To keep nginx.service in DNS, write /etc/cairn/services/nginx.toml,
  set CAIRN_SERVER and CAIRN_KEY in ${ENVIRONMENT_FILE}, and run:

      systemctl enable --now cairn-register@nginx

  See docs/services/ordinary-programs.md.
`,
    },
    {
      verbs: ['start', 'retry'],
      text: `  If the server is unreachable or the application is not yet listening, start
  runs retry in the background.
`,
    },
  ],
})

export interface UnitArgs {
  readonly verb: Verb
  /** The name of the application's unit, without `.service`. */
  readonly unit: string
  readonly file: string
  /** The environment that systemd provides. */
  readonly env: Env
}

/** Parses the arguments of `cairn unit`. Returns an error message if they are invalid. */
export function parseUnitCommand(
  words: readonly string[],
  flags: FlagValues<never>,
  env: Env,
): UnitArgs | string {
  const args = parseArguments(UNIT_USAGE, words, flags)
  if (typeof args === 'string') return args
  const { verb } = args
  const [unit = '', file = ''] = args.positionals
  if (unit === '' || file === '') return `usage: cairn unit ${verb} UNIT FILE`
  return { verb, unit, file, env }
}
