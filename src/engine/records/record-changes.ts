import { TYPE } from '../../core/dns/protocol.ts'
import { listSteps, type PlanStep } from '../../core/dns/stored/batches.ts'
import { listSetChanges, RecordDraft } from '../../core/dns/stored/draft.ts'
import {
  describePrunedMarks,
  findPrunedMarks,
  listEditMarks,
  listImportMarks,
  markSubjectOf,
} from '../../core/dns/stored/deleted-sets.ts'
import type { DeletionMarks } from '../../core/store/deletion-marks.ts'
import { applyEdit, type RecordEdit } from '../../core/dns/stored/edits.ts'
import { listNotes, type ImportedFile } from '../../core/dns/stored/imported-file.ts'
import { warnOfShortName, whyNoReverse, withHostDefaults } from '../../core/dns/stored/new-host.ts'
import { planImport, type ImportOptions } from '../../core/dns/stored/plan-import.ts'
import { type ImportInput, readImport } from '../../core/dns/stored/read-import.ts'
import { isComplete, isStaged, type RecordTree } from '../../core/dns/stored/record-tree.ts'
import {
  checkChange,
  checkPermission,
  checkSets,
  type RuleContext,
} from '../../core/dns/stored/rules.ts'
import { planMove, type AddressMove } from '../../core/dns/stored/shared-addresses.ts'
import { needsZone } from '../../core/dns/stored/stored-table.ts'
import { checkHasNoRecords, putZone, type ZoneFields } from '../../core/dns/stored/zone-plan.ts'
import { CHANGES_PER_WRITE_MAX } from '../../core/store/write.ts'
import { CairnError } from '../../kernel/errors.ts'
import type { AdminAction, WriteRecords } from '../auth/actions.ts'
import type { Grant } from '../auth/authorizer.ts'
import type { EngineClock } from '../ports.ts'
import type { StoreClient } from '../store/store-client.ts'
import { watchChange, type ChangeHints } from './change-hints.ts'
import { describeSetChange, describeZoneChange, type DescribedChange } from './described-change.ts'
import type { RecordLock } from './record-lock.ts'
import { zoneNotFound, type RecordStore } from './record-store.ts'
import type { DraftOptions, RecordWriter } from './record-writer.ts'
import { runSliced } from '../time/run-sliced.ts'
import type { ZoneKeys } from './zone-keys.ts'
import type { ChangeWarning } from '../../core/dns/stored/change-warning.ts'
import { warnOfTransfers } from './transfer-warnings.ts'
import type { ImportBudget } from '../../core/dns/stored/import-budget.ts'
import {
  checkNewAlias,
  warnOfAlias,
  warnOfUncoveredAddresses,
  type AliasGuardDeps,
} from './alias-guards.ts'
import type { RiskReport } from '../../core/risks/risk.ts'
import type { Guard } from '../guard/guard.ts'
import { throwIfRefused } from '../../core/risks/refusal.ts'

/** The number of changes that an outcome lists. */
const LISTED_MAX = 1_000
const OWNED_LEASES =
  'gets dynamic updates, but the names in this file keep their owner, whose next import ' +
  'resets or prunes them; leave leases out of the file, or omit --owner'

export interface RecordOutcome {
  /** The first changes, starting with those of zones, and the first deletions. */
  readonly changes: readonly DescribedChange[]
  readonly counts: Readonly<Record<'added' | 'changed' | 'removed', number>>
  readonly warnings?: readonly ChangeWarning[]
  readonly report?: RiskReport | undefined
}

export interface ImportOutcome extends RecordOutcome {
  readonly format: ImportedFile['format']
  readonly skippedLines: number
  readonly notes: readonly string[]
  /** The number of edited or deleted sets that the import has left alone. `notes` names them. */
  readonly keptEdits: number
}

export interface WriteOptions {
  readonly isDryRun?: boolean | undefined
  /** Judges a permitted draft. Absent for a change that the guard does not cover. */
  readonly assess?: ((draft: RecordDraft) => Promise<RiskReport>) | undefined
}

