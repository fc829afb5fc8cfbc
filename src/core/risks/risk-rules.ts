/**
 * The second of the two steps that find a risk: compares what a client gets for a name before a
 * change with what it gets afterwards (`name-outcome.ts`).
 *
 * There are two tables. `NAME_RULES` is applied once, for a client that no site or view restricts.
 * Its rules are independent, and each one that matches gives a risk. `CLIENT_RULES` is then applied
 * for each restricted kind of client, to find what only those clients lose. There, the first rule
 * that matches gives the risk.
 *
 * All rules report only a change for the worse. A name that is already broken is no risk, so that
 * an old fault cannot block a pipeline. The manual's table in `docs/reference/cli.md` lists the
 * same rules by their kinds. Names have final dots.
 */
import { TYPE } from '../dns/protocol.ts'
import { typeName } from '../dns/rdata/type-names.ts'
import type { NameSource } from '../dns/stored/name-source.ts'
import { isWildcard } from '../dns/stored/names.ts'
import { findAliasTarget, findSet } from '../dns/stored/storage-format.ts'
import { isAddressType } from '../dns/stored/values.ts'
import { SEVERITY, type DeadEnd, type NameOutcome, type UpstreamFact } from './name-outcome.ts'
import type { Risk } from './risk.ts'

/** Why the upstream servers are asked about a name. It decides which types are asked for. */
export type UpstreamRole = 'record' | 'zone' | 'wildcard_domain' | 'target'

/** A name's outcomes for one kind of client. */
export interface OutcomeChange {
  readonly name: string
  readonly before: NameOutcome
  readonly after: NameOutcome
}

/** The facts about a name's surroundings that some rules need. */
export interface Surroundings {
  readonly zoneBefore: NameSource
  readonly zoneAfter: NameSource
  readonly isForwarding: boolean
  /** True if secondaries may transfer the stored zones. */
  readonly hasTransfers: boolean
  /** Returns true if a listed secondary serves the zone. */
  hasSecondary(zone: string): boolean
  /** Returns true if `zoneBefore` has records at or below the name. */
  hadRecords(): boolean
  /** Returns true if another name still has records after the change. */
  remains(name: string): boolean
  /** Returns undefined unless the upstream servers have been asked about the name. */
  findUpstream(name: string, role: UpstreamRole): UpstreamFact | undefined
}

/** The fields of a risk beside its kind and name. Undefined means that a rule does not match. */
type Details = Pick<Risk, 'target' | 'types'> | undefined
type NameRule = (change: OutcomeChange, around: Surroundings) => Details

const NAME_RULES: readonly (readonly [Risk['kind'], NameRule])[] = [
  ['delegation_unresolved', delegatesWithoutRule],
  ['hides_domain', zoneHidesUpstreamDomain],
  ['hides_domain', zoneHidesZoneFile],
  ['hides_answer', recordHidesUpstreamName],
  ['hides_answer', wildcardHidesUpstreamDomain],
  ['hides_answer', losesTypesOfWildcard],
  // These two are risks only if the name is in use, which the engine finds out afterwards.
  ['name_in_use', disappears],
  ['name_in_use', losesAddressRecords],
  ['alias_loop', entersLoop],
  ['alias_without_target', losesTarget],
  ['no_healthy_instance', losesLastInstance],
  ['no_address', losesLastAddress],
  ['address_lost', leadsToFewerAddressTypes],
  ['secondaries_unserved', leavesSecondariesOnlyAnAlias],
  ['secondaries_unserved', zoneLeavesTransfers],
]

const CLIENT_RULES: readonly (readonly [Risk['kind'], (change: OutcomeChange) => Details])[] = [
  ['target_hidden', leadsIntoHiddenNamespace],
  ['site_unserved', losesAllInstancesInSite],
  ['address_lost', losesAddressTypes],
]

