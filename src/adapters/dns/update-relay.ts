/** The messages about dynamic updates between a DNS worker and the main thread. */
import type {
  SignedUpdate,
  UpdateAccess,
  UpdateOutcome,
  UpdateRejection,
} from '../../core/dns/update/outcome.ts'
import type { DynamicUpdates } from '../../engine/records/dynamic-updates.ts'

export type FromUpdateGate =
  /** `receivedAt` is in Unix ms. */
  | { readonly kind: 'update'; readonly update: SignedUpdate; readonly receivedAt: number }
  | { readonly kind: 'update_rejected'; readonly rejection: UpdateRejection }

export type ToUpdateGate =
  | { readonly kind: 'update_access'; readonly access: UpdateAccess }
  | { readonly kind: 'update_done'; readonly signature: string; readonly outcome: UpdateOutcome }

export type UpdateHandler = Pick<DynamicUpdates, 'apply' | 'reject'>

/** Passes a DNS worker's message to the engine, and the outcome of an update back. */
export async function relayUpdate(
  updates: UpdateHandler,
  message: FromUpdateGate,
  reply: (message: ToUpdateGate) => void,
): Promise<void> {
  if (message.kind === 'update_rejected') return updates.reject(message.rejection)
  const { update, receivedAt } = message
  const waitedMs = performance.timeOrigin + performance.now() - receivedAt
  const outcome = await updates.apply(update, waitedMs)
  reply({ kind: 'update_done', signature: update.signature, outcome })
}
