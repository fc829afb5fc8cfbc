import type { ResponderSettings } from '../../core/dns/answer/responder.ts'
import type { RefusedClient } from '../../core/dns/locality/refused-networks.ts'
import type { Visibility } from '../../core/dns/locality/views.ts'
import type { RrlSettings } from '../../core/dns/rrl/rrl-policy.ts'
import type { TransferAccess } from '../../core/dns/transfer/access.ts'
import type { UpdateAccess } from '../../core/dns/update/outcome.ts'
import type { ForwardRouting, WorkerForwardSettings } from './forward/worker-settings.ts'
import type {
  ForwardEvent,
  ForwardStatusRequest,
  ForwardStatusReply,
} from './forward/worker-messages.ts'
import type { ProxySettings } from '../proxy/reverse-proxies.ts'
import type { TlsIdentity } from '../tls/server-options.ts'
import type { FromTransferProxy, ToTransferProxy } from './transfer/worker-messages.ts'
import type { FromUpdateGate, ToUpdateGate } from './update-relay.ts'
import type { CallerMemory } from '../../core/dns/callers/caller-table.ts'

/** Startup data of a DNS worker. Must be structured-cloneable. */
export interface DnsWorkerData {
  /**
   * The worker's index. It also selects the slot in the shared zone table where the worker records
   * that it is reading.
   */
  readonly worker: number
  readonly table: SharedArrayBuffer
  /**
   * Shared memory for this worker's metrics, holding `COUNTER_SLOTS` float64 values. Only this
   * worker writes to it.
   */
  readonly counters: SharedArrayBuffer
  /** Buffer of `TOP_NAMES_BYTES` in which this worker counts queried names. */
  readonly names: SharedArrayBuffer
  /** The buffer of this thread's `DescriptorTable`. */
  readonly descriptors: SharedArrayBuffer
  /** Buffer of `EMPTY_ANSWERS_BYTES`, which all workers share. */
  readonly emptyAnswers?: SharedArrayBuffer
  /** The table of lookups, which all workers share. */
  readonly callers?: CallerMemory
  readonly seed: number
  readonly responder: Omit<ResponderSettings, 'nameAliases' | 'transfer' | 'rrl'>
  /** TSIG keys and the access rules for zone transfers. */
  readonly access: TransferAccess
  /** Maximum zone transfers that this worker starts per second. */
  readonly transfersPerSecond: number
  readonly updateAccess: UpdateAccess
  /** Maximum number of this worker's dynamic updates that wait for the main thread. */
  readonly updatesWaitingMax: number
  /**
   * Aliases for group names in DNS queries: maps a DNS label to the Nacos group that it stands for.
   */
  readonly groupAliases: ReadonlyMap<string, string>
  readonly namespaceAliases: ReadonlyMap<string, string>
  readonly gate: GateData
  /** Query log ring buffer and sampling interval. Absent if query logging is disabled. */
  readonly queryLog?: { readonly ring: SharedArrayBuffer; readonly sample: number } | undefined
  /** Certificate for DoT and DoH. Undefined if both are disabled. */
  readonly tls: TlsIdentity | undefined
  readonly udp: UdpSettings
  /** The value of `NOTIFY_SOCKET` if systemd keeps the sockets open across restarts. */
  readonly notifySocket: string | undefined
  readonly tcp: TcpSettings
  /** The reverse proxies that may name the client of a DoH request. */
  readonly proxies: ProxySettings
  readonly forward: WorkerForwardSettings
}

interface GateData {
  readonly settings: RrlSettings
  /** DNS cookie secrets, 16 bytes each. The first one generates new cookies. */
  readonly secrets: readonly Uint8Array[]
  /** The rate limiter's buckets, `RATE_TABLE_BYTES` in size. */
  readonly table: SharedArrayBuffer
}

/** DNS listener ports. 0 selects any free port, and undefined disables the listener. */
export interface DnsPorts {
  /** The port for plain DNS over UDP and TCP. */
  readonly dns: number
  readonly dot: number | undefined
  readonly doh: number | undefined
}

/**
 * The UDP implementation: `batch` moves many datagrams per call through node:ffi, and `dgram` uses
 * Node's sockets.
 */
