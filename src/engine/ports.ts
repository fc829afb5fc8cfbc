import type { QueryWatch } from '../core/dns/table/empty-answers.ts'
import type { ZoneTable } from '../core/dns/compile/zone-table.ts'
import type { DnsEntry } from '../core/dns/stored/storage-format.ts'
import type { RecordTree } from '../core/dns/stored/record-tree.ts'
import type { UpdateAccess } from '../core/dns/update/outcome.ts'
import type { Millis } from '../kernel/brand.ts'
import type { Rng } from '../kernel/rng.ts'
import type { CatalogCounts } from '../core/bridge/service-count-check.ts'
import type { ExportedInstance } from '../core/bridge/exported-instances.ts'
import type { RemoteInstance, RemoteServiceRef } from '../core/bridge/remote-instance.ts'
import type { ConfigPublication } from '../core/config/mutations.ts'
import type { DataId } from '../core/config/ids.ts'
import type { ConfigName, ConfigRef } from '../core/config/state.ts'
import type { Revision } from '../core/store/ids.ts'
import type { StorePosition, SyncScope, StoreEvent, StorePage } from '../core/store/events.ts'
import type { KeyRange, StoreWrite } from '../core/store/write.ts'
import type { HealthCheck, ProbeResult } from '../core/health/check.ts'
import type { HistoryResult, HistoryQuery } from '../core/history/query.ts'
import type { WebhookResponse } from '../core/notify/webhook-response.ts'
import type { WebhookRequest } from '../core/notify/request.ts'
import type { MemberName } from '../core/cluster/ids.ts'
import type { GroupName, NamespaceId } from '../core/registry/ids.ts'
import type { NamespaceInfo } from '../core/registry/namespaces.ts'
import type { ServiceRef, Snapshot } from '../core/registry/state.ts'
import type { WebhookTransport } from '../core/notify/webhook.ts'
import type { SecondarySerial } from '../core/dns/transfer/secondary-serial.ts'
import type { MemberObservation } from '../core/dns/callers/name-use.ts'
import type { CallerTable } from '../core/dns/callers/caller-table.ts'
import type { UpstreamFact } from '../core/risks/name-outcome.ts'

/** The source of time and timers. In simulation, time advances only when the simulator steps it. */
export interface EngineClock {
  /** Returns monotonic time from an arbitrary origin. */
  now(): Millis
  /** Returns Unix time. Use it for display and for Nacos clients, never for deadlines. */
  wall(): Millis
  after(delayMs: Millis, run: () => void): Disposable
  every(periodMs: Millis, run: () => void): Disposable
}

/** The clock against which expiry times of stored data are checked. */
export interface ExpiryClock {
  /**
   * Returns the current time in ms since 1970. `createdAt` is the wall-clock time at which the data
   * being checked was written.
   */
  now(createdAt?: number): Millis
}

/** The services to wait for: only the small ones, or also the large ones, which are throttled. */
export type PublishedSizes = 'small' | 'all'

/** Publishes registry changes to DNS. Called once per commit with the affected services. */
export interface ZonePublisher {
  /**
   * True if DNS has no capacity for more services or instances. Updates and removals still work.
   */
  readonly isFull: boolean
  publish(touched: readonly ServiceRef[], snapshot: Snapshot): void
  /**
   * Resolves when DNS answers with the changes that were published so far, of one service or of
   * all. Returns undefined if there is nothing to wait for. Does not wait for a full table.
   */
  whenPublished?(sizes: PublishedSizes, ref?: ServiceRef): Promise<unknown> | undefined
  /**
   * Returns false if another service with a colliding name holds this service's regular DNS names.
   * This service is then reachable only under a fallback name derived from a hash. With `label`,
   * returns false if another service holds that extra name.
   */
  hasNames(ref: ServiceRef, label?: string): boolean
  /**
   * Allows DNS to answer from a service's published roles for `forMs` from now. After that, its
   * role routes answer SERVFAIL, even if the engine is stalled and cannot withdraw the roles.
   * `forMs` is 0 if the service has no roles.
   */
  confirmRoles?(ref: ServiceRef, forMs: number): void
  /**
   * Starts watching for queries that get no records: for the name of a record, or for the DNS names
   * of a service without instances, including the extra names in `labels`.
   */
  watchQueries?(name: ServiceRef | string, labels: readonly string[]): QueryWatch
}