/** Returns the risks of a name for a client that no site or view restricts. */
export function findNameRisks(change: OutcomeChange, around: Surroundings): readonly Risk[] {
  const risks: Risk[] = []
  for (const [kind, rule] of NAME_RULES) {
    const details = rule(change, around)
    if (details !== undefined) risks.push({ kind, name: change.name, ...details })
  }
  return risks
}

/**
 * Returns what a restricted client loses, if that is more than an unrestricted one does.
 * `unrestricted` has the outcomes of the same name for the latter.
 */
export function findClientRisk(
  restricted: OutcomeChange,
  unrestricted: OutcomeChange,
): Risk | undefined {
  const { after } = unrestricted
  if (!leadsFurther(after)) return undefined
  const lostAddress = after.works || after.failsOpen ? losesLastAddress(restricted) : undefined
  if (lostAddress !== undefined)
    return { kind: 'no_address', name: restricted.name, ...lostAddress }
  if (!restricted.before.works || !after.works) return undefined
  // An address type that every client loses has its risk already.
  const lostByAll = listLostAddressTypes(unrestricted)
  const addressTypes = restricted.before.addressTypes.filter((type) => !lostByAll.includes(type))
  const change = { ...restricted, before: { ...restricted.before, addressTypes } }
  for (const [kind, rule] of CLIENT_RULES) {
    const details = rule(change)
    if (details !== undefined) return { kind, name: change.name, ...details }
  }
  return undefined
}

/**
 * The name becomes a delegation. A forwarding server's clients are hosts, which ignore referrals.
 */
function delegatesWithoutRule(
  { name, before, after }: OutcomeChange,
  around: Surroundings,
): Details {
  const isNewCut = after.source === 'delegation' && after.owner === name
  return isNewCut && before.source !== 'delegation' && around.isForwarding ? {} : undefined
}

/** A new zone takes a domain that an upstream server has. */
function zoneHidesUpstreamDomain({ name, before }: OutcomeChange, around: Surroundings): Details {
  if (!isNewZone(name, around) || before.source !== 'outside') return undefined
  return typeof around.findUpstream(name, 'zone') === 'object' ? {} : undefined
}

/** A new zone takes names that the file of a zone above it answers. */
function zoneHidesZoneFile({ name, before }: OutcomeChange, around: Surroundings): Details {
  const { kind, apex } = around.zoneBefore
  if (!isNewZone(name, around) || kind !== 'file' || before.source === 'outside') return undefined
  return before.source !== 'none' || around.hadRecords() ? { target: apex } : undefined
}

/** A name gets records here, and an upstream server has other records for it. */
function recordHidesUpstreamName(change: OutcomeChange, around: Surroundings): Details {
  const { name, before, after } = change
  if (before.source !== 'outside' || after.source !== 'records') return undefined
  // The risk of a new zone stands for all of its names.
  if (around.zoneAfter.apex !== around.zoneBefore.apex) return undefined
  const fact = around.findUpstream(name, 'record')
  if (typeof fact !== 'object' || fact.length === 0) return undefined
  return { types: listUnansweredTypes(fact, after) }
}

/**
 * A new wildcard outside all zones takes the names of a domain that an upstream server has. Cairn
 * cannot list those names, so it asks for the domain, as it does for a new zone.
 */
function wildcardHidesUpstreamDomain(change: OutcomeChange, around: Surroundings): Details {
  const { name, before, after } = change
  if (!isWildcard(name) || before.source !== 'outside' || after.source !== 'records')
    return undefined
  if (around.zoneAfter.kind !== 'none') return undefined
  const exists = typeof around.findUpstream(name.slice(2), 'wildcard_domain') === 'object'
  // If the upstream server has such a wildcard too, the rule above has reported it.
  return exists && recordHidesUpstreamName(change, around) === undefined ? { types: [] } : undefined
}

/**
 * A wildcard stops answering for the name, because the name, or one below it, now has records
 * (RFC 4592 §2.2). If the wildcard itself is deleted, its own risk stands for all of its names.
 */
