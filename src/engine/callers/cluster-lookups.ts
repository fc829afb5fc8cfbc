import type { MemberName } from '../../core/cluster/ids.ts'
import { lowWordOf, type NameId } from '../../core/dns/table/name-id.ts'
import type { MemberObservation, Observation } from '../../core/dns/callers/name-use.ts'
import { itemsOf, parseNameRow, parseObservation } from '../../core/dns/callers/caller-format.ts'
import { CLIENT_SECONDS, type NameRow } from '../../core/dns/callers/caller-table.ts'
import type { ServiceRef } from '../../core/registry/state.ts'
import { millis } from '../../kernel/brand.ts'
import { parseIpBytes } from '../../kernel/ip.ts'
import { parseRecordJson, type JsonObject } from '../../kernel/json.ts'
import type { ClusterQueries } from '../cluster/cluster-queries.ts'
import type { EnginePorts } from '../ports.ts'
import type { ServiceSubscriptions } from '../push/subscriptions.ts'
import { mapInSteps, runSliced } from '../time/run-sliced.ts'
import {
  encodeServiceKeys,
  parseDepartureReport,
  parseServiceKeys,
  type DepartureReport,
} from './departure-reports.ts'

const TOPIC = 'name-usage'
const TIMEOUT_MS = millis(2_000)
/** These limits keep each reply far below the size of a peer message. */
const IDS_PER_REQUEST = 2_000
const SERVICES_PER_REQUEST = 250
const ROWS_PER_REQUEST = 10_000
const CLIENTS_PER_REPLY = 40_000

/** A peer message. Times are Unix seconds. */
type LookupsRequest =
  /**
   * Some names, with the clients that have asked at `from` or later. With `page: 0`, the reply also
   * lists the services that have subscribers, as that of a scan does.
   */
  | {
      readonly kind: 'names'
      readonly ids: readonly NameId[]
      readonly from: number
      readonly page: 0 | undefined
    }
  /** A page of all names without clients, or of the names that one address may have asked for. */
  | { readonly kind: 'scan'; readonly page: number; readonly address: string | undefined }
  /**
   * Some names, each with the time of its last SRV lookup. A member that does not know this kind
   * takes it for `names`, and gives the time of any lookup, which is never earlier.
   */
  | { readonly kind: 'srv'; readonly ids: readonly NameId[]; readonly from: number }
  /**
   * The departures of some services. A member of 0.12.0 takes this kind for `names`, and gives the
   * last lookups of `ids` and its subscribed services instead.
   */
  | {
      readonly kind: 'departures'
      readonly services: readonly string[]
      readonly ids: readonly NameId[]
      readonly from: number
      readonly page: 0 | undefined
    }
  | { readonly kind: 'forget' }

interface LookupsReply extends MemberObservation {
  readonly member: string | undefined
  readonly rows: readonly NameRow[]
  readonly hasMore: boolean
  /** In page 0, the `serviceId` of each service that has a subscriber. */
  readonly subscribed: readonly string[]
  readonly report?: DepartureReport | undefined
}

export interface CollectedLookups {
  /** For each name, one row from each member that has seen a lookup. */
  readonly rows: ReadonlyMap<NameId, readonly NameRow[]>
  readonly subscribed: ReadonlySet<string>
  readonly observation: Observation
  /** After `readDepartures`, one report for each member and page. */
  readonly reports: readonly DepartureReport[]
}

export interface ClusterLookupsDeps extends Pick<EnginePorts, 'callers' | 'clock'> {
  readonly queries: ClusterQueries | undefined
  readonly subscriptions: Pick<ServiceSubscriptions, 'listSubscribed'>
}

/** Collects rows from the lookup tables of all members. */
export class ClusterLookups {
  /** Gives this member's part of `readDepartures`. `FreeTimes` sets it. */
  reportDepartures: ((refs: readonly ServiceRef[]) => Promise<DepartureReport>) | undefined
  readonly #deps: ClusterLookupsDeps