export type UdpEngineName = 'batch' | 'dgram'

export interface UdpSettings {
  readonly engine: UdpEngineName
  /** An address to listen on, for all transports, even while the host does not have it. */
  readonly floatingAddress?: string | undefined
  /** Whether the worker thread runs with real-time scheduling priority. */
  readonly isRealtime: boolean
  readonly receiveBufferBytes: number
}

export interface TcpSettings {
  /** Maximum number of connections in this worker. */
  readonly connectionsMax: number
  readonly connectionsPerClientMax: number
  readonly idleMs: number
  /** Time allowed from the first byte of a message to its last. */
  readonly messageMs: number
}

/** A raw UDP socket that Node does not manage, so it outlives its worker. */
export interface BatchSocket {
  readonly fd: number
  /** The bind address as configured, possibly a wildcard. */
  readonly address: string
  readonly port: number
  readonly isV6: boolean
  /**
   * Whether the kernel reports each datagram's destination address, as a wildcard socket requires.
   */
  readonly hasInfo: boolean
}

/** A listening socket that outlives its worker and, under systemd, the process. */
export interface KeptSocket {
  readonly fd: number
  /** The index of the worker that serves the socket. */
  readonly worker: number
  /** For UDP, the engine that opened the socket, because the engines set different options. */
  readonly kind: UdpEngineName | 'tcp'
  /** The bind address, possibly a wildcard. */
  readonly address: string
  readonly port: number
}

/** The settings of a DNS worker that follow the host's addresses and name servers. */
export type ClientNetworks = Pick<WorkerForwardSettings, 'allow'> &
  Pick<ResponderSettings, 'askers'> & { readonly rateExempt: readonly string[] }

/** Messages from the main thread to a DNS worker. */
export type ToWorker =
  | {
      readonly kind: 'listen'
      readonly addresses: readonly string[]
      /**
       * The configured wildcards (`0.0.0.0`, `::`), each standing for all addresses of its family.
       */
      readonly wildcards: readonly string[]
      readonly ports: DnsPorts
      /** Sockets of a dead worker or the previous process. Queries in them are answered. */
      readonly inherited: readonly KeptSocket[]
    }
  | { readonly kind: 'tls'; readonly identity: TlsIdentity }
  | { readonly kind: 'cookies'; readonly secrets: readonly Uint8Array[] }
  | { readonly kind: 'query_log'; readonly queryLog: DnsWorkerData['queryLog'] }
  | { readonly kind: 'aliases'; readonly namespaces: ReadonlyMap<string, string> }
  | { readonly kind: 'routing'; readonly routing: ForwardRouting }
  | { readonly kind: 'networks'; readonly networks: ClientNetworks }
  | { readonly kind: 'visibility'; readonly visibility: Visibility }
  | { readonly kind: 'stop'; readonly leaveStored: boolean }
  | ForwardStatusRequest
  | ToTransferProxy
  | ToUpdateGate

/** An address that a worker failed to bind. */
export interface BindFailure {
  readonly address: string
  readonly port: number
  /** The system error code, such as `EADDRINUSE` or `EACCES`. */
  readonly code: string
}

/** Messages from a DNS worker to the main thread. */
export type FromWorker =
  | {
      readonly kind: 'listening'
      readonly ports: DnsPorts
      readonly failed: readonly BindFailure[]
    }
  | { readonly kind: 'stopped' }
  /** Real-time priority was denied, so the worker runs at normal priority. */
  | { readonly kind: 'realtime_refused'; readonly code: string }
  /**
   * Reports the worker's kept sockets, so that a replacement worker can inherit them. Sent before a
   * socket is closed and after one is opened.
   */
  | { readonly kind: 'sockets'; readonly sockets: readonly KeptSocket[] }
  | { readonly kind: 'forward_event'; readonly event: ForwardEvent }
  /** A client that is not nearby has asked for an existing service. */
  | { readonly kind: 'service_withheld'; readonly client: RefusedClient }
  | { readonly kind: 'rate_limited'; readonly client: RefusedClient }
  | ForwardStatusReply
  | FromTransferProxy
  | FromUpdateGate
