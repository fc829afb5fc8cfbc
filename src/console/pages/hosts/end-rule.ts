import type { RuleJson } from '../../../api/rules.ts'
import { formatAddress } from '../../../kernel/address.ts'
import { callRoute } from '../../api/client.ts'
import { confirmDialog } from '../../components/confirm-dialog.tsx'
import { sendGuarded } from '../../components/guard.ts'
import { toast } from '../../foundation/toast.tsx'
import { describeOrigin } from './other-drains.ts'
import { ruleTexts } from './rule-texts.ts'
import type { GuardParams } from '../../../api/sent-params.ts'

/** Ends a rule after confirmation, whether or not its instance is registered. */
export async function confirmAndEndRule(rule: RuleJson): Promise<void> {
  const texts = ruleTexts()
  // The page's list may be cut short, or some seconds old.
  const { rules } = await callRoute('GET /rules', { ip: rule.ip })
  const ending = rules.filter((other) => endsTogether(rule, other))
  if (ending.length === 0) return
  const subject = describeSubject(rule)
  const text = texts.endText(ending.length)
  const isConfirmed = await confirmDialog({
    title: texts.endTitle(subject),
    text: rule.port === undefined ? texts.hostReturns(text) : text,
    warnings: ending.map((one) => describeOrigin(describeEffect(one), one)),
    confirmText: texts.end,
  })
  if (!isConfirmed) return
  const staysDrained = await sendGuarded((guard) => sendEnd(rule, guard))
  toast(staysDrained ? texts.othersStay(subject) : texts.ended(subject))
}

/** Resolves to true if other drains of the subject remain. */
async function sendEnd(rule: RuleJson, guard: GuardParams): Promise<boolean> {
  const { ip, port, cluster, isEphemeral, owner, endedBy } = rule
  const whose = { owner, force: needsForce(rule), ...guard }
  const [service] = rule.services
  if (port === undefined || service === undefined)
    return (await callRoute('DELETE /hosts/drain', { ip, ...whose })).otherDrains !== undefined
  const { namespace: namespaceId, group: groupName, name: serviceName } = service
  const address = { ip, port, clusterName: cluster, ephemeral: isEphemeral }
  const params = { namespaceId, groupName, serviceName, ...address }
  if (endedBy === 'undrain')
    return (await callRoute('DELETE /instance/drain', { ...params, ...whose })).drain === 'kept'
  await callRoute('DELETE /instance/override', { ...params, ...guard })
  return false
}

/** Another user's drain has no label by which a request could name it. */
function needsForce({ owner, isOwn }: RuleJson): boolean {
  return owner === undefined && isOwn !== true
}

/**
 * Returns true if the request that ends `rule` ends `other` too. A reset ends all overrides of an
 * instance, and `force` all drains of a subject.
 */
function endsTogether(rule: RuleJson, other: RuleJson): boolean {
  if (other.port !== rule.port || other.endedBy !== rule.endedBy) return false
  const isSameService = JSON.stringify(other.services) === JSON.stringify(rule.services)
  if (rule.port !== undefined && !isSameService) return false
  if (other.cluster !== undefined && other.cluster !== rule.cluster) return false
  if (rule.endedBy === 'reset' || needsForce(rule)) return true
  return rule.owner === undefined ? other.isOwn === true : other.owner === rule.owner
}

export function describeSubject({ ip, port, services: [service] }: RuleJson): string {
  return port === undefined ? ip : `${service?.name} ${formatAddress(ip, port)}`
}

export function describeEffect({ effect, value }: RuleJson): string {
  const texts = ruleTexts()
  if (effect === 'out') return texts.drained
  if (effect === 'out_of_dns') return texts.drainedFromDns
  if (effect === 'enabled') return value === true ? texts.online : texts.offline
  if (effect === 'weight') return texts.weight(String(value))
  const key = effect.replace('metadata.', '')
  return value === null ? texts.without(key) : `${key}=${value}`
}
