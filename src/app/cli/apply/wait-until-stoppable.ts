import type { ServicePlanJson } from '../../../api/definitions.ts'
import { hasCode } from '../../../kernel/errors.ts'
import type { ClientCommandContext } from '../command-types.ts'
import { EXIT } from '../exit-codes.ts'
import {
  adviseGracefulStop,
  checkUnused,
  waitUntilFree,
  warnOfSilentMembers,
} from '../services/free-wait.ts'

/**
 * A colour that starts only in part is switched to at the very end of `--timeout`. With the default
 * TTL, this is enough for caches and proxies, so that such a release still succeeds.
 */
const OVERTIME_MS = 7_000

interface StopWait {
  /** A time of `performance.now()`. */
  readonly deadline: number
  /** The owner whose unlisted services the command removes, if it does. */
  readonly pruningOwner: string | undefined
}

/**
 * Waits until the instances that the files have taken out may be stopped, and returns the exit
 * code. Unchanged services count too, because an earlier command's wait may have been interrupted.
 */
export async function waitUntilStoppable(
  plans: readonly ServicePlanJson[],
  { deadline, pruningOwner }: StopWait,
  context: ClientCommandContext,
): Promise<number> {
  const times = plans.flatMap(({ clearInMs }) => clearInMs ?? [])
  const outcome = await waitUntilFree(context, {
    subjects: plans.map(({ namespace, service }) => {
      return { namespaceId: namespace, serviceName: service }
    }),
    owner: pruningOwner,
    deadline: deadline + OVERTIME_MS,
    clearInMs: times.length === 0 ? undefined : times.reduce((a, b) => Math.max(a, b)),
  }).catch((error: unknown) => {
    // A server of 0.12.0 lacks the route, and its plans say that nothing was taken out.
    if (hasCode(error, 'not_found')) return undefined
    throw error
  })
  if (outcome?.hasWaited !== true) return 0
  warnOfSilentMembers(context, outcome)
  checkUnused(outcome)
  if (outcome.leftMs === 0) {
    adviseGracefulStop(context, 'the old instances')
    return 0
  }
  const advice = `keep the old instances running for ${Math.ceil(outcome.leftMs / 1_000)} s more`
  const problem = '--timeout is too short for the TTL and the grace'
  context.writeStderr(`cairn: the files are applied, but ${problem}; ${advice}\n`)
  return EXIT.FAILED
}
