import type { EngineClock, Telemetry } from '../ports.ts'
import { SummarizedEvents } from './summarized-events.ts'

/** Logged usernames are truncated to this length, because they are arbitrary input. */
const NAME_LENGTH_MAX = 64

/** Logs failed logins and denied requests, each with a rate limit of its own. */
export class DenialAudit implements Disposable {
  readonly #logins: SummarizedEvents
  readonly #requests: SummarizedEvents

  constructor(clock: Pick<EngineClock, 'after'>, telemetry: Pick<Telemetry, 'event'>) {
    this.#logins = new SummarizedEvents(clock, (fields) => {
      telemetry.event('warn', 'login_failed', fields)
    })
    this.#requests = new SummarizedEvents(clock, (fields) => {
      telemetry.event('info', 'audit', {
        what: 'access_denied',
        subject: '',
        result: '',
        ...fields,
      })
    })
  }

  logLogin(username: string, client: string): void {
    this.#logins.record({ account: username.slice(0, NAME_LENGTH_MAX), client })
  }

  logRequest(account: string, client: string, subject: string, reason: string): void {
    this.#requests.record({ subject, account, client, result: reason })
  }

  [Symbol.dispose](): void {
    this.#logins[Symbol.dispose]()
    this.#requests[Symbol.dispose]()
  }
}
