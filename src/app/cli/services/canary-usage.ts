import type { CanaryDecision } from '../../../core/routing/canary.ts'
import { defineNoun, parseNoun, SCOPE_FLAGS, type Noun, type NounArgs } from '../nouns.ts'

export const CANARY_USAGE: Noun<CanaryDecision['action']> = defineNoun({
  name: 'canary',
  summary: 'end a canary: promote, rollback, finish',
  subcommands: {
    promote: { synopsis: 'SERVICE [SELECTOR]', summary: 'send all lookups to the canary' },
    rollback: { synopsis: 'SERVICE [SELECTOR]', summary: 'send no lookups to the canary' },
    finish: { synopsis: 'SERVICE', summary: 'remove the split, once only one version is left' },
  },
  commonFlags: SCOPE_FLAGS,
  notes: `  To start a canary: cairn service set SERVICE split=version=v2:5
  SERVICE is a service name or a DNS name. SELECTOR, such as version=v2, is
  required if the split has several parts. cairn apply does not undo these
  commands until the split in the service file changes.
`,
})

export interface CanaryArgs extends CanaryDecision, NounArgs {
  readonly name: string
}

/** Parses the arguments of `cairn canary`. Returns an error message if they are invalid. */
export function parseCanaryCommand(
  words: readonly string[],
  flags: ReadonlyMap<string, string>,
): CanaryArgs | string {
  const args = parseNoun(CANARY_USAGE, words, flags)
  if (typeof args === 'string') return args
  const [name = '', selector = ''] = args.positionals
  return { ...args, action: args.verb, name, selector }
}
