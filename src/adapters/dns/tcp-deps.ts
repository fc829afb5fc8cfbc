import type { FastPath } from '../../core/dns/answer/fast-path.ts'
import type { DnsClient } from '../../core/dns/message/client.ts'
import type { TableReadGuard } from '../../core/dns/table/memory.ts'
import type { QueryHandler } from './query-handler.ts'
import type { AnswerCounters } from './answer-counters.ts'
import type { SocketKeeper } from './socket-keeper.ts'
import type { TransferProxy } from './transfer/transfer-proxy.ts'
import type { TcpSettings } from './worker-data.ts'

/** Size of the length prefix before each DNS message over TCP (RFC 1035 §4.2.2). */
export const LENGTH_PREFIX = 2
export const MESSAGE_MAX = 65_535
/**
 * Size of the buffer that collects responses for one write. At least one maximum-size response
 * always fits.
 */
export const OUTPUT_BYTES: number = 4 * (MESSAGE_MAX + LENGTH_PREFIX)
/**
 * Spare bytes after a message in the output buffer. They leave space to append an OPT record, and
 * for copy loops that write whole words and so overrun the message's end.
 */
export const SLACK = 16
export const TCP_OUTPUT_BYTES: number = OUTPUT_BYTES + SLACK

/** Dependencies shared by all DNS TCP connections of one worker. */
export interface DnsTcpDeps {
  /** The transport: 1 for TCP, 2 for TLS. */
  readonly proto: 1 | 2
  readonly handler: QueryHandler
  /**
   * Describes the sender of the current query. The responder reads this object, so it must be
   * updated before each query is answered.
   */
  readonly client: DnsClient
  readonly reader: TableReadGuard
  readonly counters: AnswerCounters
  readonly settings: TcpSettings
  /** The responder's output buffer, `TCP_OUTPUT_BYTES` long. */
  readonly output: Uint8Array
  readonly outputView: DataView
  /** The fast path, which writes to the same output buffer. */
  readonly fast: FastPath
  /** Requests zone transfers from the transfer thread. */
  readonly transfers: TransferProxy
  readonly keeper?: SocketKeeper
}
