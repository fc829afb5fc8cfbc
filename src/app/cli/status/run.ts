import { CairnError } from '../../../kernel/errors.ts'
import type { ClientCommandContext } from '../command-types.ts'
import { EXIT } from '../exit-codes.ts'
import { formatJson } from '../format-output.ts'
import { formatStatus } from './format.ts'
import { fetchStatusReport } from './report.ts'
import type { StatusArgs } from './usage.ts'
import { findTerminal } from '../terminal.ts'

const IF_DOWN =
  'If Cairn is down, it answers no DNS queries. Check on its host:\n' +
  '  systemctl status cairn; journalctl -u cairn -p warning'

/** Runs `cairn status`. Returns 1 if users are affected. */
export async function runStatus(
  { isJson }: StatusArgs,
  { url, write }: ClientCommandContext,
): Promise<number> {
  const report = await fetchStatusReport(url).catch((error: unknown) => {
    if (!(error instanceof CairnError && ['unavailable', 'timeout'].includes(error.code)))
      throw error
    throw new CairnError(error.code, `${error.message}\n${IF_DOWN}`, { cause: error })
  })
  const screen = findTerminal() ?? { width: Infinity, hasColor: false, now: Date.now() }
  write(isJson ? formatJson(report) : formatStatus(report, screen))
  return report.status === 'error' ? EXIT.FAILED : 0
}
