/** Reads the JSON that members exchange and save. */
import { isObject, objectsIn } from '../../../kernel/json.ts'
import type { MemberObservation } from './name-use.ts'
import type { ClientTime, NameRow } from './caller-table.ts'

export function itemsOf(json: unknown): readonly unknown[] {
  return Array.isArray(json) ? json : []
}

export function parseNameRow(json: unknown): NameRow {
  const [id, time, missedAt, clients] = itemsOf(json)
  return [Number(id), Number(time), Number(missedAt), itemsOf(clients).map(parseClient)]
}

export function parseObservation(json: unknown): MemberObservation {
  const { since, gaps, clientsSince } = isObject(json) ? json : {}
  return {
    since: Number(since),
    gaps: objectsIn(gaps).map(({ from, to }) => ({ from: Number(from), to: Number(to) })),
    clientsSince: typeof clientsSince === 'number' ? clientsSince : undefined,
  }
}

function parseClient(json: unknown): ClientTime {
  const [address, time] = itemsOf(json)
  return [String(address), Number(time)]
}
