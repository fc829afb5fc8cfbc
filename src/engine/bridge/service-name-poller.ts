import { ServiceCountCheck, type CatalogCounts } from '../../core/bridge/service-count-check.ts'
import type { RemoteServiceRef } from '../../core/bridge/remote-instance.ts'
import type { NamespaceId } from '../../core/registry/ids.ts'
import { errorMessage } from '../../kernel/errors.ts'
import { millis } from '../../kernel/brand.ts'
import type { EngineClock, RemoteRegistry } from '../ports.ts'
import { isDenied } from './errors.ts'
import { RemoteLoginError } from '../../core/bridge/login-error.ts'

/** Minimum delay before listing service names again after an error. */
const RETRY_MS = 3_000
/**
 * The delay between polling rounds is at least this multiple of the last round's request time,
 * because listing many services is expensive for the remote registry.
 */
const POLL_FACTOR = 10

type RemoteCatalog = Pick<
  RemoteRegistry,
  'namespaces' | 'services' | 'countServices' | 'checkServer'
>

/** Receives the results of polling for remote service names. */
interface PollListener {
  /** The namespaces to poll. Empty means all. */
  readonly namespaces: readonly NamespaceId[]
  /** Called with the namespaces of each polling round. */
  onNamespaces(ids: readonly NamespaceId[]): void
  /**
   * Called with all services of a namespace. Returns the number skipped because of the service
   * limit.
   */
  onServices(id: NamespaceId, services: readonly CatalogCounts[]): number
  /**
   * Called when the bridge may have lost its access to a namespace, or to all if `id` is undefined.
   * Either a request was denied, or the remote registry has stopped listing the namespace.
   */
  onAccessDoubt(id: NamespaceId | undefined): void
}

/** Periodically lists the service names of a remote registry. */
export class ServiceNamePoller implements Disposable {
  readonly #remote: RemoteCatalog
  readonly #clock: EngineClock
  readonly #listener: PollListener
  readonly #countChecks = new Map<NamespaceId, ServiceCountCheck>()
  readonly #invalidNames = new Map<NamespaceId, readonly RemoteServiceRef[]>()
  /** The namespaces of the last round. */
  #ids: readonly NamespaceId[] = []
  #loginError: string | undefined
  #timer: Disposable | undefined
  #error: string | undefined = 'not queried yet'
  #errorSince: number | undefined
  /** Total duration of the successful requests in the current round. */
  #spentMs = 0
  #skippedCount = 0
  #isStopped = false

  constructor(remote: RemoteCatalog, clock: EngineClock, listener: PollListener) {
    this.#remote = remote
    this.#clock = clock
    this.#listener = listener
    this.#errorSince = clock.wall()
  }

  /** The reason that service names are unavailable, or undefined if the last round succeeded. */
  get error(): string | undefined {
    return this.#error
  }

  /** Wall-clock time since which polling has been failing. */
  get errorSince(): number | undefined {
    return this.#errorSince
  }

  /** Why the bridge's user cannot log in. Undefined once a request has another outcome. */
  get loginError(): string | undefined {
    return this.#loginError
  }

  /** The remote services whose names are invalid in Cairn. */
  get invalidNames(): Iterable<RemoteServiceRef> {
    return this.#invalidNames.values().flatMap((refs) => refs)
  }

  /** The number of services skipped because of the service limit. */
  get skippedCount(): number {
    return this.#skippedCount
  }

  countCheckOf(id: NamespaceId): ServiceCountCheck {
    const countCheck = this.#countChecks.get(id) ?? new ServiceCountCheck()
    this.#countChecks.set(id, countCheck)
    return countCheck
  }

  /** Runs one polling round and schedules the next. Never rejects. */
  async poll(): Promise<void> {
    const clock = this.#clock
    this.#spentMs = 0
    let failure: string | undefined
    let skipped = 0
    let isServed = false
    try {
      const { namespaces } = this.#listener
      const ids =
        namespaces.length > 0 ? namespaces : await this.#timed(() => this.#remote.namespaces())
      this.#listener.onNamespaces(ids)
      for (const id of new Set(this.#ids).difference(new Set(ids))) this.#listener.onAccessDoubt(id)
      this.#ids = ids
      for (const id of this.#invalidNames.keys())
        if (!ids.includes(id)) this.#invalidNames.delete(id)
      for (const id of ids) {
        // A denied namespace must not prevent polling the others.
        const result = await this.#pollNamespace(id)
        if (typeof result === 'string') failure ??= result
        else skipped += result
        isServed ||= typeof result !== 'string'
      }
    } catch (error) {
      failure = errorMessage(error)
      if (isDenied(error)) this.#listener.onAccessDoubt(undefined)
    }
    // A doubtful server may be the only one left, so its names have been used all the same.
    const doubt = isServed ? await this.#remote.checkServer?.() : undefined
    failure ??= doubt
    if (this.#isStopped) return
    this.#skippedCount = skipped
    this.#error = failure
    this.#errorSince = failure === undefined ? undefined : (this.#errorSince ?? clock.wall())
    const delays = Array.from(this.#countChecks.values(), (check) => check.pauseMs(clock.now()))
    const usualMs = failure === undefined && delays.length > 0 ? Math.min(...delays) : RETRY_MS
    const delayMs = Math.max(usualMs, POLL_FACTOR * this.#spentMs)
    this.#timer = clock.after(millis(delayMs), () => void this.poll())
  }

  [Symbol.dispose](): void {
    this.#isStopped = true
    this.#timer?.[Symbol.dispose]()
  }

  /**
   * Runs a request and adds its duration to the round's total. Failures are not counted, since
   * their duration does not reflect list size.
   */
  async #timed<T>(request: () => Promise<T>): Promise<T> {
    const clock = this.#clock
    const startedAt = clock.now()
    const response = await request().catch((error: unknown) => {
      this.#loginError = error instanceof RemoteLoginError ? error.message : undefined
      throw error
    })
    this.#loginError = undefined
    this.#spentMs += clock.now() - startedAt
    return response
  }

  /**
   * Polls one namespace. Resolves with the number of skipped services, or with an error message.
   */
  async #pollNamespace(id: NamespaceId): Promise<number | string> {
    const clock = this.#clock
    const countCheck = this.countCheckOf(id)
    let services: readonly CatalogCounts[]
    try {
      const expected = countCheck.expected(clock.now())
      const count = (): Promise<number> => this.#remote.countServices(id)
      if (expected !== undefined && expected === (await this.#timed(count))) return 0
      countCheck.begin(clock.now())
      const invalid: RemoteServiceRef[] = []
      services = await this.#timed(() => this.#remote.services(id, (ref) => invalid.push(ref)))
      if (invalid.length === 0) this.#invalidNames.delete(id)
      else this.#invalidNames.set(id, invalid)
    } catch (error) {
      if (isDenied(error)) this.#listener.onAccessDoubt(id)
      return `${id}: ${errorMessage(error)}`
    }
    return this.#isStopped ? 0 : this.#listener.onServices(id, services)
  }
}
