import type { HistoryResult, HistoryQuery } from '../../core/history/query.ts'
import type { HistoryRetention } from './history-directory.ts'
import type { HistoryLoss } from './history-loss.ts'

/** Startup data of the history thread. */
export interface HistoryWorkerData {
  readonly folder: string
  readonly limits: HistoryRetention
}

/**
 * Messages from the main thread to the history thread. Every message except `begin` gets one reply,
 * and replies arrive in request order.
 */
export type HistoryRequest =
  | { readonly kind: 'begin'; readonly now: number }
  | { readonly kind: 'write'; readonly records: Uint8Array<ArrayBuffer> }
  | { readonly kind: 'ask'; readonly question: HistoryQuery }
  | { readonly kind: 'close' }

/** Replies from the history thread to the main thread. */
export type HistoryReply =
  | {
      readonly kind: 'written'
      /** Total size of the history files in bytes. */
      readonly bytes: number
      /** Total number of records dropped. */
      readonly lost: number
      /** Why writes are failing. Undefined if the last write succeeded. */
      readonly fault: string | undefined
    }
  | { readonly kind: 'answered'; readonly answer: HistoryResult }
  | { readonly kind: 'failed'; readonly message: string }
  /** The history directory could not be opened. No further reply follows. */
  | { readonly kind: 'unusable'; readonly message: string }
  | { readonly kind: 'closed' }
  | { readonly kind: 'loss'; readonly loss: HistoryLoss }
