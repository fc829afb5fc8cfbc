/**
 * A rule outlasts its instance, so a new instance may get an address that somebody has drained or
 * taken offline. `apply --wait` must not report success for such an instance.
 */
import type { ServicePlanJson } from '../../../api/definitions.ts'
import type { RuleJson } from '../../../api/rules.ts'
import type { InstanceJson } from '../../../api/services.ts'
import { isOffline } from '../../../core/registry/rules/rule.ts'
import { containsScope } from '../../../core/registry/rules/scopes.ts'
import { canonicalHost, formatAddress } from '../../../kernel/address.ts'
import { callRoute } from '../../remote/api-client.ts'
import { MissingRouteError } from '../../remote/foreign-response.ts'
import { countOf } from '../changes.ts'
import type { ClientCommandContext } from '../command-types.ts'
import { EXIT } from '../exit-codes.ts'
import { sanitizeForTerminal } from '../format-output.ts'
import { commandToEnd, describeOrigin } from '../services/rule-text.ts'

/** Names each rule that holds out an instance which the plans have added. Returns the exit code. */
export async function reportHeldOut(
  plans: readonly ServicePlanJson[],
  { url, writeStderr }: ClientCommandContext,
): Promise<number> {
  const adding = plans.filter((plan) => listAdded(plan).length > 0)
  const rules = adding.length === 0 ? [] : await fetchRulesThatHoldOut(url)
  const byHost = Map.groupBy(rules, ({ ip }) => ip)
  let count = 0
  for (const plan of adding) {
    const added = listAdded(plan)
    // Few services have an address with a rule, and only those cost a request.
    if (!added.some((name) => byHost.has(hostOf(name)))) continue
    const query = { namespaceId: plan.namespace, serviceName: plan.service }
    for (const instance of (await callRoute(url, 'GET /service', query)).instances) {
      const name = nameInPlan(instance)
      if (instance.isEphemeral || !added.includes(name)) continue
      const holding = byHost.get(hostOf(name))?.filter((rule) => holdsOut(rule, plan, instance))
      for (const rule of holding ?? []) {
        const cause = `${describeCause(rule)} ${describeOrigin(rule)}`
        const line = `${name} of ${plan.dns} ${cause}; to end that: ${commandToEnd(rule)}`
        writeStderr(`${sanitizeForTerminal(line)}\n`)
      }
      if (holding?.length) count++
    }
  }
  if (count === 0) return 0
  const subject = `${countOf(count, 'new instance')} ${count === 1 ? 'gets' : 'get'}`
  writeStderr(`cairn: the files are applied, but ${subject} no traffic\n`)
  return EXIT.FAILED
}

function listAdded({ changes }: ServicePlanJson): readonly string[] {
  return changes.flatMap(({ kind, action, name }) =>
    kind === 'instance' && action === 'add' ? name : [],
  )
}

export function nameInPlan({ ip, port, cluster }: InstanceJson): string {
  return formatAddress(ip, port) + (cluster === 'DEFAULT' ? '' : ` in cluster ${cluster}`)
}

/** Returns the host of a name such as `[fd00::1]:80`, as rules spell it. */
function hostOf(name: string): string {
  return canonicalHost(/^\[?(\S+?)\]?:\d+(?: |$)/.exec(name)?.[1] ?? '')
}

async function fetchRulesThatHoldOut(url: string): Promise<readonly RuleJson[]> {
  try {
    const { rules } = await callRoute(url, 'GET /rules')
    return rules.filter((rule) => rule.endedBy === 'undrain' || isOffline(rule))
  } catch (error) {
    // A server of 0.12.0 has no list of rules.
    if (error instanceof MissingRouteError) return []
    throw error
  }
}

/** The list does not say which instances a rule exempts, so the instance's state must agree. */
function holdsOut(rule: RuleJson, plan: ServicePlanJson, instance: InstanceJson): boolean {
  const [group = '', name = ''] = plan.service.split('@@')
  if (!containsScope(rule.services, { namespace: plan.namespace, group, name })) return false
  if (rule.port === undefined) return instance.isHostDrained === true
  if (rule.port !== instance.port || rule.isEphemeral === true) return false
  if ((rule.cluster ?? instance.cluster) !== instance.cluster) return false
  return rule.endedBy === 'undrain'
    ? instance.drain !== null
    : instance.override?.set.enabled === false
}

function describeCause({ port, endedBy }: RuleJson): string {
  if (port === undefined) return 'is drained with its host'
  return endedBy === 'undrain' ? 'is drained' : 'is kept offline'
}
