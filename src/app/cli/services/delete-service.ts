import type { ServiceDeletionResponse } from '../../../api/services.ts'
import { Guard } from '../guard.ts'
import { toRiskFields } from '../risks.ts'
import { warnOfOwners } from './owner-warnings.ts'
import { formatAddress } from '../../../kernel/address.ts'
import { formatCommand } from '../../../kernel/command-line.ts'
import { hasCode } from '../../../kernel/errors.ts'
import { callRoute } from '../../remote/api-client.ts'
import { ChangeReport, countOf, reportDryRun } from '../changes.ts'
import type { ClientCommandContext } from '../command-types.ts'
import { EXIT } from '../exit-codes.ts'
import { isOn } from '../flags.ts'
import { sanitizeForTerminal } from '../format-output.ts'
import { serviceParams } from './instance-params.ts'
import { fetchServices } from './list.ts'
import { requireService } from './resolve-service.ts'
import type { ServiceArgs } from './usage.ts'
import type { GuardParams } from '../../../api/sent-params.ts'

const DEFAULT_SCOPE = { namespace: 'public', group: 'DEFAULT_GROUP' } as const

/** Runs `cairn service delete`. */
export async function deleteService(
  args: ServiceArgs,
  context: ClientCommandContext,
): Promise<number> {
  const { url } = context
  const service = await requireService(args, url).catch(async (error: unknown) => {
    if (!hasCode(error, 'not_found') || !(await isListed(args, url))) throw error
    return undefined
  })
  if (args.alias !== undefined) {
    context.writeStderr(describeAlias(args, args.alias))
    return EXIT.WRONG_USAGE
  }
  warnOfOwners(
    context,
    'the service',
    (service?.owners ?? []).map(({ name }) => name),
  )
  const guard = new Guard(args, context)
  const send = (form: GuardParams): Promise<ServiceDeletionResponse> =>
    callRoute(url, 'DELETE /service', { ...serviceParams(args), ...form })
  const listSubjects = ({ instances }: ServiceDeletionResponse): readonly string[] => [
    ...instances.map(({ ip, port }) => `the instance ${formatAddress(ip, port)}`),
    `the service ${args.name}`,
  ]
  if (isOn(args.flags, 'dry-run')) {
    const preview = await guard.preview(send)
    const changes = listSubjects(preview).map((subject) => `would delete ${subject}`)
    return reportDryRun(args, context, changes, toRiskFields(preview))
  }
  if (args.mayAsk && context.ask !== undefined) {
    const { length } = (await guard.preview(send)).instances
    const content = length === 0 ? '' : ` and ${countOf(length, 'instance')}`
    await guard.confirm(`Delete the service ${args.name}${content}?`)
  }
  const response = await guard.send(send)
  const report = new ChangeReport(args, context)
  for (const subject of listSubjects(response)) report.add(`deleted ${subject}`)
  return report.finish(toRiskFields(response))
}

/** An alias names a record, and only leads to a service. Either may be what the user means. */
function describeAlias(
  { name, flags }: ServiceArgs,
  alias: NonNullable<ServiceArgs['alias']>,
): string {
  const scope = (['namespace', 'group'] as const)
    .map((flag) => [flag, flags.get(flag) ?? ''] as const)
    .filter(([flag, value]) => value !== '' && value !== DEFAULT_SCOPE[flag])
  const deleteTarget = formatCommand('service delete', [name], Object.fromEntries(scope))
  const lines = [
    `cairn: ${alias.name} is an alias that leads to the service ${name}; nothing was deleted`,
    `  To delete the alias:   ${formatCommand('record delete', [alias.name, alias.type])}`,
    `  To delete the service: ${deleteTarget}`,
  ]
  return lines.map((line) => `${sanitizeForTerminal(line)}\n`).join('')
}

/** A service that has left the registry is listed while it is down. Deleting it ends the outage. */
async function isListed({ name, flags }: ServiceArgs, url: string): Promise<boolean> {
  const rows = await fetchServices({ name, flags: new Map([['namespace', ''], ...flags]) }, url)
  return rows.some(
    ({ service, group }) => service === name && group === (flags.get('group') ?? 'DEFAULT_GROUP'),
  )
}
