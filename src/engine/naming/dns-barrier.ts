import type { Action } from '../auth/actions.ts'
import type { ZonePublisher } from '../ports.ts'

/**
 * Holds back the response to a write until DNS answers with the change. DNS workers run in parallel
 * with the main thread, so a client could otherwise ask them before the change is compiled. Large
 * services are throttled, and no response waits for them.
 */
export class DnsBarrier {
  readonly #zones: Pick<ZonePublisher, 'whenPublished'>

  constructor(zones: Pick<ZonePublisher, 'whenPublished'>) {
    this.#zones = zones
  }

  /** Returns the response to a request with `action`, as a promise if it must wait. */
  hold<Reply>(action: Action, reply: Reply | Promise<Reply>): Reply | Promise<Reply> {
    if (!CHANGES_SERVICES.has(action.action)) return reply
    if (reply instanceof Promise) return reply.then((ready) => this.hold(action, ready))
    const ref = action.action === 'write' ? action.service : undefined
    return this.#zones.whenPublished?.('small', ref)?.then(() => reply) ?? reply
  }

  /** Resolves when DNS has all changes so far, also those of large services. */
  async whenAllPublished(): Promise<void> {
    await this.#zones.whenPublished?.('all')
  }
}

const CHANGES_SERVICES: ReadonlySet<Action['action']> = new Set(['write', 'drain_hosts', 'admin'])
