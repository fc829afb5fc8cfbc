/**
 * Draining an instance that no other can replace only empties its name, for longer than a restart
 * takes. If the server does not tell, these functions return the result that leads to a drain.
 */
import type { InstanceJson } from '../../../api/services.ts'
import { CairnError } from '../../../kernel/errors.ts'
import { callRoute } from '../../remote/api-client.ts'
import type { UnitInstance } from './instances.ts'
import { isSameHost } from '../../../kernel/address.ts'

/** A service with this many instances is assumed to have a working one. */
const LISTED_MAX = 100

/** `expected` means that an instance may be restarting, and could then take over. */
export type Replacement = 'available' | 'expected' | 'none'

/** Returns whether an instance of another unit can take the traffic of `instance`. */
export async function findReplacement(
  instance: UnitInstance,
  stopping: readonly UnitInstance[],
  url: string,
): Promise<Replacement> {
  const { namespaceId, serviceName } = instance
  const query = { namespaceId, serviceName, limit: String(LISTED_MAX) }
  const service = await callRoute(url, 'GET /service', query).catch(ignoreRejection)
  const listed = service?.instances ?? []
  const own = listed.find((other) => isSameAddress(other, instance))
  if (own === undefined || listed.length >= LISTED_MAX) return 'available'
  // A replica cannot stand in for the primary.
  if (own.role === 'primary') return 'none'
  const siblings = stopping.filter((other) => {
    return other.namespaceId === namespaceId && other.serviceName === serviceName
  })
  const others = listed.filter((other) => !siblings.some((one) => isSameAddress(other, one)))
  if (others.some(({ state }) => state === 'well')) return 'available'
  // A member that has just returned from a partition still has its own failed checks of all
  // instances, while the other members return them.
  const mayHaveClients = own.state === 'well' || own.state === 'unhealthy'
  return mayHaveClients && others.some(mayBeRestarting) ? 'expected' : 'none'
}

/** A unit's drain has an owner. After the drain, an instance is unhealthy until its next check. */
function mayBeRestarting({ state, drain }: InstanceJson): boolean {
  return state === 'unhealthy' || (state === 'draining' && Boolean(drain?.owner))
}

/** Returns true if a health check will notice that the instance has stopped. */
export async function isChecked(instance: UnitInstance, url: string): Promise<boolean> {
  const response = await callRoute(url, 'GET /instance/checks', instance).catch(ignoreRejection)
  const { checker = 'NONE' } = response ?? {}
  return checker !== 'NONE'
}

function isSameAddress({ ip, port }: InstanceJson, instance: UnitInstance): boolean {
  return isSameHost(ip, instance.ip) && String(port) === instance.port
}

function ignoreRejection(error: unknown): undefined {
  if (error instanceof CairnError && error.code !== 'unavailable') return undefined
  throw error
}
