/**
 * Notes when a name begins to exist. Cairn records lookups only of its own names, so a name that
 * was forwarded until yesterday has no recorded lookup, however much it is used. The lists of names
 * that nobody has asked for warn of such young names.
 *
 * The time is kept in the table of callers, as if somebody had asked for a second name
 * (`arrivalIdOf`). It is therefore saved, expired and collected from all members like any lookup.
 */
import type { CallerTable } from '../../core/dns/callers/caller-table.ts'
import { parseName } from '../../core/dns/name.ts'
import {
  arrivalIdOf,
  recordNameId,
  serviceNameId,
  type NameId,
} from '../../core/dns/table/name-id.ts'
import type { AppliedChange } from '../../core/registry/changes.ts'
import { routingOf } from '../../core/registry/routing.ts'
import { findService, type Snapshot } from '../../core/registry/state.ts'
import type { EnginePorts } from '../ports.ts'
import type { Records } from '../records/records.ts'
import type { Registry } from '../registry/registry.ts'

interface Deps extends Pick<EnginePorts, 'callers' | 'clock'> {
  readonly registry: Pick<Registry, 'snapshot' | 'onCommit' | 'load'>
  readonly records: Pick<Records, 'store'>
}

/** Records the arrival of each new service, extra name and stored name from now on. */
export function trackNameArrivals({ callers, clock, registry, records }: Deps): void {
  if (callers === undefined) return
  const note = (id: NameId): void => recordArrival(callers.table, id, clock.wall())
  records.store.onNewName = (name) => note(recordNameId(parseName(name)))

  let before = registry.snapshot
  registry.onCommit((changes) => {
    // The services that are loaded at the start are not new.
    if (!registry.load.isLoading) {
      for (const change of changes) for (const id of listNewNames(change, before)) note(id)
    }
    before = registry.snapshot
  })
}

function listNewNames(change: AppliedChange, before: Snapshot): readonly NameId[] {
  const isRegistration = change.kind === 'instance_put' && change.before === undefined
  if (!isRegistration && change.kind !== 'service_put') return []
  const known = findService(before, change.ref)
  const own = known === undefined ? [serviceNameId(change.ref)] : []
  if (change.kind !== 'service_put') return own
  const labels = [...routingOf(change.settings).names.keys()].filter(
    (label) => known === undefined || !routingOf(known.settings).names.has(label),
  )
  return [...own, ...labels.map((label) => serviceNameId(change.ref, label))]
}

/**
 * A lookup that finds the table full restarts the observation of all names. That is much worse than
 * a missing warning, so arrivals leave half of the table to lookups.
 */
function recordArrival(table: CallerTable, id: NameId, nowMs: number): void {
  if (table.names.size >= table.names.capacity / 2) return
  table.restore([arrivalIdOf(id), Math.floor(nowMs / 1_000), 0, []])
}
