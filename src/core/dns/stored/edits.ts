/** The changes of single record sets, which commands, the console and dynamic updates share. */
import { invalid } from '../../../kernel/errors.ts'
import { PSEUDO_TYPE, TYPE } from '../protocol.ts'
import { hasSameRecords, type RecordDraft } from './draft.ts'
import {
  findSet,
  hasShortName,
  isEditedSet,
  markSet,
  serialIn,
  withSerial,
  type RecordSet,
} from './storage-format.ts'
import {
  checkStorableType,
  DEFAULT_RECORD_TTL,
  distinctValues,
  inferType,
  isAddressType,
  parseValue,
  SET_VALUES_MAX,
  toNote,
  valueKey,
} from './values.ts'

export interface RecordEdit {
  /** `add` extends a set, `set` replaces it, and `delete` removes values, a set or all sets. */
  readonly action: 'add' | 'set' | 'delete'
  readonly name: string
  /** Undefined only to delete all sets of the name. */
  readonly type: number | undefined
  /** In their stored form. Empty to delete the whole set. */
  readonly values: readonly string[]
  /** Undefined keeps the set's TTL. */
  readonly ttl?: number | undefined
  /** Whether the addresses get a PTR. If undefined, `set` lets existing PTRs follow. */
  readonly isReverse?: boolean | undefined
  /** Whether the first label alone also has the values. If undefined, a short name follows. */
  readonly hasShortName?: boolean | undefined
  /** Undefined keeps the set's note, and an empty text deletes it. */
  readonly note?: string | undefined
}

/** Parses typed values. Without a type, returns an edit for each type that the values imply. */
export function parseEdits(typed: RecordEdit): readonly RecordEdit[] {
  const { action, type, values } = typed
  if (values.length > SET_VALUES_MAX) throw invalid(`a set has at most ${SET_VALUES_MAX} values`)
  if (type !== undefined) checkStorableType(type)
  if (values.length === 0) {
    if (action !== 'delete') throw invalid('a record needs a value')
    return [typed]
  }
  const byType = Map.groupBy(values, (value) => type ?? inferType(value))
  if (byType.size > 1 && byType.has(TYPE.CNAME)) {
    const word = byType.get(TYPE.CNAME)?.[0] ?? ''
    parseValue(TYPE.CNAME, word)
    throw invalid(`"${word.slice(0, 40)}" is neither a record type nor an address`)
  }
  return Array.from(byType, ([each, texts]) => {
    if (typed.isReverse === true && !isAddressType(each)) {
      throw invalid('only A and AAAA records can have a reverse record')
    }
    if (typed.hasShortName === true && !mayHaveShortName(each)) {
      throw invalid('only A, AAAA, CNAME and ALIAS records can have a short name')
    }
    return { ...typed, type: each, values: texts.map((text) => parseValue(each, text)) }
  })
}

export function applyEdit(draft: RecordDraft, edit: RecordEdit): void {
  const { action, name, type } = edit
  if (type === undefined) return draft.put(name, [])
  if (type === TYPE.SOA) return setSoa(draft, edit)
  const sets = draft.setsOf(name)
  const before = findSet(sets, type)
  const after = action === 'delete' ? withoutValues(before, edit) : withValues(before, type, edit)
  const others = sets.filter(
    (set) => set !== before && !(action === 'set' && replacesType(type, set.type)),
  )
  const all = after === undefined ? others : [...others, after]
  if (action === 'delete' || !mayHaveShortName(type)) return putEdited(draft, name, all)
  const isKept = hasShortName(
    before === undefined ? sets : sets.filter((set) => !others.includes(set)),
  )
  const short = (edit.hasShortName ?? isKept) || undefined
  // An explicit choice holds for both address families.
  const withShort = (set: RecordSet): RecordSet =>
    set === after || (edit.hasShortName !== undefined && mayHaveShortName(set.type))
      ? { ...set, short }
      : set
  putEdited(draft, name, all.map(withShort))
}

/** Replaces a name's sets, and marks those that differ, so that no import reverts the edit. */
function putEdited(draft: RecordDraft, name: string, sets: readonly RecordSet[]): void {
  const stored = draft.tree.nodes.get(name)?.entry?.sets
  const withMark = (set: RecordSet): RecordSet => {
    const before = findSet(stored, set.type)
    const isSame = before !== undefined && before.owner === set.owner && hasSameRecords(before, set)
    return markSet(set, isSame ? isEditedSet(before) : true)
  }
  draft.put(name, sets.map(withMark))
}

export function mayHaveShortName(type: number): boolean {
  return isAddressType(type) || type === TYPE.CNAME || type === PSEUDO_TYPE.ALIAS
}

/** Replaces a zone's SOA with its serial. Only a dynamic update has such an edit. */
function setSoa(draft: RecordDraft, { name, values: [soa], ttl }: RecordEdit): void {
  const zone = draft.zoneAt(name)
  if (zone === undefined || soa === undefined) return
  const fields = { soa: withSerial(soa, 0), serial: serialIn(soa), ttl: ttl ?? zone.ttl }
  draft.putZone(name, { ...zone, ...fields })
}

/**
 * A name changes between addresses and an alias in one step, so that it always resolves. An ALIAS
 * keeps the addresses for secondaries.
 */
export function replacesType(type: number, other: number): boolean {
  if (isAddressType(other)) return type === TYPE.CNAME
  return type !== other && mayHaveShortName(type) && mayHaveShortName(other)
}

function withValues(before: RecordSet | undefined, type: number, edit: RecordEdit): RecordSet {
  const kept = edit.action === 'add' ? (before?.values ?? []) : []
  const values = distinctValues(type, [...kept, ...edit.values])
  const claimed = before?.reverse ?? []
  // An address that replaces one with a PTR takes the PTR over.
  const inherits = claimed.some((address) => !values.includes(address))
  const reverse = values.filter((value) => {
    if (edit.isReverse !== undefined && edit.values.includes(value)) return edit.isReverse
    return claimed.includes(value) || (inherits && before?.values.includes(value) === false)
  })
  const ttl = edit.ttl ?? before?.ttl ?? DEFAULT_RECORD_TTL
  const note = edit.note === undefined ? before?.note : toNote(edit.note)
  return { ...before, type, ttl, values, note, reverse: reverse.length > 0 ? reverse : undefined }
}

function withoutValues(before: RecordSet | undefined, edit: RecordEdit): RecordSet | undefined {
  if (before === undefined || edit.values.length === 0) return undefined
  const removed = new Set(edit.values.map((value) => valueKey(before.type, value)))
  const values = before.values.filter((value) => !removed.has(valueKey(before.type, value)))
  const reverse = before.reverse?.filter((address) => values.includes(address)) ?? []
  if (values.length === 0) return undefined
  return { ...before, values, reverse: reverse.length > 0 ? reverse : undefined }
}
