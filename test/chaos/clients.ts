// Like Nacos' clients, these give a request up after 3 s, and cannot take it back.
import { Agent, request } from 'node:http'
import { setTimeout as sleep } from 'node:timers/promises'
import { GrpcClient } from '../adapters/grpc/client.ts'
import type { SimRandom } from '../sim/random.ts'
import type { Run } from './history.ts'
import { MEMBERS, type MemberName } from './site.ts'

const TIMEOUT_MS = 3_000
/** From "How long instances stay" in docs/reference/cluster.md. */
const DELAY_MS = 1_000

export interface Reply {
  readonly member: MemberName
  /** The HTTP status or Nacos' result code. An `unsent` request certainly had no effect. */
  readonly status: number | 'unsent' | 'unanswered'
  readonly text: string
}

/** Keeps its connections open between requests, and closes one on which a request times out. */
export class HttpClient {
  readonly #agent = new Agent({ keepAlive: true })

  /** `line` is the method and the path. */
  send(member: MemberName, line: string, headers = {}, body = ''): Promise<Reply> {
    const [method, path] = line.split(' ')
    const target = { host: MEMBERS[member], port: 8_848, agent: this.#agent }
    const signal = AbortSignal.timeout(TIMEOUT_MS)
    return new Promise((resolve) => {
      let isConnected = false
      const fail = (error: Error): void =>
        resolve({ member, status: isConnected ? 'unanswered' : 'unsent', text: error.message })
      const sent = request({ ...target, method, path, headers, signal }, (response) => {
        let text = ''
        response.setEncoding('utf8').on('data', (chunk: string) => (text += chunk))
        response.on('end', () => resolve({ member, status: response.statusCode ?? 0, text }))
        response.on('error', fail)
      })
      sent.on('socket', (socket) => {
        if (socket.connecting) socket.once('connect', () => (isConnected = true))
        else isConnected = true
      })
      sent.on('error', fail).end(body)
    })
  }

  close(): void {
    this.#agent.destroy()
  }
}

/** Keeps one gRPC connection, and connects to a random member after a request has failed. */
export class GrpcSession {
  readonly #run: Run
  readonly #random: SimRandom
  #member: MemberName = 'a'
  #recommended: MemberName | undefined
  #connection: GrpcClient | undefined
  #wasDelayed = false

  constructor(run: Run, random: SimRandom) {
    this.#run = run
    this.#random = random
  }

  /** True if a member has redirected or delayed this client, and so expects it to reconnect. */
  get isExpectedToMove(): boolean {
    return this.#findRedirect() !== undefined || this.#wasDelayed
  }

  /** Closes the connection and returns true if its member has redirected this client. */
  followRedirect(): boolean {
    const redirect = this.#findRedirect()
    if (redirect === undefined) return false
    this.#recommended = this.#run.members.find((name) => MEMBERS[name] === redirect['serverIp'])
    this.close()
    return true
  }

  async send(type: string, body: object = {}): Promise<Reply> {
    const connection = this.#connection ?? (await this.#connect())
    const member = this.#member
    if (connection === undefined) return { member, status: 'unsent', text: '' }
    const sentAt = this.#run.now()
    const json = await requestInTime(connection, type, body)
    this.#wasDelayed = this.#run.now() - sentAt >= DELAY_MS
    if (json?.['resultCode'] === 200) return { member, status: 200, text: '' }
    this.close()
    const status = json === undefined ? 'unanswered' : Number(json['errorCode'])
    return { member, status, text: JSON.stringify(json ?? '') }
  }

  /** Waits for `ms`, or until the connection has closed. */
  async idle(ms: number): Promise<void> {
    await Promise.race([sleep(ms), this.#connection?.closed])
  }

  close(): void {
    this.#connection?.session.destroy()
    this.#connection = undefined
  }

  #findRedirect(): Record<string, unknown> | undefined {
    return this.#connection?.pushes.find(({ type }) => type === 'ConnectResetRequest')?.json
  }

  async #connect(): Promise<GrpcClient | undefined> {
    this.#member = this.#recommended ?? this.#random.pick(this.#run.members)
    this.#recommended = undefined
    const connection = new GrpcClient(9_848, 'http', MEMBERS[this.#member])
    this.#connection = connection
    const json = await requestInTime(connection, 'ServerCheckRequest', {})
    if (json?.['resultCode'] !== 200 || connection.session.closed || connection.session.destroyed) {
      this.close()
      return undefined
    }
    connection.setUp()
    // The Java client waits this long for the server to register the connection.
    await sleep(100)
    return connection
  }
}

async function requestInTime(
  connection: GrpcClient,
  type: string,
  body: object,
): Promise<Record<string, unknown> | undefined> {
  const response = connection.request(type, body).catch(() => undefined)
  return (await Promise.race([response, sleep(TIMEOUT_MS, undefined)]))?.json
}
