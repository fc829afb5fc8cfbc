import type { WebhookJson } from '../../../api/webhooks.ts'

export type WebhookState = 'failing' | 'delivering' | 'testPassed' | 'idle'

/** Returns the state that follows from the latest request, which is a delivery or a test. */
export function webhookStateOf({
  fault,
  lastSent,
  lastTest,
}: Pick<WebhookJson, 'fault' | 'lastSent' | 'lastTest'>): WebhookState {
  // The server reports a fault only if no delivery has succeeded since. ISO times sort as text.
  const lastAttemptAt = fault?.at ?? lastSent ?? ''
  if (lastTest !== undefined && lastTest.at > lastAttemptAt)
    return lastTest.fault === null ? 'testPassed' : 'failing'
  if (fault !== null) return 'failing'
  return lastSent === null ? 'idle' : 'delivering'
}
