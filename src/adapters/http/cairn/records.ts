import type { ImportFileJson, RecordChangeResponse, RecordSetJson } from '../../../api/records.ts'
import { PSEUDO_TYPE, TYPE } from '../../../core/dns/protocol.ts'
import { typeName } from '../../../core/dns/rdata/type-names.ts'
import { parseEdits, type RecordEdit } from '../../../core/dns/stored/edits.ts'
import { parseRecordName, parseZoneName } from '../../../core/dns/stored/names.ts'
import type { RecordTree } from '../../../core/dns/stored/record-tree.ts'
import { parseMove } from '../../../core/dns/stored/shared-addresses.ts'
import { parseStoredType, parseTtl } from '../../../core/dns/stored/values.ts'
import type { ParamName } from '../../../core/nacos/param-names.ts'
import {
  booleanParam,
  optionalParam,
  requiredParam,
  type RequestParams,
} from '../../../core/nacos/params.ts'
import { parseNamespaceId, type NamespaceId } from '../../../core/registry/ids.ts'
import { parseOwner } from '../../../core/registry/owners.ts'
import type { ReadRecords, WriteRecords, AdminAction } from '../../../engine/auth/actions.ts'
import type { Grant } from '../../../engine/auth/authorizer.ts'
import type { RecordOutcome, WriteOptions } from '../../../engine/records/record-changes.ts'
import { ignore, invalid } from '../../../kernel/errors.ts'
import { admin } from '../auth-actions.ts'
import type { HttpDeps } from '../dependencies.ts'
import { apiEndpoint, type AnyEndpoint } from '../endpoint.ts'
import { parsePrecondition } from '../precondition.ts'
import { isoDate, jsonReply, listReply, stringifyRows } from './json-replies.ts'
import { parseHistoryParams } from './history.ts'
import { parseListLimit } from './limit-param.ts'
import { asObjects, asString, parseJson, type JsonObject } from '../../../kernel/json.ts'
import type { ImportSource } from '../../../core/dns/stored/read-import.ts'
import type { ChangeWarning } from '../../../core/dns/stored/change-warning.ts'
import { risksToJson } from './risk-replies.ts'
import { blindSpotsToJson, observationToJson, parseNotAskedFor } from './observation.ts'
import type { IdleFilter } from '../../../engine/callers/caller-queries.ts'
import type { RecordFilter, RecordPage } from '../../../engine/records/record-queries.ts'
import { exactly } from './exact-fields.ts'
import { guardedEndpoint, parseGuardOptions } from './guard.ts'
import type { GuardOptions } from '../../../core/risks/exceptions.ts'

const LIST_LIMIT = 1_000
const FILES_MAX = 200
const FILE_NAME_MAX = 200
const NAMESAKES_MAX = 10
/** The values of one set fit in a DNS message, and each byte may be escaped twice. */
const SET_BYTES_MAX = 512 * 1_024

const ALIAS_TYPES: ReadonlySet<number> = new Set([TYPE.CNAME, PSEUDO_TYPE.ALIAS])
const ACTIONS = { POST: 'add', PUT: 'set', DELETE: 'delete' } as const

export const readsRecords = (): ReadRecords => ({ action: 'read_records' })
const writesRecords = (): WriteRecords => ({ action: 'write_records' })

/** Returns the endpoints behind `cairn record`. */
export function recordEndpoints(deps: HttpDeps): readonly AnyEndpoint[] {
  const unlock = apiEndpoint({
    route: 'DELETE /records/lock',
    parse: () => undefined,
    access: admin,
    handle: async (_, grant) => {
      return jsonReply({ changed: (await deps.records.lock.lift(grant)) === 'done' })
    },
  })
  const exportAll = apiEndpoint({
    route: 'GET /records/export',
    parse: ({ params }) => parseOptional(params, 'zone', parseZoneName),
    access: readsRecords,
    async handle(zone, grant) {
      const content = await deps.records.queries.export(grant, zone)
      return jsonReply({ content })
    },
  })
  const changes = (['POST', 'PUT', 'DELETE'] as const).map((verb) => changeEndpoint(deps, verb))
  return [
    listEndpoint(deps),
    ...changes,
    moveEndpoint(deps, 'PUT'),
    moveEndpoint(deps, 'DELETE'),
    importEndpoint(deps),
    exportAll,
    historyEndpoint(deps),
    unlock,
  ]
}

