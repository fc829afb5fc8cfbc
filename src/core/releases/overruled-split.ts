/**
 * An operator's end of a canary outlasts a service file that still declares the canary. Otherwise
 * the next `cairn apply`, or a restart under `cairn-register@`, would send traffic to it again.
 */
import type { ServiceOwner } from '../registry/owners.ts'
import { SPLIT_KEY } from '../registry/routing.ts'
import type { ServiceSettings } from '../registry/state.ts'
import { omitKeys } from './definition.ts'
import { metadataPolicyKey } from './policy.ts'

export const SPLIT_POLICY_KEY: string = metadataPolicyKey(SPLIT_KEY)

/** Returns the digest of the split that an owner's file declares, if it declares one. */
export function declaredSplitOf({ claims }: Pick<ServiceOwner, 'claims'>): string | undefined {
  return claims.find(([key]) => key === SPLIT_POLICY_KEY)?.[1] || undefined
}

/** Replaces or removes the split, and marks the splits that owners declare as overruled. */
export function overruleSplit(
  settings: ServiceSettings,
  split: string | undefined,
): ServiceSettings {
  const metadata =
    split === undefined
      ? omitKeys(settings.metadata, SPLIT_KEY)
      : new Map(settings.metadata).set(SPLIT_KEY, split)
  const owners = settings.owners?.map((owner) => {
    return { ...owner, overruledSplit: declaredSplitOf(owner) }
  })
  return { ...settings, metadata, owners }
}
