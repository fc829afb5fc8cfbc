import type { PrimaryResponse, PrimaryServerJson } from '../../../api/primary.ts'
import type { CheckResult } from '../../../core/health/check-log.ts'
import { booleanParam, requiredParam, type RequestParams } from '../../../core/nacos/params.ts'
import { parseServiceRef } from '../../../core/nacos/parse-service.ts'
import { parseHost, parsePort } from '../../../core/registry/ids.ts'
import type { Instance } from '../../../core/registry/instance.ts'
import { rolesOf, type InstanceRole } from '../../../core/registry/roles.ts'
import { usesRoles } from '../../../core/registry/routing.ts'
import { groupedName, type RegistryService, type ServiceRef } from '../../../core/registry/state.ts'
import { addressOf, NO_RECORD, type PrimaryRecord } from '../../../core/roles/primary-record.ts'
import { isStranger } from '../../../core/roles/replication.ts'
import { CairnError } from '../../../kernel/errors.ts'
import { readsService, writesService } from '../auth-actions.ts'
import type { HttpDeps } from '../dependencies.ts'
import { apiEndpoint, type AnyEndpoint } from '../endpoint.ts'
import { isoDate, jsonReply } from './json-replies.ts'
import { parsePrecondition } from '../precondition.ts'
import { noServiceError } from './instance-params.ts'
import { exactly } from './exact-fields.ts'
import { isWithdrawn } from '../../../core/routing/instance-status.ts'

const SERVERS_MAX = 1_000

/** Returns the endpoints behind `cairn primary` and `cairn reinstate`. */
export function primaryEndpoints(deps: HttpDeps): readonly AnyEndpoint[] {
  return [showEndpoint(deps), nameEndpoint(deps), reinstateEndpoint(deps)]
}

function showEndpoint({ naming, serviceChecks, roles }: HttpDeps): AnyEndpoint {
  return apiEndpoint({
    route: 'GET /service/primary',
    parse: ({ params }) => ({ ref: parseServiceRef(params) }),
    access: readsService,
    async handle({ ref }, grant) {
      const found = naming.find(grant)
      if (found === undefined) throw noServiceError()
      if (!usesRoles(found.settings)) {
        const message = 'the service has no route that selects by role'
        throw new CairnError('not_found', message, { reason: 'no_role_route' })
      }
      const instances = Map.groupBy(found.instances.list, addressOf)
      const recordOf = (): PrimaryRecord => roles.records.find(ref)?.record ?? NO_RECORD
      const listKeys = listAddresses(recordOf(), instances).flatMap((address) => {
        return instances.get(address)?.[0]?.key ?? []
      })
      const { isCurrent, statuses } = await serviceChecks.get(grant, listKeys)
      const service = naming.find(grant) ?? found
      const record = recordOf()
      const missingWrites = roles.findMissingWrites(ref)
      const servers = listAddresses(record, instances).map((address) => {
        const keys = instances.get(address)?.map(({ key }) => key) ?? []
        const role = keys.map((key) => rolesOf(service)?.get(key)).find(Boolean)
        const results = keys.flatMap((key) => statuses.get(key)?.results ?? [])
        const check = keys[0] && statuses.get(keys[0])?.check
        const patroniPort = check?.checker.type === 'PATRONI' ? check.port : undefined
        const isDrained = instances.get(address)?.every(isWithdrawn) || undefined
        const isRegistered = keys.length > 0
        return serverToJson(record, {
          address,
          isRegistered,
          isDrained,
          patroniPort,
          lacksWritesOf: missingWrites.find((each) => each.address === address)?.primary,
          role,
          results,
        })
      })
      const since = record.contest?.since ?? record.keptSince
      return jsonReply({
        namespace: ref.namespace,
        service: groupedName(ref),
        state: stateOf(service, servers),
        recordedPrimary: record.primary || null,
        namedBy: record.named?.by || null,
        since: since === undefined ? null : isoDate(since),
        isCurrent,
        servers: markUnrelated(record, servers),
      })
    },
  })
}

function listAddresses(
  record: PrimaryRecord,
  instances: ReadonlyMap<string, unknown>,
): readonly string[] {
  const rivals = record.contest?.rivals.map(({ address }) => address) ?? []
  const addresses = new Set([...rivals, record.primary, ...instances.keys()])
  return [...addresses].filter((address) => address !== '').slice(0, SERVERS_MAX)
}

interface DatabaseServer extends Pick<
  PrimaryServerJson,
  'isDrained' | 'patroniPort' | 'lacksWritesOf'
