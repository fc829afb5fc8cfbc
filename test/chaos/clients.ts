// Like Nacos' clients, these give a request up after 3 s, and cannot take it back.
import { Agent, request } from 'node:http'
import { setTimeout as sleep } from 'node:timers/promises'
import { GrpcClient } from '../adapters/grpc/client.ts'
import type { SimRandom } from '../sim/random.ts'
import type { Member } from '../support/members.ts'
import { withBrackets } from '../support/network.ts'
import { TIMEOUT_MS, type Run } from './history.ts'
import { addressOf, identifyHost, MEMBERS, type MemberName } from './site.ts'

/** From "How long instances stay" in docs/reference/cluster.md. */
const DELAY_MS = 1_000

export interface Reply {
  readonly member: MemberName
  /** The HTTP status or Nacos' result code. An `unsent` request certainly had no effect. */
  readonly status: number | 'unsent' | 'unanswered'
  readonly text: string
}

/** Follows docs/operations/authentication.md, and gives the run's clients their credentials. */
export async function enableAuthentication(run: Run, member: Member): Promise<void> {
  await member.run('user', 'add', 'ops', '--admin', '--generate')
  await member.run('auth', 'enable')
  const key = (await member.run('key', 'add', 'ops')).trim()
  const body = new URLSearchParams({ username: 'ops', password: key })
  const login = await fetch(`${member.url}/nacos/v1/auth/login`, { method: 'POST', body })
  if (!login.ok) throw new Error(`cannot log in: ${await login.text()}`)
  const { accessToken } = (await login.json()) as { readonly accessToken: string }
  run.credentials = { key, accessToken }
}

/** Keeps its connections open between requests, and closes one on which a request times out. */
export class HttpClient {
  readonly #agent = new Agent({ keepAlive: true })
  readonly #run: Run

  constructor(run: Run) {
    this.#run = run
  }

  /** `line` is the method and the path. */
  send(member: MemberName, line: string, ownHeaders = {}, body = ''): Promise<Reply> {
    const [method, path] = line.split(' ')
    const { site, credentials } = this.#run
    const headers = {
      ...ownHeaders,
      ...(credentials && { authorization: `Bearer ${credentials.key}` }),
    }
    const target = { host: addressOf(site, MEMBERS[member]), port: 8_848, agent: this.#agent }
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
    const host = identifyHost(String(redirect['serverIp']).replace('[', ''))
    this.#recommended = this.#run.members.find((name) => MEMBERS[name] === host)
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
    const { site, credentials } = this.#run
    const host = withBrackets(addressOf(site, MEMBERS[this.#member]))
    const connection = new GrpcClient(9_848, 'http', host)
    if (credentials !== undefined) connection.headers = { accessToken: credentials.accessToken }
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
