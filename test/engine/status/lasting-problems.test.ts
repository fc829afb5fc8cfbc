/**
 * Holds every problem to the rule that it ends only with its cause. The causes are the facts that
 * the status ports report. `lasting-problems.long.test.ts` restarts real sources of such facts.
 */
import { expect, test } from 'vitest'
import type { RecordProblemCode } from '../../../src/core/problems/kinds/records.ts'
import type { ServiceFacts } from '../../../src/core/problems/facts.ts'
import type { MemberName } from '../../../src/core/cluster/ids.ts'
import { PROBLEM_KINDS, type ProblemCode } from '../../../src/core/problems/problem-codes.ts'
import {
  buildRaftView,
  type EtcdMemberStatus,
  type EtcdStatus,
} from '../../../src/core/cluster/raft-status.ts'
import { serverFault } from '../../../src/core/problems/server-faults.ts'
import type { BridgeFacts, StatusPorts } from '../../../src/engine/status/ports.ts'
import type { ZoneDelivery } from '../../../src/engine/status/zone-faults.ts'
import { ref } from '../../core/registry/build.ts'
import { SimClock } from '../../sim/clock.ts'
import { asMember, StatusFixture, withStore, type Facts } from './fixture.ts'

const DAY = 86_400_000
const MONTH = 30 * DAY
const NOW = new SimClock().wall()
const HEALTHY = new StatusFixture(asMember()).ports
const DB = ref('db')
const MISSED = { ref: DB, addresses: ['db:1'], members: ['b'], cause: 'refused' }
const REPLICA = { ref: DB, address: 'db:1', obstacle: 'stopped', cause: 'it has stopped' }
const FLOATING = { address: '::1', isHeld: true, hasKeepalived: true }
const WEBHOOK = { name: 'chat', fault: { text: '500' }, waiting: 1 }
const ETCD: EtcdStatus = {
  leader: 'a',
  term: 1,
  index: 1,
  applied: 1,
  version: '3.6.0',
  fileBytes: 9,
  usedBytes: 9,
  isFull: false,
}

/** Returns etcd members, of which the last one has the `change`. */
function etcd(change: Partial<EtcdMemberStatus>, names = ['a', 'b', 'c']): Facts {
  const storeOrigin = { store: 's', revision: 2 }
  const members = names.map((id) => {
    const member = { id, name: id, host: id, isLearner: false, status: ETCD, storeOrigin }
    return id === names.at(-1) ? Object.assign(member, change) : member
  })
  return { cluster: { readRaft: async () => buildRaftView(members) } }
}

function peer(change: Partial<ReturnType<StatusPorts['cluster']['members']>[number]>): Facts {
  const members = HEALTHY.cluster
    .members()
    .map((each) => (each.name === 'c' ? Object.assign(each, change) : each))
  return { cluster: { members: () => members } }
}

function services(change: Partial<ServiceFacts>): Facts {
  const read = async () => ({ ...(await HEALTHY.engine.serviceFacts.read()), ...change })
  return { engine: { serviceFacts: { read } } }
}

function delivery(change: Partial<ZoneDelivery>): Facts {
  return { dns: { zoneDelivery: () => ({ ...HEALTHY.dns.zoneDelivery(), ...change }) } }
}

function signatures(expiresAt: number): Facts {
  return delivery({ signatures: new Map([['lan', { warnAt: 0, expiresAt }]]) })
}

function records(code: RecordProblemCode): Facts {
  return { engine: { records: { listFaults: () => [serverFault(code, 'lan.')] } } }
}

function certificate(endsAt: number): Facts {
  return { listeners: { certificates: () => ({ 'http.tls_cert': { endsAt } }) } }
}

function upstreams(...servers: readonly string[]): Facts {
  const route = { suffix: '.', servers, down: [{ server: 'dead', failure: 'silent' }] } as const
  return { dns: { readForwarding: async () => ({ routes: [route] }) } }
}

function bridge(change: Partial<BridgeFacts>): Facts {
  const idle = { name: 'old', connections: [], unreachableSince: undefined, leftOut: 0 }
  const errors = { namesError: undefined, serviceErrors: () => [], configErrors: () => [] }
  return { engine: { bridges: { read: () => [{ ...idle, ...errors, ...change }] } } }
}

