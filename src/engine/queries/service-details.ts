import { isLeftUnhealthy } from '../../core/health/check.ts'
import type { InstanceJson, InstanceStateCode, RouteJson, StateReason } from '../../api/services.ts'
import type { DenialReason } from '../../core/auth/denial-reason.ts'
import { rejectInvalid } from '../../core/routing/metadata-errors.ts'
import { lacksRoles, partOf } from '../../core/routing/route-plan.ts'
import { computeTrafficShares, type TrafficShares } from '../../core/dns/compile/traffic-shares.ts'
import { reasonForStatus } from '../../core/dns/why-record/instance-reason.ts'
import type { InstanceReason } from '../../core/routing/reasons.ts'
import { canonicalLabels, readableNames } from '../../core/dns/labels.ts'
import type { DatedStatus } from '../../core/routing/status-record.ts'
import { connectionAddress } from '../../core/registry/ids.ts'
import type { Instance } from '../../core/registry/instance.ts'
import { type InstanceRole } from '../../core/registry/roles.ts'
import { DEFAULT_ROUTING } from '../../core/registry/routing.ts'
import { findService, type RegistryService, type ServiceRef } from '../../core/registry/state.ts'
import type { Grant } from '../auth/authorizer.ts'
import type { DeniedHeartbeats } from '../auth/denied-heartbeats.ts'
import type { Action, ReadService, WriteService } from '../auth/actions.ts'
import type { ProbeDriver } from '../health/probe-driver.ts'
import type { CheckGaps } from '../health/check-gaps.ts'
import type { LeaseExpiry } from '../health/lease-expiry.ts'
import type { ClientConnections } from '../naming/connections.ts'
import type { Naming } from '../naming/naming.ts'
import type { EngineClock, ZonePublisher } from '../ports.ts'
import type { Namespaces } from '../namespaces/namespaces.ts'
import type { Registry } from '../registry/registry.ts'
import { ScanQueue } from '../time/scan-queue.ts'
import { yieldToEventLoop } from '../time/time-slicer.ts'
import { stateReasonOf, instanceStateOf } from '../name-status/instance-state.ts'
import type { InstanceFailure, InstanceFailures } from '../name-status/instance-failures.ts'
import type { NameStatuses } from '../name-status/name-statuses.ts'
import { listInvalidMetadata, type RoutingDeps, type RoutingView } from './service-routing.ts'
import type { ServiceListRow, ServiceQueries } from './services.ts'
import { allRolesOf, serviceRoutingOf } from '../../core/routing/imported-routes.ts'
import type { ExpiryRule } from '../../core/health/expiry-rule.ts'
import { applyIntent, type IntendedChange } from '../../core/routing/impact.ts'
import type { Impact } from '../../core/risks/service-impact.ts'
import { listNamesAtRisk } from '../risks/names-at-risk.ts'
import { configuredGraceMs, type AnswerPolicy } from '../../core/routing/answer-policy.ts'

/** Number of instances described per event-loop tick. */
const SLICE = 1_000

/** An instance with its health and scheduled removal. Times are wall-clock ms. */
export interface InstanceView {
  readonly instance: Instance
  readonly state: InstanceStateCode
  readonly reason: StateReason | undefined
  readonly failure: InstanceFailure | undefined
  /**
   * Why the server denies this instance's heartbeats. Set only if the instance has missed
   * heartbeats and the server has recorded a denial for it.
   */
  readonly refused?: DenialReason | undefined
  /** Wall-clock time of the instance's last heartbeat. */
  readonly lastSeenAt: number | undefined
  readonly removedAt: number | undefined
  /** The instance's share of DNS answers, from 0 to 1. */
  readonly share: number
  /** Why the route of the service's own name excludes the instance, if it does. */
  readonly excluded: InstanceReason | undefined
  /** Index of the instance's part of the split. Undefined without a split. */
  readonly part: number | undefined
  readonly role: InstanceRole | undefined
  readonly isUnchecked: boolean
  readonly isCheckSkipped: boolean
  readonly isLeftUnhealthy: boolean
  readonly client: InstanceJson['client']
}

/** How every DNS name of a service divides its answers among the instances. */
interface SharesView {
  /** The service's own DNS name, without the zone. */
  readonly dns: string
  /** The service's own name, which has no label, followed by its extra names. */
  readonly names: readonly {
    readonly label: string | undefined
    readonly route: RouteJson | undefined
    readonly returned: number
    readonly lacksRoles: boolean
  }[]
  /** The number of instances, including those beyond the limit. */
  readonly total: number
  readonly instances: readonly Instance[]
  /** The shares of each of `instances`, in the order of `names`. */
  readonly shares: readonly (readonly number[])[]
}

export interface ServiceView extends RoutingView {
  readonly row: ServiceListRow
  readonly service: RegistryService
  /** True if DNS currently returns the service's unhealthy instances too. */
  readonly isFailOpen: boolean
  /** True if the protect threshold is the reason for that. */
  readonly isAtThreshold: boolean
  /** How long callers may keep an address. */
  readonly graceMs: number
  /** The service's instances, those with problems first. */
  readonly instances: readonly InstanceView[]
}

