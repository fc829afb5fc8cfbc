import type { CacheFlushResponse } from '../../../api/dns.ts'
import { invalid } from '../../../kernel/errors.ts'
import { asObject, asObjects, asString, asStrings } from '../../../kernel/json.ts'
import { callCairnApi } from '../../remote/api-client.ts'
import type { CommandContext } from '../command-types.ts'
import { EXIT } from '../exit-codes.ts'
import { formatRows } from '../format-output.ts'
import type { CommandArgs } from '../define-command.ts'

/** Runs `cairn cache flush` and returns the exit code. */
export async function flushCache(
  { positionals: [name = '.'], output }: CommandArgs,
  { url, write, writeStderr }: CommandContext,
): Promise<number> {
  if (name.trim() === '') throw invalid('NAME is empty; omit it to flush all names')
  const response = asObject<CacheFlushResponse>(
    await callCairnApi(url, 'DELETE', 'dns/cache', { name }),
  )
  const missed = asStrings(response.missedMembers)
  const flushed = asObjects<CacheFlushResponse['members'][number]>(response.members).map(
    (each) => ({
      member: asString(each.name),
      result: 'flushed',
      dropped: Number(each.dropped),
    }),
  )
  const rows = [...flushed, ...missed.map((member) => ({ member, result: 'missed', dropped: 0 }))]
  write(formatRows(rows, output, { dropped: 'dropped answers' }))
  if (missed.length === 0) return 0
  writeStderr(
    `cairn: the flush missed ${missed.join(', ')}. Repeat it when every member is reachable, ` +
      'or restart a member that is older than 0.6.0.\n',
  )
  return EXIT.FAILED
}
