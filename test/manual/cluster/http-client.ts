import { Agent, request } from 'node:http'
import { setTimeout as sleep } from 'node:timers/promises'
import { drawFrom, newLedger, PORT, type Client, type ClientLedger } from './client.ts'

const HEARTBEAT_MS = 5_000
const TIMEOUT_MS = 3_000
const agent = new Agent({ keepAlive: true, maxSockets: 50 })

/**
 * Imitates a Nacos 1.x client, which sends a heartbeat to a random member every 5 s and retries on
 * failure.
 */
export class HttpClient implements Client {
  readonly ledger: ClientLedger
  readonly #hosts: readonly string[]
  #timer: NodeJS.Timeout | undefined
  #isRunning = false

  constructor(service: string, ip: string, hosts: readonly string[]) {
    this.ledger = newLedger('http', service, ip)
    this.#hosts = hosts
  }

  join(): void {
    this.#isRunning = true
    this.ledger.goneAt = undefined
    void this.#register()
    this.#timer = setInterval(() => void this.#heartbeat(), HEARTBEAT_MS)
  }

  async leave(): Promise<void> {
    this.end()
    this.ledger.registeredAt = undefined
    await this.#send('DELETE', '', () => true)
    this.ledger.goneAt = performance.now()
  }

  end(): void {
    this.#isRunning = false
    clearInterval(this.#timer)
  }

  async #register(): Promise<void> {
    await this.#send('POST', '', () => this.#isRunning)
    if (!this.#isRunning) return
    this.ledger.lastSeenAt = performance.now()
    this.ledger.registeredAt ??= this.ledger.lastSeenAt
  }

  async #heartbeat(): Promise<void> {
    const response = await this.#send('PUT', '/beat', () => this.#isRunning)
    if (!this.#isRunning || response === undefined) return
    if (response.includes('20404')) {
      this.ledger.forgotten++
      await this.#register()
    } else this.ledger.lastSeenAt = performance.now()
  }

  /** Sends the request to random members until one accepts it or `isWanted` returns false. */
  async #send(method: string, path: string, isWanted: () => boolean): Promise<string | undefined> {
    const { service, ip } = this.ledger
    const query = `serviceName=${service}&ip=${ip}&port=${PORT}&ephemeral=true`
    while (isWanted()) {
      const response = await requestMember(
        drawFrom(this.#hosts),
        method,
        `/nacos/v1/ns/instance${path}?${query}`,
      )
      if (response !== undefined) return response
      await sleep(100)
    }
    return undefined
  }
}

/**
 * Sends an HTTP request to a member and returns the body. Returns undefined on an error or a status
 * other than 200.
 */
export function requestMember(
  host: string,
  method: string,
  path: string,
): Promise<string | undefined> {
  return new Promise((resolve) => {
    const sent = request(
      { host, port: 8_848, method, path, agent, timeout: TIMEOUT_MS },
      (response) => {
        let text = ''
        response.setEncoding('utf8')
        response.on('data', (chunk: string) => (text += chunk))
        response.on('end', () => resolve(response.statusCode === 200 ? text : undefined))
        response.on('error', () => resolve(undefined))
      },
    )
    sent.on('timeout', () => sent.destroy())
    sent.on('error', () => resolve(undefined))
    sent.end()
  })
}
