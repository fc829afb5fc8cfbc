/** Decides whether a changed name is permitted and valid. Removing records is always valid. */
import { CairnError, invalid, type ErrorDetail } from '../../../kernel/errors.ts'
import { parseName } from '../name.ts'
import { PSEUDO_TYPE, TYPE } from '../protocol.ts'
import { typeName } from '../rdata/type-names.ts'
import { checkName } from '../zone-file/check-zone.ts'
import { ZoneDiagnostics } from '../zone-file/diagnostics.ts'
import { listSetChanges, type RecordDraft } from './draft.ts'
import { findAliasTarget, findSet, hasShortName, type RecordSet } from './storage-format.ts'
import { findNameSource, hidesRecords, type NameSource, type OtherZones } from './name-source.ts'
import { isWildcard, listSuffixes, parentOf, reverseNameOf, shortNameOf } from './names.ts'
import { needsZone } from './stored-table.ts'
import { SET_VALUES_MAX, toRdata } from './values.ts'
import { GENERIC_ALIAS_TYPE, mayBeAliasTarget } from './alias-format.ts'
import { listReadable } from './record-tree.ts'
import { asObject, parseJson } from '../../../kernel/json.ts'
import { shorten } from '../rdata/token-reader.ts'

export interface RuleContext {
  readonly others: OtherZones
  /** Returns true if the caller may change the name, or with `isBelow`, all names below it. */
  readonly mayChange: (name: string, isBelow: boolean) => boolean
  /** The zones that the change imports. These may be unfinished, or hidden by their own file. */
  readonly imported?: Pick<ReadonlySet<string>, 'has'>
  /** Throws if the site could not serve a new ALIAS. */
  readonly checkNewAlias?: (draft: RecordDraft, name: string, target: string) => void
}

/** Why a record cannot be stored. */
interface Obstacle extends ErrorDetail {
  readonly message: string
}

const NO_POSITION = { line: 1, column: 1 }

/** Throws unless the draft's change of a name is permitted and valid. */
export function checkChange(draft: RecordDraft, name: string, context: RuleContext): void {
  const { before, after } = draft.names.get(name) ?? {}
  const changes = listSetChanges(name, before?.sets, after?.sets)
  checkPermission(
    name,
    changes.map(({ type }) => type),
    context,
  )
  const grown = changes.flatMap((change) => {
    const old = new Set(change.before?.values)
    const isShrunk = change.after?.values.every((value) => old.has(value)) ?? true
    return isShrunk ? [] : (change.after ?? [])
  })
  if (grown.length > 0) {
    checkPlace(draft, name, grown, context)
    checkSets(draft, name)
    checkRedirection(draft, name)
    checkUnclaimed(draft, name)
    checkUnreadable(draft, name, grown)
    checkAlias(draft, name, findAliasTarget(grown), context)
  }
  if (hasShortName(after?.sets) && !hasShortName(before?.sets)) {
    if (!context.mayChange(shortNameOf(name), false)) {
      const short = shortNameOf(name)
      throw nameDenied(short, `${short}: ask for that, or omit the short name`)
    }
    const obstacle = findShortNameObstacle(draft, name, context)
    if (obstacle !== undefined) throw new CairnError('conflict', obstacle)
  }
  for (const change of changes) {
    const old = new Set(change.before?.reverse)
    for (const address of change.after?.reverse ?? []) {
      if (old.has(address)) continue
      const reverse = reverseNameOf(address)
      if (!context.mayChange(reverse, false)) {
        const advice = 'ask for that permission, or pass --reverse=false'
        throw nameDenied(reverse, `${reverse}, which would point to ${name}: ${advice}`)
      }
      const obstacle = findClaimObstacle(draft, name, address, context)
      if (obstacle === undefined) continue
      const message = `${obstacle.message}; to do without a PTR, pass --reverse=false`
      throw new CairnError('conflict', message, obstacle)
    }
  }
}

/** Throws `permission_denied` unless the caller may change these types at the name. */
export function checkPermission(
  name: string,
  types: readonly number[],
  { mayChange }: Pick<RuleContext, 'mayChange'>,
): void {
  const base = isWildcard(name) ? (parentOf(name) ?? name) : name
  if (!mayChange(name, false)) throw nameDenied(name)
  if ((isWildcard(name) || types.some(needsZone)) && !mayChange(base, true))
    throw nameDenied(`*.${base}`, `all names below ${base}`)
}

function nameDenied(name: string, wording: string = name): CairnError {
  const message = `you may not change the DNS records of ${wording}`
  return new CairnError('permission_denied', message, { reason: 'name_denied', values: [name] })
}

