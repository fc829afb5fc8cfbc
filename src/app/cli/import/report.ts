import { CairnError } from '../../../kernel/errors.ts'
import { formatJson, formatRows, sanitizeForTerminal, type OutputRow } from '../format-output.ts'
import { omitDefaultGroup } from '../terminal.ts'

export type ImportOutcome = 'created' | 'changed' | 'same' | 'refused'

interface RejectedItem {
  readonly what: string
  readonly why: string
}

/**
 * A service with ephemeral instances, which the import skips. Their clients register them again
 * after moving to Cairn.
 */
interface SkippedService extends OutputRow {
  readonly service: string
  readonly instances: number
}

/** The number of entries that the source reports, and how many were imported or skipped. */
interface Totals {
  /** The source's entry count, or NaN if the source does not report it. */
  readonly source: number
  readonly imported: number
  /** Entries that are left out on purpose, such as ephemeral instances. */
  readonly skipped?: number
}

interface Shortfall extends OutputRow {
  readonly what: ImportKind
  readonly where: string
  readonly missing: number
}

const KINDS = [
  'namespaces',
  'configs',
  'services',
  'clusters',
  'instances',
  'users',
  'roles',
  'permissions',
] as const
export type ImportKind = (typeof KINDS)[number]

/** Collects and formats the outcome of each imported item. */
export class ImportReport {
  readonly #counts = new Map<ImportKind, Record<ImportOutcome, number>>()
  readonly #rejected: RejectedItem[] = []
  readonly #edited: string[] = []
  readonly #created: string[] = []
  readonly #skipped: SkippedService[] = []
  readonly #totals = new Map<ImportKind, Record<keyof Totals | 'missing', number>>()
  readonly #shortfalls: Shortfall[] = []
  readonly #warnings = new Set<string>()
  #hasStarted = false

  add(kind: ImportKind, outcome: ImportOutcome): void {
    const counts = this.#counts.get(kind) ?? { created: 0, changed: 0, same: 0, refused: 0 }
    counts[outcome]++
    this.#counts.set(kind, counts)
  }

  /** Counts a new item, and remembers its name unless Cairn would have noticed its deletion. */
  addCreated(kind: ImportKind, name: string): void {
    this.add(kind, 'created')
    if (kind !== 'configs') this.#created.push(`${kind.slice(0, -1)} ${name}`)
  }

  reject(kind: ImportKind, name: string, why: string): void {
    this.add(kind, 'refused')
    this.#rejected.push({ what: `${kind.slice(0, -1)} ${name}`, why: why.trim() })
  }

  /** Records an item that the import leaves alone, because somebody has changed it in Cairn. */
  keepEdit(kind: ImportKind, name: string): void {
    this.#edited.push(`${kind.slice(0, -1)} ${name}`)
  }

  skipEphemeral(service: string, instances: number): void {
    this.#skipped.push({ service, instances })
  }

  warn(warning: string): void {
    this.#warnings.add(warning)
  }

  /** Warns about an ephemeral instance that an operator may have taken out of traffic in Nacos. */
  warnOfWithdrawn(service: string, address: string): void {
    this.warn(
      `instance ${address} of ${service} is offline in Nacos, or has the weight 0. ` +
        'It may get traffic once it registers in Cairn. Keep it stopped, or first drain its host',
    )
  }

  /** Warns about an item that only the destination has, because the import deletes nothing. */
  warnOfSurplus(item: string, remedy: string): void {
    this.warn(`${item} is in Cairn but not in Nacos. If it is obsolete, remove it with ${remedy}`)
  }

  /**
   * Records a shortfall if fewer entries were imported or skipped than the source registry reports.
   * `where` names the scope of the comparison, such as a namespace. A surplus in one scope does not
   * offset a shortfall in another.
   */
  compare(kind: ImportKind, where: string, { source, imported, skipped = 0 }: Totals): void {
    if (Number.isNaN(source)) {
      this.warn(`cannot verify that all ${kind} were imported: the source does not report a total`)
      return
    }
    const missing = Math.max(0, source - imported - skipped)
    if (missing > 0) this.#shortfalls.push({ what: kind, where, missing })
    const sum = this.#totals.get(kind) ?? { source: 0, imported: 0, skipped: 0, missing: 0 }
    sum.source += source
    sum.imported += imported
    sum.skipped += skipped
    sum.missing += missing
    this.#totals.set(kind, sum)
  }