/**
 * Returns a page of records, of which `idleMs` keeps the unused ones.
 *
 * To count the unused records of all pages, the members must send all their lookups for each page.
 * Without a count, the page is chosen first, and only its names are looked up. Such a page can be
 * short or empty although more follow.
 */
async function listPage(
  { records, callerQueries }: HttpDeps,
  grant: Grant<ReadRecords>,
  filter: RecordFilter,
  idleMs: number | undefined,
): Promise<{ readonly page: RecordPage; readonly idle?: IdleFilter }> {
  if (idleMs === undefined) return { page: await records.queries.list(grant, filter) }
  if (filter.isCounted) {
    const idle = await callerQueries.createIdleFilter(grant, idleMs)
    return { page: await records.queries.list(grant, { ...filter, isSelected: idle.isIdle }), idle }
  }
  const { sets: all, next } = await records.queries.list(grant, filter)
  const names = [...new Set(all.map(({ name }) => name))]
  const idle = await callerQueries.createIdleFilter(grant, idleMs, names)
  const sets = all.filter(({ name }) => idle.isIdle(name))
  return { page: { count: sets.length, sets, next }, idle }
}

function listEndpoint(deps: HttpDeps): AnyEndpoint {
  return apiEndpoint({
    route: 'GET /records',
    parse: ({ params }) => ({
      search: optionalParam(params, 'search').toLowerCase(),
      name: parseOptional(params, 'name', checkName),
      zone: parseOptional(params, 'zone', parseZoneName),
      type: parseOptional(params, 'type', parseStoredType),
      after: optionalParam(params, 'after'),
      limit: parseListLimit(params, LIST_LIMIT),
      isCounted: booleanParam(params, 'count', true),
      idleMs: parseNotAskedFor(params),
    }),
    access: readsRecords,
    async handle({ idleMs, ...filter }, grant) {
      const only = filter.name && readName(deps.records.store.tree, grant, filter.name)
      const findTarget = deps.aliasTargets.createLookup(grant)
      const { page, idle } = await listPage(deps, grant, { ...filter, name: only }, idleMs)
      const { count, sets, next = null } = page
      const observation = idle && observationToJson(idle.observation)
      const rows = await stringifyRows(deps.clock, sets, (set): RecordSetJson => {
        const { name, ttl, values, reverse = [], owner = null, source, isServed } = set
        const mayChange = source === 'stored' && grant.mayAccessRecords('write', name, false)
        const place = {
          source,
          follows:
            set.follows && grant.mayAccessRecords('read', set.follows, false) ? set.follows : null,
          zone: set.zone || null,
          isServed,
          ...(set.isBesideAlias && { isBesideAlias: true }),
          mayChange,
          target: findTarget(set),
        }
        return exactly({
          name,
          type: typeName(set.type),
          ttl,
          values,
          reverse,
          short: set.short === true,
          owner,
          note: set.note ?? null,
          ...place,
          ...(idle && blindSpotsToJson(idle.findBlindSpots(name))),
        })
      })
      return listReply({ count, next, observation }, 'records', rows)
    },
  })
}

