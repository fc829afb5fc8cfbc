import { setTimeout as sleep } from 'node:timers/promises'
import { forEachConcurrent } from '../../remote/for-each-concurrent.ts'
import { DnsConnection, type DnsServer, type NoAnswer } from './dns-connection.ts'
import type { HostAddresses } from './host-addresses.ts'
import { readList, type UpstreamList } from './read-list.ts'

const NAME_CONCURRENCY = 8
/** Cairn answers its own names within milliseconds. A round waits this long for one name. */
const ROUND_WAIT_MS = 200

export type Lists = ReadonlyMap<string, UpstreamList | NoAnswer>

/**
 * The latest lists that one connection to a DNS server has given.
 *
 * A forwarded name, or the lookup of an instance's host, can take seconds. That must not delay the
 * changes of the other names. A round therefore stops waiting for a slow name, and returns that
 * name's previous list. The read goes on, and a later round returns its result.
 */
export class ServerLists implements Disposable {
  readonly #connection: DnsConnection
  readonly #hosts: HostAddresses
  readonly #latest: Map<string, UpstreamList | NoAnswer>
  /** The reads that are under way. A name has at most one, so its lists arrive in order. */
  readonly #reads = new Map<string, Promise<void>>()

  /**
   * The first round waits for every name, except those in `unanswered`. The previous connection had
   * no answer for them, so they are probably slow on this one too.
   */
  constructor(server: DnsServer, hosts: HostAddresses, unanswered: ReadonlyMap<string, NoAnswer>) {
    this.#latest = new Map(unanswered)
    this.#connection = new DnsConnection(server)
    this.#hosts = hosts
  }

  get label(): string {
    return this.#connection.label
  }

  /**
   * True if the connection has ended, although the server may be well. A server closes idle
   * connections, as during a long `--run`.
   */
  get needsReconnect(): boolean {
    return this.#connection.failure !== undefined && !this.#connection.hasTimedOut
  }

  /** True if the last round has left a slow name behind, whose read has not ended yet. */
  get isReading(): boolean {
    return this.#reads.size > 0
  }

  async readRound(names: readonly string[]): Promise<Lists> {
    const reads: Promise<void>[] = []
    await forEachConcurrent(names, NAME_CONCURRENCY, async (name) => {
      const read = this.#reads.getOrInsertComputed(name, () => this.#read(name))
      reads.push(read)
      const hasPrevious = this.#latest.has(name)
      await (hasPrevious
        ? Promise.race([read, sleep(ROUND_WAIT_MS, undefined, { ref: false })])
        : read)
    })
    // If every name is slow, the server may be lost. The first read that ends will tell.
    await Promise.race(reads)
    const { failure } = this.#connection
    if (failure === undefined) return new Map(this.#latest)
    // All reads end soon after the connection has failed. A list may then lack the hosts that were
    // still to be looked up.
    await Promise.all(reads)
    return new Map(
      Array.from(this.#latest, ([name, list]) => [name, hasWarnings(list) ? failure : list]),
    )
  }

  [Symbol.dispose](): void {
    this.#connection[Symbol.dispose]()
  }

  async #read(name: string): Promise<void> {
    this.#latest.set(name, await readList(name, this.#connection.ask, this.#hosts))
    this.#reads.delete(name)
  }
}

function hasWarnings(list: UpstreamList | NoAnswer): boolean {
  return 'warnings' in list && list.warnings.length > 0
}
