import { PUBLIC_NAMESPACE } from '../../../core/registry/ids.ts'
import { LEFT_UNHEALTHY_TEXT } from '../../../core/routing/reason-text.ts'
import { CairnError, hasCode, errorMessage } from '../../../kernel/errors.ts'
import { warn } from '../changes.ts'
import type { ClientCommandContext } from '../command-types.ts'
import { EXIT } from '../exit-codes.ts'
import { rejectMissingNamespace } from '../namespace-lookup.ts'
import type { ProgressWithText } from '../progress.ts'
import { reportHeldOut } from './held-out.ts'
import { Release } from './release.ts'
import { formatReport } from './report.ts'
import { FileErrors, readTargets, reportErrors, type Target } from './targets.ts'
import type { ApplyArgs } from './usage.ts'
import { waitUntilStoppable } from './wait-until-stoppable.ts'
import { waitUntilUp } from './wait-until-up.ts'

/** Runs `cairn apply` and returns the exit code. */
export async function runApply(
  args: ApplyArgs,
  context: ClientCommandContext,
  progress?: ProgressWithText,
): Promise<number> {
  const release = new Release(args, context, progress)
  let targets: readonly Target[]
  try {
    targets = await readTargets(args, context)
    await rejectMissingNamespaces(targets, context)
    await release.run(targets)
  } catch (error) {
    const { applied } = release
    if (error instanceof FileErrors) return reportErrors(error, applied, args, context)
    if (applied.length > 0) {
      const state = `stopped after ${applied.length} changed services`
      context.writeStderr(`cairn: ${state}; run the command again to complete it\n`)
    }
    throw error
  }
  const plans = targets.flatMap((target) => release.plans.get(target) ?? [])
  for (const { dns, leftUnhealthy = [] } of plans)
    warn(context, ...leftUnhealthy.map((address) => `${address} of ${dns} ${LEFT_UNHEALTHY_TEXT}`))
  context.write(formatReport(plans, args, release.risks))
  const isChanged = (target: Target): boolean => release.plans.get(target)?.changed === true
  if (args.isDryRun) return targets.some(isChanged) ? EXIT.FAILED : 0

  if (!args.isWaiting) return 0
  const heldOutCode = await reportHeldOut(release.applied, context)
  if (heldOutCode !== 0) return heldOutCode
  const listed = targets.filter(({ json }) => json !== undefined)
  const services = listed.flatMap((target) => release.plans.get(target) ?? [])
  const limit = { leftMs: release.leftMs, timeoutSeconds: args.timeoutSeconds }
  // The default limit is for waits whose end is unknown. The TTL and the grace may exceed it.
  const deadline = args.flags.has('timeout') ? performance.now() + release.leftMs : Infinity
  const exitCode = await waitUntilUp(services, limit, context, progress)
  if (exitCode !== 0) return exitCode
  progress?.[Symbol.dispose]()
  const pruningOwner = args.isPrune === true ? args.owner : undefined
  return waitUntilStoppable(plans, { deadline, pruningOwner }, context)
}

async function rejectMissingNamespaces(
  targets: readonly Target[],
  { url }: ClientCommandContext,
): Promise<void> {
  for (const [id, [first]] of Map.groupBy(targets, ({ ref }) => ref.namespace)) {
    if (id === PUBLIC_NAMESPACE) continue
    await rejectMissingNamespace(url, id).catch((error: unknown) => {
      if (!hasCode(error, 'not_found')) throw error
      throw new CairnError('not_found', `${first?.locate()}: ${errorMessage(error)}`)
    })
  }
}