export type LogLevel = 'debug' | 'info' | 'warn' | 'error'

export type LogFields = Readonly<Record<string, string | number | boolean>>

/**
 * The engine's counters. `registry_changes` is labelled by reason, and the others have a single
 * label value.
 */
export type Counter = 'registry_changes' | 'registry_refusals' | 'expiry_looks' | 'stalled_ms'

export interface Telemetry {
  /** Writes one structured log line. `name` is a snake_case constant. */
  event(level: LogLevel, name: string, fields: LogFields): void
  count(counter: Counter, label: string, by: number): void
}

/**
 * A key-value store with totally ordered revisions. An acknowledged write is on disk, and in a
 * cluster on a quorum. `test/contracts/durable-store.contract.ts` specifies its guarantees.
 */
export interface DurableStore {
  /** True if other members write to the same store. */
  readonly isShared?: boolean
  /**
   * Returns a revision that includes every write acknowledged to any cluster member before this
   * call. Watchers are guaranteed to reach it. Required if `isShared` is true. Rejects with
   * `unavailable`.
   */
  latestRevision?(): Promise<Revision>
  /**
   * Streams all changes after `from` in order, including this server's own, then `caught_up`, then
   * live changes. If `from` is undefined, too old or from another store, the stream instead begins
   * with `start_over` and pages of all entries. The next page is sent only after the promise from
   * `onEvent` resolves. With scope `state`, pages omit keys under `archive/` and must be handled
   * synchronously. Change events are never filtered.
   */
  watch(
    from: StorePosition | undefined,
    onEvent: (event: StoreEvent) => void | Promise<void>,
    scope?: SyncScope,
  ): Disposable
  /**
   * Reads the first page of a key range, reflecting every previously acknowledged write. Rejects
   * with `unavailable`, or `internal` if an entry is corrupt.
   */
  read(range: KeyRange): Promise<StorePage>
  /**
   * Applies a write atomically. Resolves to `conflict` if a precondition fails. Rejects with
   * `unavailable` or `overloaded` if nothing was written, or `timeout` if the outcome is unknown.
   * After a timeout, retry the same write with the same ID before computing a new one. Watchers may
   * see the change before or after this resolves.
   */
  commit(write: StoreWrite): Promise<{ readonly revision: Revision } | 'conflict'>
}

/** Best-effort local storage that survives restarts. Entries are written within 1 s. */
export interface EphemeralStore {
  /**
   * Loads the previous process's entries in pages, in key order. Other work runs between the pages.
   * Call it once.
   */
  load(onPage: (page: ReadonlyMap<string, string>) => void): Promise<void>
  /**
   * Sets an entry, replacing any pending write. `encode` is called at write time. Undefined deletes
   * the entry.
   */
  put(key: string, encode: (() => string) | undefined): void
  /** Writes the pending entries at once. Also resolves if the disk is full. */
  flush(): Promise<void>
  /**
   * Makes the store write each entry atomically with the pending write of its partner, whose key
   * `partnerOf` returns. Absent from a store that writes all pending entries atomically.
   */
  pairEntries?(partnerOf: (key: string) => string): void
}

/**
 * Stores the change history on disk in self-contained segments. The oldest are deleted when space
 * runs out.
 */
export interface HistoryStore {
  /** Number of records dropped since startup because the disk was full or too slow. */
  readonly dropped: number
  /** Bytes of changes after which a new segment should begin. */
  readonly partBytes: number
  /** Starts a new segment for subsequent writes. */
  begin(): void
  /** Appends encoded history records. They reach the disk within half a second. */
  write(records: Uint8Array<ArrayBuffer>): void
  /** Runs a history query. Rejects with `overloaded` if too many are waiting. */
  query(query: HistoryQuery): Promise<HistoryResult>
}

