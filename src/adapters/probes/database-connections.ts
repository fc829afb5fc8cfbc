// Keeps checks from harming a database that does not answer.
//
// A timeout ends Cairn's wait, but not the server's work. If Cairn closed the connection and opened
// another one every second, a server that delays logins or queries would run out of connections,
// and a frozen MySQL would count each closed one as an error, and block Cairn's host on waking.
//
// So a connection that the host has accepted outlives the timeout of its check, and runs to its
// end. A check that finds too many such connections opens none. It waits for one of them to end,
// and fails at its timeout if none does. Of a late result, only a rejected login counts. A late
// success does not, because the role in it may be old, and because a server that is always slower
// than the timeout must fail its check.

import { hash } from 'node:crypto'
import type { ProbeResult } from '../../core/health/check.ts'
import type { ProbeAttempt } from '../../engine/ports.ts'
import type { DatabaseAttempt } from './connection.ts'
import type { Endpoint, ResultCallback } from './endpoint.ts'

/**
 * The connections that one check may have. With a single one, the connection that was in use when
 * a host lost power would keep Cairn from seeing the host's return.
 */
const PER_CHECK_MAX = 2
/**
 * While a server has this many connections, no check gets a second one. Each check still gets its
 * first, so that neither an old password nor the hanging query of another service can fail it.
 */
const PER_SERVER_MAX = 3
/** With this many overdue connections to a server, not even a check with new settings connects. */
const OVERDUE_PER_SERVER_MAX = 16
/**
 * How long an overdue connection stays open at least. A proxy may keep a connection alive that no
 * server will ever answer. A connection that was opened later in an outage stays for as long as the
 * outage had lasted by then, so that a day's outage abandons only about a dozen connections.
 */
const PATIENCE_MIN_MS = 15 * 60_000
/** Maximum number of checks whose history is remembered while they have no connection. */
const HISTORIES_MAX = 10_000

const NO_ANSWER: ProbeResult = { outcome: 'failed', error: 'no_answer' }

/** Opens a connection and runs a check on it. */
export type Connect = (endpoint: Endpoint, onResult: ResultCallback) => DatabaseAttempt

export interface DatabaseCheck {
  readonly endpoint: Endpoint
  /** Checks of one server are the same check if their settings have the same JSON. */
  readonly settings: unknown
  readonly connect: Connect
}

/** One run of a check, from its start until it has a result or times out. */
interface Run extends DatabaseCheck {
  /** Identifies the server and the settings. */
  readonly checkId: string
  readonly onResult: ResultCallback
  /** The rejection that was the server's latest answer when the run began. */
  readonly earlierRejection: ProbeResult | undefined
  /** The rejection of an earlier login that has arrived during the run. */
  lateRejection?: ProbeResult
  /** Undefined while the run waits for room. */
  connection?: Connection
  /** What the run would have reported when it stopped waiting for room, if it had to wait. */
  resultOfWait?: ProbeResult
}

interface Connection {
  readonly checkId: string
  readonly attempt: DatabaseAttempt
  /** True once the result of this connection or of a later one of its check has arrived. */
  isAnswered: boolean
  /** Closes the connection when Cairn's patience ends. Set once the connection is overdue. */
  giveUpTimer?: NodeJS.Timeout
}

/** A server that has an open connection or a run. Both lists are in order of age. */
interface Server {
  readonly id: string
  connections: readonly Connection[]
  runs: readonly Run[]
}

/** What the earlier runs of a check have shown. A check that simply passes or fails has none. */
interface History {
  /** The server's latest answer, if that rejected the login. */
  readonly rejection?: ProbeResult | undefined
  /** When the first connection since the server's latest answer became overdue. */
  readonly overdueSince?: number
}

/** Runs the checks of databases over a small, fixed number of connections to each. */
export class DatabaseConnections {
  readonly #servers = new Map<string, Server>()
  /** By `checkId`, least recently changed first. */
  readonly #histories = new Map<string, History>()

  /** Starts a run of a check. Aborting the run ends the wait, but not an accepted connection. */
  check(check: DatabaseCheck, onResult: ResultCallback): ProbeAttempt {
    const { host, addresses, port } = check.endpoint
    // A host name that has moved leads to another server, for which the old one must not wait.
    const id = `${host} ${port} ${addresses.toSorted().join()}`
    const server = this.#servers.getOrInsert(id, { id, connections: [], runs: [] })
    const checkId = hash('sha256', id + JSON.stringify(check.settings))
    const earlierRejection = this.#histories.get(checkId)?.rejection
    const run: Run = { ...check, checkId, onResult, earlierRejection }
    server.runs = [...server.runs, run]
    if (hasRoom(server, checkId)) this.#connect(server, run)
    return { abort: () => this.#timeOut(server, run) }
  }

  /** Opens a connection for a run. Other waiting runs of the same check share its result. */
  #connect(server: Server, { checkId, endpoint, connect }: Run): void {
    const skipsOptionalQueries = connectionsOf(server, checkId).some(
      ({ attempt }) => attempt.awaitsOptionalReply,
    )
    const attempt = connect({ ...endpoint, skipsOptionalQueries }, (result) => {
      this.#onAnswer(server, connection, result)
    })
    const connection: Connection = { checkId, attempt, isAnswered: false }
    server.connections = [...server.connections, connection]
    for (const run of server.runs) if (run.checkId === checkId) run.connection ??= connection
    void attempt.closed.then(() => this.#onClose(server, connection))
  }

  /** Handles the result of a connection, which may have come in time or late. */
  #onAnswer(server: Server, connection: Connection, result: ProbeResult): void {
    const { checkId, attempt } = connection
    // An answer says nothing about the present if a later connection has had its answer already.
    const isLatest = !connection.isAnswered
    const rejection = isLatest && result.denial !== undefined ? result : undefined
    const own = connectionsOf(server, checkId)
    for (const each of own.slice(0, own.indexOf(connection) + 1)) each.isAnswered = true
    if (isLatest) this.#remember(checkId, rejection && { rejection })
    if (attempt.awaitsOptionalReply) this.#keepOneOptional(server, connection)
    if (result.outcome === 'silent' || result.error === 'refused') dropOptional(server)

    for (const run of server.runs.filter((each) => each.checkId === checkId)) {
      const isWaitingForRoom = run.connection === undefined
      if (run.connection === connection || (rejection !== undefined && isWaitingForRoom)) {
        server.runs = server.runs.filter((each) => each !== run)
        run.onResult(result)
      } else if (rejection !== undefined) run.lateRejection = rejection
      else if (isWaitingForRoom) run.resultOfWait ??= resultOfRun(server, run)
    }
  }

