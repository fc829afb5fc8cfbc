/** Points out what a valid change has done, where the user may have meant something else. */
import type { RecordChangeResponse, RecordEditResponse } from '../../../api/records.ts'
import { parentOf } from '../../../core/dns/stored/names.ts'
import { listNames } from '../../../core/problems/list-names.ts'
import { formatCommand } from '../../../kernel/command-line.ts'
import { warn } from '../changes.ts'
import type { ClientCommandContext } from '../command-types.ts'

const PARTS: Readonly<Record<string, string>> = { reverse: 'PTR record', short: 'short name' }

export function printHints(
  context: ClientCommandContext,
  hints: RecordChangeResponse | RecordEditResponse,
  verb: string,
): void {
  if (!('leftBehind' in hints)) return
  const { changes } = hints
  const name = changes[0]?.name ?? ''
  for (const { address, names: others, replacedBy: to } of hints.leftBehind) {
    const names = formatNames(others)
    // The other names of the address may be those of the hosts behind the new alias.
    if (to === undefined && verb !== 'delete') {
      warn(context, `${address} is still the address of ${names}`)
      continue
    }
    const command = formatCommand(
      'record',
      to === undefined ? ['delete', address] : ['move', address, to],
    )
    warn(
      context,
      `${address} is still the address of ${names}; if it should not be, run: ${command}`,
    )
  }
  const aliases = hints.brokenAliases
  if (aliases.length > 0) warn(context, `these aliases still point to it: ${listNames(aliases)}`)
  const address = changes.find(({ type, to }) => (type === 'A' || type === 'AAAA') && to !== '')
  const isNew = hints.isNewName
  const notes = [
    ...hints.sharedWith.map(
      (it) => `${it.address} is also the address of ${formatNames(it.names)}`,
    ),
    isNew && verb === 'set' && `${name} did not exist, so it was added`,
    hints.isNewDomain && `this is the first record in ${parentOf(name)}`,
    isNew && address && !parentOf(name) && `${name} has no domain; for a host, add its full name`,
    verb === 'add' &&
      address?.from &&
      'the name keeps its other addresses; cairn record set replaces them',
    ...hints.lacks.map((flag) => `it has no ${PARTS[flag]}; --${flag} adds one, or says why not`),
  ]
  for (const note of notes) if (note) context.writeStderr(`note: ${note}\n`)
}

function formatNames(names: readonly string[]): string {
  return listNames(names.map((name) => name.slice(0, -1)))
}
