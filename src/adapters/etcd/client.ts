import type { EtcdStatus } from '../../core/cluster/raft-status.ts'
import { CairnError } from '../../kernel/errors.ts'
import { EtcdChannel, type EtcdTls, type WatchHandle } from './channel.ts'
import { isEtcdRefusal } from './errors.ts'
import { STORE_KEY } from './keys.ts'
import { readMemberStatus } from './member-status.ts'
import { OwnEtcdTester } from './own-etcd.ts'
import { AUTHENTICATE } from './proto/cluster.ts'
import { RANGE } from './proto/kv.ts'
import { decodeWatch, encodeWatch, WATCH_PATH } from './proto/watch.ts'
import type { EtcdWatchResponse, WatchRequest } from './proto/watch.ts'
import type { EtcdMethod } from './proto/wire.ts'

export interface EtcdClientOptions {
  /** Endpoints of the etcd members. The first that works is used. */
  readonly urls: readonly string[]
  /** The one of `urls` on this member's own host. The client returns to it once it is healthy. */
  readonly ownUrl?: string | undefined
  readonly tls: EtcdTls
  /** The etcd user name. Empty if etcd does not require authentication. */
  readonly user: string
  readonly password: string
}

/** Callbacks for each response of an etcd watch and for its end. */
export interface EtcdWatchCallbacks {
  readonly onResponse: (response: EtcdWatchResponse) => void
  readonly onEnd: (error: CairnError) => void
  /** Called when the client has returned to its own etcd. The watch must then be closed. */
  readonly onMove?: () => void
}

/**
 * The etcd client operations that `EtcdStore` needs. Simulation tests provide their own
 * implementation.
 */
export type Etcd = Pick<EtcdClient, 'call' | 'watch' | 'status' | 'url'> & Disposable

/**
 * Default deadline of an etcd call. Without a deadline, a call would block for 7 s when etcd loses
 * its leader.
 */
export const ETCD_DEADLINE_MS = 1_000
const STATUS_POLL_MS = 1_000
/** Consecutive unanswered status polls after which the client switches to another etcd member. */
const MISSED_MAX = 2
/** Delay before reconnecting after no etcd member could be reached. */
const RECONNECT_DELAY_MS = 500

/**
 * Client for etcd's v3 API. Uses one member at a time and fails over to the next. A server's client
 * later returns to the etcd on its own host. Otherwise one rolling restart of etcd would leave all
 * servers on one host's etcd, and the loss of that host would interrupt them all.
 */
export class EtcdClient implements Disposable {
  #config: EtcdClientOptions
  #next = 0
  #channel: EtcdChannel | undefined
  #opening: Promise<EtcdChannel> | undefined
  /**
   * The error from the last attempt to connect, if no etcd member was reachable. Calls fail
   * immediately with this error until a connection succeeds.
   */
  #connectError: CairnError | undefined
  #triedAt = 0
  #token = ''
  #status: EtcdStatus | undefined
  #missed = 0
  #isClosed = false
  readonly #ownEtcd = new OwnEtcdTester()
  /** The callbacks of the running watches. */
  readonly #watches = new Set<EtcdWatchCallbacks>()
  readonly #pollTimer: NodeJS.Timeout