  #onClose(server: Server, connection: Connection): void {
    clearTimeout(connection.giveUpTimer)
    server.connections = server.connections.filter((each) => each !== connection)
    for (const run of server.runs) {
      if (run.connection === undefined && hasRoom(server, run.checkId)) this.#connect(server, run)
    }
    this.#forgetIfIdle(server)
  }

  /** Ends a run that has had no result, and returns what is known instead. */
  #timeOut(server: Server, run: Run): ProbeResult {
    const result = resultOfRun(server, run)
    const { connection } = run
    server.runs = server.runs.filter((each) => each !== run)
    if (connection !== undefined && !server.runs.some((each) => each.connection === connection)) {
      // A connection that the host has not accepted costs the server nothing.
      if (connection.attempt.resultSoFar().outcome === 'silent') {
        connection.attempt.abort()
        dropOptional(server)
      } else this.#keepOpen(connection)
    }
    this.#forgetIfIdle(server)
    return result
  }

  /**
   * Lets one connection of a check wait for an optional reply. Two overlapping runs can both have
   * sent a query that hangs. Keeping both would leave no room, and so fail a server that works.
   */
  #keepOneOptional(server: Server, connection: Connection): void {
    const hasAnother = connectionsOf(server, connection.checkId).some(
      (each) => each !== connection && each.attempt.awaitsOptionalReply,
    )
    if (hasAnother) connection.attempt.abort()
    else this.#keepOpen(connection)
  }

  /** Lets a connection for which no run waits continue, for as long as its host has it too. */
  #keepOpen(connection: Connection): void {
    if (connection.giveUpTimer !== undefined) return
    const { checkId, attempt } = connection
    const now = performance.now()
    const { rejection, overdueSince = now } = this.#histories.get(checkId) ?? {}
    this.#remember(checkId, { rejection, overdueSince })
    attempt.watchHost()
    const patienceMs = Math.min(Math.max(PATIENCE_MIN_MS, now - overdueSince), 2 ** 31 - 1)
    connection.giveUpTimer = setTimeout(() => attempt.abort(), patienceMs)
  }

  #remember(checkId: string, history: History | undefined): void {
    const histories = this.#histories
    histories.delete(checkId)
    if (history === undefined) return
    if (histories.size === HISTORIES_MAX) histories.delete(histories.keys().next().value ?? '')
    histories.set(checkId, history)
  }

  #forgetIfIdle({ id, connections, runs }: Server): void {
    if (connections.length + runs.length === 0) this.#servers.delete(id)
  }
}

function connectionsOf({ connections }: Server, checkId: string): readonly Connection[] {
  return connections.filter((each) => each.checkId === checkId)
}

/** Returns true if a check may open another connection to a server. */
function hasRoom(server: Server, checkId: string): boolean {
  const own = connectionsOf(server, checkId)
  if (own.length >= PER_CHECK_MAX) return false
  // A connection that only waits for an optional reply cannot serve as the check's first.
  const hasFirst = own.some(({ attempt }) => !attempt.awaitsOptionalReply)
  if (hasFirst) return server.connections.length < PER_SERVER_MAX
  const overdue = server.connections.filter(({ giveUpTimer }) => giveUpTimer !== undefined)
  return overdue.length < OVERDUE_PER_SERVER_MAX
}

/**
 * Closes the connections that only wait for optional replies. Call it when the server has gone.
 * After a power loss, they could linger for minutes, and make checks skip their optional queries.
 */
function dropOptional({ connections }: Server): void {
  for (const { attempt } of connections) if (attempt.awaitsOptionalReply) attempt.abort()
}

/**
 * Returns the result of a run that has no answer of its own. The cases, in order:
 *
 * 1. The run has read what it needs, and only optional replies are missing.
 * 2. The server has rejected an earlier login during the run. That is the result.
 * 3. The run spent part of its time waiting for room, so its own silence proves nothing. The
 *    result is what it knew while it waited.
 * 4. The server's latest answer was a rejection, and it is now delaying the next login, as servers
 *    do after repeated failures. The rejection stands.
 * 5. Otherwise, the check's newest connection shows how far the server has responded.
 */
function resultOfRun(server: Server, run: Run): ProbeResult {
  const own = run.connection?.attempt.resultSoFar()
  if (own !== undefined && own.error !== 'no_answer' && own.outcome !== 'silent') return own
  const known = run.lateRejection ?? run.resultOfWait
  if (known !== undefined) return known
  const newest = own ?? connectionsOf(server, run.checkId).at(-1)?.attempt.resultSoFar()
  if (newest?.isLoginPending === true) return run.earlierRejection ?? newest
  // The findings of an earlier run's connection, such as a role, are too old for this run.
  return own ?? (newest?.outcome === 'silent' ? newest : NO_ANSWER)
}
