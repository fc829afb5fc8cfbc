/** The sources of the facts from which a server derives its status. The sources decide nothing. */
import type {
  FloatingReport,
  MemberReport,
  ServiceFacts,
  TlsMode,
} from '../../core/problems/facts.ts'
import type { MemberAction } from '../../core/cluster/member-state.ts'
import type { MemberView } from '../../core/cluster/members.ts'
import type { RaftView, StoreStatus, WriteSize } from '../../core/cluster/raft-status.ts'
import type { ConditionFacts, KnownMember } from '../../core/problems/server-condition.ts'
import type {
  ForwardingFacts,
  ServerFault,
  TrackedConnections,
} from '../../core/problems/server-faults.ts'
import type { BridgeStatus } from '../bridge/bridge.ts'
import type { ClusterQueries } from '../cluster/cluster-queries.ts'
import type { EngineClock, QueueReading, Telemetry } from '../ports.ts'
import type { BackupProgress } from './backup-deadline.ts'
import type { ZoneDelivery } from './zone-faults.ts'

export interface StatusPorts {
  /** This server's name. */
  readonly self: string
  readonly clock: EngineClock
  readonly log: Pick<Telemetry, 'event'>
  readonly engine: EngineFacts
  readonly storage: StoragePort
  readonly dns: DnsPort
  readonly listeners: ListenersPort
  readonly cluster: ClusterPort
  /** Called when a request has violated an invariant. */
  readonly onFatalError: (error: unknown) => void
}

interface StoragePort {
  /** The absolute path of the data directory. */
  readonly dataDir: string
  /** Returns the wall-clock times of the starts that followed no orderly stop. */
  crashes(): readonly number[]
  /** Lists what is wrong with the files that a start reads. */
  startFaults(): readonly ServerFault[]
  fullFiles(): ConditionFacts['fullFiles']
  /** Returns undefined if the file system does not tell. */
  readDiskSpace(): { readonly freeBytes: number; readonly totalBytes: number } | undefined
  /** Returns the path of the key that `cairn cluster join` has left, if the file exists. */
  findJoinKey(): string | undefined
  /** Returns undefined if no backups are scheduled. */
  backups(): BackupProgress | undefined
}

export interface DnsSelfTest {
  readonly failure?: string | undefined
  /** Set if the process has no free descriptor, so that it cannot accept a client either. */
  readonly socketError?: string | undefined
}

interface DnsPort {
  /** Returns true if every worker has reported within that time. */
  isAlive(withinMs: number): boolean
  isTableFull(): boolean
  zones(): ConditionFacts['zones']
  countUnsentResponses(): number
  zoneDelivery(): ZoneDelivery
  /** Lists the networks that are not nearby, and have lately asked for existing services. */
  listRefusedNetworks(): readonly string[]
  /** Lists the networks whose queries for existing names have lately exceeded the rate limit. */
  listLimitedNetworks(now: number): readonly string[]
  /** Lists the views and other settings that name a namespace in vain. */
  listNamespaceFaults(): readonly ServerFault[]
  /** Sends queries to the server's own UDP listeners. */
  querySelf(): Promise<DnsSelfTest>
  readForwarding(): Promise<ForwardingFacts>
}

interface ListenersPort {
  readonly tls: TlsMode
  /** Lists the roles in `oidc.roles` that grant nothing. */
  emptySsoRoles(): readonly string[]
  /** Returns undefined if the kernel tracks no connections. */
  readTrackedConnections(): TrackedConnections | undefined
  isOpenToNetwork(): boolean
  certificates(): MemberReport['certificates']
  /** Says for each certificate file that the server does not use why it has refused the file. */
  listRefusedCertificates(): readonly string[]
  /** Returns the refusals of each protocol as rows of a cause and a count, as in the metrics. */
  refusals(): Readonly<Record<string, Iterable<readonly (string | number)[]>>>
  /** Connects to the server's own TCP listeners, and describes the first that is unreachable. */
  findUnreachable(options: { readonly includesDns: boolean }): Promise<string | undefined>
}