interface InstanceExpiry extends Pick<InstanceView, 'instance' | 'removedAt'> {
  readonly rule: ExpiryRule
}

interface Deps extends RoutingDeps {
  readonly answers: AnswerPolicy
  readonly gaps: Pick<CheckGaps, 'isUnchecked'>
  readonly probes: Pick<ProbeDriver, 'isSkipped'>
  readonly registry: Pick<Registry, 'snapshot'>
  readonly zones: Pick<ZonePublisher, 'hasNames' | 'whenPublished'>
  readonly naming: Pick<Naming, 'find'>
  readonly connections: Pick<ClientConnections, 'clients' | 'ownerOf'>
  readonly serviceQueries: ServiceQueries
  readonly namespaces: Pick<Namespaces, 'aliases'>
  readonly nameStatuses: Pick<NameStatuses, 'statusesOf' | 'vanished'>
  readonly failures: Pick<InstanceFailures, 'find'>
  readonly health: LeaseExpiry
  readonly deniedHeartbeats: Pick<DeniedHeartbeats, 'queryCluster'>
  readonly clock: Pick<EngineClock, 'wall' | 'after'>
  /** Whether DNS returns unhealthy instances when there are no healthy ones. */
  readonly failOpen: boolean
}

const ORDER: readonly InstanceStateCode[] = ['unhealthy', 'draining', 'off', 'well']

/** Builds the detail view of one service and its instances. */
export class ServiceDetails {
  readonly #deps: Deps
  readonly #scans: ScanQueue

  constructor(deps: Deps) {
    this.#deps = deps
    this.#scans = new ScanQueue(deps.clock)
  }

