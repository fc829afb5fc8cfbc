import { CairnError } from '../../../kernel/errors.ts'
import { zoneSyntaxError } from '../rdata/token-reader.ts'
import { checkZone } from './check-zone.ts'
import { EntryReader, type IncludeLoader } from './entry-reader.ts'
import { ZoneDiagnostics, type ZoneReadResult } from './diagnostics.ts'

/** Maximum total characters in all files of a zone, far above any hand-maintained zone. */
const CHARACTERS_MAX = 256 * 1024 * 1024

/** Maximum number of files and generated lines in a zone, which stops runaway includes. */
const TEXTS_MAX = 4_000_000

/**
 * Parses and validates the master file (RFC 1035 §5) of the zone at `apex`. Reports all errors, not
 * only the first, using `file` as the file name.
 */
export function readZone(
  text: string,
  file: string,
  apex: Uint8Array,
  include: IncludeLoader = includeNothing,
): ZoneReadResult {
  const errors = new ZoneDiagnostics(file)
  const warnings = new ZoneDiagnostics(file)
  const context = { errors, warnings, include, records: [], checkSize: createSizeCheck() }
  try {
    context.checkSize(text)
    new EntryReader(context, { origin: apex }).readText(text)
  } catch (error) {
    if (!(error instanceof CairnError)) throw error
    errors.add(undefined, error.message)
  }
  const records = checkZone(context.records, apex, errors, warnings)
  return { records, errors: errors.list(), warnings: warnings.list() }
}

/** Returns a function that counts parsed text and throws once the zone exceeds its size limits. */
function createSizeCheck(): (text: string) => void {
  let characters = 0
  let texts = 0
  return (text) => {
    characters += text.length
    texts++
    if (characters > CHARACTERS_MAX) throw tooLarge(`${CHARACTERS_MAX} characters`)
    if (texts > TEXTS_MAX) throw tooLarge(`${TEXTS_MAX} files and generated lines`)
  }
}

function tooLarge(limit: string): CairnError {
  return new CairnError('too_large', `the zone has more than ${limit}`)
}

function includeNothing(): never {
  throw zoneSyntaxError('$INCLUDE is not available for this zone')
}