/** Runs active health checks against instances. */
export interface Prober {
  /**
   * Starts a check. `onResult` is called once, asynchronously, unless the attempt is aborted first.
   * With `KEEP_ALIVE`, it also gets the connection of a passed HTTP check if the server leaves that
   * open, and must close it.
   */
  probe(
    check: HealthCheck,
    onResult: (result: ProbeResult, kept?: KeptConnection) => void,
    persistence?: typeof KEEP_ALIVE,
  ): ProbeAttempt
  /**
   * Starts the thread and loads the driver that a check needs, which would otherwise use up the
   * timeout of the first check. Never rejects. Returns undefined if the check needs neither.
   */
  prepare?(check: HealthCheck): Promise<void> | undefined
  /** Returns true for an IP address that no check may connect to. */
  isProhibited?(host: string): boolean
}

/** Asks the server of an HTTP check to leave the connection open after its response. */
export const KEEP_ALIVE = 'keep-alive'

/** The idle connection of an HTTP check that has passed. */
export interface KeptConnection {
  readonly isOpen: boolean
  /** Sets the function that is called when the connection ends, unless `close` ends it. */
  onHangUp(listener: () => void): void
  close(): void
}

/** A health check in progress. */
export interface ProbeAttempt {
  /** Aborts the check at its deadline and returns the result so far. */
  abort(): ProbeResult
}

/** A syntax error in config content. Lines and columns start at 1. */
export interface ContentSyntaxError {
  readonly line: number
  readonly column: number
  readonly reason: string
  /** Identifies the error for translation. Absent if `reason` is the parser's own message. */
  readonly code?: SyntaxErrorCode
}
export type SyntaxErrorCode =
  | 'tab'
  | 'indent'
  | 'below_value'
  | 'no_colon'
  | 'colon_in_value'
  | 'after_value'
  | 'list_in_line'
  | 'quote'
  | 'bracket'
  | 'closes_nothing'
  | 'sign'
  | 'escape'
  | 'slash'
  | 'anchor'
  | 'tag'
  | 'twice'
  | 'character'
  | 'mark'
  | 'json_end'
  | 'json_comma'
  | 'json_name'
  | 'json_colon'
  | 'json_line'
  | 'json_rest'
  | 'json_value'

/**
 * Checks the syntax of config content for its type, such as YAML or JSON. The result is `unread` if
 * the content was too large or the check took too long.
 */
export interface ContentChecks {
  check(type: string, text: string): Promise<ContentSyntaxError | 'good' | 'unread'>
}

/** Sends webhook notifications. */
export interface Webhooks {
  /** The name of this server in webhook messages. */
  readonly sender: string
  /** The base URL for links to the console, which ends with a slash. */
  readonly consoleUrl?: string | undefined
  /**
   * Sends a request, connecting only to addresses in `networks` and following no redirects. Always
   * resolves within a few seconds, with the start of the response.
   */
  post(
    request: WebhookRequest,
    networks: readonly string[],
    transport: WebhookTransport,
  ): Promise<WebhookResponse>
}

/** Hashes passwords in a separate thread and generates random bytes for secrets. */
export interface Passwords {
  /** Hashes a password. Rejects with `overloaded` if too many requests are waiting. */
  hash(password: string): Promise<string>
  /**
   * Verifies a password against a hash. If `hash` is undefined, returns false after the same amount
   * of time as a real check. Rejects with `overloaded` if too many requests are waiting.
   */
  verify(password: string, hash: string | undefined): Promise<boolean>
  random(bytes: number): Uint8Array
}

/** A cluster member's network address. */
export interface MemberAddress {
  readonly name: MemberName
  readonly host: string
  readonly port: number
}

/**
 * Transport to the other members. A message arrives complete or not at all, and may be delayed,
 * duplicated or reordered.
 */
export interface Peers {
  readonly self: MemberName
  /** Names of the currently configured members, excluding this one. */
  readonly others: readonly MemberName[]
  /** Addresses of the other members. */
  readonly members: readonly MemberAddress[]
  /**
   * Sends a message. Returns false if it is dropped because it is too long, there is no connection,
   * or the queue is full.
   */
  send(to: MemberName, message: Uint8Array): boolean
  /**
   * Registers the message handler. Call it once, before the first message. `onConnect` is called
   * for each new connection to a member; messages sent before that may have been lost.
   */
  listen(
    onMessage: (from: MemberName, message: Uint8Array) => void,
    onConnect?: (member: MemberName) => void,
  ): Disposable
}

