import type { ChangeJson } from '../../api/history.ts'

/** Disconnections shorter than this are not reported to the user. */
const GRACE_MS = 5_000
/** Delay before reconnecting after the browser has stopped retrying. */
const RECONNECT_MS = 10_000
/**
 * The stream counts as disconnected after this long without an event. The server sends a keepalive
 * every 15 s.
 */
const IDLE_TIMEOUT_MS = 40_000
const CHECK_INTERVAL_MS = 1_000
/**
 * Maximum random delay between a reconnect and the data reload. Spreads the load when all browser
 * windows reconnect at once.
 */
const JITTER_MS = 1_000

/**
 * An event for the console's pages: one change, or a keyword meaning that any data may be outdated.
 * `much` means that there were too many changes to report individually. `back` means that the event
 * stream has opened, or has resumed after a gap.
 */
export type LiveEvent = ChangeJson | 'much' | 'back'

interface StreamListener {
  onEvent(update: LiveEvent): void
  /** Called as soon as the stream disconnects. The browser usually reconnects quickly by itself. */
  onDisconnect(since: Date): void
  /**
   * Called every second once the stream has been disconnected for `GRACE_MS`. `since` is the time
   * of the disconnection.
   */
  onLost(since: Date): void
  onLive(): void
  /** Called when the server responds with an error, as it does after the session has ended. */
  onRefused(): void
}

/** A server-sent event stream that survives disconnections and server restarts. */
export class ReconnectingEventStream {
  readonly #url: string
  readonly #listener: StreamListener
  readonly #checkTimer: ReturnType<typeof setInterval>
  #source: EventSource
  #openedAt = 0
  #lastEventAt = 0
  #disconnectedAt: Date | undefined
  /** True if an event ID was received, from which the server can resume the stream. */
  #hasEventId = false
  #isFirstEvent = true
  #resumeTimer: ReturnType<typeof setTimeout> | undefined

  /**
   * Opens the stream. If this stream replaces one that had lost its connection, `disconnectedAt` is
   * the time of that loss.
   */
  constructor(url: string, listener: StreamListener, disconnectedAt: Date | undefined) {
    this.#url = url
    this.#listener = listener
    this.#disconnectedAt = disconnectedAt
    this.#source = this.#open()
    this.#checkTimer = setInterval(() => this.#check(), CHECK_INTERVAL_MS)
  }

  close(): void {
    clearInterval(this.#checkTimer)
    clearTimeout(this.#resumeTimer)
    this.#source.close()
  }

  #open(): EventSource {
    const source = new EventSource(this.#url)
    this.#openedAt = Date.now()
    this.#lastEventAt = this.#openedAt
    this.#hasEventId = false
    source.addEventListener('open', () => this.#onOpen())
    source.addEventListener('error', () => {
      this.#onDisconnect(new Date())
      if (source.readyState === EventSource.CLOSED) this.#listener.onRefused()
    })
    source.addEventListener('rest', (event) => this.#recordEvent(event))
    for (const type of ['change', 'state']) {
      source.addEventListener(type, (event) => {
        this.#recordEvent(event)
        const change: ChangeJson = JSON.parse(String(event.data))
        this.#listener.onEvent(change)
      })
    }
    source.addEventListener('lost', (event) => {
      // As the first event, `lost` means that the server cannot resume from the last event ID.
      const update = this.#isFirstEvent ? 'back' : 'much'
      this.#recordEvent(event)
      this.#listener.onEvent(update)
    })
    return source
  }

  #recordEvent({ lastEventId }: MessageEvent): void {
    this.#lastEventAt = Date.now()
    this.#hasEventId = lastEventId !== ''
    this.#isFirstEvent = false
  }

  #onOpen(): void {
    this.#lastEventAt = Date.now()
    this.#isFirstEvent = true
    const downtimeMs = this.#lastEventAt - (this.#disconnectedAt?.getTime() ?? this.#lastEventAt)
    // Pages read their data before a new stream opens, so only a resumed stream has no gap.
    const isGapless = this.#hasEventId && downtimeMs < GRACE_MS
    const live = (): void => {
      this.#disconnectedAt = undefined
      this.#listener.onLive()
      if (!isGapless) this.#listener.onEvent('back')
    }
    if (isGapless || this.#disconnectedAt === undefined) live()
    else this.#resumeTimer = setTimeout(live, Math.random() * JITTER_MS)
  }

  #onDisconnect(since: Date): void {
    clearTimeout(this.#resumeTimer)
    if (this.#disconnectedAt !== undefined) return
    this.#disconnectedAt = since
    this.#listener.onDisconnect(since)
  }

  #check(): void {
    const now = Date.now()
    const isIdle = now - this.#lastEventAt > IDLE_TIMEOUT_MS
    if (isIdle) this.#onDisconnect(new Date(this.#lastEventAt))
    const since = this.#disconnectedAt
    if (since !== undefined && now - since.getTime() >= GRACE_MS) this.#listener.onLost(since)
    const hasGivenUp = this.#source.readyState === EventSource.CLOSED
    if (!isIdle && (!hasGivenUp || now - this.#openedAt < RECONNECT_MS)) return
    this.#source.close()
    this.#source = this.#open()
  }
}
