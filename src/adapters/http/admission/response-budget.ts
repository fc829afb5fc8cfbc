import type { ServerResponse } from 'node:http'
import { UnsentBytes, type SizedData } from '../../responses/unsent-bytes.ts'

interface UnreadResponse {
  readonly client: string
  readonly response: ServerResponse
  readonly data: SizedData
  readonly onAbort: (limit: 'memory' | 'timeout') => void
}

/**
 * Limits the total size of responses that clients have not read yet. Each connection has at most
 * one such response. A buffer that several responses share counts once.
 */
export class ResponseBudget {
  readonly #bytesMax: number
  readonly #unsent = new UnsentBytes()
  /** Oldest first. */
  readonly #responses = new Set<UnreadResponse>()

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax
  }

  get bytes(): number {
    return this.#unsent.bytes
  }

  /**
   * Counts a response's size until the client has read it. If the limit would be exceeded, first
   * aborts older responses, starting with the client that has the most unread bytes. A body larger
   * than the limit is allowed if it is the only one.
   */
  track(
    client: string,
    response: ServerResponse,
    body: string | Buffer,
    onAbort: UnreadResponse['onAbort'],
  ): void {
    const data = typeof body === 'string' ? { length: body.length } : body
    this.#unsent.hold(data)
    this.#shrinkTo(Math.max(this.#bytesMax, data.length))
    const unread = { client, response, data, onAbort }
    this.#responses.add(unread)
    response.once('close', () => this.#drop(unread))
    response.once('timeout', () => this.#abort(unread, 'timeout'))
  }

  #shrinkTo(bytes: number): void {
    if (this.bytes <= bytes) return
    const clients = Array.from(
      Map.groupBy(this.#responses, ({ client }) => client).values(),
      (responses) => ({
        responses,
        share: responses.reduce((sum, { data }) => sum + this.#unsent.shareOf(data), 0),
      }),
    )
    for (const { responses } of clients.toSorted((a, b) => b.share - a.share)) {
      for (const unread of responses) {
        this.#abort(unread, 'memory')
        if (this.bytes <= bytes) return
      }
    }
  }

  #abort(unread: UnreadResponse, limit: 'memory' | 'timeout'): void {
    this.#drop(unread)
    unread.response.destroy()
    unread.onAbort(limit)
  }

  #drop(unread: UnreadResponse): void {
    if (this.#responses.delete(unread)) this.#unsent.release(unread.data)
  }
}
