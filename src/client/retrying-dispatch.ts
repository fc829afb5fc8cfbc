import type { Dispatcher } from 'undici'
import { pickWeighted, type Weighted } from './weighted-pick.ts'
import { canonicalHost, formatAddress } from '../kernel/address.ts'

interface Target extends Weighted {
  readonly ip: string
  readonly port: number
}

interface GroupOption {
  readonly group?: string
}

/** The subset of the `Nacos` client that request dispatching needs. */
export interface InstanceFinder {
  pick(service: string, options?: GroupOption): Promise<Target>
  watch(service: string, options?: GroupOption): AsyncIterable<readonly Target[]>
}

interface DispatchArgs {
  readonly nacos: InstanceFinder
  /**
   * The host name as the caller wrote it in the URL. URL parsing lowercases the host, but service
   * names are case-sensitive.
   */
  readonly originalHost: string | undefined
  readonly dispatch: Dispatcher['dispatch']
  readonly options: Dispatcher.DispatchOptions
  /** The caller's handler, which receives the response. */
  readonly handler: Dispatcher.DispatchHandler
}

type Callbacks = Required<Dispatcher.DispatchHandler>

/** The socket error codes that mean that the server closed the connection. */
const DISCONNECT_CODES: ReadonlySet<unknown> = new Set(['UND_ERR_SOCKET', 'ECONNRESET', 'EPIPE'])

/**
 * Sends one HTTP request to an instance of a service, and tries other instances if the connection
 * fails. A GET or HEAD request is also retried if the connection closes before the response starts,
 * which can happen with an idle keep-alive connection.
 */
export class RetryingDispatch implements Dispatcher.DispatchHandler {
  readonly #args: DispatchArgs
  readonly #url: URL
  readonly #service: readonly [name: string, GroupOption?]
  readonly #tried = new Set<string>()
  #isSent = false
  #hasResponse = false

  constructor(args: DispatchArgs) {
    this.#args = args
    this.#url = new URL(args.options.origin ?? '')
    const { hostname } = this.#url
    const host = args.originalHost?.toLowerCase() === hostname ? args.originalHost : hostname
    const dot = host.lastIndexOf('.')
    this.#service = dot < 0 ? [host] : [host.slice(0, dot), { group: host.slice(dot + 1) }]
  }

  start(): void {
    this.#args.nacos
      .pick(...this.#service)
      .then((target) => this.#send(target))
      .catch((error: Error) => this.#args.handler.onResponseError?.(NOT_SENT, this.#explain(error)))
  }

  /** Adds a hint to the error for a DNS name of Cairn, whose zone was read as the group. */
  #explain(error: Error): Error {
    const [name, { group } = {}] = this.#service
    if (group === 'nacos' && 'code' in error && error.code === 'NO_INSTANCE') {
      const url = `${this.#url.protocol}//${name}/`
      error.message += `. The last label is the group, so omit the DNS zone: ${url}`
    }
    return error
  }

  #send(target: Target): void {
    this.#isSent = false
    this.#tried.add(addressOf(target))
    const { dispatch, options } = this.#args
    const { protocol, port, host } = this.#url
    const origin = `${protocol}//${addressOf(port === '' ? target : { ...target, port })}`
    // The Host header also sets the TLS server name.
    dispatch({ ...options, origin, headers: Object.assign({ host }, options.headers) }, this)
  }

  async #sendToAnother(): Promise<boolean> {
    for await (const targets of this.#args.nacos.watch(...this.#service)) {
      const untried = targets.filter((candidate) => !this.#tried.has(addressOf(candidate)))
      const target = pickWeighted(untried, Math.random())
      if (target !== undefined) this.#send(target)
      return target !== undefined
    }
    return false
  }

  onRequestStart(...args: Parameters<Callbacks['onRequestStart']>): void {
    this.#isSent = true
    this.#args.handler.onRequestStart?.(...args)
  }

  onResponseError(...args: Parameters<Callbacks['onResponseError']>): void {
    const fail = (): void => this.#args.handler.onResponseError?.(...args)
    if (this.#canRetry(args[1])) this.#sendToAnother().then((isSent) => isSent || fail(), fail)
    else fail()
  }

  #canRetry(error: Error): boolean {
    if (!this.#isSent) return true
    const { method } = this.#args.options
    const isSafe = method === 'GET' || method === 'HEAD'
    return isSafe && !this.#hasResponse && 'code' in error && DISCONNECT_CODES.has(error.code)
  }

  onRequestUpgrade(...args: Parameters<Callbacks['onRequestUpgrade']>): void {
    this.#args.handler.onRequestUpgrade?.(...args)
  }

  onResponseStart(...args: Parameters<Callbacks['onResponseStart']>): void {
    this.#hasResponse = true
    this.#args.handler.onResponseStart?.(...args)
  }

  onResponseData(...args: Parameters<Callbacks['onResponseData']>): void {
    this.#args.handler.onResponseData?.(...args)
  }

  onResponseEnd(...args: Parameters<Callbacks['onResponseEnd']>): void {
    this.#args.handler.onResponseEnd?.(...args)
  }
}

/**
 * A no-op undici `DispatchController`. It is passed to the caller's error handler when a request
 * fails before it is sent.
 */
const NOT_SENT: Dispatcher.DispatchController = {
  aborted: false,
  paused: false,
  reason: null,
  abort: () => undefined,
  pause: () => undefined,
  resume: () => undefined,
}

function addressOf({ ip, port }: { readonly ip: string; readonly port: number | string }): string {
  return formatAddress(canonicalHost(ip), port)
}
