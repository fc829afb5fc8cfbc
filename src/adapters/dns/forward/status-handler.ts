import type { ForwardedAnswer } from '../../../core/dns/explain/forwarded-answer.ts'
import { formatName } from '../../../core/dns/name.ts'
import { formatUpstream } from '../../../core/dns/forward/upstream-address.ts'
import type { Responder } from '../../../core/dns/answer/responder.ts'
import { QueryHandler, type QueryHandlerDeps } from '../query-handler.ts'
import { setClient } from '../client-address.ts'
import type { WorkerForwarding } from './forwarding.ts'
import type { ForwardStatusRequest, ForwardStatusReply } from './worker-messages.ts'

export interface ForwardStatusDeps {
  /**
   * A responder used only for diagnostic queries, so that client queries cannot overwrite its
   * output before it is read.
   */
  readonly responder: Responder
  readonly output: Uint8Array
  readonly reader: QueryHandlerDeps['reader']
  readonly forwarding: WorkerForwarding
}

/**
 * Counters that discard their input, so that diagnostic queries do not appear in the metrics of
 * client queries.
 */
const UNCOUNTED: QueryHandlerDeps['counters'] = {
  count: () => undefined,
  countBatch: () => undefined,
  add: () => undefined,
}

/**
 * Reports a worker's forwarding state to the main thread, and resolves diagnostic queries as it
 * would for a client.
 */
export class ForwardStatusHandler {
  readonly #deps: ForwardStatusDeps
  readonly #handler: QueryHandler

  constructor(deps: ForwardStatusDeps) {
    this.#deps = deps
    this.#handler = new QueryHandler({ ...deps, proto: 1, counters: UNCOUNTED })
  }

  handle(request: ForwardStatusRequest, send: (reply: ForwardStatusReply) => void): void {
    const { id, question, flush } = request
    const { forwarding } = this.#deps
    const { state, failure } = forwarding
    const flushed = flush === undefined ? undefined : forwarding.flush(flush)
    if (question === undefined) send({ kind: 'forward_news', id, state, failure, flushed })
    else this.#answer(question, (answer) => send({ kind: 'forward_news', id, answer, state }))
  }

  #answer(
    { packet, client }: NonNullable<ForwardStatusRequest['question']>,
    done: (answer: ForwardedAnswer | undefined) => void,
  ): void {
    const started = performance.now()
    this.#handler.answer({
      message: packet,
      started,
      begin: (target) => {
        setClient(target, client)
        return 0
      },
      end: (length) => done(length > 0 ? this.#buildAnswer(length, started) : undefined),
    })
  }

  #buildAnswer(length: number, started: number): ForwardedAnswer {
    const { responder, output, forwarding } = this.#deps
    const { route, upstream, ageSeconds, isStale = false } = forwarding.forwardedNames.source ?? {}
    return {
      message: output.slice(0, length),
      suffix: route && formatName(route.suffix),
      servers: route?.upstreams.map(formatUpstream) ?? [],
      by: upstream && formatUpstream(upstream),
      ageSeconds,
      isStale,
      tookMs: performance.now() - started,
      ede: responder.ede,
      isLooping: route?.upstreams.every(({ failure }) => failure === 'looping') === true,
    }
  }
}
