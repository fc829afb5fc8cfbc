import { CairnError } from '../../../kernel/errors.ts'
import { PSEUDO_TYPE, CLASS, TYPE } from '../protocol.ts'
import { TokenReader, shorten, zoneSyntaxError, type ZoneToken } from '../rdata/token-reader.ts'
import { parseSeconds } from '../../../kernel/seconds.ts'
import { isMetaType, typeNumber } from '../rdata/type-names.ts'
import { parseRdata } from '../rdata/rdata.ts'
import { soaMinimum } from '../rdata/wire.ts'
import { generateLines, parseGenerateDirective } from './generate.ts'
import { ZoneDiagnostics, type ZonePosition, type SourceRecord } from './diagnostics.ts'
import { tokenize, type ZoneEntry } from './tokenize.ts'

/** Maximum TTL (31 bits). Larger values are treated as zero (RFC 2181 §8). */
const TTL_MAX = 0x7fff_ffff

/** Maximum nesting depth of `$INCLUDE`. */
const DEPTH_MAX = 8

/** The contents of an included zone file, and the name to use for it in errors. */
export interface IncludedFile {
  readonly file: string
  readonly text: string
}

/**
 * Loads the file named by an `$INCLUDE`. `from` is the including file, or undefined for the zone's
 * main file. Throws a `CairnError` if the file cannot be loaded.
 */
export type IncludeLoader = (path: string, from: string | undefined) => IncludedFile

/** Parser state shared by all files of one zone. */
export interface ZoneParseContext {
  readonly errors: ZoneDiagnostics
  readonly warnings: ZoneDiagnostics
  readonly include: IncludeLoader
  readonly records: SourceRecord[]
  /** True in an import. A served zone file cannot have an ALIAS. */
  readonly allowsAlias?: boolean
  /**
   * Adds a file's text or a generated line to the zone's total size, before it is parsed. Throws
   * `too_large` if the zone exceeds its size limits.
   */
  readonly checkSize: (text: string) => void
}

/** Per-file parser state that carries over from one entry to the next. */
interface Scope {
  readonly file: string | undefined
  readonly depth: number
  origin: Uint8Array
  /**
   * The previous entry's owner name, which an entry without an owner inherits. `wire` is undefined
   * if the name was invalid, in which case the error has already been reported.
   */
  owner: { readonly wire: Uint8Array | undefined } | undefined
  defaultTtl: number | undefined
  lastTtl: number | undefined
}

/** Parses the entries of one zone file, and of the files that it includes, into records. */
export class EntryReader {
  readonly #context: ZoneParseContext
  readonly #scope: Scope

  constructor(context: ZoneParseContext, scope: Pick<Scope, 'origin'> & Partial<Scope>) {
    this.#context = context
    const fresh = { owner: undefined, defaultTtl: undefined, lastTtl: undefined }
    this.#scope = { file: undefined, depth: 0, ...fresh, ...scope }
  }

  readText(text: string): void {
    const entries = this.readEntries(text)
    while (entries.next().done !== true);
  }

  /** Like `readText`, but yields after each entry. */
  *readEntries(text: string): Generator<undefined, void> {
    const { file } = this.#scope
    for (const entry of tokenize(text, this.#context.errors, file)) {
      this.#read(entry)
      // More errors would not help the user. Stopping also ends recursive includes.
      if (this.#context.errors.isTruncated) return
      yield undefined
    }
  }

  #read(entry: ZoneEntry): void {
    const tokens = new TokenReader(entry.tokens)
    try {
      if (isDirective(entry)) this.#readDirective(tokens)
      else this.#readRecord(tokens, entry.isOwnerBlank, tokens.peek())
    } catch (error) {
      this.#fail(error, tokens.last)
    }
  }

  /**
   * Records a parse error. Rethrows internal errors, and `too_large`, which aborts the whole zone.
   */
  #fail(error: unknown, position: ZonePosition | undefined): void {
    if (!(error instanceof CairnError) || error.code === 'too_large') throw error
    this.#context.errors.add(position, error.message)
  }