interface ClusterPort {
  /** Lists all servers, including this one. A standalone server has the name ''. */
  members(): readonly (KnownMember & { readonly version: string })[]
  peers(): readonly { readonly name: string; readonly isOutdated: boolean }[]
  /** Lists the members as which two processes have run lately. */
  duplicates(): readonly { readonly member: string; readonly addresses: string }[]
  /** Returns the state of the shared store. Returns undefined on a standalone server. */
  store(): Omit<StoreStatus, 'etcd'> | undefined
  /** Returns true if the local replica cannot follow the store for lack of disk space. */
  isReplicaBlocked(): boolean
  areWritesStalled(): boolean
  /** True if etcd refuses this member's login or its writes. */
  isRefusedByEtcd(): boolean
  /** Finds out soon whether writes are stalled, even if no client writes. */
  probeWrites(size: WriteSize): void
  readRaft(): Promise<RaftView>
  /** Returns undefined if the process cannot open any file now. */
  readCaState(): MemberReport['ca'] | undefined
  /** Returns the path of etcd.yaml if that file lacks a key that this member needs. */
  findOutdatedEtcdFile(): string | undefined
  digests(): Pick<MemberReport, 'settings' | 'zones' | 'mayDiffer'>
  /** Returns undefined without a floating address, and while its supervisor may still connect. */
  floatingAddress(): FloatingReport | undefined
}

export interface BridgeFacts extends Pick<
  BridgeStatus,
  'unreachableSince' | 'namesError' | 'leftOut' | 'configErrors'
> {
  readonly name: string
  readonly connections: readonly Pick<BridgeStatus['connections'][number], 'isOpen' | 'reason'>[]
  readonly serviceErrors: () => Iterable<unknown>
}

interface WebhookFacts {
  readonly name: string
  readonly fault: { readonly text: string } | undefined
  readonly waiting: number
  readonly offCause?: string | undefined
}

interface MemberFacts {
  readonly distro: { readonly isReady: boolean; readonly isSettled: boolean }
  readonly state: { may(action: MemberAction): boolean }
  readonly membership: {
    readonly members: readonly MemberView[]
    readonly unfit: readonly string[]
    readonly majoritySilentMs: number
    readonly splitOff: readonly { readonly member: string }[]
  }
  readonly queries: Pick<ClusterQueries, 'self' | 'handle' | 'query'>
}

/** The part of `Engine` that the status reads. */
export interface EngineFacts {
  readonly naming: { readonly isLoading: boolean }
  readonly registry: { readonly snapshot: { readonly memory: number } }
  readonly limits: { readonly memoryMax: number }
  readonly durable: { readonly unreadable: number }
  readonly probes: { read(): { readonly isIsolated: boolean } }
  readonly health: { readonly isIsolated: boolean }
  readonly load: { readonly overload: QueueReading | undefined }
  readonly access: { readonly refusedScraper: string | undefined }
  readonly logins: { readonly expiredClients: ReadonlyMap<string, string> }
  readonly credentialClients: { listOutdated(): ReadonlyMap<string, ReadonlySet<string>> }
  readonly plainClients: { readonly refused: readonly string[] }
  readonly connections: { readonly mergedBatches: { listServices(): readonly string[] } }
  readonly records: { listFaults(): Iterable<ServerFault> }
  readonly aliasTargets: { listFaults(): Iterable<ServerFault> }
  readonly deletedNames: { listFaults(): Iterable<ServerFault> }
  readonly unencryptedConfigs: ReadonlySet<string>
  readonly bridges: { read(): Iterable<BridgeFacts> }
  readonly notifier: { readonly stats: readonly WebhookFacts[] } | undefined
  readonly serviceFacts: { read(): Promise<ServiceFacts> }
  readonly cluster: MemberFacts | undefined
}
