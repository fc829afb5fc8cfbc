/** Sends changes of records and zones, and reports them. */
import type { RecordChangeJson, RecordChangeResponse } from '../../../api/records.ts'
import { asObject, asObjects, asString, asStrings, type Unvalidated } from '../../../kernel/json.ts'
import { callCairnApi, type Form } from '../../remote/api-client.ts'
import { ChangeReport } from '../changes.ts'
import type { ClientCommandContext } from '../command-types.ts'
import type { CommandArgs } from '../define-command.ts'
import { EXIT } from '../exit-codes.ts'
import { isOn } from '../flags.ts'
import type { OutputRow } from '../format-output.ts'
import type { WriteFlag } from './usage.ts'

export type WriteArgs = CommandArgs<string, WriteFlag>
export type RawOutcome = Unvalidated<RecordChangeResponse>

export type ChangeRequest = readonly [method: 'POST' | 'PUT' | 'DELETE', path: string, form: Form]

export async function sendChange(
  { flags }: WriteArgs,
  { url }: ClientCommandContext,
  [method, path, form]: ChangeRequest,
  isDryRun: boolean = isOn(flags, 'dry-run'),
): Promise<RawOutcome> {
  const options = { dryRun: String(isDryRun), wait: String(isOn(flags, 'wait')) }
  return asObject(await callCairnApi(url, method, path, { ...form, ...options }))
}

export function listChanges({ changes }: RawOutcome): readonly RecordChangeJson[] {
  return asObjects<RecordChangeJson>(changes).map(({ name, type, from, to }) => {
    return { name: asString(name), type: asString(type), from: asString(from), to: asString(to) }
  })
}

/** Returns the numbers of added, changed and removed record sets. */
export function countsOf({ counts }: RawOutcome): RecordChangeResponse['counts'] {
  const { added, changed, removed } = asObject<RecordChangeResponse['counts']>(counts)
  return { added: Number(added), changed: Number(changed), removed: Number(removed) }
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
  outcome: RawOutcome,
  fields: OutputRow = {},
): number {
  const changes = listChanges(outcome)
  const counts = countsOf(outcome)
  const missedMembers = asStrings(outcome.missedMembers)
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
