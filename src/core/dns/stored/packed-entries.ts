/**
 * The form in which the transfer thread receives and keeps the stored records: a name's sets as one
 * JSON string. That thread holds a second copy of all records, and reads them only for a transfer.
 * As objects, the sets of a name with one address take about three times the memory of the string.
 */
import type { DnsEntry, NameEntry, RecordSet } from './storage-format.ts'

export type PackedDnsEntry =
  | Exclude<DnsEntry, { readonly kind: 'name' }>
  | { readonly kind: 'name'; readonly name: string; readonly entry: undefined }
  | {
      readonly kind: 'packed'
      readonly name: string
      readonly since: number
      readonly json: string
    }

export function packEntry(change: DnsEntry): PackedDnsEntry {
  if (change.kind !== 'name') return change
  const { name, entry } = change
  if (entry === undefined) return { kind: 'name', name, entry }
  return { kind: 'packed', name, since: entry.since, json: JSON.stringify(entry.sets) }
}

/** Returns an entry that keeps the string, and parses it whenever its sets are read. */
export function openEntry(change: PackedDnsEntry): DnsEntry {
  if (change.kind !== 'packed') return change
  return { kind: 'name', name: change.name, entry: new PackedNameEntry(change.since, change.json) }
}

class PackedNameEntry implements NameEntry {
  readonly since: number
  readonly #json: string

  constructor(since: number, json: string) {
    this.since = since
    this.#json = json
  }

  get sets(): readonly RecordSet[] {
    return JSON.parse(this.#json)
  }
}
