import { BOOLEAN_VALUES, checkArguments } from '../flags.ts'
import {
  choiceFlag,
  defineNoun,
  parseNoun,
  switchFlag,
  valueFlag,
  YES_FLAG,
  type Noun,
  type NounArgs,
} from '../nouns.ts'

export type NamespaceVerb = 'list' | 'show' | 'add' | 'set' | 'delete' | 'alias'

const FIELDS = {
  name: valueFlag('NAME', 'the name that people see'),
  description: valueFlag('TEXT', ''),
  alias: valueFlag('LABEL', 'stands for the ID in DNS names'),
  strict: choiceFlag(BOOLEAN_VALUES, 'reject configs with syntax errors'),
}

export const NAMESPACE_NOUN: Noun<NamespaceVerb> = defineNoun({
  name: 'namespace',
  summary: 'namespaces and their DNS aliases',
  subcommands: {
    list: { synopsis: '', summary: 'list the namespaces' },
    show: { synopsis: 'NAMESPACE', summary: 'describe a namespace' },
    add: { synopsis: 'ID', summary: 'create a namespace', flags: FIELDS },
    set: {
      synopsis: 'NAMESPACE',
      summary: 'change the name, DNS alias or other values',
      flags: { ...FIELDS, ...YES_FLAG },
      needsOneOf: Object.keys(FIELDS),
    },
    delete: { synopsis: 'NAMESPACE', summary: 'delete an empty namespace', flags: YES_FLAG },
    alias: { synopsis: 'NAMESPACE [LABEL]', flags: { undo: switchFlag('') } },
  },
  lenientVerbs: ['list'],
  notes: `  NAMESPACE is an ID, a name or an alias. With the alias prod, a service has a
  name such as orders.default.prod.nacos. --alias= removes the alias.
`,
})

/** Parses the arguments of `cairn namespace`. Returns an error message if they are invalid. */
export function parseNamespaceCommand(
  words: readonly string[],
  flags: ReadonlyMap<string, string>,
): NounArgs<NamespaceVerb> | string {
  const args = parseNoun(NAMESPACE_NOUN, words, flags)
  if (typeof args === 'string' || args.verb !== 'alias') return args
  const synopsis = flags.get('undo') === 'true' ? 'NAMESPACE' : 'NAMESPACE LABEL'
  return checkArguments('namespace alias', synopsis, args.positionals, {}, flags) ?? args
}