/** The feature levels that the other members announce when they connect. */
export interface PeerFeatures extends Pick<Peers, 'others'> {
  isConnected(name: MemberName): boolean
  /** Returns the level that a member last announced, or undefined if it was never connected. */
  featureLevelOf(name: MemberName): number | undefined
}

export interface PeerHangs {
  /**
   * Returns true if another member has stopped responding on a connection that its host accepted.
   * That member counts until it responds, or until its host refuses or ignores a new connection.
   */
  hasHungPeer(): boolean
}

/** A remote registry that a bridge synchronizes with. Failures carry human-readable messages. */
export interface RemoteRegistry extends Disposable {
  namespaces(): Promise<readonly NamespaceId[]>
  /** Lists a namespace's services that have instances. Invalid names go to `onInvalid` instead. */
  services(
    namespace: NamespaceId,
    onInvalid?: (ref: RemoteServiceRef) => void,
  ): Promise<readonly CatalogCounts[]>
  /** Counts the services that have instances, which is cheaper than listing them. */
  countServices(namespace: NamespaceId): Promise<number>
  /**
   * Returns a reason to doubt the data of the remote server in use, if that server knows of one.
   * Never rejects. Absent if the registry cannot be asked.
   */
  checkServer?(): Promise<string | undefined>
  /** Opens a connection for one namespace, and reconnects whenever it is lost. */
  connect(namespace: NamespaceId, listener: RemoteListener): RemoteConnection
  /** Lists the remote clients that subscribe to a service, excluding bridges. */
  subscribers(
    service: ServiceRef,
  ): Promise<readonly { readonly address: string; readonly agent: string }[]>
  /** Opens a namespace's remote configs for mirroring, over dedicated connections. */
  mirrorConfigs(namespace: NamespaceId, listener: ConfigMirrorListener): ConfigMirrorSource
  /** Lists the data IDs of all configs in a group. */
  configNames(namespace: NamespaceId, group: GroupName): Promise<readonly DataId[]>
  openConfigs(namespace: NamespaceId): RemoteConfigs
}

/** A remote namespace's configs, as the source for a local mirror. */
export interface ConfigMirrorSource extends Disposable {
  /** Returns the namespace's display name and description. */
  about(): Promise<Pick<NamespaceInfo, 'name' | 'description'>>
  /** Lists the configs. Names that are invalid in Cairn go to `onInvalid` instead. */
  names(onInvalid?: (group: string, dataId: string) => void): Promise<readonly ConfigName[]>
  /** Counts the configs, which is cheaper than listing them. */
  count(): Promise<number>
  /** Reads a config's formal release, or undefined if there is none. */
  read(config: ConfigRef): Promise<ConfigPublication | undefined>
  /**
   * Watches remote configs. Calls `ConfigMirrorListener.changed` whenever a config's MD5 differs
   * from the given `md5`, including right away.
   */
  watch(configs: readonly { readonly config: ConfigRef; readonly md5: string }[]): Promise<void>
}

export interface ConfigMirrorListener {
  /** Called for a new connection, which has no watches yet. */
  opened(): void
  /** Called when a remote config has changed or was deleted. */
  changed(config: ConfigName): void
}

/**
 * Reads and writes a namespace's configs in either the local or the remote registry. Used for
 * configs that both registries modify.
 */
export interface ConfigSide {
  /** Reads a config's content, or undefined if it does not exist. */
  read(config: ConfigName): Promise<string | undefined>
  /**
   * Publishes with compare-and-swap. Returns false if the current content is not `before`, where
   * undefined means absent.
   */
  publish(config: ConfigName, content: string, before: string | undefined): Promise<boolean>
}

export interface RemoteConfigs extends ConfigSide, Disposable {
  /**
   * Returns the contents of the named configs, omitting any that do not exist. Repeated calls fetch
   * only the configs that have changed.
   */
  readContents(group: GroupName, names: readonly DataId[]): Promise<ReadonlyMap<DataId, string>>
}

/** Receives the events of a connection to a remote namespace. */
export interface RemoteListener {
  /**
   * Called when a new connection to `server` opens, without any subscriptions yet. If the previous
   * connection is still open, it is kept until the returned promise resolves, so that instances
   * exported through it stay registered.
   */
  opened(server: string): Promise<void>
  /**
   * Called with the reason when the connection is lost, and after each failed reconnection attempt.
   */
  lost(reason: string): void
  /** Called when a subscription has ended, because the remote registry now denies its list. */
  denied(service: ServiceRef, reason: string): void
  /**
   * Called with a service's full instance list. `errors` explains any instances that could not be
   * imported. The list includes persistent instances that were disabled after they had been listed.
   */
  listed(service: ServiceRef, instances: readonly RemoteInstance[], errors: readonly string[]): void
}

