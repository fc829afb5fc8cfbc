/**
 * What an ALIAS needs beyond the rules for records: a service and secondaries that can serve it.
 */
import { PSEUDO_TYPE } from '../../core/dns/protocol.ts'
import type { ChangeWarning } from '../../core/dns/stored/change-warning.ts'
import type { RecordDraft, SetChange } from '../../core/dns/stored/draft.ts'
import { listSuffixes } from '../../core/dns/stored/names.ts'
import { findAliasTarget, type RecordSet } from '../../core/dns/stored/storage-format.ts'
import { isAddressType } from '../../core/dns/stored/values.ts'
import { hasSecondary } from '../../core/dns/transfer/secondary-serial.ts'
import { listNames } from '../../core/problems/list-names.ts'
import type { Answer } from '../../core/risks/name-view.ts'
import { CairnError } from '../../kernel/errors.ts'
import type { WriteRecords } from '../auth/actions.ts'
import type { Grant } from '../auth/authorizer.ts'
import type { EnginePorts } from '../ports.ts'

export interface AliasGuardDeps extends Pick<EnginePorts, 'listSecondaries' | 'hasTransfers'> {
  readonly lookUpName: (name: string) => Answer
}

/** Throws if the service or a listed secondary could not answer for the name. */
export function checkNewAlias(
  deps: AliasGuardDeps,
  grant: Pick<Grant<WriteRecords>, 'may'>,
  draft: RecordDraft,
  name: string,
  target: string,
): void {
  const answer = deps.lookUpName(target)
  if (
    answer.kind === 'service' &&
    answer.hasOnlyHosts &&
    grant.may({ verb: 'read', subject: 'naming', ...answer.service.ref })
  ) {
    const message = `${target} answers only with host names, which an ALIAS cannot return`
    const detail = { reason: 'alias_host_names', values: [target] } as const
    throw new CairnError('conflict', `${message}: use a CNAME, or register addresses`, detail)
  }
  const zone = findZoneWithoutAddress(draft, name)
  if (zone === undefined) return
  if (!hasSecondary(deps.listSecondaries?.() ?? [], zone)) return
  const detail = { reason: 'alias_needs_address', values: [name, zone] } as const
  throw new CairnError('conflict', describeMissingAddress(name, zone), detail)
}

/** Warns of addresses that an ALIAS hides, and of an ALIAS that leaves secondaries without any. */
export function warnOfAlias(
  deps: AliasGuardDeps,
  draft: RecordDraft,
  { name, type, after }: SetChange,
): ChangeWarning | undefined {
  const target = findAliasTarget(draft.setsOf(name))
  if (target === undefined || !(isAddressType(type) || type === PSEUDO_TYPE.ALIAS)) return undefined
  if (isAddressType(type) && after !== undefined) {
    const message = `${name} is an ALIAS of ${target}, so only secondaries serve its addresses`
    return { code: 'beside_alias', name, others: [target], message }
  }
  const zone = findZoneWithoutAddress(draft, name)
  if (zone === undefined || deps.hasTransfers?.() !== true) return undefined
  const message = describeMissingAddress(name, zone)
  return { code: 'alias_not_transferred', name, others: [zone], message }
}

/** Warns of the static addresses that answer again, because the name has lost its ALIAS. */
export function warnOfUncoveredAddresses(
  name: string,
  before: readonly RecordSet[] = [],
  after: readonly RecordSet[] = [],
): ChangeWarning | undefined {
  if (findAliasTarget(before) === undefined || findAliasTarget(after) !== undefined)
    return undefined
  const hidden = new Set(addressesIn(before))
  const others = addressesIn(after).filter((address) => hidden.has(address))
  if (others.length === 0) return undefined
  const message = `without its ALIAS, ${name} answers with its addresses ${listNames(others)}`
  return { code: 'addresses_uncovered', name, others, message }
}

function addressesIn(sets: readonly RecordSet[]): readonly string[] {
  return sets.flatMap(({ type, values }) => (isAddressType(type) ? values : []))
}

/** Returns the name's stored zone, unless the name has a static address. */
function findZoneWithoutAddress(draft: RecordDraft, name: string): string | undefined {
  if (draft.setsOf(name).some(({ type }) => isAddressType(type))) return undefined
  return listSuffixes(name).find((apex) => draft.zoneAt(apex) !== undefined)
}

function describeMissingAddress(name: string, zone: string): string {
  return `secondaries of ${zone} get no ALIAS, so they need a static address: add one to ${name}`
}
