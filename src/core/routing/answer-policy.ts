import { POLICY_KEYS, readPolicy, type LocalityMode } from '../registry/policy-keys.ts'
import { routingOf } from '../registry/routing.ts'
import type { RegistryService } from '../registry/state.ts'
import { isLeaving } from './instance-status.ts'

/** Per-namespace overrides of the server's answer policy. Absent fields use the server's value. */
export interface NamespacePolicy {
  /** TTL of service records in the namespace, in seconds. */
  readonly ttl?: number
  readonly answers?: number
}

/** Default DNS answer settings for services. A service's metadata can override them. */
export interface AnswerPolicy {
  /** TTL of service records, in seconds. */
  readonly ttl: number
  /**
   * Maximum number of addresses per response. 0 lets the server choose the number, and −1 returns
   * all addresses.
   */
  readonly answers: number
  readonly locality?: LocalityMode
  /** How long direct callers may keep an address. Absent for `DEFAULT_GRACE_MS`. */
  readonly graceMs?: number
  /** Whether a name without a healthy instance returns unhealthy ones. Absent means true. */
  readonly failOpen?: boolean
  /** The Nacos clusters to which `dns.localities` maps clients, in lower case. */
  readonly sites?: ReadonlySet<string>
  /** By namespace ID. A server updates this map when its settings come to mean other namespaces. */
  readonly namespaces?: ReadonlyMap<string, NamespacePolicy>
}

/** Default values of the `dns.ttl` and `dns.answers` settings. */
export const DEFAULT_POLICY: AnswerPolicy = { ttl: 0, answers: 0 }

/** Maximum TTL of a service's records, in seconds, while one of its instances is draining. */
export const DRAINING_TTL = 1

type PolicySubject = Pick<RegistryService, 'ref' | 'settings'>
type TtlPolicy = Pick<AnswerPolicy, 'ttl' | 'namespaces'>

/**
 * Returns a service's configured TTL in seconds. Falls back to the namespace's TTL, then to the
 * server's.
 */
export function configuredTtl({ ref, settings }: PolicySubject, policy: TtlPolicy): number {
  const seconds = readPolicy(settings.metadata, POLICY_KEYS.ttl)
  return seconds ?? policy.namespaces?.get(ref.namespace)?.ttl ?? policy.ttl
}

/**
 * Returns the longest configured TTL among all names of a service, in seconds. Names that select by
 * role have TTL 0.
 */
export function longestTtl(service: PolicySubject, policy: TtlPolicy): number {
  const { route, names } = routingOf(service.settings)
  const areAllByRole = route.isByRole && names.values().every(({ isByRole }) => isByRole)
  return areAllByRole ? 0 : configuredTtl(service, policy)
}

/**
 * Returns the TTL for a service's records: the configured TTL, capped at `DRAINING_TTL` while an
 * instance is draining.
 */
export function effectiveTtl(service: RegistryService, policy: TtlPolicy): number {
  const ttl = configuredTtl(service, policy)
  const isDraining = service.instances.list.some(isLeaving)
  return isDraining ? Math.min(ttl, DRAINING_TTL) : ttl
}

/**
 * Returns the maximum number of addresses per response for a service. Falls back to the
 * namespace's limit, then to the server's.
 */
export function configuredAnswers({ ref, settings }: PolicySubject, policy: AnswerPolicy): number {
  const answers = readPolicy(settings.metadata, POLICY_KEYS.answers)
  return answers ?? policy.namespaces?.get(ref.namespace)?.answers ?? policy.answers
}

/** Returns a service's locality mode. Falls back to the server's setting. */
export function configuredLocality(service: PolicySubject, policy: AnswerPolicy): LocalityMode {
  return readPolicy(service.settings.metadata, POLICY_KEYS.locality) ?? policy.locality ?? 'off'
}

/** The time within which HAProxy, nginx and `cairn service watch` follow a change in DNS. */
export const PROXY_DELAY_MS = 5_000
/** A name has a proxy if it had an SRV lookup within this time. */
export const SRV_RECENT_MS = 60_000

/** Spring Cloud keeps a list for 35 s, the JVM an address for 30 s, and HAProxy a last one too. */
export const DEFAULT_GRACE_MS = 35_000

/** Returns how long a service's callers may keep an address. Falls back to the server's setting. */
export function configuredGraceMs({ settings }: PolicySubject, policy: AnswerPolicy): number {
  const seconds = readPolicy(settings.metadata, POLICY_KEYS.grace)
  return seconds === undefined ? (policy.graceMs ?? DEFAULT_GRACE_MS) : seconds * 1_000
}
