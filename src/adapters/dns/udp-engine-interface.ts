import type { RrlPolicy } from '../../core/dns/rrl/rrl-policy.ts'
import type { DnsClient } from '../../core/dns/message/client.ts'
import type { FastPath } from '../../core/dns/answer/fast-path.ts'
import type { Responder } from '../../core/dns/answer/responder.ts'
import type { TableReadGuard } from '../../core/dns/table/memory.ts'
import type { QueryHandlerDeps } from './query-handler.ts'
import type { AnswerCounters } from './answer-counters.ts'
import type { WorkerForwarding } from './forward/forwarding.ts'
import type { SocketKeeper } from './socket-keeper.ts'
import type { UdpSettings } from './worker-data.ts'

/** One worker's DNS-over-UDP implementation. */
export interface UdpEngine {
  /** Opens a socket and returns its port. Rejects with the system error. */
  listen(address: string, port: number): Promise<number>
  /** Whether a wildcard socket can respond from the address that was queried. */
  readonly canAnswerFromAny: boolean
  /**
   * The addresses that the engine listens on. A wildcard such as `0.0.0.0` is listed as is, not
   * expanded.
   */
  readonly addresses: readonly string[]
  close(address: string): void
  /** Counts the datagrams that the kernel dropped for lack of buffer space, if it reports them. */
  reportLosses(): void
  /** Answers the queries queued in the sockets, within a short time limit. */
  drain(): Promise<void>
  /** Stops receiving queries. Responses to forwarded queries are still sent. */
  pause(): void
}

/** Dependencies that a worker passes to its UDP engine. */
export interface UdpEngineDeps {
  readonly reader: TableReadGuard
  readonly counters: AnswerCounters
  readonly settings: UdpSettings
  /** Creates a responder that writes into `output`. */
  readonly createResponder: (output: Uint8Array) => Responder
  /** Creates a fast path for one class of clients, such as those exempt from rate limits. */
  readonly openFastPath: (client: DnsClient) => FastPath
  readonly gate: RrlPolicy
  readonly forwarding?: QueryHandlerDeps['forwarding']
  /** Without it, the `forwarding` makes every attempt at a cache miss. */
  readonly attempts?: Pick<WorkerForwarding, 'openFirstAttempts'> | undefined
  readonly keeper?: SocketKeeper
  readonly names?: QueryHandlerDeps['names']
}

/**
 * Returns whether a UDP source port is 0 or belongs to a service that replies to any datagram, such
 * as echo or chargen. Responding to such a port could start an endless packet loop.
 */
export function isReflectionPort(port: number): boolean {
  return port === 0 || port === 7 || port === 13 || port === 17 || port === 19
}
