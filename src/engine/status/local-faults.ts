import type { ServerCondition } from '../../core/problems/server-condition.ts'
import {
  findCrashFaults,
  findDiskFaults,
  findTrackingFaults,
  serverFault,
  type ServerFault,
} from '../../core/problems/server-faults.ts'
import { SHORT_OF_CPU, SHORT_OF_DESCRIPTORS } from '../../core/problems/kinds/server.ts'
import { isBackupOverdue } from './backup-deadline.ts'
import type { ConditionReader } from './condition.ts'
import type { BridgeFacts, StatusPorts } from './ports.ts'
import type { RequestErrors } from './request-errors.ts'
import { listNames } from '../../core/problems/list-names.ts'
import { findZoneFaults } from './zone-faults.ts'

/** Maximum number of configs that are reported at a time. */
const CONFIGS_MAX = 10
/** Maximum number of users that are reported at a time. */
const USERS_MAX = 10

export interface FaultSources extends StatusPorts {
  readonly condition: Pick<ConditionReader, 'read' | 'phase'>
  readonly requestErrors: Pick<RequestErrors, 'sample'>
}

/** Lists this server's faults, except those of upstream servers, which the DNS workers know. */
export function* readLocalFaults(
  sources: FaultSources,
  socketError: string | undefined,
): Iterable<ServerFault> {
  const { engine, clock, storage, cluster } = sources
  const condition = sources.condition.read()
  const hasFailedWrite = condition.needs.some(({ code }) => code === 'disk_full')
  const space = storage.readDiskSpace() ?? { freeBytes: 0, totalBytes: 0 }
  yield* findDiskFaults({ path: storage.dataDir, hasFailedWrite, ...space })
  yield* findTrackingFaults(sources.listeners.readTrackedConnections())
  yield* readFailingJobs(sources, condition, socketError)
  yield* readAccessFaults(sources)
  yield* readFileFaults(sources)
  for (const { member, addresses } of cluster.duplicates())
    yield serverFault('member_duplicated', member, addresses)
  yield* findCrashFaults(storage.crashes(), clock.wall())
  yield* findZoneFaults(sources.dns.zoneDelivery(), clock.wall())
  yield* sources.dns.listNamespaceFaults()
  const networks = sources.dns.listRefusedNetworks()
  if (networks.length > 0) yield serverFault('network_refused', '', networks.join(', '))
  const limited = sources.dns.listLimitedNetworks(clock.now())
  if (limited.length > 0) yield serverFault('network_limited', '', limited.join(', '))
  yield* engine.records.listFaults()
  yield* engine.aliasTargets.listFaults()
  yield* engine.deletedNames.listFaults()
  if (engine.probes.read().isIsolated) yield serverFault('checks_cut_off')
  if (engine.health.isIsolated) yield serverFault('clients_cut_off')
  const scraper = engine.access.refusedScraper
  if (scraper !== undefined) yield serverFault('metrics_key_refused', '', scraper)
  for (const config of [...engine.unencryptedConfigs].toSorted().slice(0, CONFIGS_MAX))
    yield serverFault('config_unencrypted', config)
  for (const service of engine.connections.mergedBatches.listServices())
    yield serverFault('instances_merged', service)
  if (isBackupOverdue(storage.backups(), clock.wall())) yield serverFault('backup_overdue')
  const joinKey = cluster.store() === undefined ? storage.findJoinKey() : undefined
  if (joinKey !== undefined) yield serverFault('join_unfinished', joinKey)
  const etcdFile = cluster.findOutdatedEtcdFile()
  if (etcdFile !== undefined) yield serverFault('etcd_yaml_outdated', etcdFile)
  for (const bridge of engine.bridges.read()) yield* findBridgeFaults(bridge)
  for (const { name, fault, waiting, offCause } of engine.notifier?.stats ?? []) {
    if (offCause !== undefined) yield serverFault('webhook_disabled', name, offCause)
    // An empty queue means that another member has delivered the notifications.
    else if (fault !== undefined && waiting > 0)
      yield serverFault('webhook_failing', name, fault.text)
  }
}

/** Lists the work for users that fails, whether or not its cause is known. */
function* readFailingJobs(
  { engine, requestErrors }: FaultSources,
  condition: ServerCondition,
  socketError: string | undefined,
): Iterable<ServerFault> {
  yield* condition.faults
  if (engine.registry.snapshot.memory >= engine.limits.memoryMax)
    yield serverFault('registry_full', 'naming.memory_max')
  const { overload } = engine.load
  if (overload !== undefined) {
    const cpuDetail = overload.isStarved ? SHORT_OF_CPU : ''
    yield serverFault('overloaded', '', socketError ? SHORT_OF_DESCRIPTORS : cpuDetail)
  }
  const explainsRefusals = condition.explainsRefusals || overload !== undefined
  const lasting = requestErrors.sample({ ...condition, explainsRefusals }) ?? socketError
  if (lasting !== undefined) yield serverFault('requests_failing', '', lasting)
  const { unreadable } = engine.durable
  if (unreadable > 0) yield serverFault('entries_unreadable', '', String(unreadable))
}

function* readAccessFaults({ engine, listeners }: FaultSources): Iterable<ServerFault> {
  const { expiredClients } = engine.logins
  for (const [account, address] of expiredClients)
    yield serverFault('credentials_expired', account, address)
  for (const [account, all] of [...engine.credentialClients.listOutdated()].slice(0, USERS_MAX)) {
    const addresses = [...all].filter((address) => address !== expiredClients.get(account))
    if (addresses.length > 0)
      yield serverFault('credentials_outdated', account, listNames(addresses.toSorted()))
  }
  const { refused } = engine.plainClients
  if (refused.length > 0)
    yield serverFault('tls_clients_refused', '', listNames(refused.toSorted()))
  const roles = listeners.emptySsoRoles()
  if (roles.length > 0) yield serverFault('sso_role_empty', '', listNames(roles.toSorted()))
}

function findBridgeFaults(bridge: BridgeFacts): readonly ServerFault[] {
  const { name, connections, unreachableSince, namesError, leftOut } = bridge
  const closed = connections.filter(({ isOpen }) => !isOpen)
  if (unreachableSince !== undefined && closed.length === connections.length) {
    const reason = closed[0]?.reason ?? namesError ?? 'no response'
    return [serverFault('bridge_disconnected', name, reason)]
  }
  const [serviceError] = bridge.serviceErrors()
  const [configError] = bridge.configErrors()
  const hasError = (namesError ?? serviceError ?? configError) !== undefined
  return hasError || closed.length + leftOut > 0 ? [serverFault('bridge_incomplete', name)] : []
}

/**
 * Lists the faults of the files on disk. A certificate file that would stop the next start is
 * refused too, but `start_blocked` already asks to correct it, so it gets no second problem.
 */
function* readFileFaults({ storage, listeners }: FaultSources): Iterable<ServerFault> {
  const startFaults = storage.startFaults()
  yield* startFaults
  for (const cause of listeners.listRefusedCertificates()) {
    if (!startFaults.some(({ detail }) => detail === cause))
      yield serverFault('certificate_refused', '', cause)
  }
}
