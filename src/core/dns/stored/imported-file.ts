import { CairnError, invalid } from '../../../kernel/errors.ts'
import { ZoneDiagnostics } from '../zone-file/diagnostics.ts'
import type { RecordSet } from './storage-format.ts'
import { SET_VALUES_MAX } from './values.ts'

/** The number of errors or notes that a response lists. */
const MESSAGES_MAX = 10
/** An error response is cut off after 500 characters. */
const ERRORS_LENGTH_MAX = 460

interface ImportedSet extends RecordSet {
  ttl: number
  readonly values: string[]
  reverse: string[] | undefined
  short?: true | undefined
  note?: string | undefined
  readonly isFallback?: boolean | undefined
  /** The line of the set's first record. */
  readonly line: number
}

export interface ImportedRecord {
  readonly name: string
  readonly type: number
  readonly ttl: number
  readonly value: string
  readonly line: number
  readonly isReverse?: boolean | undefined
  readonly hasShortName?: boolean | undefined
  readonly owner?: string | undefined
  readonly note?: string | undefined
  /** True if a stored record of the name takes precedence. */
  readonly isFallback?: boolean | undefined
}

/** The content of a hosts file or zone file, and what is wrong with it. */
export class ImportedFile {
  readonly format: 'hosts' | 'dnsmasq' | 'zone'
  readonly names: Map<string, ImportedSet[]> = new Map()
  readonly zones: Map<string, { soa: string; ttl: number; line: number }> = new Map()
  readonly errors: ZoneDiagnostics = new ZoneDiagnostics('')
  readonly notes: ZoneDiagnostics = new ZoneDiagnostics('')
  /** The lines whose address means nothing to other hosts, or that are settings of dnsmasq. */
  skippedLines = 0
  readonly #recordsMax: number
  #recordCount = 0
  #repeatCount = 0

  constructor(format: ImportedFile['format'], recordsMax: number) {
    this.format = format
    this.#recordsMax = recordsMax
  }

  add({
    name,
    type,
    ttl,
    value,
    line,
    isReverse,
    hasShortName,
    owner,
    note,
    isFallback,
  }: ImportedRecord): void {
    const sets = this.names.getOrInsertComputed(name, () => [])
    let set = sets.find((other) => other.type === type)
    if (set === undefined)
      sets.push(
        (set = {
          type,
          ttl,
          values: [],
          reverse: undefined,
          short: undefined,
          owner,
          isFallback,
          line,
        }),
      )
    set.ttl = Math.min(set.ttl, ttl)
    set.note ??= note
    if (hasShortName === true) set.short = true
    if (isReverse === true && set.reverse?.includes(value) !== true)
      (set.reverse ??= []).push(value)
    if (set.values.includes(value)) {
      if (++this.#repeatCount <= this.#recordsMax + SET_VALUES_MAX) return
      throw new CairnError('too_large', `line ${line}: the file repeats too many records`)
    }
    if (set.values.push(value) > SET_VALUES_MAX) {
      throw new CairnError('too_large', `line ${line}: a set has at most ${SET_VALUES_MAX} values`)
    }
    if (++this.#recordCount > this.#recordsMax) {
      const limit = `${this.#recordsMax} records (dns.records_max)`
      throw new CairnError('too_large', `the file has more than ${limit}`)
    }
  }

  /** Runs `read`, and records its error for the line. A denial or a limit ends the import. */
  attempt(line: number, read: () => void): void {
    try {
      read()
    } catch (error) {
      if (!(error instanceof CairnError) || error.code === 'too_large') throw error
      if (error.code === 'permission_denied') throw error
      this.errors.add({ line, column: 1 }, error.message)
    }
  }

  note(line: number, message: string): void {
    this.notes.add({ line, column: 1 }, message)
  }

  /** Throws the first errors, one per line of the message, if there are any. */
  checkErrors(): void {
    const all = listMessages(this.errors)
    if (all.length === 0) return
    const fitting = all.filter(
      (_, i) => i === 0 || all.slice(0, i + 1).join().length < ERRORS_LENGTH_MAX,
    )
    const more = fitting.length < all.length ? ['and more'] : []
    throw invalid([...fitting, ...more, 'nothing was imported'].join('\n'))
  }
}

export function listMessages(diagnostics: ZoneDiagnostics): readonly string[] {
  const all = diagnostics.list()
  const shown = all.slice(0, MESSAGES_MAX).map(({ line, message }) => `line ${line}: ${message}`)
  return all.length > MESSAGES_MAX ? [...shown, 'and more'] : shown
}
