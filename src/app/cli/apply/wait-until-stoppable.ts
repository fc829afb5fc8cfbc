import { setTimeout as sleep } from 'node:timers/promises'
import type { ServicePlanJson } from '../../../api/definitions.ts'
import { PROXY_DELAY_MS } from '../../../core/routing/answer-policy.ts'
import { warn } from '../changes.ts'
import type { ClientCommandContext } from '../command-types.ts'
import { EXIT } from '../exit-codes.ts'
import { askForProxies } from '../services/proxy-wait.ts'

/**
 * A colour that starts only in part is switched to at the very end of `--timeout`. With the default
 * TTL, this is enough for caches and proxies, so that such a release still succeeds.
 */
const OVERTIME_MS = 7_000

/**
 * Waits until DNS caches and proxies have let go of the instances that the plans took out, and
 * returns the exit code. `appliedAt` and `deadline` are times of `performance.now()`.
 */
export async function waitUntilStoppable(
  plans: readonly ServicePlanJson[],
  { appliedAt, deadline }: Readonly<Record<'appliedAt' | 'deadline', number>>,
  context: ClientCommandContext,
): Promise<number> {
  const { url, writeStderr } = context
  const losers = plans.filter(({ clearInMs }) => clearInMs !== undefined)
  if (losers.length === 0) return 0
  const clearAt = appliedAt + losers.reduce((max, { clearInMs = 0 }) => Math.max(max, clearInMs), 0)
  const services = losers.map(({ namespace, service }) => {
    return { namespaceId: namespace, serviceName: service }
  })
  const waitUntil = async (time: number, subject: string): Promise<void> => {
    const waitMs = time - performance.now()
    if (waitMs <= 0) return
    writeStderr(`waiting ${Math.ceil(waitMs / 1_000)} s for ${subject}\n`)
    await sleep(waitMs)
  }
  const limit = deadline + OVERTIME_MS
  if (clearAt <= limit) await waitUntil(clearAt, 'DNS caches')
  const { mayHaveProxies, silentMembers } = await askForProxies(url, services)
  for (const name of silentMembers)
    warn(context, `member ${name} did not confirm the change; it is unreachable or older`)
  const doneAt = clearAt + (mayHaveProxies ? PROXY_DELAY_MS : 0)
  if (doneAt <= limit) {
    if (doneAt > clearAt) await waitUntil(doneAt, 'proxies')
    return 0
  }
  const leftSeconds = Math.ceil((doneAt - performance.now()) / 1_000)
  const advice = `keep the old instances running for ${leftSeconds} s more`
  writeStderr(`cairn: the files are applied, but --timeout is too short for the TTL; ${advice}\n`)
  return EXIT.FAILED
}
