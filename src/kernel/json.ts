import { CairnError } from './errors.ts'

/** A JSON object whose fields have not been validated. */
export type JsonObject = Readonly<Record<string, unknown>>

/** A JSON object with the field names of `Shape`. Any field may be missing or have another type. */
export type Unvalidated<Shape> = { readonly [Key in keyof NonNullable<Shape>]?: unknown }

/** Parses JSON. Returns undefined if the text is invalid. */
export function parseJson(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch {
    return undefined
  }
}

export function parseRecordJson(value: string): JsonObject {
  const parsed: unknown = JSON.parse(value)
  if (isObject(parsed)) return parsed
  throw new CairnError('invalid_argument', 'the record is not a JSON object')
}

export function isObject(value: unknown): value is JsonObject {
  return typeof value === 'object' && value !== null
}

/** Returns the items of an array that are objects, or an empty array for a non-array. */
export function objectsIn(value: unknown): readonly JsonObject[] {
  return Array.isArray(value) ? value.filter(isObject) : []
}

/** Returns a shallow copy of an object, or an empty object for any other value. */
export function asObject<Shape = JsonObject>(value: unknown): Unvalidated<Shape>
export function asObject(value: unknown): JsonObject {
  return isObject(value) ? { ...value } : {}
}

/** Returns the value if it is a string, otherwise ''. */
export function asString(value: unknown): string {
  return typeof value === 'string' ? value : ''
}

/** Applies `asString` to each item of an array. Returns an empty array for a non-array. */
export function asStrings(value: unknown): readonly string[] {
  return Array.isArray(value) ? value.map(asString) : []
}

/** Applies `asObject` to each item of an array. Returns an empty array for a non-array. */
export function asObjects<Shape = JsonObject>(value: unknown): readonly Unvalidated<Shape>[]
export function asObjects(value: unknown): readonly JsonObject[] {
  return Array.isArray(value) ? value.map(asObject) : []
}

/**
 * Returns a required numeric field. Throws if it is missing, which means that the record is corrupt
 * or from a newer version.
 */
export function requireNumber(value: unknown): number {
  if (typeof value === 'number') return value
  throw new CairnError('invalid_argument', 'a required numeric field is missing')
}

/**
 * Reads an array of key-value pairs. Pairs preserve order, whereas an object would put numeric keys
 * first.
 */
export function readPairs(value: unknown): readonly (readonly [string, string])[] {
  const pairs: (readonly [string, string])[] = []
  // A loop, because `flatMap` is several times slower and this runs for every stored instance.
  for (const pair of Array.isArray(value) ? (value satisfies unknown[]) : []) {
    if (Array.isArray(pair)) pairs.push([String(pair[0]), String(pair[1])])
  }
  return pairs
}
