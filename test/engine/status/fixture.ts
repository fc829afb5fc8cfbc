import { vi } from 'vitest'
import type { MemberReport } from '../../../src/core/problems/facts.ts'
import type { MemberName } from '../../../src/core/cluster/ids.ts'
import { buildRaftView } from '../../../src/core/cluster/raft-status.ts'
import type { EngineFacts, StatusPorts } from '../../../src/engine/status/ports.ts'
import { createServerStatus, type ServerStatus } from '../../../src/engine/status/server-status.ts'
import { SimClock } from '../../sim/clock.ts'

const GROUPS = ['engine', 'storage', 'dns', 'listeners', 'cluster'] as const
/** The facts that differ from those of a healthy standalone server. */
export type Facts = { readonly [Group in (typeof GROUPS)[number]]?: Partial<StatusPorts[Group]> }
type Store = NonNullable<ReturnType<StatusPorts['cluster']['store']>>

/** The status of the serving server `a`, on virtual time. */
export class StatusFixture {
  readonly clock: SimClock = new SimClock()
  readonly ports: StatusPorts = createHealthyPorts(this.clock)
  readonly status: ServerStatus

  constructor(...changes: readonly Facts[]) {
    for (const facts of changes) this.set(facts)
    this.status = createServerStatus(this.ports)
    this.status.condition.phase = 'serving'
  }

  set(facts: Facts): void {
    for (const group of GROUPS) Object.assign(this.ports[group], facts[group])
  }

  /** Returns each problem as its code, subjects and detail. */
  async problems(): Promise<readonly string[]> {
    const { health } = await this.status.health.read()
    return health.problems.map(({ code, subjects, detail = [] }) =>
      [code, subjects, detail].flat().join(' '),
    )
  }
}

export function withStore(store: Partial<Store>): Facts {
  const healthy = {
    isReachable: true,
    revision: 1,
    canWrite: true,
    isDataLost: false,
    isCompactionRefused: false,
  }
  return { cluster: { store: () => ({ ...healthy, ...store }) } }
}

/** Makes the server a member of a cluster with `b` and `c`, which both send `report`. */
export function asMember(
  own: Partial<EngineFacts['cluster']> = {},
  report: Partial<MemberReport> = {},
): Facts {
  const peers = ['b', 'c']
  const answers = peers.map((name) => JSON.stringify({ name, ...report }))
  return {
    cluster: {
      ...withStore({}).cluster,
      members: () => ['a', ...peers].map(toMember),
      peers: () => peers.map((name) => ({ name, isOutdated: false })),
    },
    engine: {
      cluster: {
        distro: { isReady: true, isSettled: true },
        state: { may: () => true },
        membership: { members: [], unfit: [], majoritySilentMs: 0, splitOff: [] },
        queries: {
          self: 'a' as MemberName,
          handle: () => undefined,
          query: async () => ({ answers, silent: [] }),
        },
        ...own,
      },
    },
  }
}

function toMember(name: string) {
  return { name, address: `${name}:8848`, state: 'UP', version: '1', lastSeenAt: 0 } as const
}

function createHealthyPorts(clock: SimClock): StatusPorts {
  return {
    self: 'a',
    clock,
    log: { event: vi.fn() },
    onFatalError: vi.fn(),
    engine: {
      naming: { isLoading: false },
      registry: { snapshot: { memory: 99 } },
      limits: { memoryMax: 100 },
      durable: { unreadable: 0 },
      probes: { read: () => ({ isIsolated: false }) },
      load: { overload: undefined },
      health: { isIsolated: false },
      access: { refusedScraper: undefined },
      logins: { expiredClients: new Map() },
      credentialClients: { listOutdated: () => new Map() },
      plainClients: { refused: [] },
      connections: { mergedBatches: { listServices: () => [] } },
      aliasTargets: { listFaults: () => [] },
      deletedNames: { listFaults: () => [] },
      records: { listFaults: () => [] },
      unencryptedConfigs: new Set(),
      bridges: { read: () => [] },
      notifier: undefined,
      serviceFacts: {
        read: async () => ({
          failedHosts: [],
          drainedNewcomers: [],
          unchecked: [],
          unreached: [],
          sharedTargets: [],
          busy: [],
          rejectedMonitors: [],
          blindMonitors: [],
          blockedMonitors: [],
          unknownSources: [],
          missingWrites: [],
          staleReplicas: [],
          brokenReplicas: [],
          withoutRoles: [],
        }),
      },
      cluster: undefined,
    },
    storage: {
      dataDir: '/data',
      crashes: () => [],
      startFaults: () => [],
      fullFiles: () => [],
      readDiskSpace: () => ({ freeBytes: 2 ** 33, totalBytes: 2 ** 34 }),
      findJoinKey: () => undefined,
      backups: () => undefined,
    },
    dns: {
      isAlive: () => true,
      isTableFull: () => false,
      zones: () => [],
      countUnsentResponses: () => 0,
      listRefusedNetworks: () => [],
      listLimitedNetworks: () => [],
      listNamespaceFaults: () => [],
      zoneDelivery: () => ({
        signatures: new Map(),
        stuckZones: [],
        rejections: [],
        secondaries: [],
      }),
      querySelf: async () => ({}),
      readForwarding: async () => ({ routes: [] }),
    },
    listeners: {
      tls: 'off',
      emptySsoRoles: () => [],
      readTrackedConnections: () => undefined,
      isOpenToNetwork: () => false,
      certificates: () => ({}),
      listRefusedCertificates: () => [],
      refusals: () => ({}),
      findUnreachable: async () => undefined,
    },
    cluster: {
      members: () => [toMember('')],
      peers: () => [],
      duplicates: () => [],
      store: () => undefined,
      isReplicaBlocked: () => false,
      areWritesStalled: () => false,
      isRefusedByEtcd: () => false,
      probeWrites: vi.fn(),
      readRaft: async () => buildRaftView([]),
      readCaState: () => 'external',
      findOutdatedEtcdFile: () => undefined,
      digests: () => ({ settings: {}, zones: {}, mayDiffer: [] }),
      floatingAddress: () => undefined,
    },
  }
}
