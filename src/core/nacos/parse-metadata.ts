import { utf8Length } from '../../kernel/charsets.ts'
import { CairnError } from '../../kernel/errors.ts'
import { intern } from '../../kernel/intern.ts'
import { NO_METADATA, type Metadata } from '../registry/instance.ts'
import { countJsonValues, parseJsonObjectAsText, scalarText } from './json.ts'
import { ResultError } from './result.ts'
import * as messages from './error-messages.ts'

/** Size limits for one metadata map. */
export interface MetadataLimits {
  readonly keysMax: number
  /** Maximum total size of keys and values, in UTF-8 bytes. */
  readonly bytesMax: number
}

/**
 * Parses metadata given as a JSON object or as `k1=v1,k2=v2`. A blank string and `null` are empty
 * metadata.
 */
export function parseMetadata(text: string, limits: MetadataLimits): Metadata {
  if (text === '' || text === 'null') return NO_METADATA
  if (text.length > maxMetadataJsonLength(limits)) throw tooLong(limits)
  if (!text.startsWith('{')) return validateMetadata(parsePairs(text, limits), limits)
  checkJsonValueCount(text, limits.keysMax, limits)
  const fields = parseJsonObjectAsText(text)
  if (fields === undefined) throw incorrect(text)
  return metadataFromJson(fields, limits)
}

/** Throws if a JSON text has more than `max` values. Call it before parsing. */
export function checkJsonValueCount(json: string, max: number, limits: MetadataLimits): void {
  if (countJsonValues(json) > max) throw tooMany(limits)
}

/**
 * Returns the maximum length of JSON text whose metadata could be within the size limits. One byte
 * of metadata may take six characters as a `\uXXXX` escape.
 */
export function maxMetadataJsonLength({ keysMax, bytesMax }: MetadataLimits): number {
  return 6 * bytesMax + 8 * keysMax
}

/** Converts parsed JSON fields to metadata. Scalars become strings and nulls are skipped. */
export function metadataFromJson(
  fields: ReadonlyMap<string, unknown>,
  limits: MetadataLimits,
): Metadata {
  if (fields.size === 0) return NO_METADATA
  const metadata = new Map<string, string>()
  for (const [key, value] of fields) {
    if (value === null || value === undefined) continue
    const text = scalarText(value)
    if (text === undefined) throw incorrect(key)
    metadata.set(intern(key), intern(text))
  }
  return validateMetadata(metadata, limits)
}

/**
 * Parses `k=v` pairs like Java's `split`: trailing empty pairs are ignored, and `k=` is invalid.
 */
function parsePairs(text: string, limits: MetadataLimits): Metadata {
  // The values are slices that retain this string, so it must not be much longer than they are.
  if (text.length > limits.bytesMax + 2 * limits.keysMax) throw tooLong(limits)
  const pieces = withoutLastCommas(text).split(',', limits.keysMax + 1)
  if (pieces.length > limits.keysMax) throw tooMany(limits)
  const metadata = new Map<string, string>()
  for (const piece of pieces) {
    const [key = '', value = '', extra] = piece.split('=', 3)
    if (value === '' || extra !== undefined) throw incorrect(text)
    metadata.set(intern(key.trim()), intern(value.trim()))
  }
  return metadata
}

/** Removes trailing commas with a loop, because `/,+$/` is quadratic. */
function withoutLastCommas(text: string): string {
  let end = text.length
  while (text[end - 1] === ',') end--
  return text.slice(0, end)
}

/**
 * Matches characters that JSON must encode as `\uXXXX`: most control characters, and lone
 * surrogates. They are rejected because they could make instance lists six times larger than the
 * metadata limits imply.
 */
const NEEDS_LONG_ESCAPE = /(?![\b\t\n\f\r])\p{Cc}|\p{Surrogate}/u

export function validateMetadata(metadata: Metadata, limits: MetadataLimits): Metadata {
  if (metadata.size > limits.keysMax) throw tooMany(limits)
  let bytes = 0
  for (const [key, value] of metadata) {
    if (NEEDS_LONG_ESCAPE.test(key) || NEEDS_LONG_ESCAPE.test(value)) throw unprintable()
    bytes += utf8Length(key) + utf8Length(value)
  }
  if (bytes > limits.bytesMax) throw tooLong(limits)
  return metadata
}

function incorrect(text: string): CairnError {
  return new ResultError(21002, messages.metadataIncorrect(text))
}

function tooLong(limits: MetadataLimits): CairnError {
  return new CairnError('invalid_argument', messages.metadataTooLong('metadata', limits.bytesMax))
}

function unprintable(): CairnError {
  return new CairnError('invalid_argument', messages.METADATA_UNPRINTABLE)
}

function tooMany(limits: MetadataLimits): CairnError {
  return new CairnError('invalid_argument', messages.metadataTooMany(limits.keysMax))
}
