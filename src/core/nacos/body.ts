import { CairnError } from '../../kernel/errors.ts'
import { NO_METADATA, type Metadata } from '../registry/instance.ts'
import { parseJson, type JsonObject } from '../../kernel/json.ts'
import { countJsonValues, isJsonObject, fieldMapOf, scalarText } from './json.ts'
import { parseDecimal, parseFlag, parseInteger } from './params.ts'
import { metadataFromJson, type MetadataLimits } from './parse-metadata.ts'
import { detach } from '../../kernel/intern.ts'

/**
 * Maximum length in characters of a stored client-supplied identifier, tag or digest. Longer values
 * are truncated.
 */
const SHORT_TEXT = 128

/**
 * Truncates a string to 128 characters. Returns a copy, so that the original can be
 * garbage-collected.
 */
export function truncateClientText(text: string): string {
  return detach(text.slice(0, SHORT_TEXT))
}

/** Maximum number of JSON values in a request. Parsing this many takes about 20 ms. */
const VALUES_MAX = 50_000
/**
 * The JSON values of a body are counted only if it has more characters than this. A shorter body
 * cannot hold more than `VALUES_MAX` values.
 */
const COUNT_THRESHOLD = 2 * VALUES_MAX

function isInt32(value: unknown): value is number {
  return typeof value === 'number' && Object.is(value, value | 0)
}

/**
 * Lenient accessor for a request's JSON object. Absent, null or mistyped fields yield '' or the
 * default. Like Jackson, it converts between numbers and strings.
 */
export class JsonBody {
  /** A body without fields. */
  static readonly EMPTY: JsonBody = new JsonBody({})
  readonly #fields: JsonObject

  private constructor(fields: JsonObject) {
    this.#fields = fields
  }

  /** Wraps a value. Returns undefined if it is not a JSON object. */
  static of(value: unknown): JsonBody | undefined {
    return isJsonObject(value) ? new JsonBody(value) : undefined
  }

  /**
   * Parses a body. Returns undefined if it is not a JSON object. Throws `too_large` if it has too
   * many values.
   */
  static parse(text: string): JsonBody | undefined {
    if (text.length > COUNT_THRESHOLD && countJsonValues(text) > VALUES_MAX) {
      throw new CairnError('too_large', `the request has more than ${VALUES_MAX} values`)
    }
    return JsonBody.of(parseJson(text))
  }

  #get(name: string): unknown {
    return Object.hasOwn(this.#fields, name) ? this.#fields[name] : undefined
  }

  text(name: string): string {
    return scalarText(this.#get(name)) ?? ''
  }

  /**
   * Returns a field truncated to 128 characters, for values retained while a client is connected.
   */
  shortText(name: string): string {
    return truncateClientText(this.text(name))
  }

  flag(name: string, fallback: boolean): boolean {
    const value = this.#get(name)
    return typeof value === 'boolean' ? value : parseFlag(this.text(name), fallback)
  }

  integer(name: string, fallback: number): number {
    const value = this.#get(name)
    if (isInt32(value)) return value
    const text = this.text(name)
    return text === '' ? fallback : parseInteger(text)
  }

  decimal(name: string, fallback: number): number {
    const value = this.#get(name)
    if (isInt32(value)) return value
    const text = this.text(name).trim()
    return text === '' ? fallback : parseDecimal(text)
  }

  has(name: string): boolean {
    return (this.#get(name) ?? null) !== null
  }

  /** Returns a nested object, or undefined if the field is not an object. */
  object(name: string): JsonBody | undefined {
    return JsonBody.of(this.#get(name))
  }

  /** Returns the objects in an array field, skipping other items. */
  objects(name: string): readonly JsonBody[] {
    const value = this.#get(name)
    if (!Array.isArray(value)) return []
    return value.flatMap((item) => JsonBody.of(item) ?? [])
  }

  /** Returns the strings in an array field. */
  strings(name: string): readonly string[] {
    const value = this.#get(name)
    return Array.isArray(value) ? value.filter((item) => typeof item === 'string') : []
  }

  /** Returns an object field as metadata. Any other value yields empty metadata. */
  pairs(name: string, limits: MetadataLimits): Metadata {
    const fields = fieldMapOf(this.#get(name))
    return fields === undefined ? NO_METADATA : metadataFromJson(fields, limits)
  }
}