  /**
   * Runs `work`, which imports one item, and returns true if it succeeds. If it throws a
   * `CairnError`, records the item as rejected and returns false. An `unavailable` error or an
   * unexpected error is rethrown, which aborts the import.
   */
  async attempt(kind: ImportKind, name: string, work: () => Promise<unknown>): Promise<boolean> {
    this.#hasStarted = true
    try {
      await work()
      return true
    } catch (error) {
      const isRejection = error instanceof CairnError && error.code !== 'unavailable'
      if (!isRejection) throw error
      this.reject(kind, name, error.message)
      return false
    }
  }

  /**
   * True once the import of any item has been attempted, so the destination server may have been
   * modified.
   */
  get hasStarted(): boolean {
    return this.#hasStarted
  }

  get isComplete(): boolean {
    return !this.#hasFailures && this.#edited.length === 0
  }

  get #hasFailures(): boolean {
    return this.#rejected.length > 0 || this.#shortfalls.length > 0
  }

  /**
   * The new items of a repeated import, any of which somebody may have deleted in Cairn. An import
   * counts as repeated if Cairn already had one of its items.
   */
  get #added(): readonly string[] {
    const hasFoundItems = this.#counts.values().some(({ same, changed }) => same + changed > 0)
    return hasFoundItems || this.#edited.length > 0 ? this.#created.toSorted() : []
  }

  /** Formats the report. Totals are omitted if the import was interrupted. */
  format(isJson: boolean, wasInterrupted: boolean = false): string {
    const totals = KINDS.flatMap((kind) => {
      const sum = this.#totals.get(kind)
      return sum === undefined || wasInterrupted ? [] : [{ what: kind, ...sum }]
    })
    const warnings = [...this.#warnings].toSorted()
    const complete = this.isComplete && !wasInterrupted
    const rows = KINDS.flatMap((kind) => {
      const counts = this.#counts.get(kind)
      return counts === undefined ? [] : [{ what: kind, ...counts }]
    })
    const skipped = this.#skipped.toSorted((a, b) => (a.service < b.service ? -1 : 1))
    const edited = this.#edited.toSorted()
    if (isJson) {
      const all = {
        imported: rows,
        refused: this.#rejected,
        edited,
        added: this.#added,
        left: skipped,
      }
      return formatJson({ ...all, totals, missing: this.#shortfalls, warnings, complete })
    }
    const reasons = this.#rejected.map(({ what, why }) => ({ rejected: what, reason: why }))
    const sections = [
      rows.length === 0 && complete ? 'nothing to import\n' : formatTable('', rows),
      formatTable('', reasons),
      formatList(EDITED_HEADING, edited),
      formatList(ADDED_HEADING, this.#added),
      formatTable(`${SKIPPED_HEADING}\n`, skipped),
      this.#counts.has('configs') ? `${GRAY_NOTE}\n` : '',
      this.#counts.has('instances') ? `${ORDER_NOTE}\n` : '',
      warnings.map((warning) => `warning: ${warning}\n`).join(''),
      formatTable('Compared with the source:\n', totals),
      formatTable('Missing:\n', this.#shortfalls),
      this.#hasFailures && !wasInterrupted ? `${INCOMPLETE}\n` : '',
    ]
    return sections.filter(Boolean).join('\n')
  }
}

function formatList(heading: string, items: readonly string[]): string {
  const lines = items.map((item) => omitDefaultGroup(sanitizeForTerminal(item)))
  return lines.length === 0 ? '' : `${[heading, ...lines].join('\n  ')}\n`
}

function formatTable(heading: string, rows: readonly OutputRow[]): string {
  return rows.length === 0 ? '' : heading + formatRows(rows, 'table', HEADINGS)
}

const HEADINGS = { what: 'kind', same: 'unchanged', refused: 'rejected' }

const INCOMPLETE = 'The import is incomplete. Fix any rejected items and run the command again.'

const EDITED_HEADING =
  'Skipped, because they were changed in Cairn. To overwrite them, add --force:'

const ADDED_HEADING =
  'Added. If you had deleted one of these in Cairn, delete it again, and also in Nacos:'

const GRAY_NOTE =
  'Beta and tagged releases of configs are not imported.\n' +
  'The warnings omit those of unpublished configs, and tags that have left the history of Nacos.'

const ORDER_NOTE =
  'Move an application that registers persistent instances only after all of its callers.'

const SKIPPED_HEADING =
  'Ephemeral instances, not imported because their clients register them again:'