export interface ChangeRequest extends WriteOptions {
  /**
   * Applied in order, and written together or not at all. A function is called like
   * `checkPrerequisites`, for edits that depend on the current records.
   */
  readonly edits: readonly RecordEdit[] | ((tree: RecordTree) => readonly RecordEdit[])
  /**
   * Throws unless the prerequisites hold. The write succeeds only if no record or zone has changed
   * since the last call.
   */
  readonly checkPrerequisites?: ((tree: RecordTree) => void) | undefined
}

export interface ZoneRequest extends ZoneFields, WriteOptions {
  readonly apex: string
  readonly isNew: boolean
  /** Replaces the NS records at the apex. With none, Cairn generates them. */
  readonly nameServers?: readonly string[] | undefined
}

interface ZoneRemoval extends WriteOptions, Pick<PlanHooks, 'checkOutcome'> {
  readonly keepsRecords: boolean | undefined
}

interface Plan {
  readonly draft: RecordDraft
  readonly steps: readonly PlanStep[]
  readonly summary: RecordOutcome
}

interface PlanHooks extends Pick<DraftOptions, 'listMarks'> {
  /** Runs once the guard has let the change pass. The plan is then made again. */
  readonly prepare?: () => Promise<void>
  /** Throws unless a plan does what the caller expects. */
  readonly checkOutcome?: ((outcome: RecordOutcome) => void) | undefined
  /** Runs before each name is written. */
  readonly checkName?: (draft: RecordDraft, name: string) => void
}

interface RecordChangesDeps extends AliasGuardDeps {
  readonly store: RecordStore
  readonly writer: RecordWriter
  readonly lock: RecordLock
  readonly guard: Guard
  readonly deletionMarks: Pick<DeletionMarks, 'has' | 'findOwned'>
  readonly keys: Pick<ZoneKeys, 'leaveZone' | 'hasKeyFor'>
  readonly durable: Pick<StoreClient, 'afterSync'>
  readonly clock: Pick<EngineClock, 'now' | 'after'>
  readonly recordsMax: number
  readonly createBudget: () => ImportBudget | undefined
}

/** The use cases that change stored records and zones. */
export class RecordChanges {
  readonly #deps: RecordChangesDeps
  #isPlanning = false

  constructor(deps: RecordChangesDeps) {
    this.#deps = deps
  }

