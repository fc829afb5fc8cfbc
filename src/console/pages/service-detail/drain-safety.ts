import type { InstanceJson } from '../../../api/services.ts'
import { serverNow } from '../../api/client.ts'
import { isClustered } from '../../api/me.ts'
import { drainTexts } from './note-texts.tsx'
import type { ServiceWithSubscribers } from './instance-params.ts'

/**
 * Returns true if the instance is drained (withdrawn from DNS before a shutdown) and no DNS cache
 * can still hold it. The server normally reports this as `safe_to_stop`. For a disabled instance,
 * the drain's cache expiry time `clearAt` is checked instead.
 */
export function isClearOfCaches({ state, reason, drain }: InstanceJson): boolean {
  if (drain === null) return false
  return reason === 'safe_to_stop' || (state === 'off' && Date.parse(drain.clearAt) <= serverNow())
}

/**
 * Returns a warning text if Nacos clients may still use a drained instance, or undefined otherwise.
 * Draining removes an instance only from DNS answers, so subscribers keep using it until it is
 * disabled.
 */
export function subscriberWarning(
  { clients, users }: ServiceWithSubscribers,
  { state }: InstanceJson,
): string | undefined {
  if (state === 'off') return undefined
  const texts = drainTexts()
  const count = users?.clients.length ?? clients
  if (count > 0) return texts.clientsUse(count)
  const isComplete = users?.isWhole ?? !isClustered.value
  return isComplete ? undefined : texts.othersMayUse
}

/**
 * Returns the warning text for a drained instance whose service has no healthy instance left, so
 * that it may be the last one that works. Returns undefined if the service has a healthy instance.
 */
export function lastInstanceWarning({ well }: ServiceWithSubscribers): string | undefined {
  return well === 0 ? drainTexts().mayBeLast : undefined
}
