import { request } from 'node:http'
import { setTimeout as sleep } from 'node:timers/promises'

/**
 * Parameters of clients that start simultaneously, each from its own loopback address. They log in
 * if they have an account and register an instance. Like Java clients, they retry after 5 s.
 */

export interface LoginLoadPlan {
  readonly httpPort: number
  readonly clients: number
  /** `one` shares an account, `own` uses one per client, and undefined skips the login. */
  readonly accounts: 'one' | 'own' | undefined
}

const RETRY_MS = 5_000
export const PASSWORD = 'a long secret'

export function accountOf(plan: Pick<LoginLoadPlan, 'accounts'>, client: number): string {
  return plan.accounts === 'own' ? `shop-${client}` : 'shop'
}

/** Time until all clients had registered, and retry counts by reason. */
export interface LoginLoadResult {
  readonly ms: number
  readonly repeated: Readonly<Record<string, number>>
}

interface RequestFailure {
  readonly reason: string
}

function codeOf(error: unknown): RequestFailure {
  return { reason: error instanceof Error && 'code' in error ? String(error.code) : String(error) }
}

class LoginLoad {
  readonly #plan: LoginLoadPlan
  /** Retry counts by request type and status or error code. */
  readonly #repeated = new Map<string, number>()

  constructor(plan: LoginLoadPlan) {
    this.#plan = plan
  }

  async start(): Promise<LoginLoadResult> {
    const began = performance.now()
    const { clients } = this.#plan
    await Promise.all(Array.from({ length: clients }, (_, client) => this.#begin(client)))
    return { ms: performance.now() - began, repeated: Object.fromEntries(this.#repeated) }
  }

  async #begin(client: number): Promise<void> {
    const headers: Record<string, string> = {}
    if (this.#plan.accounts !== undefined) {
      const username = accountOf(this.#plan, client)
      const form = new URLSearchParams({ username, password: PASSWORD })
      const result = await this.#post(client, `/nacos/v1/auth/login?${form.toString()}`)
      headers['accesstoken'] = (JSON.parse(result) as { readonly accessToken: string }).accessToken
    }
    const instance = `serviceName=crowd-${client % 100}&ip=${addressOf(client)}&port=80`
    await this.#post(client, `/nacos/v1/ns/instance?${instance}`, headers)
  }

  async #post(client: number, path: string, headers: Record<string, string> = {}): Promise<string> {
    for (;;) {
      const result = await this.#try(client, path, headers).catch(codeOf)
      if (typeof result === 'string') return result
      const reason = `${path.includes('/auth/') ? 'login' : 'register'} ${result.reason}`
      this.#repeated.set(reason, (this.#repeated.get(reason) ?? 0) + 1)
      await sleep(RETRY_MS)
    }
  }

  #try(
    client: number,
    path: string,
    headers: Record<string, string>,
  ): Promise<string | RequestFailure> {
    const { httpPort: port } = this.#plan
    const from = { localAddress: addressOf(client), host: '127.0.0.1', port, agent: false }
    return new Promise((resolve, reject) => {
      const sent = request({ ...from, method: 'POST', path, headers }, (answer) => {
        let text = ''
        answer.on('data', (chunk: Buffer) => (text += chunk.toString()))
        const reason = String(answer.statusCode)
        answer.on('end', () => resolve(reason === '200' ? text : { reason }))
        answer.on('error', reject)
      })
      sent.on('error', reject)
      sent.end()
    })
  }
}

function addressOf(client: number): string {
  return `127.1.${Math.floor(client / 250)}.${(client % 250) + 1}`
}

if (import.meta.main) {
  const crowd = new LoginLoad(JSON.parse(process.argv[2] ?? '{}') as LoginLoadPlan)
  process.stdout.write(JSON.stringify(await crowd.start()))
}
