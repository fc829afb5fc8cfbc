/** Describes drains and overrides, and builds the commands that end them. */
import type { OtherDrainJson, RuleJson } from '../../../api/rules.ts'
import { formatAddress } from '../../../kernel/address.ts'
import { formatCommand, formatScopedCommand } from '../../../kernel/command-line.ts'

/** Says who has made a rule and when, such as `by ann with the label deploy, since …`. */
export function describeOrigin({ by, owner, at }: OtherDrainJson): string {
  const label = owner === undefined ? '' : ` with the label ${owner}`
  return `by ${by || 'an operator'}${label}, since ${at}`
}

/** Returns the flags with which the caller's undrain ends a drain. */
export function flagsToEnd({ owner, isOwn }: OtherDrainJson): { owner?: string; force?: true } {
  if (owner !== undefined) return { owner }
  return isOwn ? {} : { force: true }
}

/** Returns the command with which the caller ends a rule. */
export function commandToEnd(rule: RuleJson): string {
  const { ip, port, cluster, endedBy } = rule
  const [service] = rule.services
  if (port === undefined || service === undefined)
    return formatCommand('host undrain', [ip], flagsToEnd(rule))
  const address = [formatAddress(ip, port)]
  if (endedBy === 'undrain')
    return formatScopedCommand('instance undrain', service, address, {
      cluster,
      ...flagsToEnd(rule),
    })
  const flags = { cluster: cluster === 'DEFAULT' ? '' : cluster, reset: true }
  return formatScopedCommand('instance set', service, address, flags)
}

export function describeEffect({ effect, value }: RuleJson): string {
  if (effect === 'out') return 'drained'
  if (effect === 'out_of_dns') return 'drained from DNS'
  return value === null ? `without ${effect}` : `${effect}=${value}`
}

/** Lists what ends a rule if no operator does. */
export function listOwnEnds(rule: RuleJson): readonly string[] {
  const { until, vacantUntil, endsWithRegistration, endsWithRestart } = rule
  return [
    until && `at ${until}`,
    vacantUntil && `at ${vacantUntil} unless an instance registers`,
    endsWithRegistration && 'with the registration',
    endsWithRestart && 'when the application registers again',
  ].filter((end) => end !== undefined)
}
