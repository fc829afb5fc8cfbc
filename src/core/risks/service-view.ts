import { isPublishableHost, parseNonIPv4Host } from '../dns/compile/address.ts'
import { usesMixedCnames } from '../dns/compile/cname-targets.ts'
import { compareClaims, extraNameRef } from '../dns/compile/name-claims.ts'
import { doesYield } from '../dns/compile/dynamic-zone.ts'
import { usesMetadataIPv6 } from '../dns/compile/metadata-ipv6.ts'
import { mergeByAddress } from '../dns/compile/record-targets.ts'
import { routeOf } from '../dns/compile/service-block.ts'
import {
  canonicalLabels,
  encodeLabel,
  hashLabel,
  looksLikeHashLabel,
  makeAliases,
  readableNames,
  type LabelAliases,
} from '../dns/labels.ts'
import { TYPE } from '../dns/protocol.ts'
import { parentOf, toNameText } from '../dns/stored/names.ts'
import type { Instance } from '../registry/instance.ts'
import {
  findService,
  serviceId,
  type RegistryService,
  type ServiceRef,
  type Snapshot,
} from '../registry/state.ts'
import { configuredLocality, type AnswerPolicy } from '../routing/answer-policy.ts'
import { withFinishedDrains } from '../routing/impact.ts'
import { serviceRoutingOf } from '../routing/imported-routes.ts'
import { siteOf } from '../routing/site-status.ts'
import { splitServiceName } from './target-index.ts'
import { trafficAtSite, trafficOf } from '../routing/traffic.ts'

/** A real namespace or group precedes an alias of the same label. */
const NO_ALIASES = makeAliases(new Map(), new Map(), true)

export interface ServiceSources {
  readonly snapshot: Snapshot
  readonly labelAliases: LabelAliases
  readonly policy: AnswerPolicy
  /** Returns the services that compete for a canonical `service.group.namespace`. */
  readonly listClaimants: (fullName: string) => readonly ServiceRef[]
}

/** A service as a change would leave it. `after` is undefined if it would not exist. */
export interface ServiceChange {
  readonly ref: ServiceRef
  readonly after: RegistryService | undefined
  /** The addresses that `after` takes to be unhealthy, because they have just failed a check. */
  readonly failedReceivers?: readonly string[] | undefined
}

/** What DNS gives a client for one name of a service. A drain that has begun counts as finished. */
export interface ServiceAnswer {
  readonly kind: 'service'
  readonly service: RegistryService
  readonly extraName: string | undefined
  /** True if the answer has a healthy instance. */
  readonly isUp: boolean
  /** True if the answer has only unhealthy instances. They may work, if their check is wrong. */
  readonly failsOpen: boolean
  /** Those of the types A and AAAA for which a healthy instance has an address. */
  readonly addressTypes: readonly number[]
  /** True if the clients of a site get only the instances of that site. */
  readonly isLocalOnly: boolean
  /** True if the name is up, but all its healthy instances have host names. */
  readonly hasOnlyHosts: boolean
  /** The host names with which the name answers as a CNAME. */
  readonly targets: readonly string[]
}

/** What narrows the answer of a client to one cluster. */
interface Caller {
  /** The label of the cluster that the client asks for. */
  readonly cluster?: string | undefined
  /** The site to which the client's locality restricts it. */
  readonly site?: string | undefined
}

type Holder = Pick<ServiceAnswer, 'service' | 'extraName'>

/** Resolves names in the service zone, as they would be after some services have changed. */
export class ServiceView {
  readonly #sources: ServiceSources
  readonly #changed = new Map<string, ServiceChange>()
  /** The changed services, by their full names and hash labels. */
  readonly #claimants = new Map<string, ServiceRef[]>()
  readonly #answers = new Map<string, ServiceAnswer | undefined>()

  constructor(sources: ServiceSources) {
    this.#sources = sources
  }

  /** Call it before the first lookup. */
  put(change: ServiceChange): void {
    const { ref, after } = change
    this.#changed.set(serviceId(ref), change)
    for (const key of [hashLabel(ref), ...listLabels(after).map((it) => fullNameOf(ref, it))]) {
      this.#claimants.getOrInsert(key, []).push(ref)
    }
  }

