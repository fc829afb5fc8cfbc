import type { AppliedChange } from '../registry/changes.ts'
import { isSameChecker, type Checker } from '../registry/checkers/checker.ts'
import { ownCheckerOf } from '../registry/clusters.ts'
import { NO_METADATA, type Instance, type Metadata } from '../registry/instance.ts'
import type { ServiceSettings } from '../registry/state.ts'
import type { FieldEdit } from './change-types.ts'
import { describeDrains, withoutDrains } from '../registry/rules/apply-rules.ts'

/** Edits beyond this number are replaced by one with the field `more` and their count in `to`. */
const EDITS_MAX = 6
/** Maximum length of a field name or value in characters. */
const TEXT_MAX = 80
/** The metadata keys that configure Cairn. The values of other keys may be secrets. */
const POLICY_KEY = /^(?:dns|health)\./

/** Returns the fields that an update changed, or undefined if there are none or it is no update. */
export function editsOf(change: AppliedChange): readonly FieldEdit[] | undefined {
  if (change.kind === 'service_put' && change.before !== undefined) {
    return limitEdits(serviceEdits(change.before, change.settings))
  }
  if (change.kind !== 'instance_put' || change.before === undefined) return undefined
  const { before, after } = change
  const isSame =
    before.weight === after.weight &&
    before.metadata === after.metadata &&
    before.drain === after.drain &&
    before.ruled === after.ruled &&
    before.enabled === after.enabled
  return isSame ? undefined : limitEdits(instanceEdits(before, after))
}

function instanceEdits(before: Instance, after: Instance): readonly FieldEdit[] {
  const from = describeDrains(before)
  const to = describeDrains(after)
  return [
    ...valueEdit('weight', before.weight, after.weight),
    // The start of the first drain and the end of the last are events of their own.
    ...(from === '' || to === '' ? [] : valueEdit('drain', from, to)),
    // A drain can hide this change, which is otherwise an event of its own.
    ...(before.enabled || after.enabled
      ? []
      : valueEdit('enabled', withoutDrains(before).enabled, withoutDrains(after).enabled)),
    ...metadataEdits('metadata', before.metadata, after.metadata),
  ]
}

function serviceEdits(before: ServiceSettings, after: ServiceSettings): readonly FieldEdit[] {
  const clusters = new Set([...before.clusters.keys(), ...after.clusters.keys()])
  return [
    ...valueEdit('protectThreshold', before.protectThreshold, after.protectThreshold),
    ...checkEdits('check', before.check, after.check),
    ...metadataEdits('metadata', before.metadata, after.metadata),
    ...[...clusters].flatMap((name) => {
      const from = before.clusters.get(name)
      const to = after.clusters.get(name)
      const check = checkEdits(`clusters.${name}.check`, ownCheckerOf(from), ownCheckerOf(to))
      return check.concat(metadataEdits(`clusters.${name}.metadata`, from?.metadata, to?.metadata))
    }),
    ...valueEdit('owners', ownerNames(before), ownerNames(after)),
    ...secretEdit('selector', before.selector, after.selector),
  ]
}

function ownerNames({ owners = [] }: ServiceSettings): string {
  return owners.flatMap(({ name }) => (name === '' ? [] : name)).join(', ')
}

/** Compares two checks. Text options, such as paths and headers, may hold credentials. */
function checkEdits(field: string, before?: Checker, after?: Checker): readonly FieldEdit[] {
  if (isSameChecker(before, after)) return []
  if (before === undefined || after === undefined || before.type !== after.type) {
    return valueEdit(field, before?.type, after?.type)
  }
  const from = new Map<string, unknown>(Object.entries(before))
  const to = new Map<string, unknown>(Object.entries(after))
  const options = new Set([...from.keys(), ...to.keys()])
  // Nobody sets this field. It follows from the change of an option.
  options.delete('defaultsToAll')
  return [...options].flatMap((option) => {
    const a = from.get(option)
    const b = to.get(option)
    const name = `${field}.${option}`
    return isNumberOrFlag(a) && isNumberOrFlag(b) ? valueEdit(name, a, b) : secretEdit(name, a, b)
  })
}

function isNumberOrFlag(value: unknown): value is number | boolean | undefined {
  return value === undefined || typeof value === 'number' || typeof value === 'boolean'
}

function metadataEdits(
  field: string,
  before: Metadata = NO_METADATA,
  after: Metadata = NO_METADATA,
): readonly FieldEdit[] {
  const edits: FieldEdit[] = []
  for (const key of new Set([...before.keys(), ...after.keys()])) {
    const from = before.get(key)
    const to = after.get(key)
    if (from === to) continue
    const compare = POLICY_KEY.test(key) ? valueEdit : secretEdit
    edits.push(...compare(`${field}.${key}`, from, to))
  }
  return edits
}

type Value = string | number | boolean

function valueEdit(field: string, from: Value = '', to: Value = ''): readonly FieldEdit[] {
  return from === to ? [] : [{ field, from: String(from), to: String(to) }]
}

function secretEdit(field: string, from: unknown, to: unknown): readonly FieldEdit[] {
  const isSame = from === to || JSON.stringify(from) === JSON.stringify(to)
  return isSame ? [] : [{ field, from: '', to: '' }]
}

export function limitEdits(edits: readonly FieldEdit[]): readonly FieldEdit[] | undefined {
  if (edits.length === 0) return undefined
  const kept = edits.slice(0, EDITS_MAX).map(({ field, from, to }) => {
    return { field: shorten(field), from: shorten(from), to: shorten(to) }
  })
  const more = edits.length - kept.length
  return more === 0 ? kept : [...kept, { field: 'more', from: '', to: String(more) }]
}

/** Truncates a text. The result is a copy, because a slice would keep the whole text in memory. */
function shorten(text: string): string {
  if (text.length <= TEXT_MAX) return text
  return [...text.slice(0, TEXT_MAX - 1).split(''), '…'].join('').toWellFormed()
}
