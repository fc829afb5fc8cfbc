/**
 * Decides what a dynamic update changes (RFC 2136 §3). As in BIND, the changes are checked before
 * the prerequisites, so that a forbidden update is refused whatever the zone contains.
 */
import { PSEUDO_TYPE, CLASS, RCODE, TYPE } from '../protocol.ts'
import { isMetaType, typeName } from '../rdata/type-names.ts'
import type { RecordEdit } from '../stored/edits.ts'
import { findAliasTarget, serialIn } from '../stored/storage-format.ts'
import { checkOwnerName, isWildcard, listSuffixes } from '../stored/names.ts'
import type { RecordTree } from '../stored/record-tree.ts'
import { checkPermission, type RuleContext } from '../stored/rules.ts'
import { isAddressType, checkStorableType, TTL_MAX, valueKey } from '../stored/values.ts'
import { isNewerSerial } from '../transfer/serial.ts'
import { UpdateError } from './outcome.ts'
import type { DnsUpdate, UpdateRecord } from './read-update.ts'
import { WorkingCopy } from './working-copy.ts'
import { mayBeAliasTarget, readGenericAlias } from '../stored/alias-format.ts'

/**
 * An update is atomic, so it must fit into one write (`CHANGES_PER_WRITE_MAX`). Each name takes one
 * change, and so does each zone whose serial rises.
 */
const NAMES_MAX = 90

export interface KeyLimits extends Pick<RuleContext, 'mayChange' | 'others'> {
  /** Empty for all types. */
  readonly types: readonly number[]
}

/** Returns the edits of an update. Throws an `UpdateError`, or a `CairnError` for a refusal. */
export function planUpdate(
  tree: RecordTree,
  update: DnsUpdate,
  limits: KeyLimits,
): readonly RecordEdit[] {
  const { zone, zoneType, changes } = update
  if (zoneType !== TYPE.SOA) throw new UpdateError(RCODE.FORMERR, 'the zone section is not an SOA')
  const byName = Map.groupBy(changes, ({ name }) => name)
  if (byName.size > NAMES_MAX) {
    const advice = 'send smaller batches, or use cairn record import'
    throw new UpdateError(RCODE.REFUSED, `an update may change ${NAMES_MAX} names: ${advice}`)
  }
  const copy = new WorkingCopy(tree)
  for (const change of changes) {
    checkInZone(tree, zone, change.name)
    checkForm(change)
  }
  for (const [name, changesOfName] of byName) {
    const types = new Set(changesOfName.map(({ type }) => type))
    const deleted = types.delete(TYPE.ANY) ? listDeletedTypes(copy, zone, name) : []
    checkLimits(name, [...types, ...deleted], limits)
  }
  checkPrerequisites(tree, copy, update)
  for (const change of changes) {
    if (change.class === CLASS.IN) add(copy, zone, change)
    else remove(copy, zone, change)
  }
  const edits = copy.toEdits()
  if (edits.some(({ type }) => type === TYPE.SOA)) checkSerial(tree, copy, zone)
  for (const edit of edits) checkAliasUntouched(tree, edit, limits)
  return edits
}

/** A client of updates cannot see an ALIAS, and a new address beside one would have no effect. */
function checkAliasUntouched(tree: RecordTree, edit: RecordEdit, { others }: KeyLimits): void {
  const { action, name, type = 0 } = edit
  const isRefused =
    isAddressType(type) || type === PSEUDO_TYPE.ALIAS
      ? findAliasTarget(tree.nodes.get(name)?.entry?.sets) !== undefined
      : action === 'add' && mayBeAliasTarget(readGenericAlias(edit), others)
  if (!isRefused) return
  const reason = `an update cannot change an ALIAS or its addresses (${name}): use cairn record`
  throw new UpdateError(RCODE.REFUSED, reason)
}

/** Serials wrap (RFC 1982), so several higher ones in a row can end below the zone's. */
function checkSerial(tree: RecordTree, copy: WorkingCopy, zone: string): void {
  const before = tree.zones.get(zone)?.serial ?? 0
  const after = serialOf(copy, zone)
  if (isNewerSerial(after, before)) return
  throw new UpdateError(RCODE.REFUSED, `the serial ${after} is not higher than ${before}`)
}

function serialOf(copy: WorkingCopy, zone: string): number {
  const [soa = ''] = copy.setOf(zone, TYPE.SOA).values.values()
  return serialIn(soa)
}

/** A name in a stored zone below the update's zone is outside, because the key may lack it. */
function checkInZone(tree: RecordTree, zone: string, name: string): void {
  if (listSuffixes(name).find((suffix) => tree.zones.has(suffix)) === zone) return
  throw new UpdateError(RCODE.NOTZONE, `${name} is not in the zone ${zone}`)
}

