import type { RouteSummary } from '../../core/registry/route-summary.ts'
import {
  reconstructAnswers,
  type PastDnsAnswer,
  type PastName,
} from '../../core/history/past-answers.ts'
import {
  mergeAnswers,
  mergeChanges,
  SAME_CHANGE_WINDOW_MS,
  type MergedPastAnswer,
  type ChangeList,
  type MemberResult,
} from '../../core/history/merge.ts'
import { nameFilterOf } from '../../core/history/name-filter.ts'
import type { ChangesQuery } from '../../core/history/changes-before.ts'
import {
  decodeHistoryResult,
  decodeHistoryQuery,
  encodeHistoryResult,
  encodeHistoryQuery,
  type HistoryResult,
  type HistoryQuery,
} from '../../core/history/query.ts'
import type { HistoryRecord } from '../../core/history/record.ts'
import { RecordReader } from '../../core/history/record-reader.ts'
import type { PastServiceState, PastService } from '../../core/history/service-at.ts'
import type { MemberName } from '../../core/cluster/ids.ts'
import { CairnError } from '../../kernel/errors.ts'
import type { Grant } from '../auth/authorizer.ts'
import type { ReadRecords, ReadService, BrowseChanges } from '../auth/actions.ts'
import type { ClusterQueries } from '../cluster/cluster-queries.ts'
import type { EngineClock, HistoryStore } from '../ports.ts'
import { yieldToEventLoop } from '../time/time-slicer.ts'
import { maySeeChange } from './recent-change.ts'
import { RECORD_SCOPE } from './record-history.ts'
import type { HistoryWriter } from './history-writer.ts'

/**
 * Pagination cursor: the timestamp of a page's last change, and how many changes with that
 * timestamp to skip.
 */
export interface HistoryCursor {
  readonly at: number
  readonly skip: number
}

/**
 * Maximum value of a cursor's `skip`. If more changes share one timestamp, the next page omits the
 * rest.
 */
const SKIP_MAX = 4_000
/** Number of records decoded per event-loop tick, a few ms of work. */
const SLICE = 1_000
/** Topic of history queries between members. */
const TOPIC = 'history'

export interface HistoryPageQuery {
  /**
   * The position at which the page starts. Changes are listed backward in time from this cursor.
   */
  readonly until: HistoryCursor
  readonly limit: number
}

export interface HistoryPage {
  /** The page's changes, newest first. */
  readonly changes: readonly HistoryRecord[]
  /** Cursor of the next page. Undefined if there are no older changes. */
  readonly next: HistoryCursor | undefined
  /** Members that did not reply. */
  readonly silent: readonly MemberName[]
}

export interface HistoricalService {
  readonly state: PastServiceState
  readonly instances: readonly MergedPastAnswer[]
  readonly route: RouteSummary | undefined
  readonly silent: readonly MemberName[]
}

interface Deps {
  /** The history store. Absent if history is disabled. */
  readonly history?: HistoryStore | undefined
  readonly historyWriter: HistoryWriter | undefined
  readonly clock: Pick<EngineClock, 'after'>
  /** Sends queries to the other members. Undefined in standalone mode. */
  readonly queries: ClusterQueries | undefined
}

/** Queries the history of all members for past changes and past DNS answers. */
export class ClusterHistory implements Disposable {
  readonly #deps: Deps

