import type { TargetStatus } from '../core/risks/target-status.ts'
import type { ChangeWarning } from '../core/dns/stored/change-warning.ts'
import type { SecondarySerial } from '../core/dns/transfer/secondary-serial.ts'
import type { RiskReport } from './risks.ts'
import type { BlindSpotsJson, ObservationJson } from './callers.ts'

/** The records of one type at one name. */
export interface RecordSetJson extends BlindSpotsJson {
  /** In lower case, with a final dot. */
  readonly name: string
  readonly type: string
  readonly ttl: number
  /** In zone file syntax. */
  readonly values: readonly string[]
  /** The addresses among `values` whose PTR follows this record. */
  readonly reverse: readonly string[]
  /** True if the name's first label alone also has these values. */
  readonly short: boolean
  readonly owner: string | null
  readonly note: string | null
  /**
   * Only `stored` sets can be changed. `derived` is an SOA, a generated NS, or a PTR or short
   * name that follows a record. `file` is a record of a zone file.
   */
  readonly source: 'stored' | 'derived' | 'file'
  /** The name whose PTR or short name this is. */
  readonly follows: string | null
  readonly zone: string | null
  /** False if another zone hides the set, or if the import of its zone has not finished. */
  readonly isServed: boolean
  /** True for the static addresses of a name with an ALIAS, which only secondaries serve. */
  readonly isBesideAlias?: boolean
  readonly mayChange: boolean
  /** For a stored alias or delegation, unless it leads outside or to an unreadable service. */
  readonly target?: TargetStatus | undefined
}

export interface RecordListResponse {
  /** Present only with `notAskedFor`. */
  readonly observation?: ObservationJson | undefined
  /** The number of matching sets in all pages, or with `count=false` in this page. */
  readonly count: number
  readonly records: readonly RecordSetJson[]
  /** The value of `after` for the next page, or null on the last page. */
  readonly next: string | null
}

export interface RecordChangeJson {
  readonly name: string
  /** A record type, or `zone`. */
  readonly type: string
  /** The previous values in words. Empty if there were none. */
  readonly from: string
  readonly to: string
}

export interface RecordChangeResponse extends Partial<RiskReport> {
  readonly changed: boolean
  /** The first 1,000 changes, and the first 1,000 deletions. */
  readonly changes: readonly RecordChangeJson[]
  /** The numbers of record sets. */
  readonly counts: { readonly added: number; readonly changed: number; readonly removed: number }
  /** With `wait=true`, the members that have not confirmed that they serve the change. */
  readonly missedMembers: readonly string[]
  readonly warnings?: readonly ChangeWarning[]
}

export interface SharedAddressJson {
  readonly address: string
  readonly names: readonly string[]
}

export interface LeftAddressJson extends SharedAddressJson {
  /** The name's new address of the same family, if it has gained exactly one. */
  readonly replacedBy?: string | undefined
}

export interface RecordEditResponse extends RecordChangeResponse {
  /** The addresses that the name has lost and other names keep, with up to 100 of those names. */
  readonly leftBehind: readonly LeftAddressJson[]
  /** The same for the name's new addresses. */
  readonly sharedWith: readonly SharedAddressJson[]
  /** True if the change has created the name. */
  readonly isNewName: boolean
  /** True if other domains have records, and this is the first of its own domain. */
  readonly isNewDomain: boolean
  /** What a new host has not got, in a domain whose hosts have short names. */
  readonly lacks: readonly ('reverse' | 'short')[]
  /** After a deletion, the first stored aliases whose target has no records any more. */
  readonly brokenAliases: readonly string[]
}

/** An item of the parameter `files`. */
export interface ImportFileJson {
  readonly name: string
  readonly content: string
  readonly origin?: string
}

export interface RecordImportResponse extends RecordChangeResponse {
  /** The format of the first file. */
  readonly format: 'hosts' | 'dnsmasq' | 'zone'
  /** Lines with a loopback, link-local, multicast or unspecified address, or dnsmasq's settings. */
  readonly skippedLines: number
  /** The number of sets that stay as somebody has edited or deleted them. `notes` names them. */
  readonly keptEdits: number
  readonly notes: readonly string[]
}

export interface RecordExportResponse {
  readonly content: string
}

export interface PastRecordChangeJson extends RecordChangeJson {
  readonly at: string
  readonly by: string | null
}

export interface RecordHistoryResponse {
  /** Newest first. */
  readonly changes: readonly PastRecordChangeJson[]
  readonly silentMembers: readonly string[]
  /** The time of the last restore, which may have undone earlier changes. */
  readonly restoredAt: string | null
}

export interface ZoneJson {
  readonly zone: string
  readonly source: 'stored' | 'file'
  /** `hidden` by a zone file, `importing` until its import has finished, or a `broken` file. */
  readonly state: 'served' | 'hidden' | 'importing' | 'broken'
  readonly records: number
  readonly serial: number | null
  /** Null for a zone file. */
  readonly soa: string | null
  /** Empty for a zone file. */
  readonly nameServers: readonly string[]
  /** What each server in `dns.secondaries` last served. Only administrators see it. */
  readonly secondaries?: readonly Pick<SecondarySerial, 'secondary' | 'state' | 'serial'>[]
}

export interface ZoneListResponse {
  readonly zones: readonly ZoneJson[]
}

/** A TSIG key for dynamic updates. */
export interface ZoneKeyJson {
  /** In lower case, without a final dot. */
  readonly name: string
  readonly zones: readonly string[]
  /** Patterns in which `*` matches any text. Empty for all names of the zones. */
  readonly names: readonly string[]
  /** Empty for all types. */
  readonly types: readonly string[]
  readonly mayTransfer: boolean
  /** True if the key does not work, because `dns.tsig_keys` has the same name. */
  readonly isHidden: boolean
  readonly algorithm?: string
}

export interface ZoneKeyListResponse {
  readonly keys: readonly ZoneKeyJson[]
}

export interface NewZoneKeyResponse {
  readonly name: string
  readonly algorithm: string
  /** In base64. No other response has it. */
  readonly secret: string
  /** The key as a file for `nsupdate -k`. */
  readonly file: string
  /** With `wait=true`, the members that have not confirmed that they have the key. */
  readonly missedMembers: readonly string[]
}

export type ZoneKeyRemovalResponse = Pick<RecordChangeResponse, 'changed' | 'missedMembers'>
