import { isObject } from '../../kernel/json.ts'

/** What a database reports about its history. It helps a person to choose between two primaries. */
export interface Evidence {
  /** PostgreSQL's timeline, which increases with every promotion. */
  readonly timeline?: string
  /** PostgreSQL's system identifier, Redis' replication ID, or the UUID of a MySQL server. */
  readonly systemId?: string
  /** The write position in the database's own notation: an LSN, an offset or a GTID set. */
  readonly position?: string
}

const FIELDS = ['timeline', 'systemId', 'position'] as const
/** A longer value, such as a GTID set with many sources, is cut and ends with three dots. */
const LENGTH_MAX = 256
/** Only numbers and identifiers, so that a checked server cannot show users a text of its own. */
const NOTATION = /^[\da-f][\da-f/:,-]*(?:\.{3})?$/i

/** Returns the valid fields of the evidence from a database or a peer, or undefined if none is. */
export function readEvidence(source: unknown): Evidence | undefined {
  if (!isObject(source)) return undefined
  const evidence: { -readonly [Field in keyof Evidence]: string } = {}
  for (const field of FIELDS) {
    const value = source[field]
    const text = typeof value === 'string' || typeof value === 'number' ? `${value}` : ''
    if (!NOTATION.test(text)) continue
    evidence[field] = text.length > LENGTH_MAX ? `${text.slice(0, LENGTH_MAX - 3)}...` : text
  }
  return Object.keys(evidence).length === 0 ? undefined : evidence
}

/** Returns a lineage from a database, a peer or the store, or undefined if it is invalid. */
export function readLineage(value: unknown): string | undefined {
  return readEvidence({ systemId: value })?.systemId
}
