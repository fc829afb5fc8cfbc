// Several clients can register one address. Each has a registration, and the registry holds one
// instance with the values of the listed registration. The other registrations wait.

import { hasSameHolders, isSameRegistration, type Instance, type Registration } from './instance.ts'
import { metadataCharCount } from './instances.ts'
import { withoutOverride } from './override.ts'

/**
 * Maximum metadata characters of a waiting HTTP registration, so that the instance's record stays
 * within `INSTANCE_RECORD_BYTES_MAX` at any setting.
 */
const WAITING_LENGTH_MAX = 16_384

/** Returns true if a registration asks for traffic. */
export function isUsable({ enabled, healthy, weight }: Registration): boolean {
  return enabled && healthy && weight > 0
}

/** Returns true if an instance's listed registration asks for traffic. */
export function hasUsableRegistration(instance: Instance): boolean {
  const { enabled = instance.enabled, weight = instance.weight } = instance.override?.said ?? {}
  return enabled && weight > 0 && isHealthyAsRegistered(instance)
}

/** Returns the values of an instance's listed registration, before checks and overrides. */
export function registrationOf(instance: Instance): Registration {
  return toRegistration({ ...withoutOverride(instance), healthy: isHealthyAsRegistered(instance) })
}

/** Returns true if two states of an instance differ at most in their drains and overrides. */
export function hasSameClientState(a: Instance, b: Instance): boolean {
  const hasSameHealth = a.healthy === b.healthy && a.down === b.down
  return (
    hasSameHealth &&
    hasSameHolders(a, b) &&
    isSameRegistration(registrationOf(a), registrationOf(b))
  )
}

/** Copies only the fields of a registration, so that keeping it retains nothing else. */
export function toRegistration(fields: Registration): Registration {
  const { weight, enabled, healthy, metadata, times } = fields
  return { weight, enabled, healthy, metadata, times }
}

/**
 * Returns the instance with `registration` as its waiting HTTP registration. One with too much
 * metadata is not kept, so the next heartbeat makes its client register again.
 */
export function withHttpRegistration(
  instance: Instance,
  registration: Registration | undefined,
): Instance {
  const fits = metadataCharCount(registration?.metadata) <= WAITING_LENGTH_MAX
  const httpRegistration = fits ? registration : undefined
  return httpRegistration === instance.httpRegistration
    ? instance
    : { ...instance, httpRegistration }
}

/** A failed check hides the health that the client reported, which is nearly always true. */
function isHealthyAsRegistered({ healthy, down }: Instance): boolean {
  return healthy || down !== undefined
}