  /**
   * Returns a service's details with at most `limit` instances, or undefined if the service does
   * not exist. Throws `unavailable` if the service is missing or empty while this member is still
   * loading from its peers. Resolves only when DNS answers as described, for `--wait`.
   */
  async get(
    grant: Grant<ReadService | WriteService>,
    limit: number,
  ): Promise<ServiceView | undefined> {
    const { naming, serviceQueries, clock, failOpen } = this.#deps
    const service = naming.find(grant)
    if (service === undefined) return undefined
    const byState = Map.groupBy(service.instances.list, instanceStateOf)
    const first = ORDER.flatMap((state) => byState.get(state) ?? []).slice(0, limit)
    const shares = computeTrafficShares(service, failOpen)
    const instances: InstanceView[] = []
    for (const instance of first) {
      instances.push({ ...this.#describe(service, instance), ...trafficOf(shares, instance) })
      if (instances.length % SLICE === 0) await yieldToEventLoop(clock)
    }
    const row = serviceQueries.describe(service)
    await this.#deps.zones.whenPublished?.('all', service.ref)
    return {
      row,
      service,
      isFailOpen: shares.isProtected,
      isAtThreshold: shares.isAtThreshold,
      graceMs: configuredGraceMs(service, this.#deps.answers),
      route: shares.route,
      invalidMetadata: listInvalidMetadata(service, this.#deps),
      instances: await this.#withDenials(service.ref, instances),
    }
  }

  /**
   * Describes the routing of a service's own name, or of its extra name `name`. Returns undefined
   * if the service does not exist or the caller may not read it.
   */
  routing(
    grant: Pick<Grant<Action>, 'may'>,
    ref: ServiceRef,
    name: string | undefined,
  ): RoutingView | undefined {
    const { registry, failOpen } = this.#deps
    const service = findService(registry.snapshot, ref)
    if (!service || !grant.may({ verb: 'read', subject: 'naming', ...ref })) return undefined
    const isRouted = serviceRoutingOf(service) !== DEFAULT_ROUTING
    const route = isRouted ? computeTrafficShares(service, failOpen, name).route : undefined
    return { route, invalidMetadata: listInvalidMetadata(service, this.#deps) }
  }

  /**
   * Returns the status of a service's own name, or of its extra name `name`. Returns undefined if
   * the caller may not read the service.
   */
  status(
    grant: Pick<Grant<Action>, 'may'>,
    ref: ServiceRef,
    name: string | undefined,
  ): DatedStatus | undefined {
    if (!grant.may({ verb: 'read', subject: 'naming', ...ref })) return undefined
    return this.#deps.nameStatuses.statusesOf(ref).find(({ extraName }) => extraName === name)
  }

  /** Finds the vanished service that is down and had a DNS name, given without the zone. */
  findVanished(dnsName: string): ServiceRef | undefined {
    const full = canonicalLabels(dnsName.split('.'), this.#deps.namespaces.aliases.labels)?.join(
      '.',
    )
    if (full === undefined) return undefined
    const refs = this.#deps.nameStatuses.vanished().values()
    return refs.find((ref) => readableNames(ref, 0).full?.join('.') === full)
  }

  /**
   * Computes the shares of at most `limit` instances, as they would be after a change. The edited
   * instances come first, so that the limit hides none of them. Returns undefined if the service
   * does not exist. Throws `invalid_argument` for metadata that an edit could not store.
   */
  shares(
    grant: Grant<ReadService>,
    { metadata, edit }: Pick<IntendedChange, 'metadata' | 'edit'>,
    limit: number,
  ): Promise<SharesView | undefined> {
    const { naming, serviceQueries, failOpen } = this.#deps
    return this.#scans.enqueue(grant.client, async () => {
      const stored = naming.find(grant)
      if (stored === undefined) return undefined
      const settings = metadata === undefined ? stored.settings : { ...stored.settings, metadata }
      rejectInvalid(stored.settings.metadata, settings.metadata, 'service')
      const service = edit ? applyIntent(stored, { metadata, edit }) : { ...stored, settings }
      const { list } = service.instances
      const isEdited = (instance: Instance): boolean =>
        stored.instances.get(instance.key) !== instance
      const ordered = edit
        ? [...list.filter(isEdited), ...list.filter((one) => !isEdited(one))]
        : list
      const instances = ordered.slice(0, limit)
      const names: SharesView['names'][number][] = []
      const shares = instances.map((): number[] => [])
      for (const label of [undefined, ...serviceRoutingOf(service).names.keys()]) {
        const traffic = computeTrafficShares(service, failOpen, label)
        const { route, plan } = traffic
        const returned = list.filter((instance) => traffic.shareOf(instance) > 0).length
        names.push({ label, route, returned, lacksRoles: lacksRoles(service, plan.route) })
        for (const [i, instance] of instances.entries()) shares[i]?.push(traffic.shareOf(instance))
        if (list.length >= SLICE) await this.#scans.pause()
      }
      const { dns } = serviceQueries.describe(stored)
      return { dns, names, total: list.length, instances, shares }
    })
  }

  /** Returns the names that a change puts at risk, or undefined if the service does not exist. */
  impact(grant: Grant<ReadService>, change: IntendedChange): Promise<Impact<string> | undefined> {
    return this.#scans.enqueue(grant.client, async () => {
      const service = this.#deps.naming.find(grant)
      if (service === undefined) return undefined
      if (service.instances.size >= SLICE) await this.#scans.pause()
      return listNamesAtRisk(this.#deps, service, change)
    })
  }

  /** Returns the instances whose clients seem to be gone. Returns none without read permission. */
  expiries(grant: Pick<Grant<Action>, 'may'>, ref: ServiceRef): readonly InstanceExpiry[] {
    const { registry, health } = this.#deps
    const service = findService(registry.snapshot, ref)
    if (!service || !grant.may({ verb: 'read', subject: 'naming', ...ref })) return []
    return service.instances.list.flatMap((instance) => {
      const { removedAt, rule } = health.leaseStatusOf(service.ref, instance) ?? {}
      return rule === undefined ? [] : { instance, removedAt, rule }
    })
  }

  async #withDenials(
    service: ServiceRef,
    instances: readonly InstanceView[],
  ): Promise<readonly InstanceView[]> {
    if (!instances.some(missesHeartbeats)) return instances
    const denialOf = await this.#deps.deniedHeartbeats.queryCluster(service)
    return instances.map((view) => {
      return missesHeartbeats(view) ? { ...view, refused: denialOf(view.instance) } : view
    })
  }

  #describe(service: RegistryService, instance: Instance): Omit<InstanceView, keyof Traffic> {
    const { health, clock } = this.#deps
    const reason = stateReasonOf(instance, clock.wall())
    const { lastSeenAt, removedAt } = health.leaseStatusOf(service.ref, instance) ?? {}
    const failure = this.#deps.failures.find(service, instance)
    const state = instanceStateOf(instance)
    const role = allRolesOf(service)?.get(instance.key)
    const client = this.#clientOf(service.ref, instance)
    const isUnchecked = this.#deps.gaps.isUnchecked(service.ref, instance.key)
    const checking = {
      isUnchecked,
      isCheckSkipped: this.#deps.probes.isSkipped(service, instance),
      isLeftUnhealthy: isLeftUnhealthy(instance, service.settings),
    }
    return { instance, state, reason, failure, lastSeenAt, removedAt, role, client, ...checking }
  }

  #clientOf(ref: ServiceRef, instance: Instance): InstanceJson['client'] {
    const { connections } = this.#deps
    const { connection } = instance
    if (connection === undefined) return undefined
    const { app, agent } = connections.clients.get(connection) ?? {}
    const isConnected = connections.ownerOf(ref, instance) !== undefined
    return { ip: connectionAddress(connection) ?? '', app, agent, isConnected }
  }
}

type Traffic = Pick<InstanceView, 'share' | 'excluded' | 'part'>

function trafficOf(shares: TrafficShares, instance: Instance): Traffic {
  const { plan } = shares
  const status = plan.excluded.get(instance)
  return {
    share: shares.shareOf(instance),
    excluded: status === undefined ? undefined : reasonForStatus(status, false, 1),
    part: plan.route.split.length === 0 ? undefined : partOf(instance, plan),
  }
}

function missesHeartbeats({ reason }: InstanceView): boolean {
  return reason === 'silent'
}
