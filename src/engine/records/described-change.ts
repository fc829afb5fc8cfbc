/** Words the changes of records and zones, for responses, the log and the history. */
import { typeName } from '../../core/dns/rdata/type-names.ts'
import { describeSet, type Replacement, type SetChange } from '../../core/dns/stored/draft.ts'
import { withSerial, type ZoneEntry } from '../../core/dns/stored/storage-format.ts'
import { isComplete } from '../../core/dns/stored/record-tree.ts'

export interface DescribedChange {
  readonly name: string
  /** A record type, or `zone`. */
  readonly type: string
  /** Empty if the set or zone did not exist. */
  readonly from: string
  readonly to: string
}

export function describeSetChange({ name, type, before, after }: SetChange): DescribedChange {
  return { name, type: typeName(type), from: describeSet(before), to: describeSet(after) }
}

export function describeZoneChange(
  name: string,
  { before, after }: Replacement<ZoneEntry>,
): DescribedChange {
  return { name, type: 'zone', from: describeZone(before), to: describeZone(after) }
}

function describeZone(zone: ZoneEntry | undefined): string {
  return isComplete(zone) ? `SOA ${withSerial(zone.soa, zone.serial)}` : ''
}
