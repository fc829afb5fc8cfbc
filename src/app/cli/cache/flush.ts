import { invalid } from '../../../kernel/errors.ts'
import { callRoute } from '../../remote/api-client.ts'
import type { CommandContext } from '../command-types.ts'
import { EXIT } from '../exit-codes.ts'
import { formatRows } from '../format-output.ts'
import type { CommandArgs } from '../define-command.ts'
import { warn } from '../changes.ts'

/** Runs `cairn cache flush` and returns the exit code. */
export async function flushCache(
  { positionals: [name = '.'], output }: CommandArgs,
  context: CommandContext,
): Promise<number> {
  const { url, write, writeStderr } = context
  if (name.trim() === '') throw invalid('NAME is empty; omit it to flush all names')
  if (await isForwardingDown(url, name)) {
    warn(context, 'forwarding is down: without their stale answers, names fail until it works')
  }
  const response = await callRoute(url, 'DELETE /dns/cache', { name })
  const missed = response.missedMembers
  const flushed = response.members.map((each) => ({
    member: each.name,
    result: 'flushed',
    dropped: each.dropped,
  }))
  const rows = [
    ...flushed,
    ...missed.map((member) => ({ member, result: 'missed', dropped: null })),
  ]
  write(formatRows(rows, output, { dropped: 'dropped answers' }))
  if (missed.length === 0) return 0
  writeStderr(
    `cairn: the flush missed ${missed.join(', ')}. Repeat it when every member is reachable.\n`,
  )
  return EXIT.FAILED
}

/** Returns true if the domain `name`, or one below it, has no working upstream server. */
async function isForwardingDown(url: string, name: string): Promise<boolean> {
  // The flush itself reports a server that is unreachable or refuses the caller.
  const response = await callRoute(url, 'GET /dns/forwarding').catch(() => undefined)
  const routes = (response?.routes ?? [])
    .map(({ suffix, servers, down }) => ({
      suffix: toSuffix(suffix),
      isDown: (down ?? []).length >= Math.max(1, servers.length),
    }))
    .toSorted((a, b) => b.suffix.length - a.suffix.length)
  const flushed = toSuffix(name)
  const own = routes.find(({ suffix }) => flushed.endsWith(suffix))
  return routes.some((route) => route.isDown && (route === own || route.suffix.endsWith(flushed)))
}

/** Returns a domain as `.example.com`, and the root as ''. */
function toSuffix(domain: string): string {
  return `.${domain.trim().toLowerCase()}`.replace(/\.+$/, '')
}
