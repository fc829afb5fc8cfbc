/** Decides whether a change makes one name worse. */
import { TYPE } from '../dns/protocol.ts'
import { typeName } from '../dns/rdata/type-names.ts'
import { isAddressType } from '../dns/stored/values.ts'
import { listTargets, type AliasEnd, type NameView } from './name-view.ts'
import type { Risk } from './risk.ts'

/** The types that a name has upstream, or why it has none. */
export type UpstreamFact = readonly number[] | 'denied' | 'refused' | 'unknown'

export interface Comparison {
  readonly before: NameView
  readonly after: NameView
  /** Returns undefined unless the upstream servers have been asked about the name. */
  readonly findUpstream: (
    name: string,
    role: 'record' | 'zone' | 'target',
  ) => UpstreamFact | undefined
}

type Trace = readonly AliasEnd[]
type RecordAnswer = Extract<AliasEnd, { kind: 'record' }>

/**
 * Returns the risks of a name, with final dots. `name_in_use` stands for any name that disappears,
 * because its use is not known here.
 */
export function compareName(name: string, comparison: Comparison): readonly Risk[] {
  const to = comparison.after.trace(name)
  const from = traceBefore(name, to, comparison.before)
  const [[was], [is]] = [from, to]
  if (was === undefined || is === undefined) return []
  const isCut = is.kind === 'delegated' && is.owner === name && was.kind !== 'delegated'
  if (isCut && comparison.after.isForwarding) return [{ kind: 'delegation_unresolved', name }]
  const hasOwnAnswer = is.kind === 'service' || (is.kind === 'record' && is.owner === name)
  const hadOwnAnswer = was.kind === 'record' && was.owner === name
  return [
    findHiddenDomain(was, comparison) ?? findHiddenAnswer(was, is, comparison),
    findLoss(from, is, comparison),
    hasOwnAnswer || hadOwnAnswer ? findNewFault(from, to, comparison) : undefined,
  ].filter((risk) => risk !== undefined)
}

/** Host names that were already dead do not excuse the loss of the last one that works. */
function traceBefore(name: string, to: Trace, before: NameView): Trace {
  const from = before.trace(name)
  const stillWorks = to[0]?.kind !== 'outside' && to.some(isWorkingEnd)
  if (stillWorks || !from.some(isWorkingEnd)) return from
  return from.filter((at) => isWorkingEnd(at) || listTargets(at).length > 0)
}

function isWorkingEnd(answer: AliasEnd): boolean {
  return hasAddresses(answer) && listTargets(answer).length === 0
}

function findHiddenDomain(
  { name, kind }: AliasEnd,
  { before, after, findUpstream }: Comparison,
): Risk | undefined {
  if (after.sourceOf(name).apex !== name) return undefined
  const source = before.sourceOf(name)
  if (source.apex === name) return undefined
  if (kind === 'outside') {
    const exists = typeof findUpstream(name, 'zone') === 'object'
    return exists ? { kind: 'hides_domain', name } : undefined
  }
  const isInFile = source.kind === 'file' && (kind !== 'missing' || before.exists(name, source))
  return isInFile ? { kind: 'hides_domain', name, target: source.apex } : undefined
}

function findHiddenAnswer(was: AliasEnd, is: AliasEnd, comparison: Comparison): Risk | undefined {
  const { before, after, findUpstream } = comparison
  const { name } = was
  const own = is.kind === 'record' && is.owner === name ? is : undefined
  if (was.kind === 'record' && was.owner !== name) {
    if (own === undefined && (is.kind !== 'missing' || after.lookup(was.owner).kind !== 'record'))
      return undefined
    const offered = before.trace(name).some(hasAddresses) ? [TYPE.A] : []
    const types = listLostTypes(listTargets(was).length > 0 ? offered : typesOf(was), own)
    return types.length > 0 ? { kind: 'hides_answer', name, target: was.owner, types } : undefined
  }
  if (was.kind !== 'outside' || own === undefined) return undefined
  // A new zone stands for all of its names.
  if (after.sourceOf(name).apex !== before.sourceOf(name).apex) return undefined
  const fact = findUpstream(name, 'record')
  if (typeof fact !== 'object' || fact.length === 0) return undefined
  return { kind: 'hides_answer', name, types: listLostTypes(fact, own) }
}

