import type { ImpactResponse, InstanceEditJson } from '../../../api/services.ts'
import type { ServiceResponse } from '../../remote/old-servers/responses.ts'
import { hasCode } from '../../../kernel/errors.ts'
import { callRoute, type Form } from '../../remote/api-client.ts'
import { confirm, warn } from '../changes.ts'
import type { ClientCommandContext } from '../command-types.ts'
import { serviceParams } from './instance-params.ts'
import { mayReadService } from './lookups.ts'
import type { ServiceArgs } from './usage.ts'

interface Risk {
  readonly warning: string
  /** False for a site's risk: scripts from before 0.8.0 expect no question, even on a terminal. */
  readonly needsConfirmation: boolean
}

/**
 * Returns a warning for each DNS name that a change would harm. Returns none if the
 * caller may not read the service or the server cannot tell, which must not prevent the change.
 */
export async function fetchImpact(
  args: Parameters<typeof serviceParams>[0],
  url: string,
  change: Form,
): Promise<readonly Risk[]> {
  const params = serviceParams(args)
  if (!(await mayReadService(url, params))) return []
  try {
    const response = await callRoute(url, 'POST /service/impact', { ...params, ...change })
    return describeImpact(response)
  } catch (error) {
    if (
      hasCode(
        error,
        'not_found',
        'permission_denied',
        'invalid_argument',
        'unavailable',
        'conflict',
        'internal',
      )
    )
      return []
    throw error
  }
}

export function describeImpact({
  namesAtRisk,
  namesOnZeroShare,
  sitesAtRisk,
}: ImpactResponse): readonly Risk[] {
  const nameWarnings = [
    ...namesAtRisk.map((name) => `${name} would have no healthy instance`),
    ...(namesOnZeroShare ?? []).map(
      (name) => `all lookups of ${name} would go to a version that the split gives 0%`,
    ),
  ]
  return [
    ...nameWarnings.map((warning) => ({ warning, needsConfirmation: true })),
    ...(sitesAtRisk ?? []).map(({ name, site, reason }) => {
      const answer = reason === 'site_on_canary' ? 'only the canary' : 'no healthy instance'
      const warning = `clients in ${site} would get ${answer} for ${name}`
      return { warning, needsConfirmation: false }
    }),
  ]
}

/** Returns the parameters of `fetchImpact` for an edit of the instance on the command line. */
export function instanceEdit(
  { address, flags }: ServiceArgs,
  edit: Partial<InstanceEditJson>,
): Form {
  const target = { ip: address?.ip, port: Number(address?.port), cluster: flags.get('cluster') }
  return { instances: JSON.stringify([{ ...target, ...edit }]) }
}

export function warnOfOutages(context: ClientCommandContext, risks: readonly Risk[]): void {
  for (const warning of new Set(risks.map((risk) => risk.warning))) warn(context, warning)
}

/** Prints the warnings of `fetchImpact`, and asks if a whole name is at risk. */
export async function confirmOutages(
  args: Pick<ServiceArgs, 'mayAsk'>,
  context: ClientCommandContext,
  risks: readonly Risk[],
): Promise<void> {
  warnOfOutages(context, risks)
  if (risks.some((risk) => risk.needsConfirmation)) await confirm(args, context, 'Continue?')
}

/** Warns that the service files of `owners` declare `subject`. */
export function warnOfOwners(
  context: ClientCommandContext,
  subject: string,
  owners: readonly string[],
): void {
  const names = [...new Set(owners)].filter((name) => name !== '').join(', ')
  if (names === '') return
  warn(
    context,
    `the service file of ${names} declares ${subject}; the next cairn apply will undo this change`,
  )
}

/** Warns of each changed policy key that a service file declares. */
export function warnOfOwnedKeys(
  context: ClientCommandContext,
  service: ServiceResponse | undefined,
  changed: readonly string[],
): void {
  for (const key of changed) {
    const owners = (service?.owners ?? []).filter(({ keys }) => keys.includes(key))
    warnOfOwners(
      context,
      key,
      owners.map(({ name }) => name),
    )
  }
}