const CAUSES: Readonly<Record<ProblemCode, Facts | readonly Facts[]>> = {
  no_quorum: [
    asMember({}, { canWrite: false }),
    withStore({ canWrite: false }),
    etcd({ status: undefined }, ['a']),
  ],
  data_lost: withStore({ isDataLost: true }),
  etcd_split: etcd({ storeOrigin: { store: 's', revision: 3 } }),
  etcd_full: etcd({ status: { ...ETCD, isFull: true } }),
  etcd_refuses: asMember({}, { isRefusedByEtcd: true }),
  writes_stalled: asMember({}, { areWritesStalled: true }),
  member_cannot_write: withStore({ canWrite: false }),
  member_behind: asMember({}, { revision: 2, lastChange: 2 }),
  member_starting: peer({ state: 'STARTING' }),
  member_down: peer({ state: 'DOWN' }),
  servers_cut: {
    ...asMember({
      membership: { members: [], unfit: [], majoritySilentMs: 0, splitOff: [{ member: 'c' }] },
    }),
    ...peer({ state: 'DOWN' }),
  },
  member_unfit: asMember({
    membership: { members: [], unfit: ['c'], majoritySilentMs: 0, splitOff: [] },
  }),
  peer_lost: asMember({
    membership: {
      members: [{ name: 'b' as MemberName, state: 'alive', silentMs: MONTH }],
      unfit: [],
      majoritySilentMs: 0,
      splitOff: [],
    },
  }),
  two_members: etcd({}, ['a', 'b']),
  etcd_down: etcd({ status: undefined }),
  etcd_learner: etcd({ isLearner: true }),
  etcd_versions_apart: etcd({ status: { ...ETCD, version: '3.4.0' } }),
  etcd_nearly_full: etcd({ status: { ...ETCD, quotaBytes: 10 } }),
  compaction_refused: withStore({ isCompactionRefused: true }),
  certificate_expiring: certificate(NOW + DAY),
  certificate_expired: certificate(NOW - DAY),
  ca_key_missing: { cluster: { readCaState: () => 'missing_key' } },
  ca_replacement_unfinished: { cluster: { readCaState: () => 'replacing' } },
  versions_differ: peer({ version: '2' }),
  setting_differs: [
    asMember({}, { settings: { 'dns.ttl': '1' } }),
    { cluster: { digests: () => ({ settings: { 'dns.ttl': '2' }, zones: {}, mayDiffer: [] }) } },
  ],
  tls_differs: asMember({}, { tls: 'required' }),
  zone_differs: asMember({}, { zones: { lan: '1' } }),
  floating_address_unheld: asMember({}, { floating: { ...FLOATING, isHeld: false } }),
  floating_address_shared: asMember({}, { floating: FLOATING }),
  keepalived_down: { cluster: { floatingAddress: () => ({ ...FLOATING, hasKeepalived: false }) } },

  host_down: services({ failedHosts: [{ host: 'db', down: [DB, ref('web')], degraded: [] }] }),
  host_still_drained: services({ drainedNewcomers: [{ host: 'db', services: [DB] }] }),
  monitor_rejected: services({ rejectedMonitors: [MISSED] }),
  instances_unchecked: services({ unchecked: [MISSED] }),
  check_target_shared: services({ sharedTargets: [MISSED] }),
  instances_busy: services({ busy: [MISSED] }),
  check_overruled: services({ unreached: [MISSED] }),
  monitor_lacks_grant: services({ blindMonitors: [MISSED] }),
  monitor_blocked: services({ blockedMonitors: [MISSED] }),
  superseded_lacks_writes: services({
    missingWrites: [{ ref: MISSED.ref, address: 'a', primary: 'b' }],
  }),
  replica_source_unknown: services({ unknownSources: [MISSED] }),
  replica_broken: services({ brokenReplicas: [REPLICA] }),
  replica_superseded: services({ staleReplicas: [REPLICA] }),

  disk_full: { storage: { fullFiles: () => ['durable'] } },
  disk_low: { storage: { readDiskSpace: () => ({ freeBytes: 2 ** 21, totalBytes: 2 ** 34 }) } },
  conntrack_nearly_full: { listeners: { readTrackedConnections: () => ({ count: 9, max: 10 }) } },
  not_ready: { engine: { naming: { isLoading: true } } },
  dns_failing: { dns: { querySelf: async () => ({ failure: 'timeout' }) } },
  registry_full: { dns: { isTableFull: () => true } },
  overloaded: {
    engine: {
      load: { overload: { heartbeatsMs: 3_000, reconnectsMs: 0, cpuShare: 0.1, isStarved: true } },
    },
  },
  requests_failing: { dns: { querySelf: async () => ({ socketError: 'EMFILE' }) } },
  entries_unreadable: { engine: { durable: { unreadable: 1 } } },
  credentials_expired: { engine: { logins: { expiredClients: new Map([['app', '::1']]) } } },
  credentials_outdated: {
    engine: { credentialClients: { listOutdated: () => new Map([['app', new Set(['::1'])]]) } },
  },
  tls_clients_refused: { engine: { plainClients: { refused: ['::1'] } } },
  sso_role_empty: { listeners: { emptySsoRoles: () => ['ops'] } },
  namespace_unmatched: { dns: { listNamespaceFaults: () => [serverFault('namespace_unmatched')] } },
  network_limited: { dns: { listLimitedNetworks: () => ['198.51.100.0/24'] } },
  network_refused: { dns: { listRefusedNetworks: () => ['198.51.100.0/24'] } },
  start_blocked: { storage: { startFaults: () => [serverFault('start_blocked')] } },
  certificate_refused: { listeners: { listRefusedCertificates: () => ['dns.tls_cert expired'] } },
  zones_unreadable: { storage: { startFaults: () => [serverFault('zones_unreadable')] } },
  config_unencrypted: { engine: { unencryptedConfigs: new Set(['prod/G/a']) } },
  instances_merged: { engine: { connections: { mergedBatches: { listServices: () => ['a'] } } } },
  crash_loop: { storage: { crashes: () => [NOW, NOW, NOW] } },
  forwarding_failing: { dns: { readForwarding: async () => ({ routes: [], failure: 'full' }) } },
  forwarding_down: upstreams('dead'),
  upstream_down: upstreams('dead', 'alive'),
  zone_serial_unchanged: delivery({ stuckZones: [{ zone: 'lan', serial: 1 }] }),
  secondary_differs: delivery({
    secondaries: [
      { zone: 'lan', secondary: '::1', state: 'ahead', serial: 9, ownSerial: 1, isLasting: true },
    ],
  }),
  secondary_rejected: delivery({
    rejections: [{ secondary: '::1', zone: 'lan', rejection: 'key' }],
  }),
  signatures_expiring: signatures(NOW + DAY),
  signatures_expired: signatures(NOW - DAY),
  zone_broken: { dns: { zones: () => [{ zone: 'lan.', records: 3, errors: 1 }] } },
  zone_unserved: { dns: { zones: () => [{ zone: 'lan.', records: 0, errors: 1 }] } },
  records_unserved: records('records_unserved'),
  records_hidden: records('records_hidden'),
  alias_broken: {
    engine: { aliasTargets: { listFaults: () => [serverFault('alias_broken', '', 'a.lan')] } },
  },
  deleted_in_use: {
    engine: { deletedNames: { listFaults: () => [serverFault('deleted_in_use', '', 'a.lan')] } },
  },
  delegation_unforwarded: {
    engine: {
      aliasTargets: { listFaults: () => [serverFault('delegation_unforwarded', '', 'a.lan')] },
    },
  },
  zone_unfinished: records('zone_unfinished'),
  update_key_rejected: records('update_key_rejected'),
  checks_cut_off: { engine: { probes: { read: () => ({ isIsolated: true }) } } },
  clients_cut_off: { engine: { health: { isIsolated: true } } },
  backup_overdue: {
    storage: {
      backups: () => ({
        hasLastFailed: false,
        lastMadeAt: NOW - MONTH,
        uptimeMs: DAY,
        lastDueAt: (time) => time - (time % DAY),
      }),
    },
  },
  member_duplicated: { cluster: { duplicates: () => [{ member: 'b', addresses: 'x, y' }] } },
  member_outdated: { cluster: { isReplicaBlocked: () => true } },
  etcd_yaml_outdated: { cluster: { findOutdatedEtcdFile: () => '/etcd.yaml' } },
  join_unfinished: { storage: { findJoinKey: () => '/key' }, cluster: { store: () => undefined } },
  metrics_key_refused: { engine: { access: { refusedScraper: '::1' } } },
  bridge_disconnected: bridge({ unreachableSince: 0 }),
  bridge_incomplete: bridge({ leftOut: 1 }),
  webhook_failing: { engine: { notifier: { stats: [WEBHOOK] } } },
  webhook_disabled: { engine: { notifier: { stats: [{ ...WEBHOOK, offCause: 'EACCES' }] } } },
}