function changeEndpoint(deps: HttpDeps, method: keyof typeof ACTIONS): AnyEndpoint {
  const action = ACTIONS[method]
  const isDelete = action === 'delete'
  return guardedEndpoint(deps, {
    route: `${method} /record` as const,
    ...(!isDelete && { bytesMax: Math.min(SET_BYTES_MAX, deps.limits.bodyBytesMax) }),
    parse: ({ params }) => ({
      name: checkName(requiredParam(params, 'name')),
      type: parseOptional(params, 'type', parseStoredType),
      text: (isDelete ? optionalParam : requiredParam)(params, 'values'),
      ...(!isDelete && {
        ttl: parseOptional(params, 'ttl', parseTtl),
        isReverse: parseOptional(params, 'reverse', () => booleanParam(params, 'reverse', false)),
        hasShortName: parseOptional(params, 'short', () => booleanParam(params, 'short', false)),
        note: params.get('note') ?? undefined,
      }),
      namespace: parseNamespaceId(isDelete ? '' : optionalParam(params, 'namespaceId')),
      precondition: parsePrecondition(params),
      ...parseWriteFlags(params),
    }),
    access: writesRecords,
    async handle({ text, namespace, precondition, isDryRun, isWaiting, risks, ...typed }, grant) {
      const { changes, store } = deps.records
      // A repeated deletion of one label must not go on to a host that does not answer to it.
      const given = parseRecordName(typed.name)
      const isLiteral = isDelete && store.tree.nodes.get(given)?.claims === undefined
      const name = isLiteral ? given : readName(store.tree, grant, typed.name)
      const values = text.split('\n').flatMap((line) => line.trim() || [])
      // Parsing many values takes milliseconds, so it follows the authorization.
      const isAlias = !isDelete && ALIAS_TYPES.has(typed.type ?? TYPE.CNAME)
      const needsService = typed.type === PSEUDO_TYPE.ALIAS
      const completed = isAlias
        ? values.map((it) => readTarget(deps, grant, it, { namespace, needsService }))
        : values
      const edits = parseEdits({ ...typed, name, action, values: completed })
      const checkPrerequisites = (tree: RecordTree): void =>
        precondition(readSets(tree, name, edits))
      const [target = ''] = isAlias ? values : []
      const services = target ? deps.aliasTargets.listServiceNames(grant, namespace, target) : []
      const doubts = [
        ...warnOfLabel(store.tree, grant, typed.name),
        ...(needsService ? [] : warnOfLabel(store.tree, grant, target, completed[0], services)),
        ...warnOfUnknownTarget(deps, target, completed[0]),
      ]
      const assess = assessorFor(deps, grant, risks, isDelete ? 'deletion' : 'edit')
      const outcome = await changes.edit(grant, name, {
        edits,
        isDryRun,
        assess,
        checkPrerequisites,
      })
      const warnings = [...doubts, ...(outcome.warnings ?? [])]
      const response = await confirmOutcome(deps, { ...outcome, warnings }, isWaiting, name)
      return jsonReply({ ...response, ...outcome.hints })
    },
  })
}

/** Parses a name, and completes one label without a final dot. */
export function readName(
  tree: RecordTree,
  grant: Grant<ReadRecords | WriteRecords>,
  text: string,
): string {
  const name = parseRecordName(text)
  const full = text.endsWith('.') ? name : tree.complete(name)
  return grant.mayAccessRecords('read', full, false) ? full : name
}

/**
 * Completes an alias's target of one label: to a host that exists, or else to a service. An ALIAS
 * cannot point to a host, so it takes the service first.
 */
function readTarget(
  { records, aliasTargets }: HttpDeps,
  grant: Grant<WriteRecords>,
  text: string,
  { namespace, needsService }: { namespace: NamespaceId; needsService: boolean },
): string {
  if (text.includes('.')) return text
  const { tree } = records.store
  const host = /^[a-z][a-z\d-]*$/.test(text) ? readName(tree, grant, text) : text
  if (!needsService && tree.nodes.get(host)?.entry !== undefined) return host
  return aliasTargets.findServiceName(grant, namespace, text) ?? host
}

/** Returns a warning if an alias's target of one label is neither a stored host nor a service. */
function warnOfUnknownTarget(
  { localNames }: HttpDeps,
  text: string,
  completed = '',
): readonly ChangeWarning[] {
  if (!/^[a-z][\w-]*$/i.test(text)) return []
  const name = parseRecordName(completed)
  const { kind } = localNames.view().lookup(name)
  if (kind !== 'missing' && kind !== 'outside') return []
  const message = `no host or service here is called ${text}, so the alias points to ${name}`
  return [{ code: 'unknown_target', name, others: [], message }]
}

