import type { HostListResponse } from '../../../api/hosts.ts'
import { asObject, asObjects, asString } from '../../../kernel/json.ts'
import { getCairnApi } from '../../remote/api-client.ts'
import { warn } from '../changes.ts'
import type { ClientCommandContext } from '../command-types.ts'
import { formatObject, formatRows, sanitizeForTerminal } from '../format-output.ts'
import { fetchNamespaceLabels } from '../namespace-lookup.ts'
import { describeState } from '../services/instance-state.ts'
import type { HostArgs } from './usage.ts'
import { fetchHost, LIMIT, namesAtRiskOf, type Host } from './host-state.ts'
import { drainHost, undrainHost } from './drain.ts'

/** Runs `cairn host`, and returns the exit code. */
export function runHost(args: HostArgs, context: ClientCommandContext): Promise<number> {
  return { list, show, drain: drainHost, undrain: undrainHost }[args.verb](args, context)
}

async function list(
  { positionals: [search = ''], output }: HostArgs,
  context: ClientCommandContext,
): Promise<number> {
  const { count, hosts } = asObject<HostListResponse>(
    await getCairnApi(context.url, 'hosts', { search, limit: LIMIT }),
  )
  const { compare } = new Intl.Collator('en', { numeric: true })
  const rows = asObjects<HostListResponse['hosts'][number]>(hosts).map((host) => {
    const healthy = Number(host.well)
    const unhealthy = Number(host.unhealthy)
    // JSON and YAML keep their released meaning, in which a host's drain counts as disabled.
    const offDrained = output === 'table' ? Number(host.offDrained ?? 0) : 0
    const drained = Number(host.draining) + offDrained
    const idle = output === 'table' && (drained > 0 || host.isKept === true) ? 'drained' : 'stopped'
    const [ifUp, ifOut] = unhealthy > 0 ? ['degraded', 'down'] : ['ok', idle]
    const status = healthy > 0 ? ifUp : ifOut
    return {
      host: asString(host.ip),
      status,
      healthy,
      unhealthy,
      drained,
      disabled: Number(host.off) - offDrained,
    }
  })
  context.write(
    formatRows(
      rows.toSorted((a, b) => compare(a.host, b.host)),
      output,
    ),
  )
  if (rows.length === 0 && output === 'table')
    context.writeStderr('no hosts found; for DNS names, see cairn record list\n')
  if (rows.length < Number(count))
    warn(context, `showing ${rows.length} of ${Number(count)} hosts; add part of an address`)
  return 0
}

async function show(
  args: HostArgs,
  { url, write, writeStderr }: ClientCommandContext,
): Promise<number> {
  const { instances, kept, rules } = await fetchHost(args, url)
  const labelOf = await fetchNamespaceLabels(url)
  const rows = [...instances, ...kept].map((instance) => ({
    service: asString(instance.name),
    status: kept.includes(instance) ? 'drained, not registered' : describeState(instance),
    port: Number(instance.port),
    role: asString(instance.role),
    cluster: asString(instance.cluster),
    group: asString(instance.group),
    namespace: labelOf(asString(instance.namespace)),
    note: namesAtRiskOf(instance).length > 0 ? 'only healthy host' : '',
  }))
  write(
    args.output === 'table'
      ? formatRows(rows, 'table')
      : formatObject({ host: args.positionals[0], instances, kept, rules }, args.output),
  )
  if (args.output === 'table') for (const rule of rules) writeStderr(`${describeRule(rule)}\n`)
  return 0
}

function describeRule({ by, until, services }: Host['rules'][number]): string {
  const patterns = asObjects(services).map(({ namespace, group, name }) =>
    [namespace, group, name].map(asString).join(':'),
  )
  const scope = patterns.includes('*:*:*') ? '' : ` of ${patterns.join(', ')}`
  return sanitizeForTerminal(
    `new instances${scope} are drained until ${asString(until)} (--keep, by ${asString(by)})`,
  )
}
