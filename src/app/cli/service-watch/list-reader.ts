import type { DnsServer, NoAnswer } from './dns-connection.ts'
import { HostAddresses } from './host-addresses.ts'
import { ServerLists, type Lists } from './server-lists.ts'

/** A server that answers only some of the names is left for the next after this time. */
const PARTIAL_MAX_MS = 5_000

/**
 * Reads the lists of some DNS names from one server, and stays with that server until it fails. It
 * never mixes servers, because two members can differ for a moment, and each difference would cause
 * a reload.
 *
 * A server has failed if it answers none of the names. It has also failed if it leaves some
 * unanswered for a while, as a member does that is cut off and cannot know a database's primary.
 */
export class ListReader implements Disposable {
  readonly #names: readonly string[]
  readonly #findServers: () => Promise<readonly DnsServer[]>
  readonly #hosts: HostAddresses
  #servers: readonly DnsServer[] = []
  #current: ServerLists | undefined
  #partialSince: number | undefined
  /** The names without an answer in the last round in which other names had one. */
  #unanswered: ReadonlyMap<string, NoAnswer> = new Map()

  /** `findServers` is called again whenever all of its servers have failed. */
  constructor(
    names: readonly string[],
    findServers: () => Promise<readonly DnsServer[]>,
    zone: string,
  ) {
    this.#hosts = new HostAddresses(zone)
    this.#names = names
    this.#findServers = findServers
  }

  /** Returns each name's list, from the first server that answers. */
  async read(): Promise<Lists> {
    const problems = new Set<string>()
    let hasSearched = false
    for (;;) {
      if (this.#servers.length === 0 && !hasSearched) {
        this.#servers = await this.#findServers()
        hasSearched = true
      }
      const [server] = this.#servers
      if (server === undefined) break
      const lists = await this.#readFrom(server)
      const failures = listUnanswered(lists)
      if (failures.size < lists.size) {
        this.#unanswered = failures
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

  [Symbol.dispose](): void {
    this.#current?.[Symbol.dispose]()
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

function listUnanswered(lists: Lists): ReadonlyMap<string, NoAnswer> {
  const unanswered = new Map<string, NoAnswer>()
  for (const [name, list] of lists) if ('problem' in list) unanswered.set(name, list)
  return unanswered
}
