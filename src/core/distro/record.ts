import { CairnError } from '../../kernel/errors.ts'
import type { MemberName, MemberProcess } from '../cluster/ids.ts'

/**
 * Lifecycle stage of a registered instance that has not disconnected. A registration only moves
 * forward, from `OPEN` to `CLOSED` to `GONE`.
 */
export const OPEN = 0
/** Stage of an instance whose client connection has closed. */
export const CLOSED = 1
/** Stage of a deregistered instance (a tombstone). */
export const GONE = 2

export type RecordStage = typeof OPEN | typeof CLOSED | typeof GONE

export function parseStage(value: number): RecordStage {
  if (value === OPEN || value === CLOSED || value === GONE) return value
  throw new CairnError('invalid_argument', `unknown record stage ${value}`)
}

/** Version of a Distro record. The highest version wins on every member. */
export interface RecordVersion {
  /**
   * Wall-clock time of the request that created this version, increased if needed to exceed every
   * version that the member had seen.
   */
  readonly at: number
  /** The member that handled the request. */
  readonly by: MemberName
  readonly stage: RecordStage
}

/** The member process that holds an instance's client connection. */
export interface ConnectionOwner extends MemberProcess {
  /**
   * Identifies when the client connected, as the timestamp of the record version written then. If
   * two member processes both claim the client's connection, the higher value wins.
   */
  readonly since: number
}

/** Returns true if `version` is newer than `than`, or if `than` is undefined. */
export function isNewerVersion(version: RecordVersion, than: RecordVersion | undefined): boolean {
  if (than === undefined) return true
  if (version.at !== than.at) return version.at > than.at
  if (version.by !== than.by) return version.by > than.by
  return version.stage > than.stage
}

export function isSameVersion(a: RecordVersion, b: RecordVersion | undefined): boolean {
  return a.at === b?.at && a.by === b.by && a.stage === b.stage
}

/** Returns true if the given process owns the connection. */
export function isHeldBy(
  holder: ConnectionOwner | undefined,
  { member, start }: MemberProcess,
): boolean {
  return holder?.member === member && holder.start === start
}

interface OwnedVersion extends Pick<RecordVersion, 'at' | 'by'> {
  readonly holder: ConnectionOwner | undefined
}

/**
 * Returns true if a heartbeat reported for one record of an instance also renews the other. That is
 * the case if neither record has a client connection, or if both have the same version.
 */
export function sharesLiveness(a: OwnedVersion, b: OwnedVersion): boolean {
  const usesHeartbeats = a.holder === undefined && b.holder === undefined
  return usesHeartbeats || (a.at === b.at && a.by === b.by)
}

/**
 * Returns true if the client has reconnected since the connection described by `holder`, that is,
 * if the `local` record has a newer connection.
 */
export function hasClientMoved(
  local: Partial<OwnedVersion> | undefined,
  holder: ConnectionOwner | undefined,
): boolean {
  return holder !== undefined && (local?.holder?.since ?? 0) > holder.since
}
