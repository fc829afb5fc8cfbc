import type { RuleJson } from '../../../api/rules.ts'
import { formatAddress } from '../../../kernel/address.ts'
import { callRoute } from '../../remote/api-client.ts'
import { countOf, warn } from '../changes.ts'
import type { ClientCommandContext } from '../command-types.ts'
import { formatJson, formatRows } from '../format-output.ts'
import { LIMIT } from './host-state.ts'
import { commandToEnd, describeEffect, listOwnEnds } from '../services/rule-text.ts'
import type { HostArgs } from './usage.ts'

/** Runs `cairn host rules`, which lists the drains and overrides, the newest first. */
export async function listRules(
  { positionals: [ip = ''], output }: HostArgs,
  context: ClientCommandContext,
): Promise<number> {
  const { count, rules } = await callRoute(context.url, 'GET /rules', { ip, limit: LIMIT })
  if (output !== 'table') {
    context.write(formatJson(rules.map((rule) => ({ ...rule, command: commandToEnd(rule) }))))
  } else if (count === 0) {
    context.writeStderr(`no drains or overrides${ip === '' ? '' : ` on ${ip}`}\n`)
  } else {
    const rows = rules.map((rule) => ({
      subject: describeSubject(rule),
      effect: describeEffect(rule),
      by: rule.by,
      label: rule.owner ?? '',
      since: rule.at,
      ends: [commandToEnd(rule), ...listOwnEnds(rule)].join(', or '),
    }))
    context.write(formatRows(rows, 'table'))
  }
  if (rules.length < count) warn(context, `showing ${rules.length} of ${count} rules; name a host`)
  return 0
}

function describeSubject({ ip, port, cluster, services, exempt }: RuleJson): string {
  const names = services.map(describeService)
  if (port !== undefined) {
    const place = (cluster ?? 'DEFAULT') === 'DEFAULT' ? '' : ` in cluster ${cluster}`
    return `${names.join()} ${formatAddress(ip, port)}${place}`
  }
  const scope = names.includes('*:*:*') ? '' : ` for ${names.join(', ')}`
  const exceptions = exempt === undefined ? '' : `, except ${countOf(exempt, 'instance')}`
  return `host ${ip}${scope}${exceptions}`
}

/** Outside the default namespace and group, a service is written as in a permission. */
function describeService({ namespace, group, name }: RuleJson['services'][number]): string {
  const isDefault = namespace === 'public' && group === 'DEFAULT_GROUP'
  return isDefault ? name : [namespace, group, name].join(':')
}
