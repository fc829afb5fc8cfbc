import { recordIdOf } from '../../core/distro/ids.ts'
import { parseStage, type ConnectionOwner, type RecordVersion } from '../../core/distro/record.ts'
import type { ReplicaRecord } from '../../core/distro/replicas.ts'
import { parseMemberName } from '../../core/cluster/ids.ts'
import { instanceRecordKey, readInstanceKey } from '../../core/registry/records.ts'
import type { EngineClock } from '../ports.ts'

/** Key prefix under which Distro record versions are stored on disk. */
export const RECORD_VERSION_PREFIX = 'version/'

/** Returns the disk key of an instance's record version. */
export function recordVersionKey({ ref, key }: ReplicaRecord): string {
  return RECORD_VERSION_PREFIX + instanceRecordKey(ref, key)
}

interface StoredVersion {
  readonly version: RecordVersion
  readonly holder: ConnectionOwner | undefined
  /**
   * Wall-clock time at which the instance had last been seen alive when this entry was written to
   * disk.
   */
  readonly lastSeenAt: number
}

export function encodeRecordVersion(
  { at, by, stage, holder }: ReplicaRecord,
  lastSeenAt: number,
): string {
  const { member = by, start = 0, since = 0 } = holder ?? {}
  return JSON.stringify([at, by, stage, member, start, lastSeenAt, since])
}

/**
 * Parses a stored record version. Returns undefined if it is unreadable, so that data from another
 * release cannot prevent startup.
 */
export function readReplica(
  path: string,
  value: string,
  clock: EngineClock,
): ReplicaRecord | undefined {
  try {
    const { ref, key } = readInstanceKey(path)
    const { version, holder, lastSeenAt } = readVersion(value)
    const lastSeen = clock.now() - Math.max(0, clock.wall() - lastSeenAt)
    return { name: recordIdOf(ref, key), ref, key, ...version, holder, lastSeenAt: lastSeen }
  } catch {
    return undefined
  }
}

function readVersion(value: string): StoredVersion {
  const json: unknown = JSON.parse(value)
  const [at, by, stage, member, start, lastSeenAt, since = 0] = Array.isArray(json)
    ? json.map(String)
    : []
  const holder = {
    member: parseMemberName(member ?? ''),
    start: Number(start),
    since: Number(since),
  }
  const version = {
    at: Number(at),
    by: parseMemberName(by ?? ''),
    stage: parseStage(Number(stage)),
  }
  return {
    version,
    holder: holder.start === 0 ? undefined : holder,
    lastSeenAt: Number(lastSeenAt),
  }
}