  constructor(config: EtcdClientOptions) {
    this.#config = config
    this.#pollTimer = setInterval(() => {
      void this.#pollStatus()
      void this.#returnToOwnEtcd()
    }, STATUS_POLL_MS).unref()
  }

  /** Status of the current etcd member, at most one second old. Undefined while disconnected. */
  get status(): EtcdStatus | undefined {
    return this.#channel === undefined ? undefined : this.#status
  }

  /** True if the client has no connection because etcd refuses its user. */
  get isRefused(): boolean {
    return isEtcdRefusal(this.#connectError)
  }

  /** URL of the current etcd member. */
  get url(): string | undefined {
    return this.#channel?.url
  }

  /**
   * Calls an etcd method. Rejects with `unavailable` if the request certainly had no effect, or
   * with `timeout` if it may have been applied. Rejects immediately while no etcd member is
   * reachable.
   */
  async call<Request, Response>(
    method: EtcdMethod<Request, Response>,
    request: Request,
    deadlineMs: number = ETCD_DEADLINE_MS,
  ): Promise<Response> {
    const bytes = method.encode(request)
    for (let attempts = 1; ; attempts++) {
      const channel = await this.#getChannel()
      try {
        return method.decode(await channel.call(method.path, bytes, this.#options(deadlineMs)))
      } catch (error) {
        const isLast = attempts > this.#config.urls.length
        if (isLast || !(await this.#tryRecover(channel, error))) throw error
      }
    }
  }

  /** Starts an etcd watch. Rejects with `unavailable`. */
  async watch(request: WatchRequest, callbacks: EtcdWatchCallbacks): Promise<WatchHandle> {
    const channel = await this.#getChannel()
    this.#watches.add(callbacks)
    return channel.watch(WATCH_PATH, encodeWatch(request), this.#token, {
      onMessage: (message) => callbacks.onResponse(decodeWatch(message)),
      onEnd: (error) => {
        this.#watches.delete(callbacks)
        callbacks.onEnd(error)
      },
    })
  }

  /**
   * Replaces the connection settings. Disconnects immediately if the current member is no longer
   * listed; other changes apply to the next connection.
   */
  reconfigure(config: EtcdClientOptions): void {
    this.#config = config
    if (this.#channel !== undefined && !config.urls.includes(this.#channel.url)) {
      this.#disconnect(this.#channel)
    }
  }

  [Symbol.dispose](): void {
    this.#isClosed = true
    clearInterval(this.#pollTimer)
    this.#ownEtcd[Symbol.dispose]()
    this.#channel?.[Symbol.dispose]()
  }

  /** Returns a connection to an etcd member that has a leader. */
  async #getChannel(): Promise<EtcdChannel> {
    if (this.#isClosed) throw new CairnError('unavailable', 'the etcd client is closed')
    if (this.#channel?.isOpen === true) return this.#channel
    const isBackingOff = performance.now() - this.#triedAt < RECONNECT_DELAY_MS
    if (this.#connectError !== undefined && isBackingOff) throw this.#connectError
    this.#opening ??= this.#open()
    if (this.#connectError === undefined) return this.#opening
    // The last round reached no member, so fail fast instead of waiting for this one.
    this.#opening.catch(() => undefined)
    throw this.#connectError
  }

  #options(deadlineMs: number): { readonly token: string; readonly deadlineMs: number } {
    return { token: this.#token, deadlineMs }
  }

  /**
   * Tries to recover from an error by logging in again or switching members. Returns true if the
   * call had no effect and can be retried.
   */
  async #tryRecover(channel: EtcdChannel, error: unknown): Promise<boolean> {
    if (!(error instanceof CairnError)) return false
    if (error.code === 'unauthenticated' && this.#config.user !== '') {
      this.#token = await logInToEtcd(channel, this.#config)
      return true
    }
    if (error.code !== 'unavailable') return false
    this.#disconnect(channel)
    return true
  }

  async #open(): Promise<EtcdChannel> {
    const { urls } = this.#config
    let lastError = new CairnError('unavailable', 'cluster.etcd is empty')
    try {
      for (let i = 0; i < urls.length; i++) {
        try {
          return await this.#connect(urls[this.#next % urls.length] ?? '')
        } catch (error) {
          if (!(error instanceof CairnError)) throw error
          // A member that is merely down must not hide the refusal of the others.
          if (!isEtcdRefusal(lastError)) lastError = error
          this.#next++
        }
      }
      this.#connectError = new CairnError('unavailable', lastError.message, { cause: lastError })
      throw this.#connectError
    } finally {
      this.#triedAt = performance.now()
      this.#opening = undefined
    }
  }

  async #connect(url: string): Promise<EtcdChannel> {
    const channel = await EtcdChannel.open(url, this.#config.tls, ETCD_DEADLINE_MS)
    try {
      this.#token = await logInToEtcd(channel, this.#config)
      this.#status = await this.#fetchStatus(channel)
      // A connection that outlives the client would keep a command from exiting.
      if (this.#isClosed) throw new CairnError('unavailable', 'the etcd client is closed')
    } catch (error) {
      channel[Symbol.dispose]()
      throw error
    }
    this.#missed = 0
    this.#connectError = undefined
    this.#channel = channel
    return channel
  }

  async #fetchStatus(channel: EtcdChannel, token: string = this.#token): Promise<EtcdStatus> {
    const status = await readMemberStatus(channel, { token, deadlineMs: ETCD_DEADLINE_MS })
    if (status.leader !== undefined) return status
    throw new CairnError(
      'unavailable',
      `etcd at ${channel.url} has no leader: a majority of its members is unreachable`,
    )
  }

  /** Checks that the current member still responds, or tries to reconnect if there is none. */
  async #pollStatus(): Promise<void> {
    const channel = this.#channel
    try {
      if (channel?.isOpen !== true) await this.#getChannel()
      else {
        this.#status = await this.#fetchStatus(channel)
        this.#missed = 0
      }
    } catch (error) {
      if (!(error instanceof CairnError)) throw error
      const isDown = error.code === 'unavailable' || ++this.#missed >= MISSED_MAX
      if (channel !== undefined && isDown) this.#disconnect(channel)
    }
  }

  /** Tests the own etcd while another one is in use, and moves to it once it has proved healthy. */
  async #returnToOwnEtcd(): Promise<void> {
    const url = this.#ownUrlIfAway()
    if (url === undefined) return this.#ownEtcd[Symbol.dispose]()
    const healthy = await this.#ownEtcd.test({
      open: () => EtcdChannel.open(url, this.#config.tls, ETCD_DEADLINE_MS),
      run: (channel) => this.#testOwnEtcd(channel),
    })
    if (healthy === undefined) return
    const { channel, result: token } = healthy
    // The client may have been closed, reconfigured or disconnected during the test.
    if (channel.url !== this.#ownUrlIfAway()) return channel[Symbol.dispose]()
    const former = this.#channel
    this.#channel = channel
    this.#token = token
    this.#next = this.#config.urls.indexOf(channel.url)
    this.#missed = 0
    for (const { onMove } of this.#watches) onMove?.()
    // A write that was cut off would have an unknown outcome.
    former?.closeAfterCalls()
  }

  /** Returns the URL of the own etcd if the client is connected to another one. */
  #ownUrlIfAway(): string | undefined {
    const { urls, ownUrl } = this.#config
    const isAway = !this.#isClosed && this.#channel?.isOpen === true && this.#channel.url !== ownUrl
    return isAway ? urls.find((url) => url === ownUrl) : undefined
  }

  /** Returns a token for the own etcd. Rejects unless that etcd could serve this member now. */
  async #testOwnEtcd(channel: EtcdChannel): Promise<string> {
    if (this.#isClosed) throw new CairnError('unavailable', 'the etcd client is closed')
    const token = await logInToEtcd(channel, this.#config)
    // An etcd that was emptied or cut off may be the leader of a cluster of its own.
    const { leader } = await this.#fetchStatus(channel, token)
    if (leader !== this.#status?.leader) {
      throw new CairnError('unavailable', `etcd at ${channel.url} follows another leader`)
    }
    // A linearizable read succeeds only on a voting member that has applied all committed writes.
    const options = { token, deadlineMs: ETCD_DEADLINE_MS }
    await channel.call(RANGE.path, RANGE.encode({ from: STORE_KEY }), options)
    return token
  }

  #disconnect(channel: EtcdChannel): void {
    if (this.#channel !== channel) return
    this.#channel = undefined
    this.#next++
    channel[Symbol.dispose]()
  }
}

/** Authenticates with etcd and returns a token for later calls, or '' if no user is configured. */
export async function logInToEtcd(
  channel: EtcdChannel,
  { user: name, password }: Pick<EtcdClientOptions, 'user' | 'password'>,
): Promise<string> {
  if (name === '') return ''
  const request = AUTHENTICATE.encode({ name, password })
  const options = { token: '', deadlineMs: ETCD_DEADLINE_MS }
  return AUTHENTICATE.decode(await channel.call(AUTHENTICATE.path, request, options))
}