> {
  readonly address: string
  readonly isRegistered: boolean
  readonly role: InstanceRole | undefined
  /** The latest check results, newest first. */
  readonly results: readonly CheckResult[]
}

function serverToJson(
  { contest, superseded, primary, lineage }: PrimaryRecord,
  server: DatabaseServer,
): PrimaryServerJson {
  const { address, isRegistered, role, results } = server
  const index = contest?.rivals.findIndex((rival) => rival.address === address) ?? -1
  const stored = { evidence: contest?.rivals[index]?.evidence, at: contest?.since ?? 0 }
  const { evidence, at } = results.find((result) => result.evidence !== undefined) ?? stored
  const recorded = index >= 0 ? 'contested' : superseded.includes(address) ? 'superseded' : null
  return {
    address,
    isRegistered,
    role: role ?? recorded,
    reports: results[0]?.role ?? null,
    error: results[0]?.error || null,
    isDrained: server.isDrained,
    patroniPort: server.patroniPort,
    lacksWritesOf: server.lacksWritesOf,
    order: index < 0 ? null : index + 1,
    timeline: evidence?.timeline ?? null,
    systemId: evidence?.systemId ?? (address === primary ? lineage?.id : undefined) ?? null,
    position: evidence?.position ?? null,
    evidenceAt: evidence === undefined ? null : isoDate(at),
  }
}

function markUnrelated(
  record: PrimaryRecord,
  servers: readonly PrimaryServerJson[],
): readonly PrimaryServerJson[] {
  const candidates = servers
    .filter(({ address }) => address === record.primary)
    .map(({ address, systemId }) => ({ address, seen: { lineage: systemId ?? undefined } }))
  return exactly(
    servers.map((server) => {
      const lineage = server.systemId ?? undefined
      const isUnrelated = isStranger(server.address, lineage, { record, candidates })
      return isUnrelated ? { ...server, isUnrelated } : server
    }),
  )
}

function stateOf(
  service: RegistryService,
  servers: readonly PrimaryServerJson[],
): PrimaryResponse['state'] {
  if (servers.some(({ role }) => role === 'contested')) return 'contested'
  if (rolesOf(service) === undefined) return 'unknown'
  if (service.isPrimaryKept === true) return 'unconfirmed'
  if (servers.some(({ role }) => role === 'primary')) return 'confirmed'
  const claimants = servers.filter(({ reports, error }) => reports === 'primary' && error === null)
  return claimants.some(({ role }) => role === null) ? 'pending' : 'none'
}

function nameEndpoint({ roles }: HttpDeps): AnyEndpoint {
  return apiEndpoint({
    route: 'PUT /service/primary',
    parse: ({ params }) => ({
      ...parseServer(params),
      isForced: booleanParam(params, 'force', false),
      check: parsePrecondition(params),
    }),
    access: writesService,
    async handle({ ref, isForced, check, ...address }, grant) {
      // Compare the servers first, because the new record no longer names the previous primary.
      const missing = roles
        .findMissingWrites(ref)
        .find((each) => each.address === addressOf(address))
      const outcome = await roles.records.name(grant, address, isForced, ({ primary }) =>
        check({ recordedPrimary: primary || null }),
      )
      if (outcome === 'not_found') throw noServiceError()
      return jsonReply({
        namespace: ref.namespace,
        service: groupedName(ref),
        primary: addressOf(address),
        changed: outcome === 'named',
        lacksWritesOf: missing?.primary,
        superseded: roles.records.find(ref)?.record.superseded ?? [],
      })
    },
  })
}

function reinstateEndpoint({ roles }: HttpDeps): AnyEndpoint {
  return apiEndpoint({
    route: 'DELETE /service/superseded',
    parse: ({ params }) => parseServer(params),
    access: writesService,
    async handle({ ref, ...address }, grant) {
      const outcome = await roles.records.reinstate(grant, address)
      if (outcome === 'not_found') throw noServiceError()
      return jsonReply({
        namespace: ref.namespace,
        service: groupedName(ref),
        address: addressOf(address),
        changed: outcome === 'cleared',
      })
    },
  })
}

function parseServer(
  params: RequestParams,
): Pick<Instance, 'ip' | 'port'> & { readonly ref: ServiceRef } {
  return {
    ref: parseServiceRef(params),
    ip: parseHost(requiredParam(params, 'ip')),
    port: parsePort(requiredParam(params, 'port')),
  }
}
