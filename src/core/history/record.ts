import type { Metadata } from '../registry/instance.ts'
import type { ChangeSubject, ChangeType, FieldEdit } from './change-types.ts'

/** An instance's state after a change, or just before its removal. */
export interface PastInstance {
  readonly ip: string
  readonly port: number
  readonly cluster: string
  readonly isEphemeral: boolean
  readonly weight: number
  /** The instance's `INSTANCE_STATUS`. */
  readonly standing: number
  /** Wall-clock time since which the instance had this status. */
  readonly since: number
  /**
   * Name of the bridge (connection to another registry) that imported the instance. Undefined for a
   * local instance.
   */
  readonly copiedFrom?: string | undefined
  /** The instance was in another data centre. */
  readonly far?: true | undefined
  readonly override?: PastOverride | undefined
  /** The error code of the last failed check, if checks had made the instance unhealthy. */
  readonly failure?: string | undefined
  /** The instance is unhealthy or expired because its gRPC connection was closed. */
  readonly isDisconnected?: true | undefined
  /** Set with `isDisconnected` if the client itself closed the connection (see `isClosed`). */
  readonly isClosed?: true | undefined
}

/** An operator's override of an instance's weight or `enabled` flag. */
interface PastOverride {
  /** The operator who set the override. Empty if unknown. */
  readonly by: string
  /** The client's own values for the overridden fields. */
  readonly reported: {
    readonly weight?: number | undefined
    readonly enabled?: boolean | undefined
  }
}

/**
 * The purpose of a history record. `news` is an event shown to users. `state` updates the recorded
 * state without being shown. `base` is part of the full snapshot with which each history segment
 * starts.
 */
export type RecordKind = 'news' | 'state' | 'base'

/** A decoded history record: an event, a state update or a snapshot entry. */
export interface HistoryRecord {
  /** Milliseconds since 1970, on a clock that the members agree on. */
  readonly at: number
  readonly kind: RecordKind
  readonly subject: ChangeSubject
  readonly what: ChangeType
  readonly namespace: string
  readonly group: string
  readonly name: string
  readonly instance: PastInstance | undefined
  /** The instance's previous weight, if the weight changed. */
  readonly weightBefore: number | undefined
  /** Share of healthy instances at or below which DNS returns all of a service's instances. */
  readonly protectThreshold: number
  /** The routing fields of the service or the instance (`routing-fields.ts`), if it had any. */
  readonly routing?: Metadata | undefined
  /** The changed fields other than the weight, if there were any. */
  readonly edits?: readonly FieldEdit[] | undefined
  /**
   * The account behind the change, or an anonymous caller's address. Undefined if the change was
   * automatic or the author is unknown.
   */
  readonly by: string | undefined
}

// Binary record layout (little-endian):
// 0: u16 record length
// 2: u8 flags
// 3: u8 index of the change type
// 4: u48 time
// 10: string of namespace, group and name, separated by newlines
// The subject's fields follow, then the author string. A string is a u16 byte length and UTF-8.
//
// Instance: string address, u16 port, string cluster (empty for the default), u32 weight, u8
// status. With SINCE, u48 time of the last status change. With WEIGHT, u32 previous weight. With
// MORE, string bridge, string operator, u32 client-reported weight, u8 index into `ENABLED_VALUES`
// combined with `FAR_BIT`. If the record continues after the author, a string with the cause of the
// last failed check follows, or `DISCONNECTED` or `CLOSED_BY_CLIENT`. Older releases ignore it.
//
// Service: u32 protect threshold. Weights are in thousandths, thresholds in millionths.
//
// Both may end with routing fields: alternating key and value strings after the failure string,
// which is empty if there is no failure. An empty key ends the routing fields. The changed fields
// follow it, each as three strings: name, previous value and new value.

export const RECORD_OFFSET = { LENGTH: 0, FLAGS: 2, WORD: 3, TIME: 4, NAMES: 10 } as const
/** Bits of a history record's flags byte. The lowest two hold the subject's index. */
export const RECORD_FLAG = {
  SUBJECT: 3,
  BASE: 4,
  EPHEMERAL: 8,
  STATE: 16,
  /** The record includes the time since which the instance had its status. */
  SINCE: 32,
  /** The record includes the previous weight. */
  WEIGHT: 64,
  /**
   * Set if the record has extra fields: the bridge that imported the instance and the operator's
   * override.
   */
  MORE: 128,
} as const
/**
 * The values that a history record can store, by index, for the `enabled` flag as the client
 * reported it. `undefined` is stored if no operator has overridden the flag.
 */
export const ENABLED_VALUES: readonly (boolean | undefined)[] = [undefined, false, true]
/**
 * Flag in a history record for an instance in another data centre. It shares a byte with the index
 * into `ENABLED_VALUES`.
 */
export const FAR_BIT = 4
/**
 * Sentinel stored in place of the client-reported weight when no operator has overridden the
 * weight.
 */
export const WEIGHT_NOT_SET = 0xffff_ffff
/** Stored in place of a failed check's cause for `PastInstance.isDisconnected`. */
export const DISCONNECTED = 'disconnected'
/** Likewise for `PastInstance.isClosed`. */
export const CLOSED_BY_CLIENT = 'closed_by_client'
export const WEIGHT_UNIT = 1_000
export const THRESHOLD_UNIT = 1_000_000
/** 2^32, for splitting a 48-bit time into two fields. */
export const TWO_POW_32 = 0x1_0000_0000
