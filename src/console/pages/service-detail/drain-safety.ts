import { POLICY_KEYS } from '../../../core/registry/policy-keys.ts'
import { useEffect } from 'preact/hooks'
import type { InstanceJson } from '../../../api/services.ts'
import { serverNow } from '../../api/client.ts'
import { isClustered } from '../../api/me.ts'
import { isSameHost } from '../../../kernel/address.ts'
import type { FreeTime } from './free-times.ts'
import { drainTexts } from './note-texts.tsx'
import type { ServiceWithSubscribers } from './instance-params.ts'

/**
 * Extra delay before a reload when a drain reaches its next stage, so that the server
 * has recorded the new state.
 */
const REFETCH_MARGIN_MS = 500

type DrainState = Pick<InstanceJson, 'state' | 'reason' | 'drain'>

/**
 * Returns true if the instance is drained (withdrawn from DNS before a shutdown) and no DNS cache
 * can still hold it. The server normally reports this as `safe_to_stop`. For a disabled instance,
 * the drain's cache expiry time `clearAt` is checked instead.
 */
function isClearOfCaches({ state, reason, drain }: DrainState): boolean {
  if (drain === null) return false
  return reason === 'safe_to_stop' || (state === 'off' && Date.parse(drain.clearAt) <= serverNow())
}

/**
 * Returns a warning text if Nacos clients may still use a drained instance, or undefined otherwise.
 * That concerns a drain that covers only DNS, unless the service has `nacos_routing=true`.
 */
export function subscriberWarning(
  { clients, users, metadata }: ServiceWithSubscribers,
  { state }: InstanceJson,
): string | undefined {
  if (state === 'off' || metadata[POLICY_KEYS.nacos_routing.key] === 'true') return undefined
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

/** Returns a warning if A and AAAA answers still have a drained instance's address. */
export function sharedAddressWarning(
  { instances }: ServiceWithSubscribers,
  { ip, port }: InstanceJson,
): string | undefined {
  const other = instances.find(
    (one) => one.share > 0 && one.port !== port && isSameHost(one.ip, ip),
  )
  return other && drainTexts().sharedAddress(other.port, port)
}

/** Returns a warning if some members have not confirmed that their answers omit an address. */
export function silenceWarning(time: FreeTime | undefined): string | undefined {
  const members = time?.silentMembers ?? []
  return members.length === 0 ? undefined : drainTexts().unconfirmed(members.join(', '))
}

/**
 * Calls `refetch` when a drain reaches its next stage: the instance leaves DNS answers, or
 * cached answers expire. The server sends no event for the second stage, which changes nothing
 * that it stores, and none for either stage in another namespace.
 */
export function useRefetchAtDeadline(
  instances: readonly DrainState[] | undefined,
  refetch: () => void,
): void {
  useEffect(() => {
    const now = serverNow()
    const waits = (instances ?? []).flatMap((instance) => {
      const { drain } = instance
      if (drain === null || isClearOfCaches(instance)) return []
      const isOut = Date.parse(drain.outAt) <= now
      return [Date.parse(isOut ? drain.clearAt : drain.outAt) - now]
    })
    if (waits.length === 0) return undefined
    // If the clocks differ, this repeats until the server has passed the deadline too.
    const timer = setTimeout(refetch, Math.max(0, Math.min(...waits)) + REFETCH_MARGIN_MS)
    return () => clearTimeout(timer)
  }, [instances])
}