function losesTypesOfWildcard({ before, after }: OutcomeChange, around: Surroundings): Details {
  if (before.source !== 'wildcard' || before.owner === undefined) return undefined
  const isOutOfReach = after.source === 'none' && around.remains(before.owner)
  if (after.source !== 'records' && !isOutOfReach) return undefined
  const offered = before.aliasOf === undefined ? typesOf(before) : before.addressTypes
  const types = listUnansweredTypes(offered, after)
  return types.length > 0 ? { target: before.owner, types } : undefined
}

/**
 * The name loses its own data. That is so even if a wildcard or an upstream server answers in its
 * place, because the clients then go somewhere else. A wildcard with the same records is no loss.
 */
function disappears({ name, before, after }: OutcomeChange, around: Surroundings): Details {
  const hasOwnData = (it: NameOutcome): boolean => it.source === 'service' || it.owner === name
  if (!hasOwnData(before) || hasOwnData(after) || isBroken(before)) return undefined
  // A delegation answers for resolvers, but never for the hosts that use a forwarding server.
  if (before.source === 'delegation' && around.isForwarding) return undefined
  if (after.source === 'delegation' && !around.isForwarding) return undefined
  if (after.source === 'wildcard' && hasSameRecords(before, after)) return undefined
  return {}
}

/** The name keeps records of its own, but loses all addresses, or those of one type. */
function losesAddressRecords(change: OutcomeChange): Details {
  const { before, after } = change
  if (before.source !== 'records' || after.source !== 'records' || leadsFurther(after))
    return undefined
  if (after.addressTypes.length > 0) return losesAddressTypes(change)
  // An alias of a service that is down has no address now, but would get one again.
  const hadAddresses = before.addressTypes.length > 0 || before.deadEnd?.kind === 'down'
  return hadAddresses ? { types: ['A', 'AAAA'] } : undefined
}

function entersLoop(change: OutcomeChange): Details {
  return findWorseDeadEnd(change)?.kind === 'loop' ? {} : undefined
}

/** An alias or an instance's host name leads to a name that is missing, or has no address. */
function losesTarget(change: OutcomeChange): Details {
  const end = findWorseDeadEnd(change)
  return end?.kind === 'missing' || end?.kind === 'bare' ? { target: end.at } : undefined
}

/** The service, or the one to which the name leads, has no healthy instance for the client. */
function losesLastInstance(change: OutcomeChange): Details {
  const end = findWorseDeadEnd(change)
  if (end?.kind !== 'down') return undefined
  return { target: end.at === change.name ? undefined : end.at }
}

/** The service, or the one to which the name leads, fails open and would return nothing. */
function losesLastAddress({ name, before, after }: OutcomeChange): Details {
  if (!before.failsOpen || after.works || after.failsOpen || !leadsFurther(after)) return undefined
  if (after.deadEnd?.kind !== 'down') return undefined
  return { target: after.deadEnd.at === name ? undefined : after.deadEnd.at }
}

/** A service or an alias stays up, but its A or AAAA answer becomes empty. */
function leadsToFewerAddressTypes(change: OutcomeChange): Details {
  if (!leadsFurther(change.after) || findWorseDeadEnd(change) !== undefined) return undefined
  return losesAddressTypes(change)
}

/** Secondaries get no ALIAS. They answer for such a name only from its static addresses. */
function leavesSecondariesOnlyAnAlias(change: OutcomeChange, around: Surroundings): Details {
  const { before, after } = change
  if (!around.hasTransfers || around.zoneBefore.kind !== 'stored') return undefined
  const isAlias = after.source === 'records' && findAliasTarget(after.sets) !== undefined
  const isLost = isAlias && isAnsweredBySecondaries(before) && !isAnsweredBySecondaries(after)
  return isLost ? {} : undefined
}

/** A new zone takes records out of a zone that a secondary transfers. */
function zoneLeavesTransfers({ name }: OutcomeChange, around: Surroundings): Details {
  const { kind, apex } = around.zoneBefore
  if (!isNewZone(name, around) || kind !== 'stored' || !around.hasSecondary(apex)) return undefined
  return around.hadRecords() ? { target: apex } : undefined
}

