import type { ZoneJson } from '../../../api/records.ts'
import { TYPE } from '../../../core/dns/protocol.ts'
import { withSerial } from '../../../core/dns/stored/storage-format.ts'
import { parseZoneName } from '../../../core/dns/stored/names.ts'
import { parseValue } from '../../../core/dns/stored/values.ts'
import { booleanParam, requiredParam } from '../../../core/nacos/params.ts'
import type { ListedZone } from '../../../engine/records/record-queries.ts'
import { invalid, ignore } from '../../../kernel/errors.ts'
import { admin } from '../auth-actions.ts'
import type { HttpDeps } from '../dependencies.ts'
import { apiEndpoint, type AnyEndpoint } from '../endpoint.ts'
import { parsePrecondition } from '../precondition.ts'
import { jsonReply } from './json-replies.ts'
import {
  confirmOutcome,
  parseOptional,
  parseWriteFlags,
  readsRecords,
  assessorFor,
} from './records.ts'
import type { SecondarySerial } from '../../../core/dns/transfer/secondary-serial.ts'
import { exactly } from './exact-fields.ts'
import { guardedEndpoint } from './guard.ts'

/** Returns the endpoints behind `cairn zone`. */
export function zoneEndpoints(deps: HttpDeps): readonly AnyEndpoint[] {
  const list = apiEndpoint({
    route: 'GET /zones',
    parse: () => undefined,
    access: readsRecords,
    async handle(_, grant) {
      const zones = await deps.records.queries.listZones(grant)
      const serials = Map.groupBy(grant.isAdmin ? deps.records.secondaries : [], ({ zone }) => zone)
      return jsonReply({ zones: zones.map((each) => zoneToJson(each, serials.get(each.zone))) })
    },
  })
  const remove = guardedEndpoint(deps, {
    route: 'DELETE /zone',
    parse: (http) => ({
      http,
      apex: parseZoneName(requiredParam(http.params, 'name')),
      keepsRecords: parseOptional(http.params, 'keepRecords', () =>
        booleanParam(http.params, 'keepRecords', false),
      ),
      precondition: parsePrecondition(http.params),
      ...parseWriteFlags(http.params),
    }),
    access: admin,
    async handle({ http, apex, precondition, isWaiting, risks, ...options }, grant) {
      const assess = assessorFor(deps, grant, risks, 'plan')
      http.hold(ignore)
      const outcome = await deps.records.changes.removeZone(grant, apex, {
        ...options,
        assess,
        checkOutcome: ({ counts }) => precondition({ removed: counts.removed }),
      })
      return jsonReply(await confirmOutcome(deps, outcome, isWaiting))
    },
  })
  return [list, putEndpoint(deps, 'POST'), putEndpoint(deps, 'PUT'), remove]
}

function putEndpoint(deps: HttpDeps, method: 'POST' | 'PUT'): AnyEndpoint {
  return guardedEndpoint(deps, {
    route: `${method} /zone` as const,
    parse: ({ params }) => ({
      apex: parseZoneName(requiredParam(params, 'name')),
      soa: parseOptional(params, 'soa', (text) => parseValue(TYPE.SOA, text)),
      serial: parseOptional(params, 'serial', parseSerial),
      nameServers: parseOptional(params, 'ns', parseNameServers),
      ...parseWriteFlags(params),
    }),
    access: admin,
    async handle({ isWaiting, risks, ...fields }, grant) {
      const request = {
        ...fields,
        isNew: method === 'POST',
        assess: assessorFor(deps, grant, risks, 'edit'),
      }
      const outcome = await deps.records.changes.putZone(grant, request)
      return jsonReply(await confirmOutcome(deps, outcome, isWaiting, fields.apex))
    },
  })
}

function parseSerial(text: string): number {
  if (/^\d{1,10}$/.test(text) && Number(text) < 2 ** 32) return Number(text)
  throw invalid(`serial must be a number from 0 to ${2 ** 32 - 1}`)
}

/** Returns no names for `auto`, which lets Cairn generate them. */
function parseNameServers(text: string): readonly string[] {
  return text === 'auto' ? [] : text.split(',').map((name) => parseZoneName(name.trim()))
}

function zoneToJson(
  { stored, serial, ...zone }: ListedZone,
  serials: readonly SecondarySerial[] | undefined,
): ZoneJson {
  const secondaries = serials?.map((each) => ({
    secondary: each.secondary,
    state: each.state,
    serial: each.serial,
  }))
  const soa = stored === undefined ? null : withSerial(stored.soa, stored.serial)
  return exactly({
    ...zone,
    source: stored === undefined ? 'file' : 'stored',
    serial: serial ?? null,
    soa,
    ...(secondaries && { secondaries }),
  })
}
