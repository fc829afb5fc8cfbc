/** Sends changes of records and zones, and reports them. */
import type { RecordChangeJson, RecordChangeResponse } from '../../../api/records.ts'
import { callRoute, type Form } from '../../remote/api-client.ts'
import { warn, ChangeReport } from '../changes.ts'
import type { ClientCommandContext } from '../command-types.ts'
import type { CommandArgs } from '../define-command.ts'
import { EXIT } from '../exit-codes.ts'
import { isOn } from '../flags.ts'
import type { OutputRow } from '../format-output.ts'
import type { WriteFlag } from './usage.ts'
import type { Route } from '../../remote/routes.ts'
import type { Responses } from '../../remote/old-servers/responses.ts'

export type WriteArgs = CommandArgs<string, WriteFlag>

export type ChangeRequest<Name extends Route> = readonly [route: Name, form: Form]

export function sendChange<Name extends Route>(
  { flags }: WriteArgs,
  { url }: ClientCommandContext,
  [route, form]: ChangeRequest<Name>,
  isDryRun: boolean = isOn(flags, 'dry-run'),
): Promise<Responses[Name]> {
  const options = { dryRun: String(isDryRun), wait: String(isOn(flags, 'wait')) }
  return callRoute(url, route, { ...form, ...options })
}

function describeRecordChange({ name, type, from, to }: RecordChangeJson): string {
  const subject = type === 'zone' ? `the zone ${name}` : `${name} ${type}`
  if (to === '') return `deleted ${subject}${type === 'zone' ? '' : ` ${from}`}`
  if (from === '') return `added ${subject}${type === 'zone' ? '' : ` ${to}`}`
  return `set ${subject} to ${to}, was ${from}`
}

/** Prints the changes, and returns the exit code. `fields` are added to JSON and YAML. */
export function reportOutcome(
  args: WriteArgs,
  context: ClientCommandContext,
  { changes, counts, missedMembers, warnings = [] }: RecordChangeResponse,
  fields: OutputRow = {},
): number {
  const dryRun = isOn(args.flags, 'dry-run')
  new ChangeReport(args, context).add(...changes.map(describeRecordChange)).finish({
    ...counts,
    changed: changes.length > 0,
    updated: counts.changed,
    dryRun,
    missedMembers,
    ...fields,
  })
  const total = counts.added + counts.changed + counts.removed
  if (args.output === 'table' && total > 2) {
    const isCut = total > changes.filter(({ type }) => type !== 'zone').length
    const sums = `${counts.added} added, ${counts.changed} changed, ${counts.removed} deleted`
    context.write(`${isCut ? '...\n' : ''}Record sets: ${sums}\n`)
  }
  warn(context, ...warnings.map(({ message }) => message))
  if (dryRun && changes.length > 0) context.writeStderr('This was a dry run; nothing changed.\n')
  return reportMissedMembers(context, missedMembers)
}

/** Names the members that `--wait` has not heard from, and returns the exit code. */
export function reportMissedMembers(
  context: ClientCommandContext,
  missedMembers: readonly string[],
): number {
  if (missedMembers.length === 0) return 0
  context.writeStderr(
    `cairn: the change is stored, but ${missedMembers.join(', ')} did not confirm serving it; ` +
      'see cairn status\n',
  )
  return EXIT.FAILED
}
