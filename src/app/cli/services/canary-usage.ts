import { CANARY_ACTIONS, type CanaryDecision } from '../../../core/routing/canary.ts'
import type { CommandUsage } from '../command-types.ts'
import { checkArguments, formatIn, FORMATS, unknownVerbMessage, type Format } from '../flags.ts'

export const CANARY_USAGE: CommandUsage = {
  usage: 'canary SUBCOMMAND SERVICE',
  summary: 'end a canary: promote, rollback, finish',
  verbs: CANARY_ACTIONS,
  flags: { namespace: undefined, group: undefined, output: FORMATS },
  details: `  promote SERVICE [SELECTOR]     send all lookups to the canary
  rollback SERVICE [SELECTOR]    send no lookups to the canary
  finish SERVICE                 remove the split, once only one version is left

  SERVICE is a service name or a DNS name. SELECTOR, such as version=v2, is required if
  the split has several parts. To start a canary: cairn policy SERVICE split=version=v2:5
  cairn apply does not undo these commands until the split in the service file changes.

  --namespace ID, --group NAME   default: public and DEFAULT_GROUP
  -o, --output table|json|yaml
`,
}

export interface CanaryArgs extends CanaryDecision {
  readonly name: string
  readonly flags: ReadonlyMap<string, string>
  readonly output: Format
}

/** Parses the arguments of `cairn canary`. Returns an error message if they are invalid. */
export function parseCanaryCommand(
  [verb = '', ...positionals]: readonly string[],
  flags: ReadonlyMap<string, string>,
): CanaryArgs | string {
  const action = CANARY_ACTIONS.find((candidate) => candidate === verb)
  if (action === undefined) return unknownVerbMessage('canary', verb, CANARY_ACTIONS)
  const synopsis = action === 'finish' ? 'SERVICE' : 'SERVICE [SELECTOR]'
  const error = checkArguments(`canary ${action}`, synopsis, positionals, CANARY_USAGE.flags, flags)
  const [name = '', selector = ''] = positionals
  return error ?? { action, name, selector, flags, output: formatIn(flags) }
}