  constructor(deps: ClusterLookupsDeps) {
    this.#deps = deps
    deps.queries?.handle(TOPIC, (text) =>
      this.#answer(parseRecordJson(text)).then((reply) => JSON.stringify(reply)),
    )
  }

  /**
   * Reads some names. The list of subscribed services can be long, so it is sent only on request.
   */
  read(ids: readonly NameId[], fromMs: number, withSubscribed = false): Promise<CollectedLookups> {
    const from = Math.floor(fromMs / 1_000)
    return this.#collect(Math.ceil(ids.length / IDS_PER_REQUEST), (page) => {
      const start = page * IDS_PER_REQUEST
      const part = ids.slice(start, start + IDS_PER_REQUEST)
      return { kind: 'names', ids: part, from, page: withSubscribed && page === 0 ? 0 : undefined }
    })
  }

  readSrvTimes(ids: readonly NameId[]): Promise<CollectedLookups> {
    return this.#collect(1, () => ({ kind: 'srv', ids, from: Number.MAX_SAFE_INTEGER }))
  }

  /** The `rows` and `subscribed` of the result come only from members that give no report. */
  readDepartures(
    refs: readonly ServiceRef[],
    listIds: (ref: ServiceRef) => readonly NameId[],
  ): Promise<CollectedLookups> {
    return this.#collect(Math.ceil(refs.length / SERVICES_PER_REQUEST), (page) => {
      const part = refs.slice(page * SERVICES_PER_REQUEST, (page + 1) * SERVICES_PER_REQUEST)
      return {
        kind: 'departures',
        services: encodeServiceKeys(part),
        ids: part.flatMap(listIds),
        from: Number.MAX_SAFE_INTEGER,
        page: page === 0 ? 0 : undefined,
      }
    })
  }

  scan(address?: string): Promise<CollectedLookups> {
    return this.#collect(1, (page) => ({ kind: 'scan', page, address }))
  }

  forgetClients(): Promise<CollectedLookups> {
    return this.#collect(1, () => ({ kind: 'forget' }))
  }

  /** Asks for at least `pages` pages, and for more while a member has more. */
  async #collect(
    pages: number,
    build: (page: number) => LookupsRequest,
  ): Promise<CollectedLookups> {
    const { queries, clock } = this.#deps
    const others = queries?.others ?? []
    const silent: MemberName[] = []
    const rows = new Map<NameId, NameRow[]>()
    const subscribed = new Set<string>()
    const observed: LookupsReply[] = []
    let replies: readonly LookupsReply[] = []
    for (let page = 0; page < (pages || 1) || replies.some(({ hasMore }) => hasMore); page++) {
      const request = build(page)
      const to = others.filter((name) => !silent.includes(name))
      const [remote, own] = await Promise.all([
        queries?.query(TOPIC, JSON.stringify(request), { to, timeoutMs: TIMEOUT_MS }),
        this.#answer(request),
      ])
      silent.push(...(remote?.silent ?? []))
      replies = [own, ...(remote?.answers.map((text) => parseReply(text, clock.now())) ?? [])]
      // A member may load its saved rows between two pages, so every page limits the observation.
      observed.push(...replies)
      for (const reply of replies) {
        for (const row of reply.rows) rows.getOrInsertComputed(row[0], () => []).push(row)
        for (const id of reply.subscribed) subscribed.add(id)
      }
    }
    return {
      rows,
      subscribed,
      observation: { ...intersect(observed, clock.wall()), silent },
      reports: observed.flatMap(({ report }) => report ?? []),
    }
  }

  async #answer(request: JsonObject): Promise<LookupsReply> {
    const { kind, ids, from, page, address, services } = request
    const { callers, clock, queries, subscriptions } = this.#deps
    if (kind === 'forget') await callers?.forgetClients()
    // Observe first: the saved rows are in the table before the observation includes their time.
    const observed = callers?.observe() ?? {
      since: clock.wall(),
      gaps: [],
      clientsSince: undefined,
    }
    if (kind === 'departures') {
      const report = await this.reportDepartures?.(parseServiceKeys(services))
      return {
        ...observed,
        member: queries?.self,
        rows: [],
        hasMore: false,
        subscribed: [],
        report,
      }
    }
    const start = Number(page) * ROWS_PER_REQUEST
    const steps =
      kind === 'scan'
        ? this.#scan(start, typeof address === 'string' ? address : undefined)
        : kind === 'srv'
          ? this.#readSrvTimes(itemsOf(ids).map(Number))
          : this.#read(itemsOf(ids).map(Number), Number(from))
    return {
      ...observed,
      member: queries?.self,
      rows: await runSliced(clock, steps),
      hasMore: kind === 'scan' && start + ROWS_PER_REQUEST < (callers?.table.names.allocated ?? 0),
      subscribed: page === 0 && address === undefined ? subscriptions.listSubscribed() : [],
    }
  }

  *#read(ids: readonly NameId[], from: number): Generator<undefined, readonly NameRow[]> {
    const rows: NameRow[] = []
    let room = CLIENTS_PER_REPLY
    for (const id of ids) {
      const row = this.#deps.callers?.table.read(id, from)
      if (row === undefined) continue
      const [, time, , clients] = row
      room -= clients.length
      if (room >= 0 || clients.length <= 1) rows.push(row)
      else rows.push([id, time, time, [clients.reduce((a, b) => (b[1] > a[1] ? b : a))]])
      yield undefined
    }
    return rows
  }

  #readSrvTimes(ids: readonly NameId[]): Generator<undefined, readonly NameRow[]> {
    const lookups = this.#deps.callers?.table.srvLookups
    return mapInSteps(ids, (id): NameRow => [id, lookups?.timeOf(lowWordOf(id)) ?? 0, 0, []])
  }

  *#scan(start: number, address: string | undefined): Generator<undefined, readonly NameRow[]> {
    const table = this.#deps.callers?.table
    if (table === undefined) return []
    const octets = parseIpBytes(address ?? '')
    const rows: NameRow[] = []
    for (const name of table.names.list(start, start + ROWS_PER_REQUEST)) {
      const row = table.readRow(name, Infinity)
      const [id, time, missedAt] = row
      const askedAt = octets === undefined ? 0 : table.clientTimeOf(name, octets)
      if (address !== undefined && askedAt > 0) rows.push([id, time, 0, [[address, askedAt]]])
      else if (address === undefined || missedAt > 0) rows.push(row)
      yield undefined
    }
    return rows
  }
}