/** The name answers only from the client's site, and no healthy instance is left there. */
function losesAllInstancesInSite(change: OutcomeChange): Details {
  return change.after.works ? undefined : losesLastInstance(change)
}

/** The name leads to a service that a view hides from the client. */
function leadsIntoHiddenNamespace(change: OutcomeChange): Details {
  const end = findWorseDeadEnd(change)
  return end?.kind === 'hidden' ? { target: end.at } : undefined
}

function losesAddressTypes(change: OutcomeChange): Details {
  const lost = listLostAddressTypes(change)
  return lost.length > 0 ? { types: lost.map(typeName) } : undefined
}

/**
 * Returns the dead end of a service or an alias after the change, if it is worse than what the name
 * had before. How much a name has to lose depends on its case, in this order:
 *
 * 1. It worked, and does not any more. Every dead end counts, even if the name had one before. A
 *    host name that was already dead does not excuse the loss of the last one that worked.
 * 2. It is new, or is pointed to another target. It may wait for its service or for an address, if
 *    it had none before. But a missing target or a loop is the mistake of this very change.
 * 3. Otherwise, a dead end counts if it is more severe than the former one.
 */
function findWorseDeadEnd({ before, after }: OutcomeChange): DeadEnd | undefined {
  const { deadEnd } = after
  if (deadEnd === undefined || !leadsFurther(after)) return undefined
  if (before.works && !after.works) return deadEnd
  const isNew =
    before.source !== 'service' && before.source !== 'records' && before.source !== 'wildcard'
  const former = isNew ? SEVERITY.bare : SEVERITY[before.deadEnd?.kind ?? 'none']
  const tolerated = after.aliasOf === before.aliasOf ? former : Math.min(former, SEVERITY.bare)
  return SEVERITY[deadEnd.kind] > tolerated ? deadEnd : undefined
}

/** Returns true for a service or an alias, whose answer depends on instances or on other names. */
function leadsFurther({ source, aliasOf }: NameOutcome): boolean {
  return source === 'service' || (source === 'records' && aliasOf !== undefined)
}

/** Returns true if every lookup of the name ends at a missing name or in a loop. */
function isBroken({ works, deadEnd }: NameOutcome): boolean {
  return !works && SEVERITY[deadEnd?.kind ?? 'none'] > SEVERITY.bare
}

function isAnsweredBySecondaries(outcome: NameOutcome): boolean {
  const types = outcome.source === 'records' ? typesOf(outcome) : []
  return types.some((type) => isAddressType(type) || type === TYPE.CNAME)
}

function isNewZone(name: string, { zoneBefore, zoneAfter }: Surroundings): boolean {
  return zoneAfter.apex === name && zoneBefore.apex !== name
}

function listLostAddressTypes({ before, after }: OutcomeChange): readonly number[] {
  if (after.hasUnknownEnd) return []
  return before.addressTypes.filter((type) => !after.addressTypes.includes(type))
}

/** Returns the names of those `types` for which the name's new records have no answer. */
function listUnansweredTypes(types: readonly number[], after: NameOutcome): readonly string[] {
  const kept = typesOf(after)
  // A CNAME answers every type, and an ALIAS both types of address.
  if (kept.includes(TYPE.CNAME)) return []
  return types
    .filter((type) => type !== TYPE.CNAME && !kept.includes(type))
    .filter((type) => !(after.aliasOf !== undefined && isAddressType(type)))
    .map(typeName)
}

/** Returns true if every set of `before` is in `after`, with the same values. */
function hasSameRecords(before: NameOutcome, after: NameOutcome): boolean {
  const isKept = before.sets.every(({ type, values }) => {
    const kept = new Set(findSet(after.sets, type)?.values)
    return kept.symmetricDifference(new Set(values)).size === 0
  })
  return isKept && before.sets.length > 0
}

function typesOf({ sets }: NameOutcome): readonly number[] {
  return sets.map(({ type }) => type)
}