/** What is reported after a month, for the problems whose cause cannot last. */
const SUCCESSORS: Readonly<Record<string, readonly ProblemCode[]>> = {
  certificate_expiring: ['certificate_expired'],
  signatures_expiring: ['signatures_expired'],
  // A server that has run for a month has stopped crashing.
  crash_loop: [],
}

/** Reads twice, because some causes must be seen for a while. */
async function observe(server: StatusFixture): Promise<readonly ProblemCode[]> {
  await server.status.health.read()
  server.clock.pass(60_000)
  const { health } = await server.status.health.read()
  return health.problems.map(({ code }) => code)
}

function startMember(cause: Facts | readonly Facts[]): StatusFixture {
  return new StatusFixture(asMember(), etcd({}), ...[cause].flat())
}

test('every problem has a row in CAUSES, and none is reported without a cause', async () => {
  expect(Object.keys(CAUSES).toSorted()).toEqual(Object.keys(PROBLEM_KINDS).toSorted())
  expect(await observe(startMember([]))).toEqual([])
})

test.each(Object.entries(CAUSES))('%s ends only with its cause', async (code, cause) => {
  const running = startMember(cause)
  const first = await observe(running)
  expect(first).toContain(code)
  const restarted = startMember(cause)
  for (const server of [running, restarted]) {
    server.clock.pass(MONTH)
    expect(await observe(server)).toEqual(SUCCESSORS[code] ?? first)
  }
})
