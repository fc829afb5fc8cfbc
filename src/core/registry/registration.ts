// Several clients can register one address. Each has a registration, and the registry holds one
// instance with the values of the listed registration. The other registrations wait.

import { type Instance, type Registration } from './instance.ts'
import { metadataCharCount } from './instances.ts'
import { withoutOverride } from './override.ts'
import { withoutRules } from './rules/apply-rules.ts'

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
  const own = instance.ruled?.own ?? instance
  const { enabled = own.enabled, weight = own.weight } = own.override?.said ?? {}
  return enabled && weight > 0 && isHealthyAsRegistered(instance)
}

/** Returns the values of an instance's listed registration, before checks, updates and rules. */
export function registrationOf(instance: Instance): Registration {
  const client = withoutOverride(withoutRules(instance))
  return toRegistration({ ...client, healthy: isHealthyAsRegistered(instance) })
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
