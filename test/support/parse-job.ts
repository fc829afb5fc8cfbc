import { COMMAND_SPECS } from '../../src/app/cli/command-table.ts'
import type { CommandJob } from '../../src/app/cli/command-types.ts'

/** Parses a command without reading any settings. Returns the message of a usage error. */
export function parseJob(
  line: string,
  flags: Readonly<Record<string, string>> = {},
): CommandJob | string {
  const [name = '', ...words] = line.split(' ')
  const spec = COMMAND_SPECS.get(name)
  if (spec === undefined) throw new Error(`no command ${name}`)
  return spec.parse(words, new Map(Object.entries(flags)), {})
}
