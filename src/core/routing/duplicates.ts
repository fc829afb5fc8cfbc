/**
 * An address can have two entries in one cluster of a service: a persistent one, as from a service
 * file, and an ephemeral one from the application that runs there. Both stay in the registry,
 * because each has its own lifetime. But callers get only one of them. Otherwise the address would
 * get twice its share, and some Nacos clients fail on a list that repeats an address.
 */

import type { Instance } from '../registry/instance.ts'
import { INSTANCE_STATUS, instanceStatusOf, statusRank, isDisabled } from './instance-status.ts'

/** An instance of the registry or of the history. */
export interface AddressEntry {
  readonly ip: string
  readonly port: number
  readonly cluster: string
  readonly far?: boolean | undefined
}

/**
 * Returns the entries that callers do not get, because the same address has a better one. An
 * ephemeral entry must come just before its persistent twin, as it does in a list sorted by key.
 */
export function findDuplicates<Entry extends AddressEntry>(
  entries: readonly Entry[],
  statusOf: (entry: Entry) => number,
): readonly Entry[] {
  const duplicates: Entry[] = []
  let previous: Entry | undefined
  for (const entry of entries) {
    if (previous !== undefined && areTwins(previous, entry)) {
      duplicates.push(prefersPersistent(previous, entry, statusOf) ? previous : entry)
    }
    previous = entry
  }
  return duplicates
}

export function withoutDuplicates(instances: readonly Instance[]): readonly Instance[] {
  const duplicates = new Set(findDuplicates(instances, listedStatusOf))
  return duplicates.size === 0 ? instances : instances.filter((each) => !duplicates.has(each))
}

/** For Nacos' lists, an instance that a drain has disabled is like any disabled one. */
function listedStatusOf(instance: Instance): number {
  return isDisabled(instance) ? INSTANCE_STATUS.DISABLED : instanceStatusOf(instance)
}

function areTwins(a: AddressEntry, b: AddressEntry): boolean {
  return a.port === b.port && a.ip === b.ip && a.cluster === b.cluster
}

/**
 * The entry that can take traffic wins. Between equals, the application's own registration wins,
 * because its callers may need its metadata. The exception is a copy from another data centre,
 * which would turn a local address into a last resort.
 */
function prefersPersistent<Entry extends AddressEntry>(
  ephemeral: Entry,
  persistent: Entry,
  statusOf: (entry: Entry) => number,
): boolean {
  // Nacos' lists omit a disabled entry, so it ranks below any other that takes no traffic.
  const rankOf = (entry: Entry): number =>
    statusOf(entry) === INSTANCE_STATUS.DISABLED ? Infinity : statusRank(statusOf(entry))
  if (rankOf(ephemeral) !== rankOf(persistent)) return rankOf(persistent) < rankOf(ephemeral)
  return ephemeral.far === true && persistent.far !== true
}
