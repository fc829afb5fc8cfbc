import type { NamespaceId } from '../registry/ids.ts'
import { routingOf } from '../registry/routing.ts'
import type { RegistryService } from '../registry/state.ts'
import { parseSeconds } from '../../kernel/seconds.ts'
import { parseDuration } from '../../kernel/duration.ts'

/**
 * How strongly DNS answers favour instances in the client's own Nacos cluster. `prefer` uses that
 * cluster while it is healthy enough, and all clusters otherwise. `spill` uses that cluster for a
 * share of answers proportional to its health, and all clusters for the rest. `only` never uses
 * other clusters.
 */
export type LocalityMode = 'off' | 'prefer' | 'spill' | 'only'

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
  readonly namespaces?: ReadonlyMap<NamespaceId, NamespacePolicy>
}

/** Default values of the `dns.ttl` and `dns.answers` settings. */
export const DEFAULT_POLICY: AnswerPolicy = { ttl: 0, answers: 0 }

/** Maximum TTL of a service's records, in seconds, while one of its instances is draining. */
export const DRAINING_TTL = 1

type PolicySubject = Pick<RegistryService, 'ref' | 'settings'>
type TtlPolicy = Pick<AnswerPolicy, 'ttl' | 'namespaces'>

/**
 * Returns a service's configured TTL in seconds. Uses the service's `dns.ttl` metadata if it is
 * valid (0 to 3600, written like `9` or `9s`). Falls back to the namespace's TTL, then to the
 * server's.
 */
export function configuredTtl({ ref, settings }: PolicySubject, policy: TtlPolicy): number {
  const text = settings.metadata.get('dns.ttl')
  const seconds = text === undefined ? undefined : parseTtlValue(text)
  return seconds ?? policy.namespaces?.get(ref.namespace)?.ttl ?? policy.ttl
}

export function parseTtlValue(text: string): number | undefined {
  const seconds = parseSeconds(text, parseDuration)
  return seconds !== undefined && seconds <= 3600 ? seconds : undefined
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
  const isDraining = service.instances.list.some((instance) => instance.drain?.phase === 'leaving')
  return isDraining ? Math.min(ttl, DRAINING_TTL) : ttl
}

/**
 * Returns the maximum number of addresses per response for a service. Uses the service's
 * `dns.answers` metadata: 1 to 64, `auto` (returned as 0) or `all` (−1). Falls back to the
 * namespace's limit, then to the server's.
 */
export function configuredAnswers({ ref, settings }: PolicySubject, policy: AnswerPolicy): number {
  const text = settings.metadata.get('dns.answers')
  const answers = text === undefined ? undefined : parseAnswersValue(text)
  return answers ?? policy.namespaces?.get(ref.namespace)?.answers ?? policy.answers
}

export function parseAnswersValue(text: string): number | undefined {
  if (text === 'auto') return 0
  if (text === 'all') return -1
  return /^\d{1,2}$/.test(text) && Number(text) >= 1 && Number(text) <= 64
    ? Number(text)
    : undefined
}

/**
 * Returns how strongly a service's answers favour the client's own Nacos cluster. Uses the
 * service's `dns.locality` metadata if valid, otherwise the server's setting.
 */
export function configuredLocality(
  { settings }: PolicySubject,
  policy: AnswerPolicy,
): LocalityMode {
  return parseLocalityValue(settings.metadata.get('dns.locality')) ?? policy.locality ?? 'off'
}

export function parseLocalityValue(text: string | undefined): LocalityMode | undefined {
  const isMode = text === 'off' || text === 'prefer' || text === 'spill' || text === 'only'
  return isMode ? text : undefined
}
