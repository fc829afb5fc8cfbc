import {
  causeOfRemoval,
  causeOfStatus,
  describeCause,
  describeReason,
} from '../../../core/routing/cause.ts'
import type { InstanceCause } from '../../../core/routing/reasons.ts'
import { reasonForStatus } from '../../../core/dns/why-record/instance-reason.ts'
import { isHealthy } from '../../../core/routing/instance-status.ts'
import type { MergedPastAnswer } from '../../../core/history/merge.ts'
import type { HistoryRecord, PastInstance } from '../../../core/history/record.ts'
import { ROLE_FIELD, ROLES_UNKNOWN } from '../../../core/history/routing-fields.ts'
import { optionalParam, type RequestParams } from '../../../core/nacos/params.ts'
import { parseServiceRef } from '../../../core/nacos/parse-service.ts'
import { parseNamespaceId } from '../../../core/registry/ids.ts'
import type {
  HistoryPageQuery,
  HistoryPage,
  HistoryCursor,
} from '../../../engine/history/history.ts'
import { invalid } from '../../../kernel/errors.ts'
import { apiEndpoint, type AnyEndpoint } from '../endpoint.ts'
import type { HttpDeps } from '../dependencies.ts'
import type {
  ServiceHistoryResponse,
  HistoryResponse,
  PastChangeJson,
  PastInstanceJson,
} from '../../../api/history.ts'
import type { OverrideJson } from '../../../api/services.ts'
import { readsService, seesChanges } from '../auth-actions.ts'
import { changeEventToJson } from './changes.ts'
import { stringifyRows, jsonReply, isoDate, listReply } from './json-replies.ts'
import { parseTime } from '../../../kernel/time.ts'
import type { JsonReply } from '../messages/send.ts'
import { exactly } from './exact-fields.ts'

const LIMIT_DEFAULT = 100
const LIMIT_MAX = 1_000
const REVERTED_TEXT = 'the override ended'
const EXAMPLE_TIME = '2026-12-24T14:03:00Z'

/**
 * Returns the endpoints for the change history of a namespace or service. The service endpoint also
 * reports which instances DNS returned at a given time.
 */
export function historyEndpoints({ clusterHistory, clock }: HttpDeps): readonly AnyEndpoint[] {
  const serviceHistory = apiEndpoint({
    route: 'GET /service/history',
    parse: ({ params }) => ({
      ref: parseServiceRef(params),
      extraName: optionalParam(params, 'extraName').toLowerCase() || undefined,
      ...parseHistoryParams(params, clock.wall()),
    }),
    access: readsService,
    async handle({ at, extraName, ...query }, grant) {
      const past = clusterHistory.listServiceChanges(grant, query)
      if (at === undefined) return jsonReply(historyToJson(await past))
      const { state, instances, route } = await clusterHistory.serviceAt(grant, at, extraName)
      const head = { at: isoDate(at), state, route, ...historyToJson(await past) }
      const rows = await stringifyRows(clock, instances, pastInstanceToJson)
      const reply: JsonReply<ServiceHistoryResponse> = listReply(head, 'instances', rows)
      return reply
    },
  })
  const namespaceHistory = apiEndpoint({
    route: 'GET /history',
    parse: ({ params }) => ({
      namespace: parseNamespaceId(optionalParam(params, 'namespaceId')),
      ...parseHistoryParams(params, clock.wall()),
    }),
    access: seesChanges,
    async handle(query, grant) {
      return jsonReply(historyToJson(await clusterHistory.listNamespaceChanges(grant, query)))
    },
  })
  return [serviceHistory, namespaceHistory]
}

interface HistoryParams extends HistoryPageQuery {
  /** Time at which to report the service's state. If undefined, only changes are returned. */
  readonly at: number | undefined
}

export function parseHistoryParams(params: RequestParams, now: number): HistoryParams {
  const text = optionalParam(params, 'at')
  const at = text === '' ? undefined : (parseTime(text, now) ?? parseMailDate(text))
  if (Number.isNaN(at)) {
    throw invalid(`"at" must be a time such as ${EXAMPLE_TIME}, got ${text}`)
  }
  // Member clocks differ, so the latest change may have a timestamp in the future.
  const latest = { at: at ?? Number.MAX_SAFE_INTEGER, skip: 0 }
  const until = parseCursor(optionalParam(params, 'before')) ?? latest
  return { at, until, limit: parseHistoryLimit(params) }
}

/** Parses a date with a month name, such as `24 Dec 2026 14:03 GMT`. Returns NaN if invalid. */
function parseMailDate(text: string): number {
  if (!/\b(?:jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec)/i.test(text)) return Number.NaN
  const hasZone = /\b(?:GMT|UTC?|[ECMP][SD]T)\b|\dZ|:\d\d ?[+-]\d/i.test(text)
  return Date.parse(hasZone ? text : `${text} GMT`)
}