  find(ref: ServiceRef): RegistryService | undefined {
    const change = this.#changed.get(serviceId(ref))
    return change === undefined ? findService(this.#sources.snapshot, ref) : change.after
  }

  isChanged(label: string): boolean {
    return this.#claimants.has(label)
  }

  /** Returns the answer for a client in `site`, or for one that belongs to no site. */
  lookup(name: string, apex: string, site?: string): ServiceAnswer | undefined {
    return this.#answers.getOrInsertComputed(`${name} ${site ?? ''}`, () => {
      const { prefixes, labels } = splitServiceName(name, apex)
      const holder = this.#findHolder(labels)
      if (holder === undefined) return undefined
      const cluster = prefixes.find((prefix) => prefix.startsWith('_c-'))?.slice(3)
      // The modes `prefer` and `spill` fall back to all clusters, so they take no answer away.
      const isLocalOnly =
        configuredLocality(holder.service, this.#sources.policy) === 'only' &&
        cluster === undefined &&
        !prefixes.includes('_all')
      const caller = { cluster, site: isLocalOnly ? site : undefined }
      return { ...this.#answer(holder, caller, apex), isLocalOnly }
    })
  }

  #answer(
    { service, extraName }: Holder,
    caller: Caller,
    apex: string,
  ): Omit<ServiceAnswer, 'isLocalOnly'> {
    const answer = listAnswer(service, extraName, this.#sources.policy.failOpen ?? true, caller)
    const healthy = answer.filter((instance) => instance.healthy)
    const { v4, v6 } = mergeByAddress(healthy, usesMetadataIPv6(service.settings))
    const addressTypes = [...(v4.length > 0 ? [TYPE.A] : []), ...(v6.length > 0 ? [TYPE.AAAA] : [])]
    const hosts = healthy.map(({ ip }) => hostTargetOf(ip))
    const isOwn = (host: string): boolean =>
      host.endsWith(`.${apex}`) &&
      this.#findHolder(splitServiceName(host, apex).labels)?.service === service
    const isAlias = !hosts.includes(undefined) || usesMixedCnames(service.settings)
    const targets = [...new Set(isAlias ? hosts : [])].flatMap((host) =>
      host === undefined || parentOf(host) === undefined || isOwn(host) ? [] : host,
    )
    const isUp = hosts.length > 0
    const hasOnlyHosts = isUp && !hosts.includes(undefined)
    const state = { isUp, failsOpen: !isUp && answer.length > 0 }
    return { kind: 'service', service, extraName, ...state, addressTypes, hasOnlyHosts, targets }
  }

  #findHolder(labels: readonly string[]): Holder | undefined {
    for (const aliases of [NO_ALIASES, this.#sources.labelAliases]) {
      const key = canonicalLabels(labels, aliases)?.join('.')
      if (key === undefined) continue
      const refs = [...this.#sources.listClaimants(key), ...(this.#claimants.get(key) ?? [])]
      const services = new Set(refs.flatMap((ref) => this.find(ref) ?? []))
      const holders = [...services].flatMap((service) =>
        listLabels(service)
          .filter((it) => (looksLikeHashLabel(key) ? !it : fullNameOf(service.ref, it) === key))
          .map((extraName) => ({ service, extraName })),
      )
      const [first] = holders.toSorted((a, b) => compareClaims(toClaim(a), toClaim(b)))
      if (first !== undefined) return first
    }
    return undefined
  }
}

/**
 * Returns the healthy instances with which a name answers once the drains that have begun are
 * finished. A name has lost its last instance when this list is empty.
 */
export function listHealthyAnswer(
  service: RegistryService,
  extraName: string | undefined,
): readonly Instance[] {
  return listAnswer(service, extraName, false).filter(({ healthy }) => healthy)
}

/**
 * Returns all instances with which a name answers once the drains that have begun are finished,
 * including unhealthy ones. `failOpen` is the server's setting.
 */
export function listAnswer(
  service: RegistryService,
  extraName: string | undefined,
  failOpen: boolean,
  { cluster, site }: Caller = {},
): readonly Instance[] {
  const route = routeOf(service, extraName)
  const drained = withFinishedDrains(service)
  const { list } = drained.instances
  const asked =
    cluster === undefined
      ? list
      : list.filter((one) => encodeLabel(one.cluster, 'cluster') === cluster)
  const traffic = trafficOf(drained, route, failOpen, asked)
  const { chosen } =
    site === undefined
      ? traffic
      : trafficAtSite(
          traffic,
          asked.filter((one) => siteOf(one) === site),
        )
  return chosen.filter(({ ip }) => isPublishableHost(ip))
}

/** Returns the labels of a service's names. Its own name has the label undefined. */
export function listLabels(service: RegistryService | undefined): readonly (string | undefined)[] {
  return service === undefined ? [] : [undefined, ...serviceRoutingOf(service).names.keys()]
}

/** Returns an instance's host as a DNS name, or undefined if it is an address or invalid. */
export function hostTargetOf(host: string): string | undefined {
  if (/^[\d.]+$/.test(host)) return undefined
  const parsed = parseNonIPv4Host(host)
  return parsed.family === 'name' && parsed.target ? toNameText(parsed.target) : undefined
}

function fullNameOf(ref: ServiceRef, label: string | undefined): string {
  return readableNames({ ...ref, name: label ?? ref.name }, 0).full?.join('.') ?? ''
}

function toClaim({ service, extraName }: Holder): Parameters<typeof compareClaims>[0] {
  return {
    ref: extraName === undefined ? service.ref : extraNameRef(service.ref, extraName),
    declaredBy: extraName === undefined ? undefined : service.ref,
    isLive: trafficOf(service, routeOf(service, extraName), true).chosen.length > 0,
    yields: doesYield(service, extraName),
  }
}
