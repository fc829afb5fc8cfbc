/** Decides how requests change the drains of an instance. */
import type { Millis } from '../../kernel/brand.ts'
import { drainsOf, HOST_MARK, requestsDrain } from './drain-marks.ts'
import type { DrainOptions, DrainReasons, Instance } from './instance.ts'

/** The label `HOST_MARK` stands for the drain of the instance's host. */
export interface DrainRequest extends DrainOptions {
  readonly coversNacos?: boolean | undefined
}

/**
 * Adds a drain, and returns `before` if that changes nothing. A request with a label never replaces
 * another drain of the instance, and one without a label replaces any other.
 */
export function addDrain(
  before: DrainReasons | null,
  request: DrainRequest,
  origin: Pick<DrainReasons, 'by' | 'at'>,
): DrainReasons {
  const { owner, isClusterOnly, coversNacos } = request
  if (owner === HOST_MARK) {
    return before?.host && before.host.until === undefined
      ? before
      : { ...before, ...origin, host: {} }
  }
  const dns = keepsDrain(before?.dns, request) ? before?.dns : { owner, isClusterOnly }
  const nacos =
    coversNacos !== true || keepsDrain(before?.nacos, { owner }) ? before?.nacos : { owner }
  const isSame = before !== null && dns === before.dns && nacos === before.nacos
  return isSame ? before : { ...before, ...origin, dns, nacos }
}

function keepsDrain(drain: DrainOptions | undefined, request: DrainOptions): boolean {
  if (drain === undefined) return false
  if (request.owner !== undefined) return true
  return (
    drain.owner === undefined && (request.isClusterOnly !== true || drain.isClusterOnly === true)
  )
}

/**
 * Removes the drains with a label, or else all but that of the host. Returns `before` if that
 * changes nothing, and null if no drain remains.
 */
export function removeDrain(
  before: DrainReasons | null,
  owner: string | undefined,
): DrainReasons | null {
  if (before === null) return null
  const host = owner === HOST_MARK ? undefined : before.host
  const [dns, nacos] = [before.dns, before.nacos].map((drain) =>
    owner === undefined || drain?.owner === owner ? undefined : drain,
  )
  if (host === before.host && dns === before.dns && nacos === before.nacos) return before
  return (host ?? dns ?? nacos) ? { ...before, host, dns, nacos } : null
}

/** Removes the drain that a host's rule has begun, if the rule has expired. */
export function withoutExpiredDrain(drains: DrainReasons | null, now: Millis): DrainReasons | null {
  return (drains?.host?.until ?? Infinity) <= now ? removeDrain(drains, HOST_MARK) : drains
}

export function isHostDrained(instance: Instance): boolean {
  return drainsOf(instance)?.host !== undefined
}

/** Names the drains that hold an instance, such as `host and instance`. Returns '' for none. */
export function describeDrains(instance: Instance): string {
  const drains = drainsOf(instance)
  const names = drains?.host ? ['host'] : []
  if (drains?.nacos) names.push('instance')
  else if (drains?.dns || (instance.drain && requestsDrain(instance.metadata)))
    names.push('instance (DNS)')
  return names.join(' and ')
}

/** Returns true if a request has left the drains of an instance as they were. */
export function hasSameDrains(before: Instance, after: Instance | undefined = before): boolean {
  const [a, b] = [before, after].map((one) => {
    const { host, dns, nacos } = drainsOf(one) ?? {}
    return JSON.stringify([host, dns, nacos, one.enabled, one.drain?.by])
  })
  return a === b
}
