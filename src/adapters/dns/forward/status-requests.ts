import { CairnError } from '../../../kernel/errors.ts'
import type { ForwardStatusRequest, ForwardStatusReply } from './worker-messages.ts'

/**
 * Timeout for a DNS worker's reply, in case the worker has died. It is longer than any upstream
 * lookup takes.
 */
const REPLY_TIMEOUT_MS = 6_000

/** Tracks the main thread's pending forwarding status requests to DNS workers. */
export class ForwardStatusRequests {
  readonly #pending = new Map<number, (reply: ForwardStatusReply) => void>()
  #lastId = 0

  async request(
    send: (request: ForwardStatusRequest) => void,
    task: Pick<ForwardStatusRequest, 'question' | 'flush'>,
  ): Promise<ForwardStatusReply> {
    const id = ++this.#lastId
    const { promise, resolve, reject } = Promise.withResolvers<ForwardStatusReply>()
    this.#pending.set(id, resolve)
    const timer = setTimeout(() => {
      reject(new CairnError('unavailable', 'a DNS thread is not responding: try again'))
    }, REPLY_TIMEOUT_MS)
    send({ kind: 'forward_inquiry', id, ...task })
    try {
      return await promise
    } finally {
      clearTimeout(timer)
      this.#pending.delete(id)
    }
  }

  onReply(reply: ForwardStatusReply): void {
    this.#pending.get(reply.id)?.(reply)
  }
}
