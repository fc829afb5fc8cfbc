import type { EngineClock } from '../../../engine/ports.ts'
import { millis } from '../../../kernel/brand.ts'
import { JSON_TYPE, type JsonReply, type JsonText } from '../messages/send.ts'
import type { Exactly, OnlyDeclaredFields } from './exact-fields.ts'

export const EMPTY_JSON_REPLY: JsonReply<Record<string, never>> = jsonReply({})

/** Serializes a response. `Body` is inferred from the route of the enclosing `apiEndpoint`. */
export function jsonReply<Body = never, Value = Body>(
  value: Exactly<Value, Body>,
): JsonReply<Body> {
  return { status: 200, type: JSON_TYPE, body: JSON.stringify(value) }
}

/** Returns the fields of `head`, followed by the field `key` with rows from `stringifyRows`. */
export function listReply<Body, Key extends keyof Body & string, Head, Rows>(
  head: Exactly<Head, Omit<Body, Key>>,
  key: Key,
  rows: JsonText<Rows> & NoInfer<JsonText<Body[Key]> & OnlyDeclaredFields<Rows, Body[Key]>>,
): JsonReply<Body> {
  const body = `${JSON.stringify(head).slice(0, -1)},"${key}":${rows}}`
  return { status: 200, type: JSON_TYPE, body }
}

/** Formats a timestamp in milliseconds as ISO 8601. */
export function isoDate(timestamp: number): string {
  return new Date(timestamp).toISOString()
}

/** Like `isoDate`, but returns null for undefined. */
export function isoDateOrNull(timestamp: number | undefined): string | null {
  return timestamp === undefined ? null : isoDate(timestamp)
}

/** Number of rows serialized per event-loop iteration. A batch takes a few milliseconds. */
const ROWS_PER_TICK = 1_000

/** Serializes a long list as a JSON array, yielding to the event loop between batches. */
export async function stringifyRows<Row, Json>(
  clock: Pick<EngineClock, 'after'>,
  rows: readonly Row[],
  toJson: (row: Row) => Json,
): Promise<JsonText<readonly Json[]>> {
  const parts: string[] = []
  for (let at = 0; at < rows.length; at += ROWS_PER_TICK) {
    if (at > 0) await new Promise<void>((resolve) => clock.after(millis(0), resolve))
    parts.push(JSON.stringify(rows.slice(at, at + ROWS_PER_TICK).map(toJson)).slice(1, -1))
  }
  return `[${parts.join(',')}]`
}

/** Returns an object whose time `since` is an ISO date. */
export function withIsoSince<Dated extends { readonly since: number }>(
  value: Dated,
): Omit<Dated, 'since'> & { readonly since: string } {
  return { ...value, since: isoDate(value.since) }
}
