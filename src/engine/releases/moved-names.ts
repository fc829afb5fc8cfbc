/** Tells a DNS name that moves between the services of one request from a name that two want. */
import type { DefinitionRequest } from '../../core/releases/plan.ts'
import { extraNameRef, preferredCaseVariant } from '../../core/dns/compile/name-claims.ts'
import { NAME_PREFIX } from '../../core/registry/routing.ts'
import { serviceId, type ServiceRef } from '../../core/registry/state.ts'
import { CairnError } from '../../kernel/errors.ts'
import type { ServiceError } from '../../core/releases/release-errors.ts'
import type { DefinitionForecast } from './definitions.ts'

interface PlannedService {
  readonly ref: ServiceRef
  readonly request: DefinitionRequest
  readonly position: number
  readonly planned?: DefinitionForecast
}

/** Returns an error for each name that a service would take from one that still lists it. */
export function findTakenNames(services: readonly PlannedService[]): readonly ServiceError[] {
  const listers = new Map<string, ServiceRef[]>()
  for (const { ref, request } of services) {
    for (const entry of request.definition?.policy ?? []) {
      if (entry.kind !== 'metadata' || !entry.key.startsWith(NAME_PREFIX)) continue
      listers.getOrInsert(nameId(ref, entry.key.slice(NAME_PREFIX.length)), []).push(ref)
    }
  }
  return services.flatMap(({ ref, position, planned }) =>
    (planned?.movedNames ?? []).flatMap((name) => {
      const holder = listers.get(nameId(ref, name))?.find((other) => other !== ref)
      if (holder === undefined) return []
      const problem = `the DNS name ${name} belongs to the service ${holder.name}`
      const message = `${problem}: use another name, or remove it there`
      return [{ position, error: new CairnError('conflict', message) }]
    }),
  )
}

/** Returns true if a plan removes an extra name, which another service may be about to get. */
export function removesName(forecast: DefinitionForecast | undefined): boolean {
  const differences = forecast?.plan.differences ?? []
  return differences.some(({ action, name }) => action === 'remove' && name.startsWith('names.'))
}

function nameId(ref: ServiceRef, label: string): string {
  return serviceId(preferredCaseVariant(extraNameRef(ref, label)))
}
