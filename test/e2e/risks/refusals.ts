/**
 * Says which changes the guard has to refuse, from what clients get before and after them. It
 * follows the manual's table of exceptions, and shares no code with the server's.
 */
import type { InstanceJson, ServiceResponse } from '../../../src/api/services.ts'
import type { Observed } from './answers.ts'
import type { Purpose } from './changes.ts'

export interface Observation {
  readonly names: ReadonlyMap<string, Observed>
  readonly services: ReadonlyMap<string, ServiceResponse>
}

export interface Harm {
  readonly kind: string
  readonly name: string
}

/** Returns true if a change may go through although it does this harm. */
export function isExcused(
  harm: Harm,
  purpose: Purpose | undefined,
  [before, after]: readonly [Observation, Observation],
): boolean {
  const { kind, name } = harm
  if (purpose === 'way out') return true
  if (purpose === 'deletion' && (kind === 'name_in_use' || kind === 'has_subscribers')) return true
  if (kind === 'hides_answer') return after.names.get(name)?.state === 'ok'
  if (kind === 'part_unserved') return true
  const isDrain = purpose === 'drain instance' || purpose === 'drain host'
  if (isDrain && kind === 'empty_share' && emptiesOnlyCanary(name, before, after)) return true
  const isMaintenance = isDrain || purpose === 'maintain instance'
  if (isMaintenance && leadsToOnlyInstance(name, purpose, [before, after])) return true
  if (kind === 'no_healthy_instance' && endsCanary(name, before, after)) return true
  return !hasWorked(harm, before.names.get(name))
}

/** The judge looks up every name apart from a service that always works. */
function hasWorked({ kind }: Harm, before: Observed | undefined): boolean {
  if (before === undefined || kind === 'hides_domain') return true
  if (before.state === 'ok' || before.state === 'wildcard') return true
  // A name with only a TXT record serves its clients too. One with only names below it has none.
  return before.state === 'bare' && before.target === undefined && kind !== 'delegation_unresolved'
}

/** The version `v2` is a canary while it has 10%. With 100%, it is the stable version. */
function emptiesOnlyCanary(name: string, before: Observation, after: Observation): boolean {
  const [earlier, later] = [before, after].map(({ names }) => names.get(name)?.emptyShares)
  return later?.get('v2') === 10 && later.get('v1') === earlier?.get('v1')
}

/** Returns true if a name leads to an extra name, whose service loses only instances with 0%. */
function endsCanary(name: string, before: Observation, after: Observation): boolean {
  const passed = [name, ...(before.names.get(name)?.chain ?? [])]
  const scope = passed.map((it) => /^(?:_all\.)?extra\.(.*nacos)$/.exec(it)?.[1]).find(Boolean)
  if (scope === undefined) return false
  return before.services.entries().some(([label, { instances, metadata }]) => {
    const next = after.services.get(label)
    const share = /:(0|100)$/.exec(metadata['dns.split'] ?? '')?.[1]
    if (next === undefined || share === undefined || !('dns.name.extra' in metadata)) return false
    const keys = ['dns.split', 'dns.route', 'dns.name.extra', 'dns.locality']
    if (keys.some((key) => next.metadata[key] !== metadata[key])) return false
    const kept = new Set(next.instances.filter(isInService).map(({ ip }) => ip))
    const lost = instances.filter((it) => isInService(it) && !kept.has(it.ip))
    const answered = before.names.get(`${label}.${scope}`)?.addresses ?? []
    const hasNoShare = ({ ip, metadata: labels }: InstanceJson): boolean =>
      (labels['version'] === 'v2') === (share === '0') && !answered.includes(ip)
    return lost.length > 0 && lost.every(hasNoShare)
  })
}

function isInService({ state }: InstanceJson): boolean {
  return state === 'well' || state === 'unhealthy'
}

/** Returns true if a name leads to a service that had one instance or host, and has lost that. */
function leadsToOnlyInstance(
  name: string,
  purpose: Purpose,
  [before, after]: readonly [Observation, Observation],
): boolean {
  const passed = [name, ...(before.names.get(name)?.chain ?? [])]
  const labels = new Set(
    passed.filter((it) => it.endsWith('.nacos')).map((it) => it.replace('_all.', '').split('.')[0]),
  )
  return before.services.entries().some(([label, { instances, metadata }]) => {
    const isOnTheWay = labels.has(label) || (labels.has('extra') && 'dns.name.extra' in metadata)
    const places = instances.map(({ ip, port }) => (purpose === 'drain host' ? ip : ip + port))
    const isLost = !(after.services.get(label)?.instances ?? []).some(isServing)
    return isOnTheWay && new Set(places).size === 1 && isLost
  })
}

/**
 * Returns true if a release of a service had something to wait for: an instance that fails its
 * check, or a selector without a working instance. The judge of releases tests that in detail.
 */
export function hasReasonToWait({ instances, metadata }: ServiceResponse): boolean {
  if (instances.some(({ cluster }) => cluster === 'dead')) return true
  const versions = new Set(instances.filter(isServing).map((it) => it.metadata['version']))
  const split = metadata['dns.split'] ?? ''
  const selectors = [
    ...[metadata['dns.route'], metadata['dns.name.extra']].map((route) => route?.split(';')[0]),
    split.endsWith(':0') ? undefined : split.split(':')[0],
  ]
  const wanted = selectors.flatMap((selector) => selector?.split('version=')[1] ?? [])
  // A route and a split can select versions that exclude each other.
  return wanted.some((version) => !versions.has(version)) || new Set(wanted).size > 1
}

function isServing({ state, weight }: ServiceResponse['instances'][number]): boolean {
  return state === 'well' && weight > 0
}
