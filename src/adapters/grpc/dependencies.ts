import type { Server } from 'node:net'
import type { CairnError } from '../../kernel/errors.ts'
import type { MetadataLimits } from '../../core/nacos/parse-metadata.ts'
import type { Engine } from '../../engine/engine.ts'
import type { EngineClock } from '../../engine/ports.ts'
import { millis, type Millis } from '../../kernel/brand.ts'
import type { FairScheduler } from '../../kernel/fair-scheduler.ts'
import type { Http2Engine } from '../http2/choose-engine.ts'
import type { ProxyProtocolReader } from '../proxy/proxy-protocol.ts'

/** Timeouts that apply to gRPC clients. */
interface GrpcTimeouts {
  /** Time allowed from connecting until the setup request. */
  readonly setupMs: Millis
  /** Time allowed for receiving one complete request. */
  readonly requestMs: Millis
  /** Idle time after which a client is sent a liveness probe. */
  readonly silentMs: Millis
  /** Time allowed for a client to answer a liveness probe. */
  readonly detectionMs: Millis
  /** How long a client may leave its pushes unread. */
  readonly stuckMs: Millis
}

export const GRPC_TIMEOUTS: GrpcTimeouts = {
  setupMs: millis(15_000),
  requestMs: millis(25_000),
  silentMs: millis(20_000),
  detectionMs: millis(5_000),
  stuckMs: millis(60_000),
}

/** Global and per-client resource limits of the gRPC server. */
interface GrpcResourceLimits {
  readonly messageBytesMax: number
  /**
   * Maximum total bytes of messages being received. The first 16 KiB of each message are exempt.
   */
  readonly arrivingBytesMax: number
  /** Maximum total bytes of responses and pushes that clients have not read. */
  readonly unreadBytesMax: number
  /** Maximum total number of services, configs and patterns that clients watch. */
  readonly watchesMax: number
  readonly connectionsMax: number
  readonly connectionsPerClientMax: number
  /** Maximum concurrent requests per connection. */
  readonly requestsMax: number
}

export interface GrpcLimits extends GrpcTimeouts, GrpcResourceLimits {
  readonly metadata: MetadataLimits
}

type UseCase =
  | 'access'
  | 'credentialClients'
  | 'plainClients'
  | 'naming'
  | 'dnsBarrier'
  | 'listClock'
  | 'failOpen'
  | 'configs'
  | 'connections'
  | 'subscriptions'
  | 'watches'
  | 'serviceNames'
  | 'configNames'
  | 'stalls'

/** The gRPC server's dependencies on the rest of the server. */
export interface GrpcDeps extends Pick<Engine, UseCase> {
  readonly clock: EngineClock
  /** The fair scheduler for requests, shared with the HTTP server. */
  readonly scheduler: FairScheduler
  readonly limits: GrpcLimits
  /** Selects which HTTP/2 implementation the gRPC server uses. */
  readonly engine: Http2Engine
  /** If true, other hosts must use TLS. */
  readonly requireTls?: boolean
  /** Reads the client's address on connections from TCP proxies, if any are configured. */
  readonly proxyProtocol?: ProxyProtocolReader | undefined
  /** Returns true while connections that a proxy forwards for another host must be refused. */
  readonly servesOnlyOwnHost?: () => boolean
  /**
   * Records metrics for one response. `type` is a known request type or `unknown`, `code` is the
   * Nacos `errorCode`, and `seconds` is the handling time.
   */
  observe(type: string, code: number, seconds: number): void
  /** Reports an internal error. An `InvariantError` must end the process. */
  onError(error: unknown, type: string): void
  /** Reports a client that is disconnected because it has not read its responses. */
  onUnread?(client: string, limit: 'memory' | 'timeout'): void
  /** Reports an expected error, whether the client or the server has caused it. */
  onRefusal?(error: CairnError, type: string): void
  /** What the kernel knows about the accept queues. */
  readonly queues?: {
    watch(protocol: 'grpc', listener: Server): void
    readonly hasConnectingClients: boolean
  }
}
