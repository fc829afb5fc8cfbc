import { setTimeout as sleep } from 'node:timers/promises'
import { DnsConnection, type DnsServer, type NoAnswer } from './dns-connection.ts'
import { HostAddresses } from './host-addresses.ts'
import { ServerLists, type Lists } from './server-lists.ts'

/** A server that answers only some of the names is left for the next after this time. */
const PARTIAL_MAX_MS = 5_000
/** While all servers are stale, a round waits this long for the search for a current one. */
const SEARCH_WAIT_MS = 200

/**
 * Reads the lists of some DNS names from one server, and stays with that server until it fails. It
 * never mixes servers, because two members can differ for a moment, and each difference would cause
 * a reload.
 *
 * A server has failed if it answers none of the names. It has also failed if it leaves some
 * unanswered for a while, as a member does that is cut off and cannot know a database's primary.
 *
 * A server that marks its answers as stale is left only for one that does not. Among stale servers,
 * nothing tells which has the newer data.
 */
export class ListReader implements Disposable {
  readonly #names: readonly string[]
  readonly #findServers: () => Promise<readonly DnsServer[]>
  readonly #hosts = new HostAddresses()
  /** The result of the last call of `findServers`. */
  #allServers: readonly DnsServer[] = []
  /** The servers that have not failed. The first is the current one. */
  #servers: readonly DnsServer[] = []
  #current: ServerLists | undefined
  #label: string | undefined
  #partialSince: number | undefined
  /** The names without an answer in the last round in which other names had one. */
  #unanswered: ReadonlyMap<string, NoAnswer> = new Map()
  /** The search for a server that is not stale, while one is under way. */
  #search: Promise<DnsServer | undefined> | undefined
  /** True if the last round has returned stale lists. */
  #wasStale = false

  /** `findServers` is called again whenever all of its servers have failed. */
  constructor(names: readonly string[], findServers: () => Promise<readonly DnsServer[]>) {
    this.#names = names
    this.#findServers = findServers
  }

  /** The address of the server that gave the last lists. */
  get label(): string | undefined {
    return this.#label
  }

  /** Returns each name's list, from the first server that answers and is not stale. */
  async read(): Promise<Lists> {
    let lists = await this.#readFromFirst()
    const better = await this.#findBetterServer(findStaleName(lists))
    if (better !== undefined) {
      this.#leaveServer()
      this.#servers = [better, ...this.#allServers.filter((server) => server !== better)]
      lists = await this.#readFromFirst()
    }
    this.#wasStale = findStaleName(lists) !== undefined
    return lists
  }

  [Symbol.dispose](): void {
    this.#current?.[Symbol.dispose]()
  }

  /**
   * The first search is awaited, because a stale list could undo a change that the files already
   * have. Later ones must not delay each round by the timeout of a lost server.
   */
  async #findBetterServer(staleName: string | undefined): Promise<DnsServer | undefined> {
    if (staleName === undefined) return (this.#search = undefined)
    const others = this.#allServers.filter((server) => server !== this.#servers[0])
    const search = (this.#search ??= findCurrentServer(others, staleName))
    const late = this.#wasStale ? [sleep(SEARCH_WAIT_MS, 'late' as const, { ref: false })] : []
    const found = await Promise.race([search, ...late])
    if (found === 'late') return undefined
    this.#search = undefined
    return found
  }

  async #readFromFirst(): Promise<Lists> {
    const problems = new Set<string>()
    let hasSearched = false
    for (;;) {
      if (this.#servers.length === 0 && !hasSearched) {
        this.#servers = this.#allServers = await this.#findServers()
        hasSearched = true
      }
      const [server] = this.#servers
      if (server === undefined) break
      const lists = await this.#readFrom(server)
      const failures = listUnanswered(lists)
      if (failures.size < lists.size) {
        this.#unanswered = failures
        this.#label = this.#current?.label
        this.#noteAnswers(failures.size === 0)
        return lists
      }
      // Each name must get its full chance on the next server, or that one could fail unasked.
      this.#unanswered = new Map()
      const [first] = failures.values()
      problems.add(`${this.#current?.label}: ${first?.problem}`)
      this.#leaveServer()
    }
    const problem = [...problems].toSorted().join('; ') || 'no server was found'
    return new Map(this.#names.map((name) => [name, { problem }]))
  }

  #readFrom(server: DnsServer): Promise<Lists> {
    if (this.#current === undefined || this.#current.needsReconnect)
      this.#current = new ServerLists(server, this.#hosts, this.#unanswered)
    return this.#current.readRound(this.#names)
  }

  #noteAnswers(isComplete: boolean): void {
    // A name that is still being read may need hosts that this round has not used.
    if (isComplete && this.#current?.isReading === false) this.#hosts.forgetUnused()
    this.#partialSince = isComplete ? undefined : (this.#partialSince ?? performance.now())
    const partialMs = performance.now() - (this.#partialSince ?? Infinity)
    if (partialMs >= PARTIAL_MAX_MS) this.#leaveServer()
  }

  #leaveServer(): void {
    this.#current?.[Symbol.dispose]()
    this.#current = undefined
    this.#partialSince = undefined
    this.#servers = this.#servers.slice(1)
  }
}

export function findStaleName(lists: Lists): string | undefined {
  for (const [name, list] of lists) if ('isStale' in list && list.isStale) return name
  return undefined
}

/** Asks all servers at once, and returns the first that answers for a name without a stale mark. */
function findCurrentServer(
  servers: readonly DnsServer[],
  name: string,
): Promise<DnsServer | undefined> {
  const attempts = servers.map(async (server) => {
    using connection = new DnsConnection(server)
    const answer = await connection.ask(name, 'SRV')
    const isCurrent = !('problem' in answer) && answer.isStale !== true
    if (isCurrent && (answer.records.length > 0 || answer.isAuthoritative)) return server
    throw new Error(`${connection.label} has no current answer`)
  })
  return Promise.any(attempts).catch(() => undefined)
}

function listUnanswered(lists: Lists): ReadonlyMap<string, NoAnswer> {
  const unanswered = new Map<string, NoAnswer>()
  for (const [name, list] of lists) if ('problem' in list) unanswered.set(name, list)
  return unanswered
}
