import type { InstanceIdentityJson, InstanceJson, DrainResponse } from '../../../api/services.ts'
import { booleanParam, integerParam, type RequestParams } from '../../../core/nacos/params.ts'
import { parseInstanceAddress, type InstanceAddress } from '../../../core/nacos/parse-instance.ts'
import type { Drain, Instance } from '../../../core/registry/instance.ts'
import type { AnyEndpoint } from '../endpoint.ts'
import type { HttpDeps } from '../dependencies.ts'
import { writesService } from '../auth-actions.ts'
import {
  listInstances,
  requireInstances,
  instanceNotFound,
  instanceAuditName,
  instanceIdentityToJson,
} from './instance-params.ts'
import { isoDate, jsonReply } from './json-replies.ts'
import { DEFAULT_CLUSTER } from '../../../core/registry/ids.ts'
import { withEndedRules } from '../../../core/registry/rules/apply-rules.ts'
import { endsDrain, type UndrainRequest } from '../../../core/registry/rules/instance-drains.ts'
import { HOST_LABEL, isOwnedBy, type Rule } from '../../../core/registry/rules/rule.ts'
import type { DrainRequest, DrainTarget } from '../../../engine/rules/instance-drains.ts'
import { invalid } from '../../../kernel/errors.ts'
import { otherDrainsToJson, parseLabel, parseUndrainOptions } from './rules.ts'
import type { RegistryService } from '../../../core/registry/state.ts'
import { guardedEndpoint, guardToJson, parseGuard } from './guard.ts'
import { disable, drainFromDns } from '../../../core/routing/impact.ts'
import type { WriteService } from '../../../engine/auth/actions.ts'
import type { Grant } from '../../../engine/auth/authorizer.ts'

/**
 * Returns the endpoints that start and cancel draining an instance, which takes it out of
 * traffic. The instance is identified by Nacos parameters such as `serviceName`, `ip` and `port`.
 */
export function drainEndpoints(deps: HttpDeps): readonly AnyEndpoint[] {
  return [beginEndpoint(deps), endEndpoint(deps)]
}

type DrainParams = InstanceAddress & DrainRequest
type UndrainParams = InstanceAddress & Omit<UndrainRequest, 'user'>

function beginEndpoint(deps: HttpDeps): AnyEndpoint {
  const { naming, guardedChanges } = deps
  return guardedEndpoint(deps, {
    route: 'POST /instance/drain',
    parse: (http) => ({
      ...parseDrainRequest(http.params),
      needsReplacement: booleanParam(http.params, 'ifReplaced', false),
      isByOwnUnit: booleanParam(http.params, 'ownUnit', false),
      begin: parseGuard(http),
    }),
    access: writesService,
    async handle({ needsReplacement, isByOwnUnit, begin, ...address }, grant) {
      const select = (service: RegistryService | undefined): readonly [Instance, ...Instance[]] =>
        requireInstances(service, address)
      const write = (own: Grant<WriteService>): Promise<DrainResponse> => drain(deps, own, address)
      if (needsReplacement) {
        const outcome = await guardedChanges.drainIfReplaced(
          grant,
          { ...address, owner: address.label },
          select,
          write,
        )
        if (typeof outcome !== 'string') return jsonReply(outcome)
        const identity = instanceIdentityToJson(address.ref, select(naming.find(grant))[0])
        return jsonReply({ ...identity, drain: 'kept', changed: false, replacement: outcome })
      }
      const result = await guardedChanges.editService(
        grant,
        begin(isByOwnUnit ? 'way_out' : 'drain_instance'),
        {
          addresses: [address],
          intend(service) {
            const instances = select(service)
            const takeOut = address.coversNacos ? disable : drainFromDns
            return { edit: (one) => (instances.includes(one) ? takeOut(one) : one) }
          },
          write,
        },
      )
      return jsonReply({ ...result.outcome, ...guardToJson(deps, grant, result) })
    },
  })
}

async function drain(
  { naming, instanceDrains, audit, clock }: HttpDeps,
  grant: Grant<WriteService>,
  address: DrainParams,
): Promise<DrainResponse> {
  const { ref, label, coversNacos } = address
  const [first] = requireInstances(naming.find(grant), address)
  const pending = instanceDrains.begin(grant, targetOf(address), { label, coversNacos })
  const changed = await audit.log(grant, 'instance_drained', instanceAuditName(ref, first), pending)
  // The instance may have left during the write. Its address is drained all the same.
  const [last] = listInstances(naming.find(grant), address)
    .flatMap((instance) => instance.drain ?? [])
    .toSorted((a, b) => b.clearAt - a.clearAt)
  return {
    ...instanceIdentityToJson(ref, first),
    ...(last === undefined ? { drain: 'drained' } : drainToJson(last)),
    clearInMs: Math.max(0, Math.ceil((last?.clearAt ?? 0) - clock.wall())),
    changed,
    nacos: coversNacos || undefined,
  }
}

/** Parses the conditions under which a request ends a drain. */
export function parseReadiness(params: RequestParams): {
  readonly ifReady: boolean
  readonly heardWithinMs: number | undefined
} {
  return {
    ifReady: booleanParam(params, 'ifReady', false),
    heardWithinMs: integerParam(params, 'heardWithinMs'),
  }
}

