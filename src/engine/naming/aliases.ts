import { encodeLabel } from '../../core/dns/labels.ts'
import { PUBLIC_NAMESPACE } from '../../core/registry/ids.ts'
import { CairnError } from '../../kernel/errors.ts'
import type { Grant } from '../auth/authorizer.ts'
import type { WriteService } from '../auth/actions.ts'
import type { DnsAliases } from '../namespaces/namespace-aliases.ts'

/**
 * Prevents a new service from taking over a DNS alias by using the alias as its namespace or group
 * name. Throws `permission_denied` unless the caller may write to the alias's target. If
 * `isDeclared`, an administrator created the namespace, and only the group is checked.
 */
export function checkAliases(
  grant: Grant<WriteService>,
  aliases: DnsAliases,
  isDeclared: boolean,
): void {
  const { namespace, group } = grant.action.service
  const required = { verb: 'write', subject: 'naming' } as const
  const label = encodeLabel(namespace, 'namespace')
  const target = aliases.namespaces.get(label) ?? (label === 'ns' ? PUBLIC_NAMESPACE : namespace)
  if (target !== namespace && !isDeclared && !grant.may({ ...required, namespace: target })) {
    throw aliasTakenError(
      'namespace',
      namespace,
      'an administrator must create the namespace first',
    )
  }
  const targetGroup = aliases.groups.get(encodeLabel(group, 'group')) ?? group
  if (targetGroup !== group && !grant.may({ ...required, namespace, group: targetGroup })) {
    throw aliasTakenError('group', group, 'write permission for that group is also required')
  }
}

function aliasTakenError(kind: string, name: string, remedy: string): CairnError {
  const reason = `in DNS, "${name}" is an alias of another ${kind}`
  return new CairnError('permission_denied', `${reason}: ${remedy}`)
}