  #readDirective(tokens: TokenReader): void {
    const { text } = tokens.take('directive')
    const scope = this.#scope
    switch (text.toUpperCase()) {
      case '$ORIGIN':
        scope.origin = tokens.name('origin', scope.origin)
        break
      case '$TTL':
        scope.defaultTtl = this.#boundTtl(tokens.seconds('TTL'), tokens.last)
        break
      case '$INCLUDE':
        this.#include(tokens)
        break
      case '$GENERATE':
        this.#generate(tokens)
        break
      default:
        throw zoneSyntaxError(`unknown directive "${shorten(text)}"`)
    }
    tokens.expectEnd()
  }

  /**
   * Handles `$INCLUDE file [origin]`. Changes that the included file makes to the origin (RFC 1035
   * §5.1), owner and default TTL end with that file. If the including file has no TTL yet, it
   * adopts that of the included file, which may hold the zone's `$TTL` and SOA.
   */
  #include(tokens: TokenReader): void {
    const scope = this.#scope
    const name = tokens.take('file')
    const origin = tokens.hasMore ? tokens.name('origin', scope.origin) : scope.origin
    if (scope.depth >= DEPTH_MAX)
      throw zoneSyntaxError(`$INCLUDE is nested more than ${DEPTH_MAX} levels deep`)
    try {
      const { file, text } = this.#context.include(name.text, scope.file)
      this.#context.checkSize(text)
      const inner = { ...scope, file, depth: scope.depth + 1, origin, owner: undefined }
      const reader = new EntryReader(this.#context, inner)
      reader.readText(text)
      scope.defaultTtl ??= reader.#scope.defaultTtl
      scope.lastTtl ??= reader.#scope.lastTtl
    } catch (error) {
      this.#fail(error, name)
    }
  }

  /**
   * Handles `$GENERATE` by parsing each generated line as an entry. Stops at the first invalid
   * line.
   */
  #generate(tokens: TokenReader): void {
    const position = tokens.last
    for (const line of generateLines(parseGenerateDirective(tokens))) {
      this.#context.checkSize(line)
      const errors = new ZoneDiagnostics('')
      const [entry] = tokenize(line, errors)
      const [error] = errors.list()
      if (error !== undefined) throw zoneSyntaxError(`"${shorten(line)}": ${error.message}`)
      try {
        if (entry !== undefined) this.#readRecord(new TokenReader(entry.tokens), false, position)
      } catch (error) {
        if (!(error instanceof CairnError)) throw error
        throw zoneSyntaxError(`"${shorten(line)}": ${error.message}`)
      }
    }
  }

  #readRecord(
    tokens: TokenReader,
    isOwnerBlank: boolean,
    position: ZonePosition | undefined,
  ): void {
    const scope = this.#scope
    if (!isOwnerBlank) scope.owner = { wire: undefined }
    if (scope.owner === undefined)
      throw zoneSyntaxError('the record has no owner name, and there is no previous owner')
    if (!isOwnerBlank) scope.owner = { wire: tokens.name('owner', scope.origin) }
    const owner = scope.owner.wire
    const explicitTtl = this.#readTtlAndClass(tokens)
    const type = takeType(tokens, this.#context)
    const rdata = parseRdata(type, tokens, scope.origin)
    const ttl = explicitTtl ?? this.#inheritedTtl(type, rdata, position)
    scope.lastTtl = ttl
    if (owner === undefined || position === undefined) return
    const { file, line, column } = position
    this.#context.records.push({ owner, type, ttl, rdata, position: { file, line, column } })
  }

  /**
   * Parses the optional TTL and class, in either order (RFC 1035 §5.1). Returns the TTL, if
   * present.
   */
  #readTtlAndClass(tokens: TokenReader): number | undefined {
    let ttl: number | undefined
    let hasClass = false
    for (;;) {
      const token = tokens.peek()
      if (token === undefined) return ttl
      const seconds = ttl === undefined ? parseSeconds(token.text) : undefined
      if (seconds !== undefined) {
        ttl = this.#boundTtl(seconds, tokens.take('TTL'))
      } else if (!hasClass && isClass(token.text)) {
        checkClass(tokens.take('class').text)
        hasClass = true
      } else {
        return ttl
      }
    }
  }

  /**
   * Returns the TTL for a record without one: `$TTL` (RFC 2308 §4), else the previous record's (RFC
   * 1035 §5.1), else the SOA minimum.
   */
  #inheritedTtl(type: number, rdata: Uint8Array, position: ZonePosition | undefined): number {
    const inherited = this.#scope.defaultTtl ?? this.#scope.lastTtl
    if (inherited !== undefined) return inherited
    if (type !== TYPE.SOA)
      throw zoneSyntaxError('missing TTL: add one to the record, or add a $TTL line above it')
    const minimum = soaMinimum(rdata)
    const fallback = `the SOA minimum, ${minimum}, is used for records without a TTL`
    const message = `missing $TTL: ${fallback}`
    this.#context.warnings.add(position, message)
    this.#scope.defaultTtl = minimum
    return minimum
  }

  #boundTtl(seconds: number, position: ZoneToken | undefined): number {
    if (seconds <= TTL_MAX) return seconds
    this.#context.warnings.add(
      position,
      `TTL ${seconds} is above ${TTL_MAX}: 0 is used (RFC 2181 §8)`,
    )
    return 0
  }
}

function isDirective(entry: ZoneEntry): boolean {
  const first = entry.tokens[0]
  return first !== undefined && first.text.startsWith('$') && !first.isQuoted && !entry.isOwnerBlank
}

function isClass(text: string): boolean {
  return /^(?:IN|CH|HS|CS|CLASS\d{1,5})$/i.test(text)
}

function checkClass(text: string): void {
  const upper = text.toUpperCase()
  if (upper === 'IN' || upper === `CLASS${CLASS.IN}`) return
  throw zoneSyntaxError(`class ${upper} is not supported; use IN`)
}

function takeType(tokens: TokenReader, { allowsAlias }: ZoneParseContext): number {
  const { text } = tokens.take('record type')
  const type = typeNumber(text)
  if (type === undefined && text.toUpperCase() === 'ALIAS') {
    if (allowsAlias === true) return PSEUDO_TYPE.ALIAS
    throw zoneSyntaxError('an ALIAS works only as a stored record: see cairn help record import')
  }
  if (type === undefined) throw zoneSyntaxError(`unknown record type "${shorten(text)}"`)
  if (isMetaType(type) || type === TYPE.ANY)
    throw zoneSyntaxError(`type ${text.toUpperCase()} is valid only in queries`)
  return type
}
