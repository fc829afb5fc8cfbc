import type { CanaryDecision } from '../../../core/routing/canary.ts'
import {
  defineCommand,
  parseArguments,
  SCOPE_FLAGS,
  type CommandArgs,
  OUTPUT_FLAG,
  type ScopeFlag,
  GUARD_FLAGS,
  type GuardFlag,
  WAIT_FLAG,
} from '../define-command.ts'
import type { CommandUsage } from '../command-types.ts'
import type { FlagValues } from '../flags.ts'

type CanaryFlag = ScopeFlag | GuardFlag | 'wait'

export const CANARY_USAGE: CommandUsage<CanaryDecision['action'], CanaryFlag> = defineCommand({
  name: 'canary',
  summary: 'end a canary: promote, rollback, finish',
  subcommands: {
    promote: {
      synopsis: 'SERVICE [SELECTOR]',
      summary: 'send all lookups to the canary',
      flags: WAIT_FLAG,
    },
    rollback: {
      synopsis: 'SERVICE [SELECTOR]',
      summary: 'send no lookups to the canary',
      flags: WAIT_FLAG,
    },
    finish: { synopsis: 'SERVICE', summary: 'remove the split, once only one version is left' },
  },
  flags: { ...GUARD_FLAGS, ...SCOPE_FLAGS, ...OUTPUT_FLAG },
  notes: [
    {
      verbs: 'all',
      text: `  To start a canary: cairn service set SERVICE split=version=v2:5
`,
    },
    {
      verbs: 'all',
      text: `  SERVICE is a service name or a DNS name. cairn apply does not undo these
  commands until the split in the service file changes.
`,
    },
    {
      verbs: ['promote', 'rollback'],
      text: `  If the split has several parts, name one with SELECTOR, such as version=v2.
`,
    },
  ],
})

export interface CanaryArgs extends CanaryDecision, CommandArgs<string, CanaryFlag> {
  readonly name: string
}

/** Parses the arguments of `cairn canary`. Returns an error message if they are invalid. */
export function parseCanaryCommand(
  words: readonly string[],
  flags: FlagValues<CanaryFlag>,
): CanaryArgs | string {
  const args = parseArguments(CANARY_USAGE, words, flags)
  if (typeof args === 'string') return args
  const [name = '', selector = ''] = args.positionals
  return { ...args, action: args.verb, name, selector }
}