  constructor(deps: Deps) {
    this.#deps = deps
    deps.queries?.handle(TOPIC, (text) => this.#onPeerQuery(text))
  }

  /**
   * Returns the state of a service and each of its instances at a past time. With `extraName`, the
   * answers are those for that name, and the state is `no_service` if the name did not exist.
   */
  async serviceAt(
    { action }: Grant<ReadService>,
    at: number,
    extraName?: string,
  ): Promise<HistoricalService> {
    const { namespace, group, name } = action.service
    const names = nameFilterOf(namespace, group, name)
    const { values: replies, silent } = await this.#queryAll({ about: 'service', names, at })
    const states = replies.flatMap(({ member, what }) => ('state' in what ? { member, what } : []))
    const withService = states.filter(({ what }) => serviceExisted(what))
    // Members that were not running, or whose history has expired, are ignored in the merge.
    const running = states.filter(({ what }) => serviceExisted(what) || what.state === 'no_service')
    const [first] = [...withService, ...running, ...states]
    const answers: MemberResult<readonly PastDnsAnswer[]>[] = []
    let past: PastName | undefined
    for (const { member, what } of running) {
      const own = reconstructAnswers(what.state, await this.#decode(what.records), extraName)
      if (serviceExisted(what)) past ??= own
      answers.push({ member, what: own?.answers ?? [] })
    }
    const isMissing = withService.length > 0 && past === undefined
    const state = isMissing ? 'no_service' : (first?.what.state ?? 'too_old')
    return { state, instances: mergeAnswers(answers), route: past?.route, silent }
  }

  /** Returns a page of a service's changes. */
  listServiceChanges(
    { action }: Grant<ReadService>,
    query: HistoryPageQuery,
  ): Promise<HistoryPage> {
    const { namespace, group, name } = action.service
    const names = [nameFilterOf(namespace, group, name)]
    return this.#list({ names, subjects: ['instance', 'service'] }, query, () => true)
  }

  /** Returns a page of the changes in a namespace that the caller may see. */
  listNamespaceChanges(grant: Grant<BrowseChanges>, query: HistoryPageQuery): Promise<HistoryPage> {
    const names = [nameFilterOf(grant.action.namespace)]
    // Member events belong to no namespace.
    if (grant.isAdmin) names.push(nameFilterOf(''))
    const subjects = ['instance', 'service', 'config', 'member'] as const
    return this.#list({ names, subjects }, query, (change) => maySeeChange(grant, change))
  }

  /** Returns a page of the changes of one DNS name, or of all that the caller may read. */
  listRecordChanges(
    grant: Grant<ReadRecords>,
    name: string | undefined,
    query: HistoryPageQuery,
  ): Promise<HistoryPage> {
    const names = [nameFilterOf(RECORD_SCOPE.namespace, RECORD_SCOPE.group, name)]
    return this.#list({ names, subjects: ['config'] }, query, (change) =>
      grant.mayAccessRecords('read', change.name, false),
    )
  }

  [Symbol.dispose](): void {
    this.#deps.historyWriter?.[Symbol.dispose]()
  }

  async #list(
    filter: Pick<ChangesQuery, 'names' | 'subjects'>,
    { until, limit }: HistoryPageQuery,
    isVisible: (change: HistoryRecord) => boolean,
  ): Promise<HistoryPage> {
    const { at, skip } = until
    const marginMs = this.#deps.queries === undefined ? 0 : SAME_CHANGE_WINDOW_MS
    const bounds = { until: at, limit: limit + skip, marginMs }
    const { values, silent } = await this.#queryAll({ about: 'changes', ...filter, ...bounds })
    const lists: MemberResult<ChangeList>[] = []
    for (const { member, what } of values) {
      if (!('from' in what)) continue
      lists.push({ member, what: { from: what.from, changes: await this.#decode(what.records) } })
    }
    const { changes, from } = mergeChanges(lists, limit + skip)
    const next = from === 0 ? undefined : nextCursor(changes, from, until)
    return { changes: changes.slice(skip).filter(isVisible), next, silent }
  }

  /**
   * Decodes records across several event-loop ticks, because a service may have 10,000 instances.
   */
  async #decode(records: Uint8Array): Promise<readonly HistoryRecord[]> {
    const reader = new RecordReader(records)
    const decoded: HistoryRecord[] = []
    while (reader.next()) {
      decoded.push(reader.read())
      if (decoded.length % SLICE === 0) await yieldToEventLoop(this.#deps.clock)
    }
    return decoded
  }

  async #queryAll(query: HistoryQuery): Promise<{
    readonly values: readonly MemberResult<HistoryResult>[]
    readonly silent: readonly MemberName[]
  }> {
    const { queries } = this.#deps
    const [own, others] = await Promise.all([
      this.#queryLocal(query),
      queries?.query(TOPIC, encodeHistoryQuery(query)),
    ])
    const replies = others?.answers.flatMap(parseReply) ?? []
    const member = queries?.self ?? ''
    return { values: [{ member, what: own }, ...replies], silent: others?.silent ?? [] }
  }

  #queryLocal(query: HistoryQuery): Promise<HistoryResult> {
    const { history, historyWriter } = this.#deps
    if (history === undefined) {
      throw new CairnError('not_found', 'history is disabled on this server (history.size)')
    }
    historyWriter?.flush()
    return history.query(query)
  }

  /** Handles a peer's history query. On error, the reply contains only the member name. */
  async #onPeerQuery(text: string): Promise<string> {
    const member = this.#deps.queries?.self ?? ''
    try {
      return `${member} ${encodeHistoryResult(await this.#queryLocal(decodeHistoryQuery(text)))}`
    } catch {
      return member
    }
  }
}

function serviceExisted({ state }: PastService): boolean {
  return state === 'fail_open' || state === 'strict'
}

function parseReply(text: string): readonly MemberResult<HistoryResult>[] {
  const at = text.indexOf(' ')
  if (at < 0) return []
  const answer = decodeHistoryResult(text.slice(at + 1))
  return answer === undefined ? [] : [{ member: text.slice(0, at), what: answer }]
}

function nextCursor(
  changes: readonly HistoryRecord[],
  from: number,
  before: HistoryCursor,
): HistoryCursor {
  // Changes with the same timestamp are at the end.
  const skip = changes.length - 1 - changes.findLastIndex(({ at }) => at !== from)
  const isStuck = from === before.at && skip <= before.skip
  return isStuck || skip > SKIP_MAX ? { at: from - 1, skip: 0 } : { at: from, skip }
}
