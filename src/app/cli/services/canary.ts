import { Guard } from '../guard.ts'
import { toRiskFields } from '../risks.ts'
import { callRoute } from '../../remote/api-client.ts'
import type { ClientCommandContext } from '../command-types.ts'
import { formatRows, sanitizeForTerminal } from '../format-output.ts'
import type { CanaryArgs } from './canary-usage.ts'
import { serviceParams } from './instance-params.ts'
import { resolveService } from './resolve-service.ts'

const OUTAGES: ReadonlySet<string> = new Set([
  'no_healthy_instance',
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
    const version = action === 'promote' ? 'the old instances' : 'the canary'
    if (response.risks?.some(({ kind }) => OUTAGES.has(kind))) {
      const wanted = action === 'promote' ? 'new' : 'old'
      context.writeStderr(`first start the ${wanted} version for the clients that are affected\n`)
    }
    context.writeStderr(`wait for DNS caches and proxies, and then stop ${version}\n`)
    if (owners.length === 0)
      context.writeStderr('afterwards, remove the split with cairn canary finish\n')
  }
  if (owners.length > 0) {
    const advice = 'cairn apply keeps this decision until that split changes'
    context.writeStderr(`update the split in the service file of ${owners.join(', ')}; ${advice}\n`)
  }
  return 0
}
