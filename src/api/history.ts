import type { ExplainedInstance } from './dns.ts'
import type { RouteJson } from './services.ts'
import type { InstanceCause, InstanceReason } from '../core/routing/reasons.ts'
import type { ChangeType, ChangeSubject, FieldEdit } from '../core/history/change-types.ts'

export interface ServiceHistoryResponse extends HistoryResponse {
  /**
   * The state of the service at the requested time. `strict` is the normal state. `fail_open` means
   * that DNS returned unhealthy instances because none was healthy. The other values give the
   * reason why there is no data.
   */
  readonly state: 'fail_open' | 'strict' | 'no_service' | 'stopped' | 'too_old'
  readonly instances: readonly PastInstanceJson[]
  /** The name's route at that time. Absent if it had neither a route nor a split. */
  readonly route?: RouteJson | undefined
  readonly at: string
}

export interface HistoryResponse {
  /** The changes up to the requested time, newest first. */
  readonly changes: readonly PastChangeJson[]
  /** The cursor for older changes, or null if there are none. */
  readonly next: string | null
  readonly silentMembers: readonly string[]
}
export interface PastChangeJson extends ChangeJson {
  readonly weight: number | null
  readonly weightBefore: number | null
  readonly reason: InstanceReason | null
  /** Why the instance is out of service or was removed. */
  readonly cause?: InstanceCause | undefined
  readonly text: string | null
}

/**
 * A change to an instance, service, config or cluster member, as sent in a `change` event of the
 * server-sent event stream `GET events?namespaceId=`. Above 10 changes per second, the server
 * aggregates them. If changes were missed, it sends a `lost` event. A `state` event has the same
 * fields, and reports a change that no list shows, such as a new cause of a failure.
 */
export interface ChangeJson {
  /** The change's ID, present only in lists. */
  readonly id?: string | undefined
  readonly at: string
  readonly subject: ChangeSubject
  readonly what: ChangeType
  readonly namespace: string
  readonly group: string
  readonly name: string
  /** The instance's address, if the change concerns a single instance. */
  readonly instance: string | null
  readonly count: number
  readonly by: string | null
  /** The fields that an update of an instance or service changed. */
  readonly edits?: readonly FieldEdit[] | undefined
  /** The error code of the last failed check of an unhealthy instance. */
  readonly error?: string | undefined
}

export interface ChangesResponse {
  readonly changes: readonly ChangeJson[]
}

export interface PastInstanceJson extends ExplainedInstance {
  /**
   * The cluster members that reported this state of the instance. Filled only if the members
   * disagreed.
   */
  readonly members: readonly string[]
}
