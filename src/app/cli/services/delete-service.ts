import { formatAddress } from '../../../kernel/address.ts'
import { CairnError, hasCode } from '../../../kernel/errors.ts'
import { callNacosApi } from '../../remote/api-client.ts'
import { ChangeReport, confirm, countOf, reportDryRun } from '../changes.ts'
import type { ClientCommandContext } from '../command-types.ts'
import { isOn } from '../flags.ts'
import { sanitizeForTerminal } from '../format-output.ts'
import { fetchImpact, reviewImpact, warnOfOwners } from './impact.ts'
import { serviceParams } from './instance-params.ts'
import { fetchServices } from './list.ts'
import { requireService } from './resolve-service.ts'
import type { ServiceArgs } from './usage.ts'
import type { InstanceJson } from '../../../api/services.ts'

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
    const target = `the service ${args.name}${service === undefined ? '' : ` (${service.dns})`}`
    const effect = 'This command deletes that service, not the alias; see cairn record delete'
    const note = `note: ${args.alias} is an alias that leads to ${target}. ${effect}`
    context.writeStderr(`${sanitizeForTerminal(note)}\n`)
  }
  const instances = service?.instances ?? []
  const live = instances.filter(isLive).length
  if (live > 0) {
    const problem = `service ${args.name} has ${countOf(live, 'instance')} of clients or bridges`
    throw new CairnError('conflict', `${problem}, which would create it again; stop them first`)
  }
  warnOfOwners(
    context,
    'the service',
    (service?.owners ?? []).map(({ name }) => name),
  )
  const impact = await fetchImpact(args, url, { all: 'true', remove: 'true' })
  const risks = reviewImpact(args, context, impact)
  if (isOn(args.flags, 'dry-run')) {
    const subjects = instances.map(({ ip, port }) => `the instance ${formatAddress(ip, port)}`)
    const changes = [...subjects, `the service ${args.name}`].map((it) => `would delete ${it}`)
    return reportDryRun(args, context, changes, risks)
  }
  const content = instances.length === 0 ? '' : ` and ${countOf(instances.length, 'instance')}`
  await confirm(args, context, `Delete the service ${args.name}${content}?`)
  const report = new ChangeReport(args, context)
  for (const { ip, port, cluster, isEphemeral } of instances) {
    const instance = {
      ip,
      port: String(port),
      clusterName: cluster,
      ephemeral: String(isEphemeral),
    }
    await callNacosApi(url, 'DELETE', 'admin/ns/instance', { ...serviceParams(args), ...instance })
    report.add(`deleted the instance ${formatAddress(instance.ip, instance.port)}`)
  }
  await callNacosApi(url, 'DELETE', 'admin/ns/service', serviceParams(args))
  return report.add(`deleted the service ${args.name}`).finish(risks)
}

function isLive({ isEphemeral, copiedFrom, client }: InstanceJson): boolean {
  return copiedFrom !== undefined || (isEphemeral && client?.isConnected !== false)
}

/** A service that has left the registry is listed while it is down. Deleting it ends the outage. */
async function isListed({ name, flags }: ServiceArgs, url: string): Promise<boolean> {
  const rows = await fetchServices({ name, flags: new Map([['namespace', ''], ...flags]) }, url)
  return rows.some(
    ({ service, group }) => service === name && group === (flags.get('group') ?? 'DEFAULT_GROUP'),
  )
}