export interface RemoteConnection extends Disposable {
  /**
   * Subscribes to a service. Resolves after the first `listed` call, and `listed` is called again
   * on each change.
   */
  subscribe(service: ServiceRef): Promise<void>
  unsubscribe(service: ServiceRef): Promise<void>
  /**
   * Replaces the instances that this server registers in a remote service. They last until the
   * connection closes.
   */
  announce(service: ServiceRef, instances: readonly ExportedInstance[]): Promise<void>
}

/** All of the engine's dependencies on the outside world. */
export interface EnginePorts {
  /** Absent if requests never wait. */
  readonly queues?: RequestQueues
  readonly clock: EngineClock
  /** Defaults to the wall clock. */
  readonly expiryClock?: ExpiryClock
  readonly zones: ZonePublisher
  /** The table into which stored records are compiled. Absent if the engine serves no DNS. */
  readonly zoneTable?: ZoneTable | undefined
  readonly upstream?: UpstreamDns | undefined
  /** Receives whole writes of records and zones once DNS serves them, for zone transfers. */
  readonly onRecordsServed?: ((entries: readonly DnsEntry[]) => void) | undefined
  /** Receives the stored zones and keys after they change, and the tree that DNS then serves. */
  readonly onUpdateAccess?: ((access: UpdateAccess, tree: RecordTree) => void) | undefined
  /** Returns true if a second copy of the stored records is kept for transfers. */
  readonly hasTransfers?: (() => boolean) | undefined
  readonly listSecondaries?: (() => readonly SecondarySerial[]) | undefined
  /** The number of servers in `dns.secondaries`, including those that have not been asked yet. */
  readonly secondaryCount?: number | undefined
  /** Absent if the engine serves no DNS. */
  readonly callers?: CallerSource | undefined
  readonly telemetry: Telemetry
  readonly store: DurableStore
  readonly copy: EphemeralStore
  readonly rng: Rng
  readonly prober: Prober
  readonly passwords: Passwords
  /** Validates config content. If absent, content is not validated. */
  readonly checks?: ContentChecks
  /** Stores the change history. If absent, no history is kept. */
  readonly history?: HistoryStore | undefined
  /** Sends notifications. If absent, none are sent. */
  readonly webhooks?: Webhooks
  /** Transport to other members. Absent for a standalone server. */
  readonly peers?: Peers
  /** The versions of the other members. If absent, no write is rejected because of them. */
  readonly features?: PeerFeatures
  /** Absent for a standalone server. */
  readonly hangs?: PeerHangs
}

/** The lookups that this member's DNS threads have recorded. */
export interface CallerSource {
  readonly table: CallerTable
  observe(): MemberObservation
  /** Erases the addresses, also on the disk. Never rejects. */
  forgetClients(): Promise<void>
}

/** The queues in which requests wait before the engine sees them. */
export interface RequestQueues {
  read(): QueueReading
  /** Shortens the accept queues. Under overload, discards the connections that clients gave up. */
  relieve(isOverloaded: boolean): void
}

/** The waits are Infinity while a full accept queue drops connections. */
export interface QueueReading {
  /** The age of the oldest HTTP heartbeat that may be unread. */
  readonly heartbeatsMs: number
  /** The same for a gRPC client that connects and registers. Open connections need no queue. */
  readonly reconnectsMs: number
  /** The share of a core that the main thread has lately used. */
  readonly cpuShare: number
  /** True if that share is so small that the host, not the number of requests, causes any wait. */
  readonly isStarved: boolean
}

/** The DNS servers to which outside names are forwarded. */
export interface UpstreamDns {
  /** Returns the domains that have a forwarding rule, with `.` for the default servers. */
  listDomains(): readonly string[]
  /** Resolves to the types of the name's own records in the answer that `client` would get. */
  ask(name: string, type: number, client: string): Promise<UpstreamFact>
}
