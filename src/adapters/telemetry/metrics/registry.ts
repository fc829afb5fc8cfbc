import { Counter, type Registry } from 'prom-client'
import type { Snapshot } from '../../../core/registry/state.ts'
import type { Engine } from '../../../engine/engine.ts'
import type { Counter as Counted } from '../../../engine/ports.ts'
import type { RegistryCounts } from '../../../engine/registry/registry-counts.ts'
import { createCollectors, type MetricRow } from './collectors.ts'

/**
 * Maximum number of namespaces with their own label value. Clients create namespaces, so nothing
 * else bounds the cardinality.
 */
export const NAMESPACES_MAX = 1_000
/**
 * The `namespace` label value shared by all namespaces beyond `NAMESPACES_MAX`. No real namespace
 * ID contains parentheses.
 */
const OTHERS = '(others)'

/** All reasons for a registry change, so that each series exists before its first event. */
const REASONS = [
  'instance_registered',
  'instance_updated',
  'instance_beat',
  'instance_recovered',
  'instance_silent',
  'instance_checks_failed',
  'instance_checks_passed',
  'instance_deregistered',
  'instance_expired',
  'instance_draining',
  'instance_drained',
  'instance_undrained',
  'instance_overridden',
  'instance_rules_renewed',
  'instance_override_ended',
  'service_put',
  'service_removed',
]

/** Increments a counter; implements `count` of the `Telemetry` port. */
export type IncrementCounter = (counter: Counted, label: string, by: number) => void

export function declareRegistryMetrics(
  registry: Registry,
  engine: () => Engine | undefined,
): IncrementCounter {
  const { gauge } = createCollectors(registry, engine)
  gauge(
    'cairn_services',
    'Registered services, by namespace.',
    ({ registry: { snapshot } }) => foldServices(snapshot.namespaces),
    'namespace',
  )
  gauge(
    'cairn_instances',
    'Registered instances, by namespace, state and kind.',
    ({ counts }) => foldInstances(counts.rows()),
    'namespace',
    'state',
    'kind',
  )
  gauge(
    'cairn_leases',
    'Ephemeral instances that must send heartbeats.',
    ({ health }) => health.leaseCount,
  )
  gauge(
    'cairn_clients_cut_off',
    '1 while removal of expired instances is delayed because this server may be isolated.',
    ({ health }) => Number(health.isIsolated),
  )
  gauge(
    'cairn_draining_instances',
    'Instances that are draining. DNS still returns them, with a short TTL.',
    ({ drains }) => drains.drainingCount,
  )
  gauge(
    'cairn_metadata_bytes',
    'Total length of service and instance metadata, in characters.',
    ({ registry: { snapshot } }) => snapshot.metadataLength,
  )
  gauge(
    'cairn_registry_memory_bytes',
    'Estimated memory used by services and instances (used), and its limit (max).',
    ({ registry: { snapshot }, limits }) => ({ used: snapshot.memory, max: limits.memoryMax }),
    'state',
  )
  return declareCounters(registry)
}

function declareCounters(registry: Registry): IncrementCounter {
  const registers = [registry]
  // A plain Map, because prom-client would hash the labels on every change.
  const changes = new Map(REASONS.map((reason) => [reason, 0]))
  createCollectors(registry, () => changes).counter(
    'cairn_registry_changes_total',
    'Changes in the registry, by reason.',
    (all) => all,
    'reason',
  )
  const refusals = new Counter({
    name: 'cairn_registry_refused_total',
    help: 'Registrations and updates rejected by a naming limit or a full DNS table.',
    registers,
  })
  const expiryChecks = new Counter({
    name: 'cairn_lease_looks_total',
    help: 'Expiry checks of ephemeral instances.',
    registers,
  })
  const stalled = new Counter({
    name: 'cairn_lease_stalled_seconds_total',
    help: 'Time added to heartbeat deadlines because this server was paused.',
    registers,
  })
  return (counter, label, by) => {
    if (counter === 'registry_changes') changes.set(label, (changes.get(label) ?? 0) + by)
    else if (counter === 'registry_refusals') refusals.inc(by)
    else if (counter === 'expiry_looks') expiryChecks.inc(by)
    else stalled.inc(by / 1_000)
  }
}

function* foldServices(namespaces: Snapshot['namespaces']): Iterable<MetricRow> {
  let labelled = 0
  let others = 0
  for (const [namespace, { names }] of namespaces) {
    if (labelled++ < NAMESPACES_MAX) yield [namespace, names.size]
    else others += names.size
  }
  if (others > 0) yield [OTHERS, others]
}

function foldInstances(rows: ReturnType<RegistryCounts['rows']>): Iterable<MetricRow> {
  const labelled = new Set<string>()
  const sums = new Map<string, [namespace: string, state: string, kind: string, count: number]>()
  for (const [id, kind, state, count] of rows) {
    if (labelled.size < NAMESPACES_MAX) labelled.add(id)
    const namespace = labelled.has(id) ? id : OTHERS
    const key = `${namespace}\n${kind}\n${state}`
    sums.set(key, [namespace, state, kind, (sums.get(key)?.[3] ?? 0) + count])
  }
  return sums.values()
}
