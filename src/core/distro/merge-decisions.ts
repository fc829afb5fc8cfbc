import type { MemberName } from '../cluster/ids.ts'
import { adoptDecisions } from '../registry/decisions.ts'
import type { Instance } from '../registry/instance.ts'
import { encodeInstanceRecord, readInstanceRecord } from '../registry/storage-format.ts'
import { mergeVersions, versionOf, type DecisionVersions } from './decision-versions.ts'
import type { WireRecord } from './messages.ts'

/** A copy of an instance with the versions of its drains and overrides. */
export interface DecidedInstance {
  readonly instance: Instance
  readonly decisions: DecisionVersions | undefined
}

/**
 * Returns a record with the newer decisions of another copy of its instance. The result needs a new
 * version, because anti-entropy compares nothing else. It gets the lowest possible timestamp, so
 * that the client's next registration or deregistration still replaces it.
 */
export function mergeDecisions(
  record: WireRecord,
  donor: DecidedInstance,
  self: MemberName,
): WireRecord {
  const instance = adoptDecisions(
    readInstanceRecord(donor.instance.key, record.value),
    donor.instance,
    (name) => versionOf(donor.decisions, name) > versionOf(record.decisions, name),
  )
  const decisions = mergeVersions(record.decisions, donor.decisions)
  return {
    ...record,
    at: record.at + 1,
    by: self,
    decisions,
    value: encodeInstanceRecord(instance),
  }
}