/** Returns why the PTR of an address cannot point to the name, or undefined if it can. */
export function findClaimObstacle(
  draft: RecordDraft,
  name: string,
  address: string,
  context: RuleContext,
): Obstacle | undefined {
  if (isWildcard(name)) return { message: 'a wildcard cannot have a reverse record' }
  const reverse = reverseNameOf(address)
  const sets = draft.setsOf(reverse)
  const own = findSet(sets, TYPE.PTR) ?? findSet(sets, TYPE.CNAME)
  const rival = [...draft.listClaimants(reverse), ...(own?.values ?? [])].find(
    (other) => other.toLowerCase() !== name,
  )
  if (rival !== undefined) {
    const message = `the reverse record of ${address} already points to ${rival}`
    return { message, reason: 'reverse_taken', values: [address, rival] }
  }
  const source = sourceIn(draft, reverse, context)
  return isHiding(draft, source, context) ? describeHiding(reverse, source) : undefined
}

/** Returns why the name's first label cannot follow it, or undefined if it can. */
export function findShortNameObstacle(
  draft: RecordDraft,
  name: string,
  context: RuleContext,
): string | undefined {
  const short = shortNameOf(name)
  if (short === name || isWildcard(name)) return `${name} cannot have a short name`
  const rival = draft.listClaimants(short).find((other) => other !== name)
  if (rival !== undefined) return `${short} is already the short name of ${rival}`
  const isTaken = draft.setsOf(short).length > 0 || sourceIn(draft, short, context).apex === short
  return isTaken ? `${short} has records of its own` : undefined
}

/** Throws unless the sets of a name fit together, by the rules for zone files. */
export function checkSets(draft: RecordDraft, name: string): void {
  const sets = draft.setsOf(name)
  const isApex = draft.zoneAt(name) !== undefined
  if (isApex && findSet(sets, TYPE.CNAME)) {
    throw invalid(`${name} is the name of a zone, which cannot be an alias: give it addresses`)
  }
  const alias = findSet(sets, TYPE.CNAME)
  const own = alias?.short ? [name, shortNameOf(name)] : [name]
  if (alias?.values.some((target) => own.includes(target.toLowerCase()))) {
    throw invalid(`${name} cannot be an alias of itself`)
  }
  const owner = parseName(name)
  const records = listReadable(sets).flatMap(({ type, ttl, values }) => {
    if (values.length > SET_VALUES_MAX) throw invalid(`a set has at most ${SET_VALUES_MAX} values`)
    return values.map((value) => {
      return { owner, type, ttl, rdata: toRdata(type, value), position: NO_POSITION }
    })
  })
  const errors = new ZoneDiagnostics('')
  checkName(records, isApex, errors)
  const [error] = errors.list()
  if (error !== undefined) throw invalid(error.message, error.detail)
}

export function describeHiding(name: string, { kind, apex }: NameSource): Obstacle {
  const message =
    kind === 'file'
      ? `${name} is in the zone file of ${apex}, which would hide it: edit that file, or import ` +
        'it with cairn record import and then delete it'
      : `${name} is in ${apex}, which Cairn generates from its services: choose another name, or ` +
        'use cairn instance add'
  const reason = kind === 'file' ? 'in_zone_file' : 'in_service_zone'
  return { message, reason, values: [name, apex] }
}

function sourceIn(draft: RecordDraft, name: string, { others }: RuleContext): NameSource {
  return findNameSource(name, { has: (apex) => draft.zoneAt(apex) !== undefined }, others)
}

/** A stored zone may hold the delegation to a zone of another kind, and its glue. */
function isHiding(draft: RecordDraft, source: NameSource, { imported }: RuleContext): boolean {
  if (!hidesRecords(source) || imported?.has(source.apex) === true) return false
  const [, ...above] = listSuffixes(source.apex)
  const isDelegated =
    draft.zoneAt(source.apex) === undefined &&
    findSet(draft.setsOf(source.apex), TYPE.NS) !== undefined &&
    above.some((apex) => draft.zoneAt(apex) !== undefined)
  return !isDelegated
}

