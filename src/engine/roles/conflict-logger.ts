import { splitInstanceKey } from '../../core/registry/ids.ts'
import { findConflicts } from '../../core/registry/roles.ts'
import { serviceId } from '../../core/registry/state.ts'
import { addressOf } from '../../core/roles/primary-record.ts'
import type { Telemetry } from '../ports.ts'
import type { Registry } from '../registry/registry.ts'
import { serviceFields } from './primary-records.ts'

/** Logs the start and end of role conflicts. A conflict continues while the roles are unknown. */
export function logRoleConflicts(registry: Registry, telemetry: Pick<Telemetry, 'event'>): void {
  const logged = new Map<string, string>()
  registry.onRoles(({ ref, roles }) => {
    if (roles === undefined) return
    const id = serviceId(ref)
    const [conflict] = findConflicts(roles)
    if (conflict === undefined) {
      if (logged.delete(id)) telemetry.event('info', 'role_conflict_ended', serviceFields(ref))
      return
    }
    const { kind, keys } = conflict
    const instances = keys.slice(0, 10).map((key) => addressOf(splitInstanceKey(key)))
    const fields = { ...serviceFields(ref), kind, instances: instances.join(',') }
    if (logged.get(id) !== kind + fields.instances)
      telemetry.event('error', 'role_conflict', fields)
    logged.set(id, kind + fields.instances)
  })
}