function listLostTypes(types: readonly number[], answer?: RecordAnswer): readonly string[] {
  const kept = answer === undefined ? [] : typesOf(answer)
  if (kept.includes(TYPE.CNAME)) return []
  const isAlias = answer !== undefined && listTargets(answer).length > 0
  return types
    .filter((type) => type !== TYPE.CNAME && !kept.includes(type))
    .filter((type) => !(isAlias && isAddressType(type)))
    .map(typeName)
}

/** Finds that a name disappears, or keeps only records without an address. */
function findLoss(
  from: Trace,
  is: AliasEnd,
  { after, findUpstream }: Comparison,
): Risk | undefined {
  const [was] = from
  const { name } = is
  if (was === undefined || (was.kind !== 'service' && !('owner' in was && was.owner === name)))
    return undefined
  const isGone = is.kind === 'outside' || isUnresolved(is, after)
  if (!isGone && (!isBare(is) || from.some(isBare) || was.kind !== 'record')) return undefined
  const isBroken = (at: AliasEnd): boolean =>
    at.kind === 'outside'
      ? findUpstream(at.name, 'target') === 'denied'
      : at.kind === 'loop' || isUnresolved(at, after)
  if (from.some(isBroken)) return undefined
  return { kind: 'name_in_use', name, types: isGone ? undefined : ['A', 'AAAA'] }
}

/** Finds that a name, or one to which it leads, stops working. */
function findNewFault(from: Trace, to: Trace, comparison: Comparison): Risk | undefined {
  const { before, after, findUpstream } = comparison
  const [[was, ...formerTargets], [is, ...targets]] = [from, to]
  if (was === undefined || is === undefined) return undefined
  const { name } = is
  const existed = was.kind === 'service' || was.kind === 'record'
  const isNewAlias = is.kind === 'record' && listTargets(is)[0] !== listTargets(was)[0]
  const isDenied = (at: AliasEnd, others: Trace): boolean =>
    at.kind === 'outside' &&
    !others.some((other) => other.kind === 'outside' && other.name === at.name) &&
    findUpstream(at.name, 'target') === 'denied'
  const wasBroken = (): boolean =>
    formerTargets.some((at) => at.kind === 'loop' || isUnresolved(at, before) || isDenied(at, to))
  const isLost = (at: AliasEnd): boolean => {
    if (isBare(at)) return existed && !from.some(isBare) && !wasBroken()
    // While a name is local, nobody can ask the upstream servers about it.
    if (at.kind === 'outside' && before.lookup(at.name).kind !== 'outside') return true
    return isUnresolved(at, after) || isDenied(at, isNewAlias ? [] : from)
  }
  const end = targets.find(({ kind }) => kind === 'loop') ?? targets.find(isLost)
  if (end !== undefined) {
    if (!isNewAlias && wasBroken()) return undefined
    if (end.kind === 'loop') return { kind: 'alias_loop', name }
    return { kind: 'alias_without_target', name, target: end.name }
  }
  const down = to.find(isDown)
  if (down === undefined || !existed || from.some(isDown) || from.some(isBare) || wasBroken())
    return undefined
  return { kind: 'no_healthy_instance', name, target: down === is ? undefined : down.name }
}

/** Without forwarding, the clients are resolvers, which follow a referral. */
function isUnresolved({ kind }: AliasEnd, { isForwarding }: NameView): boolean {
  return kind === 'missing' || (kind === 'delegated' && isForwarding)
}

function isDown(answer: AliasEnd): boolean {
  return answer.kind === 'service' && !answer.isUp
}

function hasAddresses(answer: AliasEnd): boolean {
  if (answer.kind === 'record') return typesOf(answer).some(isAddressType)
  return answer.kind === 'outside' || (answer.kind === 'service' && answer.isUp)
}

/** Returns true for records that neither have an address nor lead to one. */
function isBare(answer: AliasEnd): boolean {
  return answer.kind === 'record' && !hasAddresses(answer) && listTargets(answer).length === 0
}

function typesOf({ sets }: RecordAnswer): readonly number[] {
  return sets.map(({ type }) => type)
}
