import { Reconnector, type ReconnectorDeps } from '../../client/reconnector.ts'
import type { ClientRuntime } from '../../client/runtime.ts'
import type { ServerSource } from '../../client/server-rotation.ts'
import { formatServer, type NacosServerAddress } from '../../client/servers.ts'
import type { TransportConnection } from '../../client/transport.ts'
import { InvariantError } from '../../kernel/errors.ts'

/** How often a connection that is still at another server tries again to join the others. */
const FOLLOW_MS = 5_000
/**
 * How long the reads of one path must fail before the bridge leaves a server that keeps its
 * connections open. Leaving costs a new subscription to every service, so one error is not enough.
 */
const FAILING_MS = 10_000
/**
 * The pause between two attempts to leave a server. It doubles while the attempts go on, because
 * all servers may have the same fault.
 */
const LEAVE_PAUSE_MS = { first: 10_000, max: 320_000 } as const

/** One of the bridge's connections, across its reconnections. */
interface Channel {
  readonly link: Pick<Reconnector<TransportConnection>, 'connection' | 'move'>
  /** Where the next attempt goes. Undefined stands for the current server. */
  next: NacosServerAddress | undefined
  /** Where the last attempt went. */
  tried: NacosServerAddress | undefined
  /** The server that the channel tries in place of the current one, if it does. */
  candidate: NacosServerAddress | undefined
}

/**
 * Keeps all connections and HTTP reads of one bridge at the same server of the remote registry.
 *
 * The members of a cluster can disagree, as when one is cut off from the others. A bridge that was
 * told of a change by one member, and then read it from another, would store old data as new. So
 * one server is the current one, and every read and every new connection goes there.
 *
 * A connection tries another server when it cannot reach the current one, when that server sends it
 * away, or when `leave` is called. If the attempt succeeds, its server becomes the current one, and
 * the other connections follow. If it fails, nothing changes for the others.
 */
export class RemoteServers implements Disposable {
  readonly #servers: readonly NacosServerAddress[]
  readonly #runtime: ClientRuntime
  /** The channels that are connected or connecting. */
  readonly #channels = new Set<Channel>()
  /** By path, the time since which the current server has failed every read. */
  readonly #failingSince = new Map<string, number>()
  #current: NacosServerAddress
  /** The last attempt to leave a server, and the pause that follows it. */
  #left: { readonly to?: NacosServerAddress; readonly at: number; readonly pauseMs: number } = {
    at: -Infinity,
    pauseMs: 0,
  }
  #cancelFollow: () => void = () => undefined

  constructor(servers: readonly NacosServerAddress[], runtime: ClientRuntime) {
    this.#servers = servers
    this.#runtime = runtime
    this.#current = this.#serverAt(runtime.firstServerIndex(servers.length))
  }

  /** The server to read from. */
  get current(): NacosServerAddress {
    return this.#current
  }

  /** Creates a connection that stays with the bridge's other ones. */
  createLink<C extends TransportConnection>(
    deps: Omit<ReconnectorDeps<C>, 'runtime' | 'servers'>,
  ): Reconnector<C> {
    const link: Reconnector<C> = new Reconnector<C>({
      ...deps,
      runtime: this.#runtime,
      servers: this.#createSource(() => channel),
      changed: (change) => {
        if (change.state === 'idle') this.#channels.delete(channel)
        else if (change.state === 'connected') this.#onOpened(channel)
        else if (!this.#channels.has(channel)) this.#onStart(channel)
        deps.changed(change)
      },
    })
    const channel: Channel = { link, next: undefined, tried: undefined, candidate: undefined }
    return link
  }

  /** Records whether `server` has served a read of `path`. A denial counts as served. */
  recordRead(server: NacosServerAddress, path: string, isServed: boolean): void {
    if (server !== this.#current) return
    const now = this.#runtime.now()
    if (isServed) this.#failingSince.delete(path)
    else if (this.#findConnected() === undefined) this.leave()
    else if (now - this.#failingSince.getOrInsert(path, now) >= FAILING_MS) this.leave()
  }

  /** Looks for a better server than the current one. Call it for as long as the reason lasts. */
  leave(): void {
    if (this.#servers.length === 1) return
    const scout = this.#findConnected()
    if (scout === undefined) return this.#setCurrent(this.#after(this.#current))
    const now = this.#runtime.now()
    const { to: last = this.#current, at, pauseMs } = this.#left
    if (now < at + pauseMs) return
    const isRepeated = now < at + 3 * pauseMs
    const { first, max } = LEAVE_PAUSE_MS
    const to = this.#after(last) === this.#current ? this.#after(this.#current) : this.#after(last)
    this.#left = { to, at: now, pauseMs: isRepeated ? Math.min(2 * pauseMs, max) : first }
    scout.next = to
    scout.link.move()
  }

  [Symbol.dispose](): void {
    this.#cancelFollow()
  }

  #createSource(channel: () => Channel): ServerSource {
    return {
      size: this.#servers.length,
      get lastTried() {
        const { tried } = channel()
        return tried && formatServer(tried)
      },
      next: async () => this.#beginAttempt(channel()),
      prefer: (host) => {
        const named = this.#servers.find((server) => server.host === host)
        channel().next = named ?? this.#after(channel().link.connection?.server ?? this.#current)
      },
    }
  }

  /** Handles a channel that begins to connect, for the first time or after a loss. */
  #onStart(channel: Channel): void {
    this.#channels.add(channel)
    // The loss of one connection is no reason to move those that still work.
    if (this.#findConnected() !== undefined) channel.next = undefined
  }

  /** Returns the server for an attempt, and prepares the next attempt in case this one fails. */
  #beginAttempt(channel: Channel): NacosServerAddress {
    const server = channel.next ?? this.#current
    channel.tried = server
    channel.candidate = server === this.#current ? undefined : server
    channel.next = this.#after(server)
    return server
  }

  /**
   * A connection that has opened elsewhere leads the others there, unless another one has just led
   * them to a different server. `#setCurrent` has then withdrawn its candidate.
   */
  #onOpened(channel: Channel): void {
    const server = channel.link.connection?.server
    if (server === undefined || server === this.#current) return
    if (server === channel.candidate || this.#findConnected() === undefined)
      this.#setCurrent(server)
    this.#follow()
  }

  #setCurrent(server: NacosServerAddress): void {
    this.#current = server
    this.#failingSince.clear()
    for (const channel of this.#channels) channel.next = channel.candidate = undefined
  }

  /** Moves the connections that are open at another server, and repeats that until none is. */
  #follow(): void {
    this.#cancelFollow()
    const strays = [...this.#channels].filter(
      ({ link: { connection } }) => connection !== undefined && connection.server !== this.#current,
    )
    if (strays.length === 0) return
    this.#cancelFollow = this.#runtime.after(FOLLOW_MS, () => this.#follow())
    for (const channel of strays) {
      channel.next = undefined
      channel.link.move()
    }
  }

  /** Returns a channel that is connected to the current server, if there is one. */
  #findConnected(): Channel | undefined {
    return this.#channels.values().find(({ link }) => link.connection?.server === this.#current)
  }

  #after(server: NacosServerAddress): NacosServerAddress {
    return this.#serverAt(this.#servers.indexOf(server) + 1)
  }

  #serverAt(index: number): NacosServerAddress {
    const server = this.#servers[index % this.#servers.length]
    if (server === undefined) throw new InvariantError('a remote registry has no servers')
    return server
  }
}
