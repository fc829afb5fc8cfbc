import { formatIn, FORMATS, checkArguments, unknownVerbMessage, type Format } from '../flags.ts'
import type { CommandUsage } from '../command-types.ts'

const VERBS = ['status', 'test'] as const

export const NOTIFY_USAGE: CommandUsage = {
  usage: 'notify SUBCOMMAND ...',
  summary: 'check webhook notifications: status, test',
  verbs: VERBS,
  flags: { output: FORMATS },
  details: `  status       show each webhook's queued notifications and last delivery; exit 1 if
               a webhook is failing
  test NAME    send a test notification to a webhook; exit 1 if delivery fails.
               Webhooks in the settings file can be tested without a running server

  -o table|json|yaml

  NAME is the name of a [notify.NAME] section or of a webhook created through the API.
`,
}

/** The parsed arguments of `cairn notify`. */
export type NotifyArgs =
  | { readonly verb: 'status'; readonly output: Format }
  | { readonly verb: 'test'; readonly webhook: string; readonly output: Format }

/** Parses the arguments of `cairn notify`. Returns an error message if they are invalid. */
export function parseNotifyCommand(
  [name = '', ...positionals]: readonly string[],
  flags: ReadonlyMap<string, string>,
): NotifyArgs | string {
  const verb = VERBS.find((candidate) => candidate === name)
  if (verb === undefined) return unknownVerbMessage('notify', name, VERBS)
  const [webhook = ''] = positionals
  const synopsis = verb === 'test' ? 'NAME' : ''
  const error = checkArguments(`notify ${verb}`, synopsis, positionals, NOTIFY_USAGE.flags, flags)
  const output = formatIn(flags)
  return error ?? (verb === 'test' ? { verb, webhook, output } : { verb, output })
}
