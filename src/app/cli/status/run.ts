import { CairnError } from '../../../kernel/errors.ts'
import type { ClientCommandContext } from '../command-types.ts'
import { EXIT } from '../exit-codes.ts'
import { formatJson } from '../format-output.ts'
import { formatStatus } from './format.ts'
import { fetchStatusReport } from './report.ts'
import type { StatusArgs } from './usage.ts'
import { findTerminal } from '../terminal.ts'

/** The kernel accepts connections for a frozen server, so only silence shows that it is down. */
const FIRST_RESPONSE_MS = 10_000
const IF_DOWN =
  'If Cairn is down, it answers no DNS queries. If it is overloaded, it still does.\n' +
  'Check on its host:\n' +
  '  systemctl status cairn; journalctl -u cairn -p warning'

/** Runs `cairn status`. Returns 1 if users are affected. */
export async function runStatus(
  { isJson }: StatusArgs,
  { url, servers, write }: Pick<ClientCommandContext, 'url' | 'servers' | 'write'>,
  firstResponseMs: number = FIRST_RESPONSE_MS,
): Promise<number> {
  const limit = new AbortController()
  const silence = new CairnError('unavailable', `no response within ${firstResponseMs / 1_000} s`)
  using _ = setTimeout(() => limit.abort(silence), firstResponseMs)
  // A list of servers passes over a silent one by itself.
  const signal = servers === undefined ? limit.signal : null
  const report = await fetchStatusReport(url, signal).catch((error: unknown) => {
    if (!(error instanceof CairnError && ['unavailable', 'timeout'].includes(error.code)))
      throw error
    throw new CairnError(error.code, `${error.message}\n${IF_DOWN}`, { cause: error })
  })
  const screen = findTerminal() ?? { width: Infinity, hasColor: false, now: Date.now() }
  write(isJson ? formatJson(report) : formatStatus(report, screen))
  return report.status === 'error' ? EXIT.FAILED : 0
}