function checkPlace(
  draft: RecordDraft,
  name: string,
  grown: readonly RecordSet[],
  context: RuleContext,
): void {
  const source = sourceIn(draft, name, context)
  if (isHiding(draft, source, context)) {
    const obstacle = describeHiding(name, source)
    throw new CairnError('conflict', obstacle.message, obstacle)
  }
  const { kind, apex } = source
  if (draft.zoneAt(apex)?.pendingSince !== undefined && context.imported?.has(apex) !== true) {
    const advice = 'wait for it, repeat it, or delete the zone'
    throw new CairnError('conflict', `the import of the zone ${apex} has not finished: ${advice}`)
  }
  if (kind !== 'none' && kind !== 'reverse') return
  const set = grown.find(({ type }) => needsZone(type))
  const what = set ? `${typeName(set.type)} records need` : 'a wildcard in a reverse zone needs'
  if (set !== undefined || (kind === 'reverse' && isWildcard(name))) {
    throw invalid(`${name}: ${what} a stored zone; see cairn help zone add`)
  }
}

/** `newTarget` is undefined unless the change adds the ALIAS or its target. */
function checkAlias(
  draft: RecordDraft,
  name: string,
  newTarget: string | undefined,
  context: RuleContext,
): void {
  const sets = draft.setsOf(name)
  const alias = findSet(sets, PSEUDO_TYPE.ALIAS)
  if (alias === undefined) return
  const delegation = draft.zoneAt(name) === undefined ? findSet(sets, TYPE.NS) : undefined
  const rival = delegation ?? findSet(sets, GENERIC_ALIAS_TYPE)
  if (rival !== undefined)
    throw invalid(`${name} cannot have both ALIAS and ${typeName(rival.type)} records`)
  if (alias.values.length > 1) {
    const message = `${name} can have only one ALIAS: use cairn record set to replace it`
    throw invalid(message, { reason: 'second_alias', values: [name] })
  }
  if (newTarget === undefined) return
  if (isWildcard(name))
    throw invalid('a wildcard cannot have an ALIAS: use a CNAME', { reason: 'wildcard_alias' })
  if (!mayBeAliasTarget(newTarget, context.others)) {
    const shown = shorten(newTarget)
    const message = `an ALIAS needs a service's full DNS name without a prefix, not ${shown}`
    throw invalid(`${message} For other names, use a CNAME or addresses`, {
      reason: 'alias_target',
      values: [shown],
    })
  }
  context.checkNewAlias?.(draft, name, newTarget)
}

/** The version that can read a set must find no second one, and no CNAME beside other sets. */
function checkUnreadable(draft: RecordDraft, name: string, grown: readonly RecordSet[]): void {
  for (const json of findSet(draft.setsOf(name), PSEUDO_TYPE.UNREADABLE)?.values ?? []) {
    const type = Number(asObject(parseJson(json))['type'])
    const isAlias = type === GENERIC_ALIAS_TYPE && findAliasTarget(grown) !== undefined
    const hasCname = type === TYPE.CNAME || findSet(grown, TYPE.CNAME) !== undefined
    if (!isAlias && !hasCname && findSet(grown, type) === undefined) continue
    const problem = `${name} has ${typeName(type)} records that this version cannot read`
    throw new CairnError('conflict', `${problem}: upgrade, or delete its type UNREADABLE`)
  }
}

/** No name may be below a DNAME (RFC 6672 §2.4). */
function checkRedirection(draft: RecordDraft, name: string): void {
  for (const suffix of listSuffixes(name)) {
    if (suffix !== name && findSet(draft.setsOf(suffix), TYPE.DNAME)) {
      throw belowDname(name, suffix)
    }
    if (draft.zoneAt(suffix) !== undefined) break
  }
  if (findSet(draft.setsOf(name), TYPE.DNAME) === undefined) return
  for (const node of draft.tree.listZone(name).slice(1)) {
    if (draft.setsOf(node.name).length > 0 || node.claims !== undefined) {
      throw belowDname(node.name, name)
    }
  }
}

function belowDname(below: string, above: string): CairnError {
  return invalid(`${below} is below the DNAME of ${above} (RFC 6672 §2.4)`)
}

function checkUnclaimed(draft: RecordDraft, name: string): void {
  const [long] = shortNameOf(name) === name ? draft.listClaimants(name) : []
  if (long !== undefined) {
    const advice = 'use that name, or --domain for a hosts file'
    throw new CairnError('conflict', `${name} is the short name of ${long}: ${advice}`)
  }
  const sets = draft.setsOf(name)
  const own = findSet(sets, TYPE.PTR) ?? findSet(sets, TYPE.CNAME)
  const [claimant] = own === undefined ? [] : draft.listClaimants(name)
  if (claimant === undefined || own?.values.every((value) => value.toLowerCase() === claimant))
    return
  throw new CairnError(
    'conflict',
    `${name} follows the address record of ${claimant}: set that record with --reverse=false first`,
  )
}
