/**
 * Splits a draft that may be too large for one write. A new zone is first stored as pending, then
 * come the names, and a zone is completed or deleted last. Repeating an interrupted plan therefore
 * finishes it.
 */
import { CairnError } from '../../../kernel/errors.ts'
import { CHANGES_PER_WRITE_MAX } from '../../store/write.ts'
import { isNewerSerial } from '../transfer/serial.ts'
import { nextSerial, RecordDraft, type Replacement } from './draft.ts'
import { isSameEntry, type NameEntry, type ZoneEntry } from './storage-format.ts'
import { isComplete, lengthOf, type RecordTree } from './record-tree.ts'

/** Leaves room for the entries of the step that crosses this bound, and for an audit record. */
const BATCH_ENTRIES = CHANGES_PER_WRITE_MAX - 20
const BATCH_LENGTH = 128 * 1024

export type PlanStep =
  | ({ readonly kind: 'name'; readonly name: string } & Replacement<NameEntry>)
  | ({ readonly kind: 'begin' | 'zone'; readonly name: string } & Replacement<ZoneEntry>)

export function* listSteps(plan: RecordDraft): Generator<PlanStep> {
  for (const [name, zone] of plan.zones) {
    const isNew = zone.before === undefined && zone.after !== undefined
    if (isNew && plan.names.size > 0) yield { kind: 'begin', name, ...zone }
  }
  for (const [name, change] of plan.names) yield { kind: 'name', name, ...change }
  for (const [name, zone] of plan.zones) yield { kind: 'zone', name, ...zone }
}

/**
 * Returns the next write, which has the steps from index `from` to before `to`. Throws `conflict`
 * if somebody else has changed one of their names or zones since the plan was made. `checkName`
 * repeats the rules that depend on other names, which may have changed too.
 */
export function draftBatch(
  tree: RecordTree,
  steps: readonly PlanStep[],
  from: number,
  checkName?: (name: string) => void,
): { readonly draft: RecordDraft; readonly to: number } {
  const draft = new RecordDraft(tree)
  let length = 0
  let to = from
  for (; draft.entryCount < BATCH_ENTRIES && length < BATCH_LENGTH; to++) {
    const step = steps[to]
    if (step === undefined) break
    if (step.kind === 'name') {
      if (!isSameEntry(tree.nodes.get(step.name)?.entry, step.before)) throw changedError(step)
      checkName?.(step.name)
      draft.put(step.name, step.after?.sets ?? [])
      length += lengthOf(step.name, step.after?.sets)
    } else draft.putZone(step.name, zoneAfter(draft, step))
  }
  return { draft, to }
}

function zoneAfter(
  draft: RecordDraft,
  step: Exclude<PlanStep, { readonly kind: 'name' }>,
): ZoneEntry | undefined {
  const { kind, name, before, after } = step
  const current = draft.tree.zones.get(name)
  if (after === undefined) return undefined
  if (isComplete(current) !== isComplete(before)) throw changedError(step)
  if (kind === 'begin') return { ...after, pendingSince: current?.pendingSince ?? draft.number }
  // Earlier writes of the plan have raised the serial.
  const isBehind = isComplete(current) && !isNewerSerial(after.serial, current.serial)
  return isBehind ? { ...after, serial: nextSerial(current.serial) } : after
}

function changedError({ name }: PlanStep): CairnError {
  return new CairnError('conflict', `somebody else has changed ${name} meanwhile`)
}
