import { extraNameRef, preferredCaseVariant } from '../../../core/dns/compile/name-claims.ts'
import { NAME_PREFIX } from '../../../core/registry/routing.ts'
import { serviceId, type ServiceRef } from '../../../core/registry/state.ts'
import { asObject, type JsonObject } from '../../../kernel/json.ts'
import type { SettingsError } from '../../settings/toml.ts'
import type { FileService } from './read-files.ts'
import type { ServiceResult } from './report.ts'

/**
 * Returns an error for each name that a service would take from one that still lists it. The server
 * sees one service at a time, so it cannot tell that from a move.
 */
export function findTakenNames(
  services: readonly FileService[],
  planOf: (service: FileService) => ServiceResult | undefined,
): readonly SettingsError[] {
  const listers = new Map<string, FileService[]>()
  for (const service of services) {
    for (const entry of service.definition.policy) {
      if (entry.kind !== 'metadata' || !entry.key.startsWith(NAME_PREFIX)) continue
      listers
        .getOrInsert(nameId(service.ref, entry.key.slice(NAME_PREFIX.length)), [])
        .push(service)
    }
  }
  return services.flatMap((service) =>
    (planOf(service)?.movedNames ?? []).flatMap((name) => {
      const holder = listers.get(nameId(service.ref, name))?.find((other) => other !== service)
      if (holder === undefined) return []
      const problem = `the DNS name ${name} belongs to the service ${holder.ref.name}`
      const what = `service.${service.ref.name}: ${problem}: use another name, or remove it there`
      return [{ where: service.locate(), what }]
    }),
  )
}

/** Returns true if a plan removes an extra name, which another service may be about to get. */
export function removesName(plan: ServiceResult | undefined): boolean {
  return listRemovedNames(plan).length > 0
}

/** Returns a service's definition with the extra names that its plan removes. */
export function withRemovedNames(json: JsonObject, plan: ServiceResult | undefined): JsonObject {
  const names = Object.fromEntries(listRemovedNames(plan))
  return { ...json, metadata: { ...names, ...asObject(json['metadata']) } }
}

/** Returns entries of the service's metadata. */
function listRemovedNames(
  plan: ServiceResult | undefined,
): readonly (readonly [string, unknown])[] {
  return (plan?.changes ?? [])
    .filter(({ action, name }) => action === 'remove' && name.startsWith('names.'))
    .map(({ name, from }) => [NAME_PREFIX + name.slice('names.'.length), from])
}

function nameId(ref: ServiceRef, label: string): string {
  return serviceId(preferredCaseVariant(extraNameRef(ref, label)))
}
