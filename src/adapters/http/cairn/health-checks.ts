import type {
  CheckResultJson,
  ChecksResponse,
  CheckUpdateResponse,
  ServiceChecksResponse,
} from '../../../api/services.ts'
import { waitedMsOf, type HealthCheck } from '../../../core/health/check.ts'
import type { CheckResult } from '../../../core/health/check-log.ts'
import {
  booleanParam,
  optionalParam,
  requiredParam,
  type RequestParams,
} from '../../../core/nacos/params.ts'
import { parseInstanceAddress } from '../../../core/nacos/parse-instance.ts'
import { parseServiceRef } from '../../../core/nacos/parse-service.ts'
import {
  checkToJson,
  parseCheck,
  type CheckInput,
} from '../../../core/registry/checkers/check-json.ts'
import { secretOf, type Checker } from '../../../core/registry/checkers/checker.ts'
import { ownCheckerOf } from '../../../core/registry/clusters.ts'
import { parseClusterName, parseHost, parsePort } from '../../../core/registry/ids.ts'
import type { Instance } from '../../../core/registry/instance.ts'
import { rolesOf, type InstanceRole } from '../../../core/registry/roles.ts'
import { groupedName, type ServiceRef, type ServiceSettings } from '../../../core/registry/state.ts'
import { addressOf } from '../../../core/roles/primary-record.ts'
import type { InstanceCheckStatus } from '../../../engine/health/probe-driver.ts'
import type { CheckRequest } from '../../../engine/naming/service-admin.ts'
import { invalid } from '../../../kernel/errors.ts'
import { parseJson } from '../../../kernel/json.ts'
import { apiEndpoint, type AnyEndpoint } from '../endpoint.ts'
import type { HttpDeps } from '../dependencies.ts'
import { requireInstance, noServiceError } from './instance-params.ts'
import { readsService, writesService } from '../auth-actions.ts'
import { isoDate, jsonReply } from './json-replies.ts'
import { parseListLimit } from './limit-param.ts'
import { parsePrecondition } from '../precondition.ts'
import { exactly } from './exact-fields.ts'
import { guardedEndpoint, guardToJson, parseRelease } from './guard.ts'
import { setCheck, type CheckChange } from '../../../core/registry/checkers/check-updates.ts'
import type { WriteService } from '../../../engine/auth/actions.ts'
import type { Grant } from '../../../engine/auth/authorizer.ts'
import type { ServiceEdit } from '../../../engine/releases/service-edit.ts'

/** The default and maximum number of instances in a response of GET /service/checks. */
const INSTANCES_MAX = 1_000

/** Returns the endpoints that configure health checks and report their results. */
export function healthCheckEndpoints(deps: HttpDeps): readonly AnyEndpoint[] {
  return [
    instanceChecksEndpoint(deps),
    serviceChecksEndpoint(deps),
    updateEndpoint(deps, 'PUT', parseCheckParam),
    updateEndpoint(deps, 'DELETE', () => undefined),
    testEndpoint(deps),
  ]
}

function instanceChecksEndpoint({ naming, serviceChecks }: HttpDeps): AnyEndpoint {
  return apiEndpoint({
    route: 'GET /instance/checks',
    parse: ({ params }) => parseInstanceAddress(params),
    access: readsService,
    async handle(address, grant) {
      const instance = requireInstance(naming.find(grant), address)
      const { statuses } = await serviceChecks.get(grant, [instance.key])
      return jsonReply({ ...healthToJson(instance), ...checksToJson(statuses.get(instance.key)) })
    },
  })
}

