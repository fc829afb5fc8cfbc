import { apiEndpoint, type AnyEndpoint } from '../endpoint.ts'
import type { WholeHostDrainResponse } from '../../../api/hosts.ts'
import type { HttpDeps } from '../dependencies.ts'
import { booleanParam, requiredParam } from '../../../core/nacos/params.ts'
import { findInstance, resolveCluster } from '../../../core/nacos/find-instance.ts'
import { parseReadiness } from './drain.ts'
import { instanceAuditName } from './instance-params.ts'
import { instanceKey, parseHost, splitInstanceKey } from '../../../core/registry/ids.ts'
import { jsonReply } from './json-replies.ts'
import { parseInstanceAddress } from '../../../core/nacos/parse-instance.ts'
import { writesService } from '../auth-actions.ts'
import type { Grant } from '../../../engine/auth/authorizer.ts'
import type { DrainHosts } from '../../../engine/auth/actions.ts'
import type { HostDrainOutcome } from '../../../engine/rules/host-drains.ts'
import { guardedEndpoint, guardToJson, parseGuard } from './guard.ts'
import { otherDrainsToJson, parseLabel, parseUndrainOptions } from './rules.ts'

/** Returns the endpoints that begin and end a host's drain. */
export function hostDrainEndpoints(deps: HttpDeps): readonly AnyEndpoint[] {
  const { hostDrains, guardedChanges, audit } = deps
  const report = (
    grant: Grant<DrainHosts>,
    host: string,
    verb: 'drained' | 'undrained',
    outcome: HostDrainOutcome,
  ): WholeHostDrainResponse => {
    if (outcome.isRuleChanged) void audit.log(grant, `host_${verb}`, host, 'done')
    const instances = outcome.instances.flatMap(({ ref, key, changed, error }) => {
      const { ip, port, cluster, kind } = splitInstanceKey(key)
      const subject = instanceAuditName(ref, { ip, port, cluster })
      if (error === undefined) void audit.log(grant, `instance_${verb}`, subject, 'done')
      if (error === undefined && !grant.may({ verb: 'read', subject: 'naming', ...ref })) return []
      const { namespace, group, name } = ref
      const failure = error && { code: error.code, message: error.message }
      const isEphemeral = kind === 'ephemeral'
      return { namespace, group, name, ip, port, cluster, isEphemeral, changed, error: failure }
    })
    const { isRuleChanged, remaining = [] } = outcome
    const changed = isRuleChanged || outcome.instances.some((one) => one.changed)
    const awaited = outcome.awaited?.map(({ ref: { namespace, group, name }, reason }) => {
      return { namespace, group, name, reason }
    })
    return {
      instances,
      changed,
      isRuleChanged,
      awaited,
      otherDrains: otherDrainsToJson(remaining, grant.account),
    }
  }
  const begin = guardedEndpoint(deps, {
    route: 'POST /hosts/drain',
    parse: (http) => ({
      host: parseHost(requiredParam(http.params, 'ip')),
      label: parseLabel(http.params),
      keeps: booleanParam(http.params, 'keep', true),
      allowsEmpty: booleanParam(http.params, 'allowEmpty', false),
      begin: parseGuard(http),
    }),
    access: drainsHosts,
    async handle({ begin: beginChange, ...request }, grant) {
      const result = await guardedChanges.drainHost(grant, beginChange('drain_host'), request)
      return jsonReply({
        ...report(grant, request.host, 'drained', result.outcome),
        clearInMs: hostDrains.clearInMs(result.outcome.instances),
        ...guardToJson(deps, grant, result),
      })
    },
  })
  const end = guardedEndpoint(deps, {
    route: 'DELETE /hosts/drain',
    parse: (http) => ({
      host: parseHost(requiredParam(http.params, 'ip')),
      ...parseUndrainOptions(http.params),
      ...parseReadiness(http.params),
      begin: parseGuard(http),
    }),
    access: drainsHosts,
    async handle({ begin: beginChange, ...request }, grant) {
      const result = await guardedChanges.undrainHost(grant, beginChange('way_out'), request)
      const json = report(grant, request.host, 'undrained', result.outcome)
      return jsonReply({ ...json, ...guardToJson(deps, grant, result) })
    },
  })
  return [begin, end, endAtInstanceEndpoint(deps)]
}

function drainsHosts(): DrainHosts {
  return { action: 'drain_hosts' }
}

/** Returns the endpoint that ends a host's drain for one of its instances. */
function endAtInstanceEndpoint({ naming, hostDrains, audit }: HttpDeps): AnyEndpoint {
  return apiEndpoint({
    route: 'DELETE /host/drain',
    parse: ({ params }) => ({ ...parseInstanceAddress(params), ...parseUndrainOptions(params) }),
    access: writesService,
    async handle({ label, isForced, ...address }, grant) {
      const { ref, kind, ip, port } = address
      const service = await naming.afterSync(grant, (synced) => synced)
      const cluster = resolveCluster(service, address)
      const key =
        findInstance(service, address, cluster)?.key ?? instanceKey(kind, ip, port, cluster)
      const subject = instanceAuditName(ref, { ip, port, cluster })
      const pending = hostDrains.endAt(grant, key, { label, isForced })
      const { isChanged, remaining } = await audit.log(
        grant,
        'instance_undrained',
        subject,
        pending,
      )
      return jsonReply({
        changed: isChanged,
        otherDrains: otherDrainsToJson(remaining, grant.account),
      })
    },
  })
}