/** Returns the time that all of the members have observed. */
function intersect(replies: readonly LookupsReply[], now: number): MemberObservation {
  const since = Math.max(...replies.map((reply) => reply.since))
  const starts = replies.map((reply) => reply.clientsSince ?? Infinity)
  const clientsSince = Math.max(now - CLIENT_SECONDS * 1_000, ...starts)
  const latest = new Map(replies.map((reply) => [reply.member, reply]))
  const gaps = [...latest.values()].flatMap((reply) =>
    reply.gaps.map(({ from, to }) => ({ from, to, member: reply.member })),
  )
  return {
    since,
    gaps: gaps.filter(({ to }) => to > since).toSorted((a, b) => a.from - b.from),
    clientsSince: clientsSince === Infinity ? undefined : clientsSince,
  }
}

/** A report is dated `now`, after it was made. Its times can thus be late, but not early. */
function parseReply(text: string, now: number): LookupsReply {
  const json = parseRecordJson(text)
  const { member, rows, hasMore, subscribed, report } = json
  return {
    ...parseObservation(json),
    member: String(member),
    rows: itemsOf(rows).map(parseNameRow),
    hasMore: hasMore === true,
    subscribed: itemsOf(subscribed).map(String),
    report: report === undefined ? undefined : parseDepartureReport(report, now),
  }
}
