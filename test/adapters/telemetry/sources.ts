import { assessCluster } from '../../../src/core/problems/health.ts'
import { standaloneRaftView } from '../../../src/core/cluster/raft-status.ts'
import type { MetricSources } from '../../../src/adapters/telemetry/metrics.ts'
import type { DnsStats } from '../../../src/adapters/telemetry/metrics/dns-stats.ts'
import type { StorageFileStats } from '../../../src/adapters/telemetry/metrics/storage.ts'
import { COUNTER_SLOTS, scalarSlot } from '../../../src/core/dns/counters.ts'
import { parseMemberName } from '../../../src/core/cluster/ids.ts'
import type { Instance } from '../../../src/core/registry/instance.ts'
import type { ServiceRef } from '../../../src/core/registry/state.ts'
import type { Engine } from '../../../src/engine/engine.ts'
import { instance, ref } from '../../core/registry/build.ts'
import { build } from '../../engine/build.ts'

/** Returns the counters of a worker that last reported 1 s ago and is 2 changes behind. */
export function aWorker(): Float64Array {
  const slots = new Float64Array(COUNTER_SLOTS)
  slots[scalarSlot('alive_ms')] = 9_000
  slots[scalarSlot('serial_seen')] = 40
  return slots
}

export function aDnsStats(workers: readonly Float64Array[]): DnsStats {
  return {
    engine: 'batch',
    workers,
    nowMs: 10_000,
    publishedSerial: 42,
    table: {
      usedBytes: 4_096,
      waitingBytes: 512,
      reachedBytes: 8_192,
      nameSlots: 14,
      backlog: 3,
      lagSeconds: 0.25,
      reservedBytes: 65_536,
      isFull: false,
      names: 7,
      collisions: 1,
      unpublishedInstances: 2,
    },
    zones: [{ zone: 'example.test.', records: 12, errors: 0 }],
    transfer: {
      transfers: [['axfr', 'full', 3]],
      running: 1,
      bytes: 48_000,
      notifies: [['sent', 4]],
    },
  }
}

function aStorage(): StorageFileStats {
  const writes = { written: 5, conflict: 1, full: 2 }
  return {
    counts: { writes, commits: 4, commitSeconds: 0.5, isFull: true },
    bytes: 8_192,
    waiting: 3,
  }
}

/** Creates a real engine with the given instances. */
export async function aMember(
  instances: readonly (readonly [ServiceRef, Instance])[] = [
    [ref('a'), instance(1)],
    [ref('a'), instance(2)],
    [ref('b'), instance(3)],
    [ref('b'), instance(4, { kind: 'persistent', enabled: false })],
  ],
): Promise<Engine> {
  const { member } = await build()
  member.registry.commit(
    instances.map(([service, after]) => {
      return { kind: 'instance_put', ref: service, after, reason: 'registered' }
    }),
  )
  return member
}

export async function someSources(changes: Partial<MetricSources> = {}): Promise<MetricSources> {
  const member = await aMember()
  return {
    build: { version: '0.1.0', node: '26.10.0' },
    engine: () => member,
    servicesMax: 500,
    memoryBytes: 2 ** 30,
    isOpenToNetwork: () => true,
    dns: () => aDnsStats([aWorker(), aWorker()]),
    grpc: () => ({
      connections: 7,
      configWatches: 30,
      unreadBytes: 512,
      refused: [['broken', 1]],
    }),
    udp: () => ({ size: 0, missed: { silent: 2 } }),
    http: () => ({
      connections: 17,
      responseBytes: 65_536,
      refused: [
        ['connections', 1],
        ['client', 2],
        ['bodies', 3],
      ],
    }),
    storage: () => [['durable', aStorage()]],
    history: () => ({ bytes: 7_000, lost: 3 }),
    backups: () => ({ made: 2, failed: 1, lastSeconds: 1_800_000_000, lastBytes: 5_000 }),
    clusterHealth: () => {
      const raft = standaloneRaftView('a')
      return {
        self: 'a',
        isStandalone: false,
        raft,
        health: assessCluster({ now: 0, raft, servers: [] }),
        floatingAddresses: [],
      }
    },
    floatingAddress: () => ({ address: '10.0.0.53', isHeld: true, hasKeepalived: true }),
    sharedStore: () => ({
      isReachable: true,
      isDataLost: false,
      canWrite: true,
      isCompactionRefused: false,
      revision: 12,
      etcd: { leader: 'a1', term: 2, index: 40, applied: 39 },
    }),
    peers: () => ({
      peers: [
        {
          name: parseMemberName('b'),
          connections: 1,
          waitingBytes: 1_000,
          counts: {
            sent: 5,
            sentBytes: 500,
            received: 6,
            receivedBytes: 600,
            dropped: { absent: 2, full: 1 },
          },
        },
      ],
      refused: { crowd: 1, certificate: 2, name: 3, timeout: 4 },
    }),
    certificates: () => ({ 'http.tls_cert': 1_800_000_000 }),
    log: () => ({ droppedLines: 0 }),
    ...changes,
  }
}