function serviceChecksEndpoint(deps: HttpDeps): AnyEndpoint {
  const { naming, serviceChecks } = deps
  return apiEndpoint({
    route: 'GET /service/checks',
    parse: ({ params }) => ({
      ref: parseServiceRef(params),
      limit: parseListLimit(params, INSTANCES_MAX, INSTANCES_MAX),
    }),
    access: readsService,
    async handle({ limit }, grant) {
      const service = naming.find(grant)
      if (service === undefined) throw noServiceError()
      const { list } = service.instances
      const unhealthyFirst = list.toSorted((a, b) => Number(a.healthy) - Number(b.healthy))
      const listed = unhealthyFirst.slice(0, limit)
      const keys = listed.map(({ key }) => key)
      const { owner = null, isCurrent, statuses } = await serviceChecks.get(grant, keys)
      const roles = rolesOf(naming.find(grant) ?? service)
      const record = deps.roles.records.find(service.ref)?.record
      return jsonReply({
        ...serviceToJson(service.ref),
        ...settingsToJson(service.settings),
        owner,
        isCurrent,
        rolesKnown: roles !== undefined,
        recordedPrimary: record?.primary || null,
        superseded: record?.superseded ?? [],
        total: list.length,
        instances: Array.from(listed, (instance) => ({
          ...instanceToJson(instance, roles?.get(instance.key), statuses.get(instance.key)),
          isUnchecked: deps.probes.gaps.isUnchecked(service.ref, instance.key) || undefined,
          isCheckSkipped: deps.probes.isSkipped(service, instance) || undefined,
        })),
      })
    },
  })
}

function updateEndpoint(
  deps: HttpDeps,
  method: 'PUT' | 'DELETE',
  parseInput: (params: RequestParams) => CheckRequest['input'],
): AnyEndpoint {
  const { naming, guardedChanges } = deps
  return guardedEndpoint(deps, {
    route: `${method} /service/check` as const,
    parse: (http) => ({
      ref: parseServiceRef(http.params),
      cluster: parseCluster(http.params),
      isDryRun: booleanParam(http.params, 'dryRun', false),
      input: parseInput(http.params),
      check: parsePrecondition(http.params),
      begin: parseRelease(http),
    }),
    access: writesService,
    async handle({ check, begin, cluster, input, isDryRun }, grant) {
      const checkUnchanged = (before: ServiceSettings): void => {
        const stored =
          cluster === undefined ? before.check : ownCheckerOf(before.clusters.get(cluster))
        check(checkSettingToJson(stored))
      }
      const edit: ServiceEdit<CheckUpdate> = {
        password: secretOf(input?.checker),
        intend({ settings }) {
          checkUnchanged(settings)
          return { editSettings: (before) => setCheck(before, cluster, input).settings }
        },
        write: (own) => naming.services.setCheck(own, { cluster, input, isDryRun }, checkUnchanged),
      }
      if (isDryRun) {
        const json = checkUpdateToJson(grant.action.service, cluster, await edit.write(grant))
        const report = await guardedChanges.previewEdit(grant, begin('other'), edit)
        return jsonReply({ ...json, ...guardToJson(deps, grant, { report }) })
      }
      const result = await guardedChanges.editService(grant, begin('other'), edit)
      const json = reportCheckUpdate(deps, grant, cluster, result.outcome)
      return jsonReply({ ...json, ...guardToJson(deps, grant, result) })
    },
  })
}

type CheckUpdate = CheckChange & { readonly isChanged: boolean }

/** Logs the change of a check, and returns its part of the response. */
export function reportCheckUpdate(
  { audit }: HttpDeps,
  grant: Grant<WriteService>,
  cluster: CheckRequest['cluster'],
  update: CheckUpdate,
): CheckUpdateResponse {
  const ref = grant.action.service
  if (update.isChanged) {
    const operation = update.checker === undefined ? 'check_removed' : 'check_set'
    void audit.log(grant, operation, `${ref.namespace}/${ref.group}/${ref.name}`, 'done')
  }
  return checkUpdateToJson(ref, cluster, update)
}

function checkUpdateToJson(
  ref: ServiceRef,
  cluster: CheckRequest['cluster'],
  { isChanged, isPasswordChanged, checker }: CheckUpdate,
): CheckUpdateResponse {
  return {
    ...serviceToJson(ref),
    cluster: cluster ?? null,
    changed: isChanged,
    passwordChanged: isPasswordChanged,
    ...checkSettingToJson(checker),
  }
}