/** RFC 2136 §3.4.1. */
function checkForm(change: UpdateRecord): void {
  const { name, type, ttl, value } = change
  const isValid =
    change.class === CLASS.ANY
      ? ttl === 0 && value === undefined
      : type !== TYPE.ANY && (change.class === CLASS.IN || (change.class === CLASS.NONE && !ttl))
  if (!isValid || isMetaType(type)) throw malformed(change)
  if (change.class !== CLASS.IN) return
  checkOwnerName(name)
  if (type !== TYPE.SOA) checkStorableType(type)
}

function checkLimits(name: string, types: readonly number[], limits: KeyLimits): void {
  checkPermission(name, types, limits)
  const denied = types.find((type) => limits.types.length > 0 && !limits.types.includes(type))
  if (denied === undefined) return
  throw new UpdateError(RCODE.REFUSED, `you may not change ${typeName(denied)} records (${name})`)
}

/** RFC 2136 §3.2. Wildcards and aliases are not followed. */
function checkPrerequisites(tree: RecordTree, copy: WorkingCopy, update: DnsUpdate): void {
  const withValues: UpdateRecord[] = []
  for (const record of update.prerequisites) {
    if (record.ttl !== 0) throw malformed(record)
    checkInZone(tree, update.zone, record.name)
    if (record.class === CLASS.IN && record.value !== undefined) withValues.push(record)
    else checkExistence(copy, record)
  }
  for (const [name, records] of Map.groupBy(withValues, (record) => record.name)) {
    checkValues(copy, name, records)
  }
}

/** RFC 2136 §3.2.1 and §3.2.2. The class ANY requires a name or set, and NONE forbids it. */
function checkExistence(copy: WorkingCopy, record: UpdateRecord): void {
  const { name, type, value } = record
  const mustExist = record.class === CLASS.ANY
  if (value !== undefined || (!mustExist && record.class !== CLASS.NONE)) throw malformed(record)
  const isName = type === TYPE.ANY
  const exists = (isName ? copy.typesOf(name).length : copy.setOf(name, type).values.size) > 0
  if (exists && !mustExist) throw unmet(isName ? RCODE.YXDOMAIN : RCODE.YXRRSET)
  if (!exists && mustExist) throw unmet(isName ? RCODE.NXDOMAIN : RCODE.NXRRSET)
}

/** RFC 2136 §3.2.3. For each type among the records, the name must have exactly their values. */
function checkValues(copy: WorkingCopy, name: string, records: readonly UpdateRecord[]): void {
  for (const [type, set] of Map.groupBy(records, (record) => record.type)) {
    const expected = new Set(set.map(({ value = '' }) => valueKey(type, value)))
    const { values } = copy.setOf(name, type)
    if (expected.size !== values.size || !expected.isSubsetOf(values)) throw unmet(RCODE.NXRRSET)
  }
}

/** RFC 2136 §3.4.2.2. A record that does not fit its name is ignored. */
function add(copy: WorkingCopy, zone: string, { name, type, ttl, value = '' }: UpdateRecord): void {
  const isAlias = type === TYPE.CNAME
  if (copy.typesOf(name).some((other) => (other === TYPE.CNAME) !== isAlias)) return
  // RFC 4592 §4.2 and §4.4.
  if (isWildcard(name) && (type === TYPE.NS || type === TYPE.DNAME)) return
  if (type === TYPE.SOA) {
    if (name !== zone || !isNewerSerial(serialIn(value), serialOf(copy, zone))) return
  }
  // RFC 2181 §8.
  copy.add(name, type, value, ttl > TTL_MAX ? 0 : ttl)
}

/** RFC 2136 §3.4.2.3 and §3.4.2.4. A zone keeps its SOA and its last NS record. */
function remove(copy: WorkingCopy, zone: string, { name, type, value }: UpdateRecord): void {
  for (const each of type === TYPE.ANY ? listDeletedTypes(copy, zone, name) : [type]) {
    const { values } = copy.setOf(name, each)
    if (isRequired(zone, name, each) && (value === undefined || values.size === 1)) continue
    if (value === undefined) values.clear()
    else values.delete(valueKey(each, value))
  }
}

/** Returns the types that the deletion of a whole name removes. */
function listDeletedTypes(copy: WorkingCopy, zone: string, name: string): readonly number[] {
  return copy.typesOf(name).filter((type) => !isRequired(zone, name, type))
}

function isRequired(zone: string, name: string, type: number): boolean {
  return name === zone && (type === TYPE.SOA || type === TYPE.NS)
}

function malformed({ name, type }: UpdateRecord): UpdateError {
  const record = `${name} ${typeName(type)}`
  return new UpdateError(RCODE.FORMERR, `${record} has an invalid type, class, TTL or length`)
}

function unmet(rcode: number): UpdateError {
  return new UpdateError(rcode, 'a prerequisite does not hold')
}
