import { parseJsonObject } from '../../core/nacos/json.ts'
import type { NacosHttpRequest } from '../http.ts'
import type { HttpClientConnection } from './connection.ts'

/** The default heartbeat interval, and the shortest interval that the server may request. */
const INTERVAL_MS = 5_000
const INTERVAL_MS_MIN = 500

/** Sends the heartbeats of one instance at the interval that the server requests. */
export class HeartbeatSender {
  isStopped = false
  readonly #connection: HttpClientConnection
  readonly #request: NacosHttpRequest
  #inFlight: Promise<unknown> = Promise.resolve()
  #cancelTimer: () => void

  constructor(connection: HttpClientConnection, request: NacosHttpRequest) {
    this.#connection = connection
    this.#request = request
    this.#cancelTimer = connection.schedule(INTERVAL_MS, () => this.#send())
  }

  /**
   * Stops the heartbeats. Resolves once none is in flight, because a late heartbeat would
   * re-register the instance.
   */
  async stop(): Promise<void> {
    this.isStopped = true
    this.#cancelTimer()
    await this.#inFlight
  }

  async #send(): Promise<void> {
    const response = this.#connection.requestInBackground(this.#request)
    this.#inFlight = response.catch(() => undefined)
    const { text } = await response
    const interval = Number(parseJsonObject(text)?.get('clientBeatInterval'))
    if (this.isStopped) return
    this.#cancelTimer = this.#connection.schedule(
      interval >= INTERVAL_MS_MIN ? interval : INTERVAL_MS,
      () => this.#send(),
    )
  }
}