function testEndpoint({ checkTests, audit }: HttpDeps): AnyEndpoint {
  return apiEndpoint({
    route: 'POST /service/check/test',
    parse({ params }) {
      const ip = optionalParam(params, 'ip')
      const port = optionalParam(params, 'port')
      if ((ip === '') !== (port === '')) throw invalid('send both ip and port, or neither')
      return {
        ref: parseServiceRef(params),
        cluster: parseCluster(params),
        input: parseCheckParam(params),
        address: ip === '' ? undefined : { ip: parseHost(ip), port: parsePort(port) },
      }
    },
    access: writesService,
    async handle({ ref, ...request }, grant) {
      const address = request.address === undefined ? '' : ` ${addressOf(request.address)}`
      const subject = `${ref.namespace}/${ref.group}/${ref.name}${address}`
      const pending = checkTests.run(grant, request)
      // A test can run any query with the stored password, and leaves no history entry.
      const { checker } = request.input
      const details = checker.type === 'MYSQL' ? { query: checker.command } : {}
      const { total, results } = await audit.log(grant, 'check_tested', subject, pending, details)
      return jsonReply({
        total,
        results: results.map(({ ip, port, result }) =>
          Object.assign({ ip, port }, resultToJson(result)),
        ),
      })
    },
  })
}

/** Parses an optional parameter `check`, in which `null` removes the check. */
export function parseCheckEdit(
  params: RequestParams,
): Pick<CheckRequest, 'cluster' | 'input'> | undefined {
  const [text, cluster] = [optionalParam(params, 'check'), parseCluster(params)]
  if (text === '') return undefined
  return { cluster, input: text === 'null' ? undefined : parseCheckParam(params) }
}

function parseCheckParam(params: RequestParams): CheckInput {
  const input = parseCheck(parseJson(requiredParam(params, 'check')))
  return { ...input, keepsScope: booleanParam(params, 'keepScope', false) }
}

function parseCluster(params: RequestParams): CheckRequest['cluster'] {
  const cluster = optionalParam(params, 'clusterName')
  return cluster === '' ? undefined : parseClusterName(cluster)
}

function serviceToJson(ref: ServiceRef): Pick<CheckUpdateResponse, 'namespace' | 'service'> {
  return { namespace: ref.namespace, service: groupedName(ref) }
}

function checkSettingToJson(
  checker: Checker | undefined,
): Pick<CheckUpdateResponse, 'check' | 'hasPassword'> {
  const check = checker === undefined ? null : checkToJson(checker)
  return { check, hasPassword: secretOf(checker) !== '' }
}

function settingsToJson(
  settings: ServiceSettings,
): Pick<ServiceChecksResponse, 'check' | 'hasPassword' | 'clusters'> {
  const clusters = [...settings.clusters].flatMap(([cluster, own]) => {
    const checker = ownCheckerOf(own)
    return checker === undefined ? [] : [{ cluster, ...checkSettingToJson(checker) }]
  })
  return exactly({ ...checkSettingToJson(settings.check), clusters })
}

type InstanceChecksJson = ServiceChecksResponse['instances'][number]

function instanceToJson(
  instance: Instance,
  role: InstanceRole | undefined,
  status: InstanceCheckStatus | undefined,
): InstanceChecksJson {
  const { ip, port, cluster } = instance
  return exactly({
    ip,
    port,
    cluster,
    ...healthToJson(instance),
    role: role ?? null,
    checks: checksToJson(status),
  })
}

function healthToJson({
  healthy,
  down,
  pending,
  failure,
  since,
}: Instance): Pick<InstanceChecksJson, 'healthy' | 'downBy' | 'pending' | 'error' | 'since'> {
  return { healthy, downBy: down, pending, error: failure, since: isoDate(since) }
}

function checksToJson(checked: InstanceCheckStatus | undefined): ChecksResponse {
  if (checked === undefined) return { checker: 'NONE', results: [] }
  const { check, results, nextInMs } = checked
  return {
    checker: check.checker.type,
    port: check.port,
    nextInMs: Math.round(nextInMs),
    results: results.map((result) => resultToJson(result, check)),
  }
}

function resultToJson(result: CheckResult, check?: HealthCheck): CheckResultJson {
  const { at, tookMs, outcome, error, role, certificateExpiresAt: expiry } = result
  return exactly({
    at: isoDate(at),
    ms: tookMs,
    result: outcome,
    members: result.opinions?.map((each) => ({ member: each.member, result: each.outcome })),
    error,
    waitedMs: waitedMsOf(error, check),
    role,
    certificateExpiresAt: expiry === undefined ? undefined : isoDate(expiry),
  })
}