/**
 * Returns a warning if a text is one label that could mean something else than it is `taken` for:
 * another host, or one of `services`.
 */
function warnOfLabel(
  tree: RecordTree,
  grant: Grant<WriteRecords>,
  text: string,
  taken = text,
  services: readonly string[] = [],
): readonly ChangeWarning[] {
  if (!/^[\w-]+$/.test(text)) return []
  const name = readName(tree, grant, taken)
  const hosts = tree
    .listHosts(parseRecordName(text))
    .filter((host) => host !== name && grant.mayAccessRecords('read', host, false))
    .take(NAMESAKES_MAX)
    .toArray()
  const others = [...hosts, ...services.map(parseRecordName).filter((other) => other !== name)]
  const message = `${text} means ${name} here, not ${others.join(' or ')}; use full names`
  return others.length === 0 ? [] : [{ code: 'ambiguous_label', name, others, message }]
}

/** Validates a name, and leaves it to `readName`. */
export function checkName(text: string): string {
  parseRecordName(text)
  return text.trim()
}

function moveEndpoint(deps: HttpDeps, method: 'PUT' | 'DELETE'): AnyEndpoint {
  return guardedEndpoint(deps, {
    route: `${method} /records/address` as const,
    parse: ({ params }) => ({
      move: parseMove(
        requiredParam(params, 'address'),
        method === 'PUT' ? requiredParam(params, 'to') : undefined,
      ),
      precondition: parsePrecondition(params),
      ...parseWriteFlags(params),
    }),
    access: writesRecords,
    async handle({ move, precondition, isDryRun, isWaiting, risks }, grant) {
      const assess = assessorFor(deps, grant, risks, method === 'DELETE' ? 'deletion' : 'edit')
      const checkNames = (names: string[]): void => precondition({ names })
      const outcome = await deps.records.changes.move(grant, move, { isDryRun, assess, checkNames })
      return jsonReply(await confirmOutcome(deps, outcome, isWaiting))
    },
  })
}

/** Returns the name's sets by type, for the parameter `expected`. An edited type may be null. */
function readSets(tree: RecordTree, name: string, edits: readonly RecordEdit[]): JsonObject {
  const absent = edits.map(({ type = 0 }) => [typeName(type), null])
  const present = (tree.nodes.get(name)?.entry?.sets ?? []).map(
    ({ type, values, ttl, reverse = [], short = false, note = null }) => {
      return [typeName(type), { values, ttl, reverse, short, note }]
    },
  )
  return Object.fromEntries([...absent, ...present])
}

function importEndpoint(deps: HttpDeps): AnyEndpoint {
  return guardedEndpoint(deps, {
    route: 'POST /records/import',
    bytesMax: deps.limits.bodyBytesMax,
    parse: (http) => ({
      http,
      text: optionalParam(http.params, 'content'),
      files: optionalParam(http.params, 'files'),
      domain: parseOptional(http.params, 'domain', parseZoneName),
      origin: parseOptional(http.params, 'origin', parseZoneName),
      owner: parseOptional(http.params, 'owner', parseOwner),
      isPrune: booleanParam(http.params, 'prune', false),
      isForce: booleanParam(http.params, 'force', false),
      ...parseWriteFlags(http.params),
    }),
    access: writesRecords,
    async handle({ http, text, files, origin, ...request }, grant) {
      // A large import takes over a thousand writes, which can outlast the idle timeout.
      http.hold(ignore)
      if (request.isPrune && request.owner === undefined) {
        throw invalid('prune=true requires the "owner" parameter')
      }
      if ((text === '') === (files === '')) throw invalid('pass either "content" or "files"')
      // Parsing many megabytes takes long, so it follows the authorization.
      const sources = files === '' ? [{ text, origin }] : parseSources(files)
      const assess = assessorFor(deps, grant, request.risks, 'plan')
      const outcome = await deps.records.changes.importFile(grant, { ...request, sources, assess })
      const { format, skippedLines, keptEdits, notes } = outcome
      const response = {
        format,
        skippedLines,
        keptEdits,
        notes,
        ...(await confirmOutcome(deps, outcome, request.isWaiting)),
      }
      return jsonReply(response)
    },
  })
}

