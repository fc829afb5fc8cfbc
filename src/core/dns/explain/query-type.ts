import { invalid } from '../../../kernel/errors.ts'
import { isMetaType, typeNumber } from '../rdata/type-names.ts'

/** Parses a record type to its code. Throws for unknown types and for meta-types such as AXFR. */
export function parseQueryType(text: string): number {
  const type = typeNumber(text) ?? 0
  if (!isMetaType(type)) return type
  throw invalid(`type must be a DNS record type such as A or TXT, got ${text}`)
}