  /** Changes records in one conditional write, which may affect 99 names and zones. */
  change(grant: Grant<WriteRecords>, request: ChangeRequest): Promise<RecordOutcome> {
    const { edits: given, checkPrerequisites } = request
    const decide = (): RecordDraft => {
      const draft = new RecordDraft(this.#deps.store.tree)
      const rules = this.#rulesFor(grant)
      const edits = typeof given === 'function' ? given(draft.tree) : given
      for (const { name } of edits) checkPermission(name, [], rules)
      checkPrerequisites?.(draft.tree)
      for (const edit of edits) applyEdit(draft, edit)
      for (const name of draft.names.keys()) checkChange(draft, name, rules)
      return draft
    }
    const isFence = typeof given === 'function' || given.some(({ action }) => action === 'delete')
    return this.#writeOnce(grant, request, decide, { isFence, listMarks: listEditMarks })
  }

  /** Like `change`, for a person's edits of one name, which get defaults and hints. */
  async edit(
    grant: Grant<WriteRecords>,
    name: string,
    request: ChangeRequest & { readonly edits: readonly RecordEdit[] },
  ): Promise<RecordOutcome & { readonly hints: ChangeHints }> {
    const { store } = this.#deps
    const { edits: typed } = request
    let warnings: readonly ChangeWarning[] = []
    const withDefaults = (tree: RecordTree): readonly RecordEdit[] => {
      const completed = typed.map((edit) => withHostDefaults(tree, edit, this.#rulesFor(grant)))
      const isUnasked = completed.some((edit, i) => edit.hasShortName && !typed[i]?.hasShortName)
      warnings = isUnasked ? warnOfShortName(name) : []
      return completed
    }
    const edits = store.tree.hasShortNames(name) ? withDefaults : typed
    const readHints = watchChange(store, grant, name)
    const outcome = await this.change(grant, { ...request, edits })
    return { ...outcome, warnings: [...warnings, ...(outcome.warnings ?? [])], hints: readHints() }
  }

  /**
   * Replaces or deletes an address in all names that have it and that the caller may read.
   * `checkNames` throws unless those are the names that the caller expects.
   */
  async move(
    grant: Grant<WriteRecords>,
    move: AddressMove,
    { checkNames, ...options }: WriteOptions & { readonly checkNames?: (names: string[]) => void },
  ): Promise<RecordOutcome> {
    const dropped = new Map<string, ChangeWarning>()
    const withFreeReverse = (tree: RecordTree, edit: RecordEdit): RecordEdit => {
      const { name, isReverse, values } = edit
      const rules = this.#rulesFor(grant)
      const obstacle =
        isReverse && whyNoReverse(new RecordDraft(tree), name, values[0] ?? '', rules)
      if (!obstacle) return edit
      const message = `no PTR for ${name}: ${obstacle}`
      dropped.set(name, { code: 'reverse_dropped', name, others: values, message })
      return { ...edit, isReverse: undefined }
    }
    const edits = (tree: RecordTree): readonly RecordEdit[] => {
      const planned = this.#deps.store.holders
        .namesOf(move.from)
        .filter((name) => grant.mayAccessRecords('read', name, false))
        .map((name) => planMove(tree, name, move))
        .filter((ofName) => ofName.length > 0)
        // This many names already exceed one write.
        .take(CHANGES_PER_WRITE_MAX)
        .toArray()
        .flat()
      checkNames?.([...new Set(planned.map(({ name }) => name))].toSorted())
      return planned.map((edit) => withFreeReverse(tree, edit))
    }
    const outcome = await this.change(grant, { ...options, edits })
    return { ...outcome, warnings: [...dropped.values(), ...(outcome.warnings ?? [])] }
  }

  /** Creates or changes a zone. A new zone adopts the records below it. */
  putZone(grant: Grant<AdminAction>, request: ZoneRequest): Promise<RecordOutcome> {
    const { store } = this.#deps
    const { apex: name, isNew, nameServers: values } = request
    const decide = (): RecordDraft => {
      const draft = new RecordDraft(store.tree)
      const before = draft.zoneAt(name)
      if (before === undefined && !isNew) throw zoneNotFound(name)
      if (before !== undefined && !isComplete(before)) {
        const advice = 'wait for it, repeat it, or delete the zone'
        throw new CairnError('conflict', `the import of ${name} has not finished: ${advice}`)
      }
      if (before === undefined && store.others.files.has(name)) {
        const advice = 'import it with cairn record import, and then delete it'
        throw new CairnError('conflict', `a zone file has the zone ${name}: ${advice}`)
      }
      putZone(draft, name, request, store.zoneContext)
      if (values !== undefined) {
        const action = values.length === 0 ? 'delete' : 'set'
        applyEdit(draft, { action, name, type: TYPE.NS, values })
        checkSets(draft, name)
      }
      if (isNew && before !== undefined && !draft.isEmpty) {
        throw new CairnError('conflict', `zone ${name} already exists; see cairn help zone set`)
      }
      return draft
    }
    const zone = { operation: 'zone_set', subject: name } as const
    return this.#writeOnce(grant, request, decide, { zone })
  }

  /**
   * Deletes a zone. If `keepsRecords` is false, its records go with it. If it is true, only those
   * that need a zone do. If it is undefined, a zone that has records is refused.
   * Deleting an unfinished zone removes only what its import has created.
   *
   * The records get no deletion marks. An import would still create the zone, which without its
   * records would deny every name.
   */
  removeZone(
    grant: Grant<AdminAction>,
    apex: string,
    { keepsRecords, checkOutcome, ...options }: ZoneRemoval,
  ): Promise<RecordOutcome> {
    const {
      store: { tree },
      keys,
    } = this.#deps
    function* plan(): Generator<undefined, RecordDraft> {
      const zone = tree.zones.get(apex)
      if (zone === undefined) throw zoneNotFound(apex)
      const draft = new RecordDraft(tree)
      for (const node of tree.listSubtree(apex, (below) => below.zone !== undefined)) {
        const sets = node.entry?.sets ?? []
        if (isComplete(zone)) {
          draft.put(node.name, keepsRecords ? sets.filter(({ type }) => !needsZone(type)) : [])
        } else if (isStaged(node)) draft.put(node.name, [])
        yield undefined
      }
      if (keepsRecords === undefined && isComplete(zone)) checkHasNoRecords(draft, apex)
      draft.putZone(apex, undefined)
      return draft
    }
    // The keys go first, so that no update changes the zone after the final plan is made.
    const prepare = (): Promise<void> => keys.leaveZone(grant, apex)
    return this.#writePlan(grant, options, plan, {
      prepare,
      checkOutcome,
      listMarks: listImportMarks,
    })
  }

  /** Imports hosts files, dnsmasq.conf and zone files. An invalid file changes nothing. */
  async importFile(
    grant: Grant<WriteRecords>,
    request: ImportInput & ImportOptions & WriteOptions,
  ): Promise<ImportOutcome> {
    const { store, writer, keys, recordsMax, createBudget, deletionMarks } = this.#deps
    const wasDeleted = (name: string, type: number): boolean =>
      deletionMarks.has(markSubjectOf(name, type))
    const rules = this.#rulesFor(grant)
    let facts: Omit<ImportOutcome, keyof RecordOutcome> | undefined
    let imported: ReadonlySet<string> = new Set()
    let prunedMarks: readonly string[] = []
    function* plan(): Generator<undefined, RecordDraft> {
      const content = yield* readImport(request, { recordsMax, budget: createBudget() })
      const context = { ...rules, ...store.zoneContext, mayChangeZones: grant.isAdmin, wasDeleted }
      const draft = yield* planImport(store.tree, content, request, context)
      for (const [apex, { file, line }] of request.owner === undefined ? [] : content.zones) {
        if (keys.hasKeyFor(apex) || file.hasLeases) file.note(line, `${apex} ${OWNED_LEASES}`)
      }
      if (request.isPrune === true && request.owner !== undefined)
        prunedMarks = yield* findPrunedMarks(deletionMarks, content, request.owner, rules.mayChange)
      const { files } = content
      const skippedLines = files.reduce((sum, file) => sum + file.skippedLines, 0)
      const keptEdits = files.reduce((sum, file) => sum + file.keptEdits, 0)
      const format = files[0]?.format ?? 'zone'
      const notes = [...listNotes(files), ...describePrunedMarks(prunedMarks.length)]
      facts = { format, skippedLines, keptEdits, notes }
      imported = new Set(content.zones.keys())
      return draft
    }
    const outcome = await this.#writePlan(grant, request, plan, {
      checkName: (draft, name) => checkChange(draft, name, { ...rules, imported }),
      listMarks: listImportMarks,
    })
    if (request.isDryRun !== true) await writer.endMarks(grant, prunedMarks)
    return { format: 'zone', skippedLines: 0, keptEdits: 0, notes: [], ...facts, ...outcome }
  }

  #rulesFor(grant: Grant<WriteRecords>): RuleContext {
    return {
      others: this.#deps.store.others,
      mayChange: (name, isBelow) => grant.mayAccessRecords('write', name, isBelow),
      checkNewAlias: (draft, name, target) => checkNewAlias(this.#deps, grant, draft, name, target),
    }
  }

  async #writeOnce(
    grant: Grant<WriteRecords | AdminAction>,
    { isDryRun, assess }: WriteOptions,
    decide: () => RecordDraft,
    options: DraftOptions,
  ): Promise<RecordOutcome> {
    const { writer, lock, durable, guard, clock } = this.#deps
    lock.check(grant)
    const describe = async (draft: RecordDraft, report?: RiskReport): Promise<RecordOutcome> => {
      return { ...(await runSliced(clock, summarize(this.#deps, draft, []))), report }
    }
    const plan = (): RecordDraft => {
      const draft = decide()
      writer.check(grant, draft)
      return draft
    }
    if (isDryRun === true) {
      const draft = plan()
      return describe(draft, await assess?.(draft))
    }
    if (assess === undefined) return describe(await writer.write(grant, decide, options))
    await durable.afterSync(grant, () => undefined)
    return guard.run(grant, async () => {
      const report = throwIfRefused(await assess(plan()))
      return { write: async (own) => describe(await writer.write(own, decide, options), report) }
    })
  }

  /** A plan takes much memory, so a member makes one at a time. */
  async #writePlan(
    grant: Grant<WriteRecords | AdminAction>,
    { isDryRun, assess }: WriteOptions,
    plan: () => Generator<undefined, RecordDraft>,
    { prepare, checkOutcome, checkName, listMarks }: PlanHooks,
  ): Promise<RecordOutcome> {
    const { writer, lock, durable, guard } = this.#deps
    lock.check(grant)
    if (this.#isPlanning) {
      throw new CairnError('overloaded', 'another import or deletion of a zone is running')
    }
    this.#isPlanning = true
    try {
      await durable.afterSync(grant, () => undefined)
      const planned = await this.#makePlan(grant, plan())
      const { draft, summary } = planned
      checkOutcome?.(summary)
      if (isDryRun === true) return { ...summary, report: await assess?.(draft) }
      const write = async (own: typeof grant, report?: RiskReport): Promise<RecordOutcome> => {
        await prepare?.()
        const final = prepare === undefined ? planned : await this.#makePlan(grant, plan())
        await writer.writeSteps(
          own,
          final.steps,
          (name) => checkName?.(final.draft, name),
          listMarks,
        )
        return { ...final.summary, report }
      }
      if (assess === undefined) return await write(grant)
      // A long plan can take minutes to write, and no drain may wait for that. So it is judged like
      // any change, but written outside the guard's queue.
      if (planned.steps.length >= CHANGES_PER_WRITE_MAX)
        return await write(grant, throwIfRefused(await assess(draft)))
      return await guard.run(grant, async () => {
        const report = throwIfRefused(await assess(draft))
        return { write: (own) => write(own, report) }
      })
    } finally {
      this.#isPlanning = false
    }
  }

  async #makePlan(
    grant: Grant<WriteRecords | AdminAction>,
    plan: Generator<undefined, RecordDraft>,
  ): Promise<Plan> {
    const { writer, clock } = this.#deps
    const draft = await runSliced(clock, plan)
    writer.check(grant, draft)
    const steps: PlanStep[] = []
    return { draft, steps, summary: await runSliced(clock, summarize(this.#deps, draft, steps)) }
  }
}

/** Describes a draft, and appends its steps to `steps`. */
function* summarize(
  deps: RecordChangesDeps,
  draft: RecordDraft,
  steps: PlanStep[],
): Generator<undefined, RecordOutcome> {
  const changes = Array.from(draft.zones, ([apex, zone]) => describeZoneChange(apex, zone))
  const counts = { added: 0, changed: 0, removed: 0 }
  const warnings = new Map<string, ChangeWarning>()
  for (const step of listSteps(draft)) {
    steps.push(step)
    if (step.kind !== 'name') continue
    for (const change of listSetChanges(step.name, step.before?.sets, step.after?.sets)) {
      counts[change.before === undefined ? 'added' : change.after ? 'changed' : 'removed']++
      // Many additions must not hide a deletion from a preview.
      const isEarlyDeletion = change.after === undefined && counts.removed <= LISTED_MAX
      if (changes.length < LISTED_MAX || isEarlyDeletion) changes.push(describeSetChange(change))
      const warning = warnOfAlias(deps, draft, change)
      if (warning && warnings.size < LISTED_MAX) warnings.set(change.name, warning)
    }
    const uncovered = warnOfUncoveredAddresses(step.name, step.before?.sets, step.after?.sets)
    if (uncovered && warnings.size < LISTED_MAX) warnings.set(step.name, uncovered)
    yield undefined
  }
  if (draft.zones.size + warnings.size === 0) return { changes, counts }
  return {
    changes,
    counts,
    warnings: [...warnOfTransfers(draft, deps.listSecondaries?.()), ...warnings.values()],
  }
}