function endEndpoint(deps: HttpDeps): AnyEndpoint {
  return guardedEndpoint(deps, {
    route: 'DELETE /instance/drain',
    parse: (http) => ({
      ...parseInstanceAddress(http.params),
      ...parseUndrainOptions(http.params),
      ...parseReadiness(http.params),
      begin: parseGuard(http),
    }),
    access: writesService,
    async handle({ begin, ifReady, heardWithinMs, ...address }, grant) {
      const request = begin('way_out')
      const unready = ifReady
        ? await describeUnready(deps, grant, address, heardWithinMs)
        : undefined
      if (unready !== undefined) return jsonReply(unready)
      const result = await deps.guardedChanges.editService(grant, request, {
        addresses: [address],
        intend(service) {
          const instances = listInstances(service, address)
          const isEnded = (rule: Rule): boolean =>
            endsDrain(rule, targetOf(address), { ...address, user: grant.account })
          return { edit: (one) => (instances.includes(one) ? withEndedRules(one, isEnded) : one) }
        },
        write: (own) => endDrain(deps, own, address),
      })
      const awaited = ifReady ? [] : undefined
      return jsonReply({ ...result.outcome, awaited, ...guardToJson(deps, grant, result) })
    },
  })
}

/** Checks the instances at an address. Returns undefined if one of them is ready for traffic. */
async function describeUnready(
  { naming, returnChecks }: HttpDeps,
  grant: Grant<WriteService>,
  address: InstanceAddress,
  heardWithinMs: number | undefined,
): Promise<DrainResponse | undefined> {
  const { ref } = address
  const instances = await naming.withTargets(grant, [address], (service) =>
    requireInstances(service, address),
  )
  const targets = instances.map(({ key }) => ({ ref, key }))
  const obstacles = await returnChecks.run(targets, heardWithinMs)
  const [reason] = obstacles.values()
  if (reason === undefined || obstacles.size < instances.length) return undefined
  const awaited = [{ namespace: ref.namespace, group: ref.group, name: ref.name, reason }]
  return { ...instanceIdentityToJson(ref, instances[0]), drain: 'kept', changed: false, awaited }
}

async function endDrain(
  { naming, instanceDrains, hostDrains, audit }: HttpDeps,
  grant: Grant<WriteService>,
  address: UndrainParams,
): Promise<DrainResponse> {
  const { ref, label, isForced } = address
  const target = targetOf(address)
  const instances = listInstances(naming.find(grant), address)
  // A drain outlasts its instance, and can be ended without one.
  const drains = instanceDrains.list(grant, target)
  if (instances.length + drains.length === 0) throw instanceNotFound(address)
  const location = instances[0] ?? { ...address, cluster: address.cluster ?? DEFAULT_CLUSTER }
  const end = async (): Promise<boolean> => {
    if (label !== HOST_LABEL) return instanceDrains.end(grant, target, { label, isForced })
    let isChanged = false
    for (const { key } of instances)
      if ((await hostDrains.endAt(grant, key, { isForced })).isChanged) isChanged = true
    return isChanged
  }
  const subject = instanceAuditName(ref, location)
  const changed = await audit.log(grant, 'instance_undrained', subject, end())

  const remaining = instanceDrains.list(grant, target)
  const owner = { user: grant.account, label }
  const others = remaining.filter((rule) => !isForced && !isOwnedBy(rule, owner))
  const keptClusters = remaining.flatMap((rule) =>
    others.includes(rule) || !rule.isClusterOnly ? [] : (rule.cluster ?? []),
  )
  const isKept =
    others.length > 0 ||
    (!changed && keptClusters.length > 0) ||
    listInstances(naming.find(grant), address).some(
      (one) => one.drain !== undefined && !keptClusters.includes(one.cluster),
    )
  const outcome = changed ? 'undrained' : 'not_draining'
  return {
    ...instanceIdentityToJson(ref, location),
    drain: isKept ? 'kept' : outcome,
    changed,
    keptClusters: keptClusters.length > 0 ? [...new Set(keptClusters)] : undefined,
    otherDrains: otherDrainsToJson(others, grant.account),
  }
}

function targetOf({ ip, port, cluster, kind, isKindNamed }: InstanceAddress): DrainTarget {
  return { ip, port, cluster, kind: isKindNamed ? kind : undefined }
}

function parseDrainRequest(params: RequestParams): DrainParams {
  const label = parseLabel(params)
  if (label === HOST_LABEL) throw invalid(`the label ${HOST_LABEL} is reserved: use a host drain`)
  return {
    ...parseInstanceAddress(params),
    coversNacos: booleanParam(params, 'nacos', true),
    label,
  }
}

/** Serializes the drain of a listed instance. */
export function instanceDrainToJson(drain: Drain | undefined): InstanceJson['drain'] {
  if (drain === undefined) return null
  const { by, owner, outAt, clearAt } = drain
  return { by, owner, outAt: isoDate(outAt), clearAt: isoDate(clearAt) }
}

function drainToJson({
  by,
  owner,
  phase,
  outAt,
  clearAt,
}: Drain): Omit<DrainResponse, keyof InstanceIdentityJson> {
  return {
    drain: phase,
    by,
    owner,
    outOfAnswersAt: new Date(outAt).toISOString(),
    clearOfCachesAt: new Date(clearAt).toISOString(),
  }
}
