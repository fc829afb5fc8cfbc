import type { CommandUsage } from '../command-types.ts'
import {
  defineCommand,
  OUTPUT_FLAG,
  parseArguments,
  SCOPE_FLAGS,
  switchFlag,
  valueFlag,
  YES_FLAG,
  type CommandArgs,
  type ScopeFlag,
} from '../define-command.ts'
import { isOn, type FlagValues } from '../flags.ts'

type CallersFlag = ScopeFlag | 'from' | 'reset'
export type CallersArgs = CommandArgs<string, CallersFlag>

export const CALLERS_USAGE: CommandUsage<string, CallersFlag> = defineCommand({
  name: 'callers',
  synopsis: '[NAME]',
  summary: 'list who has asked for a service or a record',
  flags: {
    from: valueFlag('ADDRESS', 'list the names that this address has asked for'),
    reset: switchFlag(
      'erase the addresses of callers on all members; keep when each name was last asked for',
    ),
    ...YES_FLAG,
    ...SCOPE_FLAGS,
    ...OUTPUT_FLAG,
  },
  notes: `  NAME is a service, one of its DNS names, or the name of a record or wildcard.
  Only administrators see the addresses of DNS clients. If clients ask through
  a resolver, you see only the resolver. A client that keeps its connection open
  appears only when it looks the name up again.
`,
})

export function parseCallersCommand(
  words: readonly string[],
  flags: FlagValues<CallersFlag>,
): CallersArgs | string {
  const modes = [Boolean(words[0]), flags.has('from'), isOn(flags, 'reset')].filter(Boolean)
  const isScoped = flags.has('namespace') || flags.has('group')
  // A reset must not seem to be limited to a name or a namespace.
  if (modes.length !== 1 || (!words[0] && (isScoped || words.length > 0))) {
    return 'usage: cairn callers NAME, cairn callers --from ADDRESS, or cairn callers --reset'
  }
  return parseArguments(CALLERS_USAGE, words, flags)
}