function parseHistoryLimit(params: RequestParams): number {
  const text = optionalParam(params, 'limit')
  const limit = text === '' ? LIMIT_DEFAULT : Number(text)
  if (Number.isInteger(limit) && limit > 0 && limit <= LIMIT_MAX) return limit
  throw invalid(`limit must be between 1 and ${LIMIT_MAX}, got ${text}`)
}

/** Parses a pagination cursor, which is the `next` field of the previous response. */
function parseCursor(text: string): HistoryCursor | undefined {
  if (text === '') return undefined
  const [, at, skip] = /^(\d{1,15})-(\d{1,4})$/.exec(text) ?? []
  if (at !== undefined) return { at: Number(at), skip: Number(skip) }
  throw invalid('"before" must be the "next" value of the previous response')
}

function historyToJson({ changes, next, silent: silentMembers }: HistoryPage): HistoryResponse {
  return {
    changes: changes.map(recordToJson),
    next: next === undefined ? null : `${next.at}-${next.skip}`,
    silentMembers,
  }
}

function recordToJson(record: HistoryRecord): PastChangeJson {
  const { instance, weightBefore } = record
  const roleEdit = record.edits?.find(({ field }) => field === ROLE_FIELD)
  // A check changes the role before the health, so the text of such a record omits the health.
  const healthy = instance === undefined || roleEdit !== undefined || isHealthy(instance.standing)
  const reason = healthy ? null : reasonForStatus(instance.standing, false, 1)
  const cause = causeOfRecord(record)
  const text = recordText(record, roleEdit === undefined ? cause : undefined)
  return exactly({
    ...changeEventToJson(record, 1),
    edits: allEdits(record),
    weight: instance?.weight ?? null,
    weightBefore: weightBefore ?? null,
    reason,
    error: instance?.failure,
    cause,
    text: roleEdit?.to === '' ? `role lost (was ${roleEdit.from})` : text,
  })
}

function causeOfRecord({ instance, what }: HistoryRecord): InstanceCause | undefined {
  if (instance === undefined) return undefined
  const isDisconnected = instance.isDisconnected === true
  return what === 'left' || what === 'removed'
    ? causeOfRemoval(what === 'removed', isDisconnected)
    : causeOfStatus(instance.standing, isDisconnected)
}

function recordText(record: HistoryRecord, cause: InstanceCause | undefined): string | null {
  if (record.what === 'reverted') return REVERTED_TEXT
  if (cause === undefined) return bridgeChangeText(record) ?? roleText(record)
  const { failure: error, copiedFrom } = record.instance ?? {}
  const text = describeCause(cause, { error, copiedFrom })
  return cause === 'deregistered' ? (bridgeChangeText(record) ?? text) : text
}

function allEdits({ instance, weightBefore, edits }: HistoryRecord): PastChangeJson['edits'] {
  if (instance === undefined || weightBefore === undefined) return edits
  return [{ field: 'weight', from: `${weightBefore}`, to: `${instance.weight}` }, ...(edits ?? [])]
}

/**
 * Returns the display text for a history record in which an instance imported from a remote
 * registry was added or removed. Returns null for other records.
 */
function bridgeChangeText({ instance, what }: HistoryRecord): string | null {
  if (instance?.copiedFrom === undefined) return null
  if (what === 'joined') return `imported from ${instance.copiedFrom}`
  return what === 'left' ? `no longer imported from ${instance.copiedFrom}` : null
}

function roleText({ instance, routing }: HistoryRecord): string | null {
  const role = instance && routing?.get(ROLE_FIELD)
  return role === undefined || role === ROLES_UNKNOWN ? null : `role: ${role}`
}

function pastInstanceToJson({
  instance,
  isReturned,
  reason,
  members = [],
}: MergedPastAnswer): PastInstanceJson {
  const { ip: host, port, cluster, weight, since: at, copiedFrom, failure: error } = instance
  const cause = causeOfStatus(instance.standing, instance.isDisconnected === true)
  const text = describeReason(reason, cause, { error, copiedFrom })
  const since = isoDate(at)
  const override = pastOverrideToJson(instance)
  const answered = { host, port, cluster, weight, in: isReturned, reason, text, since }
  return exactly({ ...answered, cause, error, override, copiedFrom, members })
}

/**
 * Serializes the operator's override that applied to an instance at a past time, with the same
 * field names as `overrideToJson`.
 */
function pastOverrideToJson({ weight, override }: PastInstance): Partial<OverrideJson> | undefined {
  if (override === undefined) return undefined
  const { by, reported: client } = override
  const set = {
    weight: client.weight === undefined ? undefined : weight,
    enabled: client.enabled === undefined ? undefined : !client.enabled,
  }
  return { by, set, client }
}
