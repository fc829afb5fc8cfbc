import type { CommandUsage } from '../command-types.ts'
import { checkArguments } from '../flags.ts'

export const STATUS_USAGE: CommandUsage = {
  usage: 'status',
  summary: 'show what is wrong with the names, the server or the cluster',
  details: `  Lists each problem with its effect on users and the next step. Exits with code 1 if a
  name is down, a problem is an error, or the server does not respond. Only an
  administrator sees the problems of the server and the cluster.
  -o table|json
`,
  flags: { output: ['table', 'json'] },
}

export interface StatusArgs {
  readonly isJson: boolean
}

/** Parses the arguments of `cairn status`. Returns an error message if they are invalid. */
export function parseStatusCommand(
  positionals: readonly string[],
  flags: ReadonlyMap<string, string>,
): StatusArgs | string {
  const error = checkArguments('status', '', positionals, STATUS_USAGE.flags, flags)
  return error ?? { isJson: flags.get('output') === 'json' }
}
