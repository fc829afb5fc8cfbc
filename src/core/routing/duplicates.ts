/**
 * An address can have two entries in one cluster of a service: a persistent one, as from a service
 * file, and an ephemeral one from the application that runs there. Both stay in the registry,
 * because each has its own lifetime. But callers get only one of them. Otherwise the address would
 * get twice its share, and some Nacos clients fail on a list that repeats an address.
 */

import type { Instance } from '../registry/instance.ts'
import { instanceStatusOf, statusRank } from './instance-status.ts'

/**
 * Returns the entries that callers do not get, because the same address has a better one.
 * `instances` must be sorted by key, which puts an ephemeral entry just before its persistent twin.
 */
export function findDuplicates(instances: readonly Instance[]): readonly Instance[] {
  const duplicates: Instance[] = []
  let previous: Instance | undefined
  for (const instance of instances) {
    if (previous !== undefined && areTwins(previous, instance)) {
      duplicates.push(prefersPersistent(previous, instance) ? previous : instance)
    }
    previous = instance
  }
  return duplicates
}

export function withoutDuplicates(instances: readonly Instance[]): readonly Instance[] {
  const duplicates = new Set(findDuplicates(instances))
  return duplicates.size === 0 ? instances : instances.filter((each) => !duplicates.has(each))
}

function areTwins(a: Instance, b: Instance): boolean {
  return a.kind !== b.kind && a.port === b.port && a.ip === b.ip && a.cluster === b.cluster
}

/**
 * The entry that can take traffic wins. Between equals, the application's own registration wins,
 * because its callers may need its metadata. The exception is a copy from another data centre,
 * which would turn a local address into a last resort.
 */
function prefersPersistent(ephemeral: Instance, persistent: Instance): boolean {
  if (ephemeral.enabled !== persistent.enabled) return persistent.enabled
  const ephemeralRank = statusRank(instanceStatusOf(ephemeral))
  const persistentRank = statusRank(instanceStatusOf(persistent))
  if (ephemeralRank !== persistentRank) return persistentRank < ephemeralRank
  return ephemeral.far === true && persistent.far !== true
}
