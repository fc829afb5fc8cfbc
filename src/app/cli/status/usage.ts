import type { CommandUsage } from '../command-types.ts'
import type { FlagValues } from '../flags.ts'
import { OUTPUT_FLAG, defineCommand, parseArguments } from '../define-command.ts'

export const STATUS_USAGE: CommandUsage = defineCommand({
  name: 'status',
  summary: 'show what is wrong with the names, the server or the cluster',
  flags: OUTPUT_FLAG,
  notes: `  Lists each problem with its effect on users and the next step. Exits with code
  1 if a name is down, a problem is an error, or the server does not respond.
  Only an administrator sees the problems of the server and the cluster.
`,
})

export interface StatusArgs {
  readonly isJson: boolean
}

/** Parses the arguments of `cairn status`. Returns an error message if they are invalid. */
export function parseStatusCommand(
  positionals: readonly string[],
  flags: FlagValues<never>,
): StatusArgs | string {
  const args = parseArguments(STATUS_USAGE, positionals, flags)
  if (typeof args === 'string') return args
  return { isJson: args.output === 'json' }
}
