import { CairnError, invalid } from '../../../kernel/errors.ts'
import { ZoneDiagnostics } from '../zone-file/diagnostics.ts'
import type { RecordSet } from './storage-format.ts'
import { SET_VALUES_MAX } from './values.ts'
import { typeName } from '../rdata/type-names.ts'
import { TYPE } from '../protocol.ts'

/** The number of errors, of notes, and of kinds of skipped lines that a response lists. */
const MESSAGES_MAX = 1_000
/** A message can quote the file. */
const MESSAGE_LENGTH_MAX = 500

/** The place of a set's first record, or of a zone's SOA. */
interface FilePlace {
  readonly file: ImportedFile
  readonly line: number
}

export interface ImportedSet extends RecordSet, FilePlace {
  ttl: number
  readonly values: string[]
  reverse: string[] | undefined
  short?: true | undefined
  note?: string | undefined
  readonly isFallback?: boolean | undefined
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

export interface ImportLimits {
  readonly recordsMax: number
  /** Its methods throw if the import does not fit into the memory. */
  readonly budget:
    | { addText(length: number): void; addRecord(record: ImportedRecord): void }
    | undefined
}

/** The content of a hosts file or zone file, and what is wrong with it. */
export class ImportedFile {
  readonly format: 'hosts' | 'dnsmasq' | 'zone'
  readonly names: Map<string, ImportedSet[]> = new Map()
  readonly zones: Map<string, FilePlace & { soa: string; ttl: number }> = new Map()
  readonly errors: ZoneDiagnostics = new ZoneDiagnostics('')
  readonly notes: ZoneDiagnostics = new ZoneDiagnostics('')
  /** The lines whose address means nothing to other hosts, or that are settings of dnsmasq. */
  skippedLines = 0
  /** The number of edited or deleted sets that the import leaves alone. */
  keptEdits = 0
  /** True if a DHCP server has written some of the records. */
  hasLeases = false
  /** The records of this file and of the import's earlier files. */
  recordCount = 0
  /** What each line stands for, if the lines were converted from another format. */
  subjects: readonly string[] = []
  readonly #name: string | undefined
  readonly #limits: ImportLimits
  readonly #skipped = new Map<
    string,
    { line: number; what: string; advice: string; count: number }
  >()
  #repeatCount = 0

  /** Without a name, messages begin with the word "line". */
  constructor(format: ImportedFile['format'], limits: ImportLimits, name?: string) {
    this.format = format
    this.#limits = limits
    this.#name = name
  }

  add(record: ImportedRecord): void {
    const { name, type, ttl, value, line, isReverse, hasShortName, owner, note } = record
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
          isFallback: record.isFallback,
          file: this,
          line,
        }),
      )
    set.ttl = Math.min(set.ttl, ttl)
    set.note ??= note
    this.hasLeases ||= type === TYPE.DHCID
    if (hasShortName === true) set.short = true
    if (isReverse === true && set.reverse?.includes(value) !== true)
      (set.reverse ??= []).push(value)
    if (set.values.includes(value)) {
      if (++this.#repeatCount <= this.#limits.recordsMax + SET_VALUES_MAX) return
      throw new CairnError('too_large', `${this.#locate(line)}: the file repeats too many records`)
    }
    if (set.values.push(value) > SET_VALUES_MAX) {
      throw new CairnError(
        'too_large',
        `${this.#locate(line)}: a set has at most ${SET_VALUES_MAX} values`,
      )
    }
    if (++this.recordCount > this.#limits.recordsMax) {
      const limit = `${this.#limits.recordsMax} records (dns.records_max)`
      throw new CairnError('too_large', `the file has more than ${limit}`)
    }
    this.#limits.budget?.addRecord(record)
  }

  /** Counts characters that a reader makes beyond those of the file. Throws if they do not fit. */
  reserve(length: number): void {
    this.#limits.budget?.addText(length)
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

  /** Notes that the import leaves a stored set alone, because somebody has edited it. */
  keepEdit(line: number, name: string, { type }: RecordSet, change: 'replaced' | 'pruned'): void {
    this.keptEdits++
    this.note(line, `${name} ${typeName(type)} was edited in Cairn, and is not ${change}`)
  }

  /** Notes that the import does not bring back a set that somebody has deleted. */
  keepDeletion(line: number, name: string, { type }: RecordSet): void {
    this.keptEdits++
    this.note(line, `${name} ${typeName(type)} was deleted in Cairn, and is not added again`)
  }

  /** Notes a skipped line. The lines of one kind share the first one's note, which counts them. */
  noteSkipped(line: number, what: string, advice: string, kind: string = what + advice): void {
    if (this.#skipped.size > MESSAGES_MAX && !this.#skipped.has(kind)) return
    this.#skipped.getOrInsert(kind, { line, what, advice, count: 0 }).count++
  }

  listErrors(): readonly string[] {
    return this.errors.list().map(({ line, message }) => this.#format(line, message))
  }

  listNotes(): readonly string[] {
    const skipped = Array.from(this.#skipped.values(), ({ line, what, advice, count }) => {
      const lines = count === 1 ? '' : ` (${count} such lines)`
      return { line, message: `skipped ${what}${lines}: ${advice}` }
    })
    return [...skipped, ...this.notes.list()].map(({ line, message }) =>
      this.#format(line, message),
    )
  }

  #format(line: number, message: string): string {
    return `${this.#locate(line)}: ${message.slice(0, MESSAGE_LENGTH_MAX)}`
  }

  #locate(line: number): string {
    const subject = this.subjects[line - 1]
    if (this.#name === undefined) return subject ?? `line ${line}`
    return subject === undefined ? `${this.#name}:${line}` : `${this.#name}: ${subject}`
  }
}

/** Throws the errors of all files, one per line of the message, if there are any. */
export function checkErrors(files: readonly ImportedFile[]): void {
  const errors = limitMessages(files.flatMap((file) => file.listErrors()))
  if (errors.length > 0) throw importError([...errors, 'nothing was imported'])
}

export function listNotes(files: readonly ImportedFile[]): readonly string[] {
  return limitMessages(files.flatMap((file) => file.listNotes()))
}

export function importError(lines: readonly string[]): CairnError {
  return invalid(lines.join('\n'), { reason: 'import_errors' })
}

function limitMessages(all: readonly string[]): readonly string[] {
  return all.length > MESSAGES_MAX ? [...all.slice(0, MESSAGES_MAX), 'and more'] : all
}
