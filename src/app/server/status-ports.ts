/** Connects the ports of `engine/status` to the server's adapters. */
import { existsSync } from 'node:fs'
import { resolve } from 'node:path'
import { readDiskSpace } from '../../adapters/files/disk-space.ts'
import type { HttpAdmission } from '../../adapters/http/admission/http-admission.ts'
import type { PeerNetwork } from '../../adapters/peers/peer-network.ts'
import type { CertificateExpiries } from '../../adapters/tls/pem-files.ts'
import type { TrackedConnections } from '../../core/problems/server-faults.ts'
import { readScalar } from '../../core/dns/counters.ts'
import type { StatusPorts } from '../../engine/status/ports.ts'
import { memberPaths } from '../cluster/member-paths.ts'
import { findOutdatedEtcdFile } from '../cluster/peer-source-check.ts'
import { readTextOrEmpty } from '../read-text.ts'
import type { Settings } from '../settings/settings.ts'
import type { BackupManager } from './backups.ts'
import { readCaState, readValidities } from './certificate-facts.ts'
import type { DnsSubsystem } from './dns.ts'
import type { FloatingAddress } from './floating-address.ts'
import type { GrpcSubsystem } from './grpc.ts'
import type { HttpListeners } from './http.ts'
import type { NamespaceSettings } from './namespace-settings.ts'
import type { RaftStatusReader } from './raft-status.ts'
import { findUnreachableListener } from './self-connection.ts'
import type { SharedSettingsSource } from './shared-settings.ts'
import type { Storage } from './storage.ts'
import { findEmptyRoles } from '../../core/auth/external-users.ts'
import type { StartCheck } from '../../engine/status/start-check.ts'
import type { Engine } from '../../engine/engine.ts'

interface StatusSources extends Pick<StatusPorts, 'clock' | 'log' | 'onFatalError'> {
  readonly settings: Settings
  readonly settingsFile: string | undefined
  readonly engine: Engine
  readonly startCheck: Pick<StartCheck, 'faults'>
  readonly storage: Storage
  readonly backups: BackupManager
  readonly dns: DnsSubsystem
  readonly admission: HttpAdmission
  readonly peers: PeerNetwork | undefined
  readonly raft: RaftStatusReader
  readonly sharedSettings: SharedSettingsSource
  readonly namespaceSettings: NamespaceSettings
  readonly certificates: () => CertificateExpiries
  // These subsystems read the status themselves, and are created later.
  readonly http: () => HttpListeners
  readonly grpc: () => GrpcSubsystem
  readonly floating: () => FloatingAddress | undefined
}

export function createStatusPorts(sources: StatusSources): StatusPorts {
  const { settings, clock, log, engine, onFatalError } = sources
  return {
    self: settings.server.name,
    clock,
    log,
    engine,
    onFatalError,
    storage: createStoragePort(sources),
    dns: createDnsPort(sources),
    listeners: createListenersPort(sources),
    cluster: createClusterPort(sources),
  }
}

function createStoragePort(sources: StatusSources): StatusPorts['storage'] {
  const { settings, storage, backups, startCheck } = sources
  const dataDir = resolve(settings.server.dataDir)
  const { joinKey } = memberPaths(dataDir)
  return {
    dataDir,
    crashes: () => storage.crashes,
    startFaults: () => startCheck.faults,
    fullFiles: () => [...storage.fullFiles],
    readDiskSpace: () => readDiskSpace(dataDir),
    findJoinKey: () => (existsSync(joinKey) ? joinKey : undefined),
    backups: () => backups.progress,
  }
}

function createDnsPort({ dns, namespaceSettings }: StatusSources): StatusPorts['dns'] {
  return {
    isAlive: (withinMs) =>
      dns.workers.isAlive(performance.timeOrigin + performance.now(), withinMs),
    isTableFull: () => dns.publisher.isFull,
    zones: () => dns.zones,
    countUnsentResponses: () => sumOverWorkers(dns, 'drop_send'),
    zoneDelivery: () => dns.zoneDelivery,
    listRefusedNetworks: () => dns.visibility.listRefused(),
    listLimitedNetworks: (now) => dns.listLimited(now),
    listNamespaceFaults: () => namespaceSettings.listFaults(),
    querySelf: () => dns.workers.findFailure(),
    readForwarding: () => dns.forwarding.read(),
  }
}

function createListenersPort(sources: StatusSources): StatusPorts['listeners'] {
  const { settings, storage, dns, admission, certificates, http, grpc } = sources
  return {
    tls: tlsModeOf(settings),
    emptySsoRoles: () =>
      settings.oidc.issuer === '' ? [] : findEmptyRoles(settings.oidc, sources.engine.accounts),
    readTrackedConnections,
    isOpenToNetwork: () => http().isOpenToNetwork,
    certificates: () =>
      readValidities(certificates(), storage.shared?.credentials.tls.cert, settings),
    listRefusedCertificates: () =>
      [http().tlsFiles, grpc().tlsFiles, dns.tlsFiles, storage.shared?.credentials].flatMap(
        (files) => files?.refusal ?? [],
      ),
    refusals: () => ({
      HTTP: admission.stats().refused,
      gRPC: grpc().read().refused,
      'DNS over TCP': [['connections', sumOverWorkers(dns, 'tcp_refused')]],
    }),
    findUnreachable: ({ includesDns }) => {
      const { listening: addresses, port } = dns.workers
      return findUnreachableListener({
        gRPC: grpc().listening,
        'DNS over TCP': includesDns ? { addresses, port } : undefined,
      })
    },
  }
}

function readTrackedConnections(): TrackedConnections | undefined {
  const count = Number(readTextOrEmpty('/proc/sys/net/netfilter/nf_conntrack_count'))
  if (count === 0) return undefined
  return { count, max: Number(readTextOrEmpty('/proc/sys/net/netfilter/nf_conntrack_max')) }
}

function tlsModeOf({ access, http, grpc }: Settings): StatusPorts['listeners']['tls'] {
  if (access.requireTls) return 'required'
  const hasHttp = http.tlsCert !== ''
  if (grpc.port === 'off' || hasHttp === (grpc.tlsCert !== '')) return hasHttp ? 'offered' : 'off'
  return hasHttp ? 'HTTP only' : 'gRPC only'
}

function createClusterPort(sources: StatusSources): StatusPorts['cluster'] {
  const { settings, storage, peers, raft, sharedSettings, http, floating } = sources
  return {
    members: () => http().cluster.members(),
    peers: () =>
      peers?.others.map((name) => ({
        name,
        isOutdated: peers.infoOf(name)?.isOutdated === true,
      })) ?? [],
    duplicates: () => peers?.duplicates.list() ?? [],
    store: () => storage.shared?.store.stats(),
    isReplicaBlocked: () => storage.shared?.replica.isBlocked === true,
    areWritesStalled: () => storage.shared?.writeMonitor.isStalled === true,
    isRefusedByEtcd: () =>
      storage.shared?.client.isRefused === true || storage.shared?.writeMonitor.isRefused === true,
    probeWrites: (size) => storage.shared?.writeMonitor.probe(size),
    readRaft: () => raft.read(),
    readCaState: () => readCaState(settings),
    findOutdatedEtcdFile: () => findOutdatedEtcdFile(settings, sources.settingsFile),
    digests: () => sharedSettings.digests(),
    floatingAddress: () => (floating()?.isSettled === true ? floating()?.report() : undefined),
  }
}

function sumOverWorkers({ workers }: DnsSubsystem, counter: 'drop_send' | 'tcp_refused'): number {
  return readScalar(workers.counters, counter).reduce((a, b) => a + b, 0)
}
