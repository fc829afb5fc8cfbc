import { HttpFixture } from '../adapters/http/fixture.ts'
import { describeSetup, perform, type Action, type Send } from './operator-actions.ts'

export const WEBHOOK_URL = 'http://127.0.0.1:1/'

/** A server in this process, on virtual time, with authentication and a webhook. */
export class SimulatedSite extends HttpFixture {
  /** The notifications so far, as `event service status`. */
  readonly events: string[] = []

  static async start(): Promise<SimulatedSite> {
    const site = new SimulatedSite()
    site.webhook = ({ body }) => {
      const { events = [] } = JSON.parse(body) as { events?: Record<string, string>[] }
      site.events.push(
        ...events.map(({ event, service, status }) => `${event} ${service} ${status}`),
      )
      return { status: 200, text: '' }
    }
    await site.perform(...describeSetup(WEBHOOK_URL))
    return site
  }

  readonly send: Send = async (request, params = {}, extraHeaders = {}) => {
    const headers = { ...extraHeaders, authorization: `Bearer ${this.member.logins.operatorKey}` }
    const pending =
      typeof params === 'string'
        ? this.request(request, params, headers)
        : this.request(`${request}?${new URLSearchParams(params).toString()}`, undefined, headers)
    // Only a test of a health check waits for time to pass.
    if (request.endsWith('/check/test')) await this.pass(8)
    return await pending
  }

  perform(...actions: readonly Action[]): Promise<void> {
    return perform(this.send, actions)
  }

  async read<T>(path: string, params: Record<string, string> = {}): Promise<T> {
    return JSON.parse((await this.send(`GET ${path}`, params)).text) as T
  }

  async pass(seconds: number): Promise<void> {
    for (let i = 0; i < seconds; i++) {
      this.clock.pass(1_000)
      await new Promise((resolve) => setImmediate(resolve))
    }
  }

  async skipDays(days: number): Promise<void> {
    this.clock.stall(days * 86_400_000)
    await this.pass(40)
    await this.member.history.trim()
  }
}
