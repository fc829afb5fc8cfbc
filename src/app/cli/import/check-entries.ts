/** Asks the server which entries of an import it would refuse, before the first one is written. */
import { setTimeout as sleep } from 'node:timers/promises'
import type { ImportCheckResponse } from '../../../api/configs.ts'
import { IMPORT_ENTRIES_MAX, type ImportEntry } from '../../../core/nacos/import-entries.ts'
import { CairnError } from '../../../kernel/errors.ts'
import type { NacosHttpSession } from '../../remote/nacos-session.ts'
import type { ImportReport } from './report.ts'
import type { ParamsOf } from '../../../api/sent-params.ts'

/** The entries of one request stay below the default of `http.body_max`. */
const PART_BYTES_MAX = 8 * 2 ** 20
/** That is longer than the 30 s for which a slow download can keep the server busy. */
const BUSY = { tries: 80, pauseMs: 500 } as const

/** A write that the import plans. `label` is its name in the report. */
export interface PlannedEntry extends ImportEntry {
  readonly label: string
}

/** Collects the entries of an import that fail, each with its reason. */
export class EntryCheck {
  readonly #server: Pick<NacosHttpSession, 'upload'>
  readonly #report: Pick<ImportReport, 'warn'>
  readonly #isForced: boolean
  /** The reasons, by names such as `config prod/G/app.yaml`. */
  readonly #reasons = new Map<string, string>()

  constructor(
    server: Pick<NacosHttpSession, 'upload'>,
    report: Pick<ImportReport, 'warn'>,
    isForced: boolean,
  ) {
    this.#server = server
    this.#report = report
    this.#isForced = isForced
  }

  /** Names each failed entry on a line. Undefined if none has failed. */
  get refusal(): string | undefined {
    if (this.#reasons.size === 0) return undefined
    const lines = Array.from(this.#reasons, ([name, reason]) => `${name}: ${reason}`)
    return [...lines.toSorted(), 'nothing was imported'].join('\n')
  }

  /** Records an entry that has failed before it could be checked. */
  fail(kind: ImportEntry['kind'], label: string, reason: string): void {
    this.#reasons.set(nameOf(kind, label), reason.trim())
  }

  hasFailed(kind: ImportEntry['kind'], label: string): boolean {
    return this.#reasons.has(nameOf(kind, label))
  }

  /** Throws the reason for which an entry has failed, if it has. */
  throwIfFailed(kind: ImportEntry['kind'], label: string): void {
    const reason = this.#reasons.get(nameOf(kind, label))
    if (reason !== undefined) throw new CairnError('invalid_argument', reason)
  }

  /**
   * Reads an entry from the source. If the source refuses just this entry, it counts as failed, and
   * the result is undefined. A source that does not respond ends the import.
   */
  async read<T>(
    kind: ImportEntry['kind'],
    label: string,
    read: () => Promise<T>,
  ): Promise<T | undefined> {
    try {
      return await read()
    } catch (error) {
      if (!(error instanceof CairnError) || error.code === 'unavailable') throw error
      this.fail(kind, label, error.message)
      return undefined
    }
  }

  /** Has the server check the entries of one namespace. */
  async check(namespaceId: string, entries: readonly PlannedEntry[]): Promise<void> {
    for (const part of splitIntoParts(entries)) await this.#checkPart(namespaceId, part)
  }

  async #checkPart(namespaceId: string, entries: readonly PlannedEntry[]): Promise<void> {
    const fail = ({ kind, label }: PlannedEntry, reason: string): void =>
      this.fail(kind, label, reason)
    const query: ParamsOf<'POST /import/check'> = { namespaceId, force: this.#isForced }
    const file = Buffer.from(JSON.stringify(entries.map(({ kind, form }) => ({ kind, form }))))
    try {
      const { invalid } = await this.#upload(query, file)
      for (const { index, reason } of invalid) {
        const entry = entries[index]
        if (entry !== undefined) fail(entry, reason)
      }
    } catch (error) {
      if (!(error instanceof CairnError)) throw error
      if (error.code === 'too_large' && entries.length > 1) {
        // The server has a lower limit than the default.
        const half = Math.ceil(entries.length / 2)
        await this.#checkPart(namespaceId, entries.slice(0, half))
        await this.#checkPart(namespaceId, entries.slice(half))
      } else if (error.code === 'too_large' || error.code === 'invalid_argument') {
        // No request can carry this one entry, or the namespace's ID is invalid.
        for (const entry of entries) fail(entry, error.message)
      } else if (error.code === 'not_found' || error.code === 'permission_denied') {
        // Release 0.12.0 lacks the route, and a key may be limited to a part of the namespace.
        this.#report.warn(`the server could not check the entries first: ${error.message}`)
      } else throw error
    }
  }

  /** The server runs one import or export at a time, and another one is usually soon over. */
  async #upload(query: ParamsOf<'POST /import/check'>, file: Buffer): Promise<ImportCheckResponse> {
    for (let tries = 1; ; tries++) {
      try {
        return await this.#server.upload('POST /import/check', query, file)
      } catch (error) {
        const isBusy = error instanceof CairnError && error.reason === 'archive_busy'
        if (!isBusy || tries === BUSY.tries) throw error
        await sleep(BUSY.pauseMs)
      }
    }
  }
}

function nameOf(kind: ImportEntry['kind'], label: string): string {
  return `${kind.slice(0, -1)} ${label}`
}

function* splitIntoParts(entries: readonly PlannedEntry[]): Generator<readonly PlannedEntry[]> {
  let part: PlannedEntry[] = []
  let partBytes = 0
  for (const entry of entries) {
    const bytes = Buffer.byteLength(JSON.stringify(entry))
    const isFull = part.length === IMPORT_ENTRIES_MAX || partBytes + bytes > PART_BYTES_MAX
    if (isFull && part.length > 0) {
      yield part
      part = []
      partBytes = 0
    }
    part.push(entry)
    partBytes += bytes
  }
  if (part.length > 0) yield part
}
