import {
  encodeVersions,
  readVersions,
  type DecisionVersions,
} from '../../core/distro/former-versions.ts'
import { recordIdOf } from '../../core/distro/ids.ts'
import { parseStage, type ConnectionOwner, type RecordVersion } from '../../core/distro/record.ts'
import type { ReplicaRecord } from '../../core/distro/replicas.ts'
import { parseMemberName, type MemberName } from '../../core/cluster/ids.ts'
import {
  instanceRecordKey,
  readInstanceKey,
  type ParsedInstanceKey,
} from '../../core/registry/storage-format.ts'
import { intern } from '../../kernel/intern.ts'
import { asString } from '../../kernel/json.ts'
import type { EngineClock } from '../ports.ts'

/** Key prefix under which Distro record versions are stored on disk. */
const RECORD_VERSION_PREFIX = 'version/'

/** Returns the disk key of an instance's record version. */
export function recordVersionKey({ ref, key }: ReplicaRecord): string {
  return RECORD_VERSION_PREFIX + instanceRecordKey(ref, key)
}

/** Returns the disk key of the version for that of an instance, and the reverse. */
export function partnerKey(key: string): string {
  return key.startsWith(RECORD_VERSION_PREFIX)
    ? key.slice(RECORD_VERSION_PREFIX.length)
    : RECORD_VERSION_PREFIX + key
}

interface StoredVersion extends RecordVersion {
  readonly holder: ConnectionOwner | undefined
  /**
   * Wall-clock time at which the instance had last been seen alive when this entry was written to
   * disk.
   */
  readonly lastSeenAt: number
  readonly decisions: DecisionVersions | undefined
}

export function encodeRecordVersion(
  { at, by, stage, holder, decisions }: ReplicaRecord,
  lastSeenAt: number,
): string {
  const { member = by, start = 0, since = 0 } = holder ?? {}
  const fields = [at, by, stage, member, start, lastSeenAt, since]
  return JSON.stringify(decisions === undefined ? fields : [...fields, encodeVersions(decisions)])
}

/**
 * Returns the record versions in a page of stored entries. Unreadable ones are skipped, so that
 * data from another release cannot prevent startup.
 */
export function readReplicas(
  page: ReadonlyMap<string, string>,
  clock: EngineClock,
): readonly ReplicaRecord[] {
  const replicas: ReplicaRecord[] = []
  const now = clock.now()
  const wall = clock.wall()
  let location: ParsedInstanceKey | undefined
  for (const [entry, value] of page) {
    if (!entry.startsWith(RECORD_VERSION_PREFIX)) continue
    try {
      location = readInstanceKey(entry.slice(RECORD_VERSION_PREFIX.length), location)
      const { ref, key } = location
      const { at, by, stage, holder, lastSeenAt: seenAtWall, decisions } = readVersion(value)
      const lastSeenAt = now - Math.max(0, wall - seenAtWall)
      const name = recordIdOf(ref, key)
      replicas.push({ name, ref, key, at, by, stage, holder, lastSeenAt, decisions })
    } catch {
      continue
    }
  }
  return replicas
}

function readVersion(value: string): StoredVersion {
  const json: unknown = JSON.parse(value)
  const fields: readonly unknown[] = Array.isArray(json) ? json : []
  const [at, by, stage, member, start, lastSeenAt, since = 0, decisions] = fields
  const holder = { member: readMember(member), start: Number(start), since: Number(since) }
  return {
    at: Number(at),
    by: readMember(by),
    stage: parseStage(Number(stage)),
    holder: holder.start === 0 ? undefined : holder,
    lastSeenAt: Number(lastSeenAt),
    decisions: readVersions(asString(decisions)),
  }
}

function readMember(value: unknown): MemberName {
  return parseMemberName(intern(asString(value)))
}
