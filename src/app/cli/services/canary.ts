import { Guard } from '../guard.ts'
import { toRiskFields } from '../risks.ts'
import type { FreeSubjectJson } from '../../../api/callers.ts'
import { callRoute } from '../../remote/api-client.ts'
import type { ClientCommandContext } from '../command-types.ts'
import { isOn } from '../flags.ts'
import { formatRows, sanitizeForTerminal } from '../format-output.ts'
import type { CanaryArgs } from './canary-usage.ts'
import { adviseGracefulStop, toSubject, waitAfterChange } from './free-wait.ts'
import { serviceParams } from './instance-params.ts'
import { CairnError } from '../../../kernel/errors.ts'
import { resolveService } from './resolve-service.ts'

const OUTAGES: ReadonlySet<string> = new Set([
  'no_healthy_instance',
  'no_address',
  'empty_share',
  'site_unserved',
  'site_on_canary',
])

/** Runs `cairn canary`, and returns the exit code. */
export async function runCanary(args: CanaryArgs, context: ClientCommandContext): Promise<number> {
  const { action, selector, output } = args
  const service = await resolveService(args, context)
  const params = serviceParams(service)
  const form = { ...params, decision: action, selector }
  const response = await new Guard(args, context).send((guard) =>
    callRoute(context.url, 'PUT /service/canary', { ...form, ...guard }),
  )
  const risks = toRiskFields(response)
  const { split, previous, changed, owners } = response
  const change = split === '' ? 'removed the split' : `set split to ${split}`
  const line = changed ? `${change} (was ${previous})` : `the split is ${split}; nothing changed`
  if (output === 'table') context.write(`${sanitizeForTerminal(line)}\n`)
  else context.write(formatRows([{ changed, split, previous, owners, ...risks }], output))
  if (action !== 'finish') {
    if (response.risks?.some(({ kind }) => OUTAGES.has(kind))) {
      const wanted = action === 'promote' ? 'new' : 'old'
      context.writeStderr(`first start the ${wanted} version for the clients that are affected\n`)
      const undo = `to undo this change, set the split back to ${previous}`
      if (changed) context.writeStderr(`${sanitizeForTerminal(undo)}\n`)
      if (isOn(args.flags, 'wait'))
        throw new CairnError('conflict', 'the change is made, but do not stop any instance yet')
    } else await adviseOnStop(args, context, toSubject(params))
    if (owners.length === 0)
      context.writeStderr('afterwards, remove the split with cairn canary finish\n')
  }
  if (owners.length > 0) {
    const advice = 'cairn apply keeps this decision until that split changes'
    context.writeStderr(`update the split in the service file of ${owners.join(', ')}; ${advice}\n`)
  }
  return 0
}

/**
 * Says when to stop the version that has lost, after `--wait` has waited for it. A canary that was
 * rolled back is probably broken, and callers leave their open connections only when it stops.
 */
async function adviseOnStop(
  { action, flags }: CanaryArgs,
  context: ClientCommandContext,
  service: FreeSubjectJson,
): Promise<void> {
  const isWaiting = isOn(flags, 'wait')
  if (isWaiting) await waitAfterChange(context, service)
  if (action === 'rollback')
    context.writeStderr(
      'stop the canary now, gracefully: callers with open connections still use it\n',
    )
  else if (isWaiting) adviseGracefulStop(context, 'the old instances')
  else context.writeStderr('before you stop the old instances, repeat this command with --wait\n')
}
