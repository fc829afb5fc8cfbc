import type { CommandUsage } from '../command-types.ts'
import {
  BOOLEAN_VALUES,
  checkArguments,
  formatIn,
  FORMATS,
  unknownVerbMessage,
  type Format,
} from '../flags.ts'

const VERBS = ['list', 'alias'] as const

export const NAMESPACE_USAGE: CommandUsage = {
  usage: 'namespace SUBCOMMAND ...',
  summary: 'list namespaces, or give one a DNS alias: list, alias',
  verbs: VERBS,
  flags: { undo: BOOLEAN_VALUES, output: FORMATS },
  details: `  list                      list the namespaces with their names, IDs and DNS aliases
  alias NAMESPACE LABEL     let LABEL stand for the namespace's ID in DNS names, as in
                            orders.default.LABEL.nacos; an earlier alias stops resolving
  alias NAMESPACE --undo    remove the alias

  NAMESPACE is an ID or a name.
  -o, --output table|json|yaml
`,
}

export interface NamespaceArgs {
  readonly verb: (typeof VERBS)[number]
  readonly namespace: string
  /** Empty to remove the alias. */
  readonly alias: string
  readonly output: Format
}

/** Parses the arguments of `cairn namespace`. Returns an error message if they are invalid. */
export function parseNamespaceCommand(
  [name = '', ...positionals]: readonly string[],
  flags: ReadonlyMap<string, string>,
): NamespaceArgs | string {
  const verb = VERBS.find((candidate) => candidate === name)
  if (verb === undefined) return unknownVerbMessage('namespace', name, VERBS)
  const target = flags.get('undo') === 'true' ? 'NAMESPACE' : 'NAMESPACE LABEL'
  const synopsis = verb === 'alias' ? target : ''
  const allowed = verb === 'alias' ? NAMESPACE_USAGE.flags : { output: FORMATS }
  const error = checkArguments(`namespace ${verb}`, synopsis, positionals, allowed, flags)
  const [namespace = '', alias = ''] = positionals
  return error ?? { verb, namespace, alias, output: formatIn(flags) }
}