function parseSources(json: string): readonly ImportSource[] {
  const files = parseJson(json)
  if (!Array.isArray(files) || files.length > FILES_MAX)
    throw invalid(`"files" must be a JSON array of at most ${FILES_MAX} files`)
  return asObjects<ImportFileJson>(files).map(({ name, content, origin }) => {
    if (typeof name !== 'string' || typeof content !== 'string')
      throw invalid('each of the "files" needs a "name" and a "content"')
    return {
      name: name.slice(-FILE_NAME_MAX),
      text: content,
      origin: origin ? parseZoneName(asString(origin)) : undefined,
    }
  })
}

function historyEndpoint(deps: HttpDeps): AnyEndpoint {
  return apiEndpoint({
    route: 'GET /records/history',
    parse: ({ params }) => ({
      name: parseOptional(params, 'name', checkName),
      ...parseHistoryParams(params, deps.clock.wall()),
    }),
    access: readsRecords,
    async handle({ name, until, limit }, grant) {
      const { tree } = deps.records.store
      const subject = name && readName(tree, grant, name)
      const page = await deps.clusterHistory.listRecordChanges(grant, subject, { until, limit })
      const restoredAt = tree.head?.restoredAt === undefined ? null : isoDate(tree.head.restoredAt)
      const changes = page.changes.flatMap(({ at, name, by = null, edits = [] }) =>
        edits.map(({ field: type, from, to }) => ({ at: isoDate(at), name, type, from, to, by })),
      )
      return jsonReply({
        changes,
        silentMembers: page.silent,
        restoredAt,
      })
    },
  })
}

export function parseOptional<Value>(
  params: RequestParams,
  name: ParamName,
  parse: (text: string) => Value,
): Value | undefined {
  const text = optionalParam(params, name)
  return text === '' ? undefined : parse(text)
}

interface WriteFlags extends Record<'isDryRun' | 'isWaiting', boolean> {
  readonly risks: GuardOptions & { readonly asksUpstream: boolean }
}

export function parseWriteFlags(params: RequestParams): WriteFlags {
  const isDryRun = booleanParam(params, 'dryRun', false)
  const risks = {
    ...parseGuardOptions(params),
    asksUpstream: booleanParam(params, 'upstream', true),
  }
  return { isDryRun, isWaiting: booleanParam(params, 'wait', false) && !isDryRun, risks }
}

/** `plan` stands for an import or the deletion of a zone, whose names nobody has typed. */
export function assessorFor(
  { changeRisks }: Pick<HttpDeps, 'changeRisks'>,
  grant: Grant<WriteRecords | AdminAction>,
  { asksUpstream, ...options }: WriteFlags['risks'],
  change: 'deletion' | 'edit' | 'plan',
): WriteOptions['assess'] {
  const kind = change === 'deletion' ? 'delete_records' : 'other'
  const query = changeRisks.createQuery({ ...options, kind }, change === 'plan')
  return (draft) => changeRisks.ofRecords(grant, query, draft, asksUpstream)
}

/** Waits for the members if asked, even without a change: an earlier request may have made it. */
export async function confirmOutcome(
  { records }: Pick<HttpDeps, 'records'>,
  { changes, counts, warnings = [], report }: RecordOutcome,
  isWaiting: boolean,
  name?: string,
): Promise<RecordChangeResponse> {
  const names = name === undefined ? changes.map((change) => change.name) : [name]
  const missedMembers = isWaiting ? await records.delivery.wait(names) : []
  return exactly({
    changed: changes.length > 0,
    changes,
    counts,
    missedMembers,
    ...(warnings.length > 0 && { warnings }),
    ...(report && risksToJson(report)),
  })
}
