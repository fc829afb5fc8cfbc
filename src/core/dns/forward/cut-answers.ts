import type { ForwardQuestion } from './question.ts'
import type { ReplyIndex } from './reply-index.ts'

/**
 * Returns true if a UDP response of `bytes` octets may lack records that a client would have got by
 * asking the server itself, so that the question must be repeated over TCP.
 *
 * Consul leaves out the records that do not fit, without setting TC. It then drops additional
 * records too, so the response need not look full. A resolver must pass on whole record sets, so
 * only an authoritative response is in doubt.
 *
 * - An answer with the TTL 0, which is Consul's default, goes only to the client that has asked.
 *   It is repeated if that client has more room. A connection for every lookup would use up the
 *   host's ports.
 * - Any other answer is cached for all clients. It is repeated if it is more than half full.
 */
export function mayBeCut(
  reply: ReplyIndex,
  { isRoomy }: ForwardQuestion,
  bytes: number,
  bytesMax: number,
): boolean {
  if (reply.answers < 2 || !reply.isAuthoritative) return false
  return reply.ttlOf(reply.answers - 1) === 0 ? isRoomy === true : bytes > bytesMax / 2
}
